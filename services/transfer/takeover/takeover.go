// Package takeover is the cluster's side of taking over another server. node/transfer/frommastodon reads that server, decides
// what to write, and sends it here. This package checks that the cluster may be written to, encrypts the
// secrets, and passes the rows to services/transfer/bulkimport. DESIGN.md of node/transfer/frommastodon explains the whole.
package takeover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/sso"
	"grapevine/services/accounts/users"
	"grapevine/services/federation"
	"grapevine/services/feeds/push"
	"grapevine/services/moderation"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/bulkimport"
	"grapevine/store"
)

// MaxRequest is the maximum size of a Request in bytes, without the content of a file.
const MaxRequest = 16 << 20

// Service performs the steps of a takeover. All its fields are required. It is safe for concurrent use.
type Service struct {
	Rows       store.Rows
	Bulk       *bulkimport.Service
	Files      *files.Service
	Users      *users.Service
	OAuth      *oauth.Service
	SignOn     *sso.Service
	Push       *push.Service
	Federation *federation.Service
	Policy     *policy.Service
	Moderation *moderation.Service
	// EnablePreviews turns link previews on, unless the operator has decided on them.
	EnablePreviews func(context.Context) error
	Release        string
	Now            func() time.Time
}

// Step reads a Request, performs it, and returns the Reply. Every step can be repeated.
func (s *Service) Step(ctx context.Context, body io.Reader) ([]byte, error) {
	var r Request
	decoder := cbor.NewDecoder(io.LimitReader(body, MaxRequest))
	if err := decoder.Decode(&r); err != nil {
		return nil, social.Errorf(social.Invalid, "the body is not a step of a takeover; use grapevine migrate")
	}
	if r.Release != s.Release {
		return nil, social.Errorf(social.Conflict, "this node runs %s, and the command is %.40s; use the same release for both", s.Release, r.Release)
	}
	reply, err := s.step(ctx, r, io.MultiReader(decoder.Buffered(), body))
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(reply)
}

func (s *Service) step(ctx context.Context, r Request, rest io.Reader) (reply Reply, err error) {
	if r.Begin != nil {
		reply.Takeover, err = s.begin(ctx, *r.Begin)
		reply.RemoteDays = s.remoteDays(ctx)
		return reply, err
	}
	if reply.Takeover, err = s.current(ctx, r); err != nil {
		return reply, err
	}
	switch {
	case r.Restrict != nil:
		err = s.restrict(ctx, *r.Restrict)
	case r.Provider != nil:
		err = s.SignOn.Save(ctx, *r.Provider)
	case r.Write != nil:
		err = s.Bulk.Write(ctx, s.actions(r.Write))
	case r.Read != nil:
		reply.Rows, err = s.Bulk.Read(consistency.Majority(ctx), r.Read)
	case r.Scan != nil:
		var entries []store.Entry
		entries, err = s.Rows.Scan(consistency.Majority(ctx), *r.Scan)
		for _, e := range entries {
			reply.Rows = append(reply.Rows, e.Row)
		}
	case r.File != nil:
		err = s.store(ctx, *r.File, rest)
	case r.Finish != nil:
		reply.Takeover, err = s.finish(ctx, reply.Takeover, *r.Finish)
	}
	return reply, err
}

// current returns the takeover, and fails unless a request belongs to its latest run.
func (s *Service) current(ctx context.Context, r Request) (t schema.Takeover, err error) {
	if t = s.Policy.Takeover(ctx); t.Run != r.Run {
		t, err = s.stored(ctx)
	}
	if err == nil && (!t.Exists() || t.Run != r.Run || !t.Copying && r.Finish == nil) {
		err = social.Errorf(social.Conflict, "another run of the takeover has begun since this one; let that one end")
	}
	return t, err
}

func (s *Service) stored(ctx context.Context) (schema.Takeover, error) {
	rows, err := s.Rows.GetMany(consistency.Majority(ctx), []store.Key{schema.TakeoverSetting()})
	if err != nil || !rows[0].Exists() {
		return schema.Takeover{}, err
	}
	return schema.DecodeDocument[schema.Takeover](rows[0])
}

