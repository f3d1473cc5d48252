// Package access lists what can read or act for an account, or for the operator, without a login. It says what an
// event would end, and lets the owner keep an entry through it, or enable it afterwards.
package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Service is safe for concurrent use. Renew needs only Issuers, and only Enable the last two fields.
type Service struct {
	Issuers issuers.Service
	Now     func() time.Time
	// Version is the cluster's, and may be nil.
	Version schema.ClusterVersion
	// EnableAutoDelete replaces Renew for that rule, which must also be announced and started.
	EnableAutoDelete func(context.Context, social.Identity) error
	// EnableInvite replaces Renew for an invitation, which needs a role, and may be another's.
	EnableInvite func(ctx context.Context, who social.Identity, code string) error
}

// Renew makes who the issuer of a row of who's account, which enables it, and writes further fields to it. It fails
// with store.ErrNotFound if the row is gone.
func (s Service) Renew(ctx context.Context, who social.Identity, row store.Key, further ...store.FieldValue) error {
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		fields, err := s.Issuers.Fields(tx, who)
		if err != nil {
			return err
		}
		w := store.Write{Mutations: []store.Mutation{schema.Set(row, append(fields, further...)...)}}
		return consistency.WriteEverywhere(tx, s.Issuers.Rows, w)
	})
}

// Enable enables an entry of who's List. It fails with NotFound if there is none.
func (s Service) Enable(ctx context.Context, who social.Identity, id string) error {
	err := store.ErrNotFound
	switch k, row, ok := parse(who.User, id); {
	case !ok:
	case k.name == social.AccessApplicationKey:
		err = social.Errorf(social.Conflict, "an application key that has ended stays so; create another")
	case k.name == social.AccessInvitation:
		err = s.EnableInvite(ctx, who, row.Sort)
	case row == schema.AutoDelete(who.User):
		err = s.EnableAutoDelete(ctx, who)
	default:
		err = s.Renew(ctx, who, row, k.enable...)
	}
	if errors.Is(err, store.ErrNotFound) {
		return social.Errorf(social.NotFound, "nothing with the ID %.60q has access to your account", id)
	}
	return err
}

// List lists what has access to who's account, or had it until an event, by kind. If ending is not empty, it lists
// only what would end: with the login of that ID or, for social.EndingAll, with all logins or the operator token.
func (s Service) List(
	ctx context.Context, who social.Identity, ending string, pageReq social.PageRequest,
) (none social.Page[social.Access], _ error) {
	of, after := kindsOf(who.User), ""
	if pageReq.Cursor != "" {
		k, row, ok := parse(who.User, pageReq.Cursor)
		if !ok {
			return none, paging.InvalidCursor("list")
		}
		of, after = of[slices.IndexFunc(of, func(o kind) bool { return o.name == k.name }):], row.Sort
	}
	pageReq, err := paging.Verify(social.PageRequest{Limit: pageReq.Limit})
	if err != nil {
		return none, err
	}
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Page[social.Access], error) {
		page, err := s.page(tx, who.User, of, after, pageReq.Limit)
		page.Items = slices.DeleteFunc(page.Items, func(a social.Access) bool {
			return ending != "" && !s.wouldEnd(who, a, ending)
		})
		return page, err
	})
}

// wouldEnd is the rule for the parameter of List.
func (s Service) wouldEnd(who social.Identity, a social.Access, ending string) bool {
	switch {
	case !a.Enabled:
		return false
	case who.User == social.Operators:
		return ending == social.EndingAll && a.Kind.EndsWith(social.EventRotation)
	case ending == social.EndingAll:
		return a.Kind.EndsWith(social.EventLogOutEverywhere)
	}
	return a.LogIn == ending && ending != who.TokenID && a.Kind.EndsWith(social.EventLogInRevoked)
}

// page reads a page that begins after a row of the first kind.
func (s Service) page(ctx context.Context, user string, of []kind, after string, limit int) (social.Page[social.Access], error) {
	page := social.Page[social.Access]{Items: []social.Access{}}
	for _, k := range of {
		r := k.list(user)
		if r.Limit = limit - len(page.Items); strings.HasPrefix(after, r.Prefix) {
			r.After = after
		}
		entries, err := s.Issuers.Rows.Scan(ctx, r)
		if err != nil {
			return page, fmt.Errorf("read the %s of %s: %w", schema.KindOf(k.family).Name, user, err)
		}
		keys := make([]store.Key, len(entries))
		for i, e := range entries {
			if keys[i] = e.Key; e.Key.Family == schema.FamilyJobPlace {
				keys[i] = schema.Job(user, schema.Last(e.Key))
			}
		}
		items, err := s.load(ctx, user, k, keys)
		if err != nil {
			return page, err
		}
		if page.Items, after = append(page.Items, items...), ""; len(entries) == r.Limit {
			page.Next = k.id(user, entries[len(entries)-1].Key)
			break
		}
	}
	return page, nil
}

// load describes what some rows of a kind stand for. It leaves out those that are no access of the user's.
func (s Service) load(ctx context.Context, user string, k kind, keys []store.Key) ([]social.Access, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	rows, err := s.Issuers.Rows.GetMany(ctx, append(slices.Clip(keys), schema.Credential(user)))
	if err != nil {
		return nil, fmt.Errorf("read the %s of %s: %w", schema.KindOf(k.family).Name, user, err)
	}
	var entries []store.Entry
	for i, key := range keys {
		if k.isListed(rows[i]) {
			entries = append(entries, store.Entry{Key: key, Row: rows[i]})
		}
	}
	ended, err := s.ended(ctx, user, k, rows[len(keys)], entries)
	if err != nil {
		return nil, err
	}
	var items []social.Access
	for _, e := range entries {
		event, isOwn := ended[e.Key]
		if !isOwn {
			continue
		}
		a, err := k.describe(e.Key, e.Row)
		if err != nil {
			return nil, err
		}
		a.ID, a.Kind, a.EndedBy, a.Enabled = k.id(user, e.Key), k.name, event, event == "" && !k.isOff(e.Row)
		if by, _ := schema.IssuerOf(e.Row); len(by.LogIns) > 0 && k.name.EndsWith(social.EventLogInRevoked) {
			a.LogIn = by.LogIns[0]
		}
		items = append(items, a)
	}
	return items, nil
}
