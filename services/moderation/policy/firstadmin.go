package policy

import (
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The first admin's invitation is not stored, so every node of a new community can print one. It has its expiry, and a MAC
// that ties it to the cluster. All of them end with the first use, the first role that is given otherwise, or a restore.
const (
	firstAdminPrefix = "FIRSTADMIN"
	firstAdminTTL    = 7 * 24 * time.Hour
)

// FirstAdminCode returns an invitation whose account becomes an admin, or "" if the time for that is over.
func (s *Service) FirstAdminCode(ctx context.Context) string {
	code := s.firstAdminCode(s.Now().Add(firstAdminTTL).Unix())
	if s.checkFirstAdmin(ctx, code) != nil {
		return ""
	}
	return code
}

func (s *Service) firstAdminCode(expires int64) string {
	return fmt.Sprintf("%s%09X%.16X", firstAdminPrefix, expires, s.Secrets.Load().Current().Key(fmt.Sprint("first admin of ", s.Cluster(), " until ", expires)))
}

func isFirstAdmin(n social.NewUser) bool {
	return strings.HasPrefix(strings.TrimSpace(n.Invite), firstAdminPrefix)
}

func (s *Service) checkFirstAdmin(ctx context.Context, code string) error {
	code = strings.TrimSpace(code)
	var expires int64
	if _, err := fmt.Sscanf(code, firstAdminPrefix+"%9X", &expires); err != nil || s.Now().Unix() > expires || !hmac.Equal([]byte(code), []byte(s.firstAdminCode(expires))) {
		return errNoInvite
	}
	ctx = store.WithSession(ctx, &store.Request{Consistency: store.Quorum}) // so that only one side of a split accepts it
	events, err := s.Rows.GetMany(ctx, []store.Key{schema.FirstAdmin(s.Cluster()), schema.LastRestore(s.Cluster())})
	if err != nil {
		return err
	}
	staff, err := s.Rows.Scan(ctx, schema.Staff())
	if len(staff) > 0 || slices.ContainsFunc(events, crdt.Row.Exists) {
		return errNoInvite
	}
	return err
}

func (s *Service) admitFirstAdmin(ctx context.Context) error {
	_, err := s.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.FirstAdmin(s.Cluster()), Op: store.Put, If: store.IfAbsent}}})
	if errors.Is(err, store.ErrExists) {
		return errNoInvite
	}
	return err
}
