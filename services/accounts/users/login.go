package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxLogIns is the maximum number of listed logins per account. Those that expire first are
	// dropped to make room for new ones; their tokens stay valid.
	maxLogIns = 100
	// recordTimeout is the timeout for recording a login.
	recordTimeout = 2 * time.Second
	// pruned is the number of an account's revocations and logins that are checked for obsolete ones
	// when one is added.
	pruned = 16
	// revokedFor is how long a revocation is kept. Until a network split heals, the other side may
	// renew the login, so the revocation must also outlive the renewed tokens.
	revokedFor = 2 * tokenLife
)

func validateDevice(name string) error {
	return validateText("device", name, social.MaxDevice, unicode.IsControl)
}

// login is a login with its latest token.
type login struct {
	social.Identity
	digests []byte // of that token and the one before
}

// session issues the first token of a login. key is nil unless an application makes it.
func (s *Service) session(u social.User, generation string, key *social.ApplicationKey) (social.Session, login) {
	now := s.now()
	slot, _ := social.SlotOf(u.ID)
	who := social.Identity{User: u.ID, TokenID: social.NewID(slot, now), Generation: generation, Key: key}
	who.Expires = expiry(now, key)
	token, digest := s.issue(who)
	return social.Session{Token: token, ExpiresAt: who.Expires, User: u}, login{who, digest}
}

// expiry returns when a token expires. It does not outlive its application key, which could then no longer be revoked.
func expiry(issued time.Time, key *social.ApplicationKey) time.Time {
	end := issued.Add(tokenLife).UTC().Truncate(time.Second)
	if key != nil && key.ExpiresAt.Before(end) {
		return key.ExpiresAt
	}
	return end
}

// recorded returns the mutation that makes the row of a log-in.
func recorded(who login, device string) store.Mutation {
	m := store.Mutation{
		Key: schema.LogIn(who.User, who.TokenID), Op: store.Put, Value: schema.EncodeLogIn(device, who.Generation),
		Fields: []store.FieldValue{{ID: schema.FieldExpires, Value: schema.EncodeTime(who.Expires)}, {ID: schema.FieldTokenDigests, Value: who.digests}},
	}
	if who.Key != nil {
		m.Fields = append(m.Fields, store.FieldValue{ID: schema.FieldLogInKey, Value: schema.Document(who.Key)})
	}
	return m
}

// recordLogin writes a login's row, and removes the rows of logins that have ended. It fails only on a node
// that is alone, where the row would never be written. Otherwise the token is valid without the row, and the next
// renewal writes it.
func (s *Service) recordLogin(ctx context.Context, who login, device string) error {
	put := recorded(who, device)
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	err := txn.Run(ctx, who.User, func(tx context.Context) error {
		ms := []store.Mutation{put}
		others, err := s.rows.Scan(tx, schema.Of(schema.FamilyLogIn, who.User, "", false, maxLogIns+pruned))
		if err == nil {
			others = slices.DeleteFunc(others, func(e store.Entry) bool { return e.Key == put.Key })
			ms = append(ms, s.surplus(others, who.Generation)...)
		}
		_, err = s.rows.Write(tx, store.Write{Mutations: ms})
		return err
	})
	if errors.Is(err, store.ErrAlone) {
		return fmt.Errorf("record the login: %w", err)
	}
	return nil
}

