// Package access lists what can read or act for an account without a login, and lets its owner enable
// it again after a password reset.
//
// A reset writes none of these rows. It changes one field of the credential, and each row counts only
// while it has a copy of that field (schema.IsAuthorized). So a reset is atomic however many there are,
// and covers those that its node has not seen.
package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Renew enables a row of who's account again, and writes further fields to it. It fails with store.ErrNotFound if the row is gone.
func Renew(ctx context.Context, rows store.Rows, who social.Identity, row store.Key, further ...store.FieldValue) error {
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		authorized, err := lookup.Authorize(tx, rows, who)
		if err != nil {
			return err
		}
		return consistency.WriteEverywhere(tx, rows, store.Write{Mutations: []store.Mutation{schema.Set(row, append(further, authorized)...)}})
	})
}

// Service is safe for concurrent use.
type Service struct {
	Rows store.Rows
	// EnableAutoDelete replaces Renew for that rule, which must also be announced and started.
	EnableAutoDelete func(context.Context, social.Identity) error
}

// Enable enables an entry of who's List. It fails with NotFound if there is none.
func (s Service) Enable(ctx context.Context, who social.Identity, id string) error {
	err := store.ErrNotFound
	switch i, rest := parse(id); {
	case i < 0:
	case kinds[i].key(who.User, rest) == schema.AutoDelete(who.User):
		err = s.EnableAutoDelete(ctx, who)
	default:
		err = Renew(ctx, s.Rows, who, kinds[i].key(who.User, rest), kinds[i].enable...)
	}
	if errors.Is(err, store.ErrNotFound) {
		return social.Errorf(social.NotFound, "nothing with the ID %.60q has access to your account", id)
	}
	return err
}

// List lists what has access to who's account, or had it until a reset, by kind.
func (s Service) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (none social.Page[social.Access], _ error) {
	first, after := 0, ""
	if pageReq.Cursor != "" {
		if first, after = parse(pageReq.Cursor); first < 0 {
			return none, paging.InvalidCursor("list")
		}
		after = who.User + after
	}
	pageReq, err := paging.Verify(social.PageRequest{Limit: pageReq.Limit})
	if err != nil {
		return none, err
	}
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Page[social.Access], error) {
		return s.page(tx, who.User, kinds[first:], after, pageReq.Limit)
	})
}

// page reads a page that begins after a row of the first kind.
func (s Service) page(ctx context.Context, user string, of []kind, after string, limit int) (social.Page[social.Access], error) {
	page := social.Page[social.Access]{Items: []social.Access{}}
	for _, k := range of {
		r := k.list(user)
		if r.Limit = limit - len(page.Items); strings.HasPrefix(after, r.Prefix) {
			r.After = after
		}
		entries, err := s.Rows.Scan(ctx, r)
		if err != nil {
			return page, fmt.Errorf("read the %s of %s: %w", schema.KindOf(k.family).Name, user, err)
		}
		items, err := s.load(ctx, user, k, entries)
		if err != nil {
			return page, err
		}
		if page.Items, after = append(page.Items, items...), ""; len(entries) == r.Limit {
			page.Next = k.id(entries[len(entries)-1].Key)
			break
		}
	}
	return page, nil
}

// load describes what some rows of a kind's list stand for.
func (s Service) load(ctx context.Context, user string, k kind, entries []store.Entry) (items []social.Access, _ error) {
	if len(entries) == 0 {
		return nil, nil
	}
	keys := make([]store.Key, len(entries))
	for i, e := range entries {
		if keys[i] = e.Key; e.Key.Family == schema.FamilyJobPlace {
			keys[i] = schema.Job(user, schema.Last(e.Key))
		}
	}
	rows, err := s.Rows.GetMany(ctx, append(slices.Clip(keys), schema.Credential(user)))
	if err != nil {
		return nil, fmt.Errorf("read the %s of %s: %w", schema.KindOf(k.family).Name, user, err)
	}
	for i, key := range keys {
		if !k.isListed(rows[i]) {
			continue
		}
		a, err := k.describe(key, rows[i])
		if err != nil {
			return nil, err
		}
		a.ID, a.Kind, a.Enabled = k.id(key), k.name, k.isEnabled(rows[i], rows[len(keys)])
		items = append(items, a)
	}
	return items, nil
}