func (s *Service) begin(ctx context.Context, b Begin) (schema.Takeover, error) {
	t, err := s.stored(ctx)
	if err == nil {
		err = s.checkTarget(ctx, t, b)
	}
	if err != nil {
		return t, err
	}
	if t.PushKey = nil; b.PushKey != nil {
		if t.PushKey, err = s.Push.SealKey(b.PushKey); err != nil {
			return t, err
		}
	}
	if !t.Exists() {
		t.Began = s.Now().UTC().Truncate(time.Millisecond)
	}
	if b.DryRun {
		return t, nil
	}
	t.Run, t.Copying, t.Source, t.InstanceName, t.HandleDomain = t.Run+1, true, b.Source, b.InstanceName, b.HandleDomain
	return t, s.save(ctx, t, s.Policy.RecordDomain())
}

func (s *Service) remoteDays(ctx context.Context) int {
	settings, _ := s.Policy.Settings(ctx) // checkTarget has just read them
	return settings.RemoteDays
}

// checkTarget fails unless the cluster can take over a server.
func (s *Service) checkTarget(ctx context.Context, t schema.Takeover, b Begin) error {
	settings, err := s.Policy.Settings(ctx)
	switch {
	case err != nil:
		return err
	case s.Policy.OwnDomain() != b.Domain:
		return social.Errorf(social.Conflict, "this node's --public-url is %q, but the other server is at https://%s; start all nodes with --public-url https://%[2]s", s.Policy.PublicURL, b.Domain)
	case settings.FederationDomain != "" && settings.FederationDomain != b.Domain:
		return social.Errorf(social.Conflict, "other servers know this cluster as %s; start a new cluster for %s", settings.FederationDomain, b.Domain)
	case t.Exists() && t.Source != b.Source:
		return social.Errorf(social.Conflict, "this cluster has taken over another database; name that one, or start a new cluster")
	case t.Exists():
		return nil
	}
	isEmpty, err := s.IsEmpty(ctx)
	if err == nil && !isEmpty {
		err = social.Errorf(social.Conflict, "this cluster already has accounts; start a new one, with empty data directories")
	}
	return err
}

// IsEmpty reports whether the community has no members.
func (s *Service) IsEmpty(ctx context.Context) (bool, error) {
	first, coverage, err := s.Rows.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, Limit: 1})
	if len(first) > 0 && !social.IsRemote(first[0].Key.Sort) { // members come first
		return false, nil
	}
	if err == nil && coverage.Answered < coverage.Asked {
		err = store.ErrUnavailable
	}
	if err != nil {
		return false, fmt.Errorf("look for accounts: %w", err)
	}
	return true, nil
}

func (s *Service) finish(ctx context.Context, t schema.Takeover, f Finish) (schema.Takeover, error) {
	if !t.HasEnded { // later, they are the admins' to change
		now, err := s.Policy.Settings(ctx)
		if err != nil {
			return t, err
		}
		if now.MembersOnly || now.Federation.On() { // it cannot federate, or the operator has chosen how
			f.Settings.Federation = nil
		}
		if err := errors.Join(s.configure(ctx, f.Settings), s.EnablePreviews(ctx)); err != nil {
			return t, err
		}
	}
	t.Copying, t.HasEnded = false, true
	return t, s.save(ctx, t, s.Policy.DomainsChanged()...)
}

func (s *Service) configure(ctx context.Context, patch social.SettingsPatch) error {
	_, err := s.Moderation.Configure(ctx, social.Identity{User: social.Operators}, patch)
	return err
}

// save stores the takeover, and returns once all nodes apply it.
func (s *Service) save(ctx context.Context, t schema.Takeover, further ...store.Mutation) error {
	w := store.Write{Serial: true, Mutations: append(further, store.Mutation{Key: schema.TakeoverSetting(), Op: store.Put, Value: schema.Document(t)})}
	if _, err := s.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write the state of the takeover: %w", err)
	}
	return errors.Join(s.Policy.Refresh(ctx), policy.AwaitNodes(ctx))
}

// store stores a file as it is. The other server has cleaned it already.
func (s *Service) store(ctx context.Context, f File, content io.Reader) error {
	began := time.Now()
	_, err := s.Files.CreateAs(ctx, f.Medium.ID, content, math.MaxInt64, func(stored files.File) []store.FieldValue {
		f.Medium.Size = stored.Size - f.Medium.PreviewSize
		return append(schema.EncodeMedium(f.Medium), f.Fields...)
	})
	s.Bulk.Pace(ctx, time.Since(began))
	return err
}