// surplus returns the removals of the rows of logins that have ended and, if the account is at the
// limit, of those that expire first.
func (s *Service) surplus(all []store.Entry, generation string) (removed []store.Mutation) {
	expires := func(e store.Entry) time.Time {
		l, err := schema.DecodeLogIn(e.Row)
		if err != nil || l.Generation != generation {
			return time.Time{}
		}
		return l.Expires
	}
	slices.SortFunc(all, func(a, b store.Entry) int { return expires(a).Compare(expires(b)) })
	for i, e := range all {
		if len(all)-i >= maxLogIns || !s.earliest().Before(expires(e)) {
			removed = append(removed, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	return removed
}

// Renew returns a new token for the user's current login, and its expiry. Earlier tokens stay valid
// until they expire. device names the login if it is not listed yet.
func (s *Service) Renew(ctx context.Context, who social.Identity, device string) (token string, expires time.Time, err error) {
	if who.Anonymous() {
		return "", time.Time{}, errNoSession
	}
	if who.App != "" {
		return "", time.Time{}, social.Errorf(social.Forbidden, "the token of an app lasts until it is revoked, and is not renewed")
	}
	if err := validateDevice(device); err != nil {
		return "", time.Time{}, err
	}
	who.Expires = expiry(s.now(), who.Key)
	token, digest := s.issue(who)
	row, err := s.rows.Get(ctx, schema.LogIn(who.User, who.TokenID))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return "", time.Time{}, fmt.Errorf("read login: %w", err)
	}
	if known, unread := schema.DecodeLogIn(row); unread == nil {
		device = known.Device
	}
	earlier, _ := row.Field(schema.FieldTokenDigests)
	digest = append(digest, earlier.Value[:min(len(earlier.Value), digestSize)]...)
	if err := s.recordLogin(ctx, login{who, digest}, device); err != nil {
		return "", time.Time{}, err
	}
	return token, who.Expires, nil
}

// LogIns returns the user's active logins and authorized apps, newest first.
func (s *Service) LogIns(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.LogIn], error) {
	if who.Anonymous() {
		return social.Page[social.LogIn]{}, errNoSession
	}
	recorded := map[string]store.Entry{}
	return paging.List[social.LogIn]{
		Scan: func(ctx context.Context, after string, limit int) ([]string, error) {
			found, err := s.rows.ScanMany(ctx, schema.Of(schema.FamilyLogIn, who.User, after, true, limit), schema.Of(schema.FamilyGrant, who.User, after, true, limit))
			if err != nil {
				return nil, fmt.Errorf("read logins: %w", err)
			}
			entries := slices.Concat(found...)
			slices.SortFunc(entries, func(a, b store.Entry) int { return strings.Compare(b.Key.Sort, a.Key.Sort) })
			for _, e := range entries {
				recorded[schema.Other(e.Key)] = e
			}
			ids := schema.Others(entries)
			// Include the request's own login even if it was not recorded.
			at, listed := slices.BinarySearchFunc(ids, who.TokenID, func(id, own string) int { return strings.Compare(own, id) })
			if !listed && (after == "" || who.TokenID < after) && at < limit {
				ids = slices.Insert(ids, at, who.TokenID)
			}
			return ids[:min(len(ids), limit)], nil
		},
		Load: func(ctx context.Context, ids []string) ([]social.LogIn, error) {
			return s.logIns(ctx, who, ids, recorded)
		},
		Hidden: func(l social.LogIn) bool { return l.ID == "" },
	}.Page(ctx, pageReq)
}

// logIns returns the logins with these ids, with the zero LogIn for those that have ended.
func (s *Service) logIns(ctx context.Context, who social.Identity, ids []string, recorded map[string]store.Entry) ([]social.LogIn, error) {
	var keys []store.Key
	grants := make([]schema.GrantRecord, len(ids))
	for i, id := range ids {
		if e := recorded[id]; e.Key.Family == schema.FamilyGrant {
			var err error
			if grants[i], err = schema.DecodeDocument[schema.GrantRecord](e.Row); err != nil {
				return nil, err
			}
		}
		keys = append(keys, schema.Revoked(who.User, id), schema.Distrusted(who.User, cmp.Or(grants[i].AuthorizedBy, id)))
	}
	revoked, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read revocations: %w", err)
	}
	all := make([]social.LogIn, len(ids))
	for i, id := range ids {
		l := schema.LogInRecord{Generation: who.Generation, Renewed: who.Expires.Add(-tokenLife), Expires: who.Expires}
		var app *social.AuthorizedApp
		hasEnded := revoked[2*i].Exists() || revoked[2*i+1].Exists()
		switch e := recorded[id]; e.Key.Family {
		case schema.FamilyLogIn:
			if l, err = schema.DecodeLogIn(e.Row); err == nil && !hasEnded {
				hasEnded, err = s.endedWithKey(ctx, e.Row)
			}
		case schema.FamilyGrant:
			g := grants[i]
			l, app = schema.LogInRecord{Device: g.App.Name, Generation: g.Generation, Renewed: social.TimeOf(id), Expires: never}, &g.App
			for _, scope := range app.Scopes {
				app.Permissions = append(app.Permissions, social.Scope(scope).Meaning())
			}
		}
		if err != nil {
			return nil, err
		}
		if !hasEnded && l.Generation == who.Generation && s.now().Before(l.Expires) {
			all[i] = social.LogIn{
				ID: id, Device: l.Device, CreatedAt: social.TimeOf(id), RenewedAt: l.Renewed, ExpiresAt: l.Expires, Current: id == who.TokenID, App: app,
				AuthorizedBy: grants[i].AuthorizedBy,
			}
		}
	}
	return all, nil
}

var errNoSession = social.Errorf(social.Unauthenticated, "log in first")

// LogOut ends the user's current login.
func (s *Service) LogOut(ctx context.Context, who social.Identity) error {
	if who.Anonymous() {
		return errNoSession
	}
	return s.revoke(ctx, who.User, who.TokenID, who.App != "")
}

// EndLogIn ends one of the user's logins, even again. If that is another than who's, what it has created ends too,
// apart from keep, which is as for LogOutEverywhere.
func (s *Service) EndLogIn(ctx context.Context, who social.Identity, id string, keep ...string) error {
	if who.Anonymous() {
		return errNoSession
	}
	granted, err := consistency.Confirm(ctx, func(ctx context.Context) (bool, error) {
		rows, err := s.rows.GetMany(ctx, []store.Key{schema.LogIn(who.User, id), schema.Revoked(who.User, id), schema.Grant(who.User, id)})
		if err == nil && id != who.TokenID && !rows[0].Exists() && !rows[1].Exists() && !rows[2].Exists() {
			err = social.Errorf(social.NotFound, "you have no login %.40q", id)
		}
		return err == nil && rows[2].Exists(), err
	})
	if err != nil {
		return err
	}
	if id == who.TokenID {
		return s.revoke(ctx, who.User, id, granted)
	}
	ms, err := s.access.Keep(ctx, who, keep, "")
	if err != nil {
		return err
	}
	ms = append(ms, store.Mutation{Key: schema.Distrusted(who.User, id), Op: store.Put})
	return s.revoke(ctx, who.User, id, granted, ms...)
}

// revoke revokes the tokens of a login, or the token of a grant, and writes further mutations with that.
func (s *Service) revoke(ctx context.Context, user, id string, granted bool, further ...store.Mutation) error {
	ms, err := s.revocation(ctx, user, id)
	if err != nil {
		return err
	}
	ms = append(ms, further...)
	if granted {
		ms = append(ms, store.Mutation{Key: schema.Grant(user, id), Op: store.Remove})
	} else {
		ms = append(ms, store.Mutation{Key: schema.LogIn(user, id), Op: store.Remove})
	}
	if err := s.revokeTokens(ctx, user, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("log out: %w", err)
	}
	return nil
}

// revocation returns the mutation that revokes an id, even if it also returns an error, followed by
// the removals of obsolete revocations.
func (s *Service) revocation(ctx context.Context, user, id string) ([]store.Mutation, error) {
	ms := []store.Mutation{{Key: schema.Revoked(user, id), Op: store.Put}}
	old, err := s.rows.Scan(ctx, schema.Of(schema.FamilyRevoked, user, "", false, pruned))
	if err != nil {
		return ms, fmt.Errorf("read revocations: %w", err)
	}
	var grants []store.Key
	for _, e := range old {
		if made, _ := e.Row.First(); s.earliest().Sub(made.Time.Time()) > revokedFor && schema.Other(e.Key) != id {
			grants = append(grants, schema.Grant(user, schema.Other(e.Key)))
		}
	}
	if len(grants) == 0 {
		return ms, nil
	}
	// A grant remains if it was revoked through a node that had not received it. It must be removed
	// before its revocation.
	left, err := s.rows.GetMany(ctx, grants)
	if err != nil {
		return ms, fmt.Errorf("read revoked grants: %w", err)
	}
	for i, k := range grants {
		if !left[i].Exists() {
			k = schema.Revoked(user, schema.Other(k))
		}
		ms = append(ms, store.Mutation{Key: k, Op: store.Remove})
	}
	return ms, nil
}

// revokeTokens performs a write that revokes tokens of an account.
func (s *Service) revokeTokens(ctx context.Context, user string, w store.Write) error {
	err := consistency.WriteEverywhere(ctx, s.rows, w)
	s.ended(ctx, user)
	return err
}
