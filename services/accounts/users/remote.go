package users

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A remote account has a user row, and a credential without a password that records its deletion. Its
// username is its address. That is an alias, not a claim, because its own server decides who has it.

// ErrDeleted is returned for a remote account that was deleted here. Its id is never used again.
var ErrDeleted = social.Errorf(social.NotFound, "the account was deleted")

// maxNamesakes is the maximum number of accounts that are considered for one address.
const maxNamesakes = 20

// Remote returns a remote account, whatever its standing. It fails with NotFound if it is not stored.
func (s *Service) Remote(ctx context.Context, id string) (u social.User, a schema.Actor, _ error) {
	keys := []store.Key{schema.User(id), schema.Credential(id), schema.Departed(id)}
	rows, err := s.rows.GetMany(ctx, keys[:1])
	if err == nil && !rows[0].Exists() {
		rows, err = consistency.GetConfirmed(ctx, s.rows, keys...)
	}
	switch {
	case err != nil:
		return u, a, fmt.Errorf("read user %s: %w", id, err)
	case rows[0].Exists():
		return schema.DecodeRemoteUser(id, rows[0])
	case schema.IsGone(rows[1]) || rows[2].Exists():
		return u, a, ErrDeleted
	}
	return u, a, noUser(id)
}

// RemoteAt is Remote for the current account at a URI. former describes the one before it, if its server has
// deleted one. If the account is not stored, u has the id that it would get. ErrDeleted means that there can be none.
func (s *Service) RemoteAt(ctx context.Context, uri string) (u social.User, a schema.Actor, former schema.Former, err error) {
	for n := range schema.MaxGenerations {
		id := schema.GenerationID(uri, n)
		u, a, err = s.Remote(ctx, id)
		if u.ID = id; !errors.Is(err, ErrDeleted) {
			return u, a, former, err
		}
		rows, err := consistency.GetConfirmed(ctx, s.rows, append(schema.ContactRows(id), schema.FormerActor(id))...)
		if err != nil {
			return u, a, former, fmt.Errorf("read the deleted account %s: %w", id, err)
		}
		if !rows[3].Exists() || schema.ContactOf(id, rows).URI != "" { // moderators may have deleted it at the same time
			break
		}
		if former, err = schema.DecodeDocument[schema.Former](rows[3]); err != nil {
			return u, a, former, err
		}
	}
	return u, a, former, ErrDeleted
}

// PutRemote creates or updates a remote account, and returns it. pictures are its avatar, header and emoji. A new
// one gets the standing that moderators gave to the former one.
func (s *Service) PutRemote(ctx context.Context, u social.User, a schema.Actor, former schema.Former, pictures []schema.RemoteFile) (social.User, schema.Actor, error) {
	old, was, err := s.Remote(ctx, u.ID)
	if errors.Is(err, ErrDeleted) || err != nil && social.KindOf(err) != social.NotFound {
		return u, a, err
	}
	if u.CreatedAt.IsZero() {
		if u.CreatedAt = old.CreatedAt; err != nil {
			u.CreatedAt = s.now()
		}
	}
	ms := []store.Mutation{schema.Set(schema.User(u.ID), schema.RemoteUser(u, a)...)}
	if a.DomainStanding != was.DomainStanding {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldDomainStanding, string(a.DomainStanding)))
	}
	if a.DomainStanding != was.DomainStanding || a.SuspendedThere != was.SuspendedThere {
		ms = append(ms, schema.ReachChanged(u.ID, schema.ReachStanding))
	}
	address, oldAddress := strings.ToLower(u.Username), strings.ToLower(old.Username)
	if err != nil {
		ms[0].Op, ms[0].If, ms[0].Value = store.Put, store.IfAbsent, schema.EncodeUser(social.User{Username: address})
		ms[0].Fields = append(ms[0].Fields, inherited(former)...)
		ms = append(ms, store.Mutation{Key: schema.Credential(u.ID), Op: store.Put, Value: schema.EncodeCredential(address, "")})
	} else if old.Unindexed != u.Unindexed || old.Undiscoverable != u.Undiscoverable {
		ms = append(ms, schema.ReachChanged(u.ID, schema.ReachSearch))
	}
	if !slices.Equal(old.Links(), u.Links()) {
		ms = append(ms, s.verification(u)...)
	}
	alias := schema.Alias(u.ID, address)
	if oldAddress != address {
		ms = append(ms, store.Mutation{Key: alias, Op: store.Put}, store.Mutation{Key: schema.Alias(u.ID, oldAddress), Op: store.Remove})
	}
	w := store.Write{Serial: true, Mutations: append(ms, pictureChanges(old, u, pictures)...)}
	if replacesKey := err == nil && !maps.Equal(a.Keys, was.Keys); replacesKey {
		w.Wait = store.WaitAll // signatures are checked with cached keys
	}
	_, err = s.rows.Write(ctx, w)
	isConfirmed := err == nil || errors.Is(err, store.ErrDurability) && !errors.Is(err, store.ErrOneCopy)
	if !isConfirmed && !errors.Is(err, store.ErrExists) { // another request may have created it
		return u, a, fmt.Errorf("write user %s: %w", u.ID, err)
	}
	if oldAddress != address {
		_, _ = s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{schema.IndexAlias(alias)}}) // otherwise fan-out writes it
	}
	return s.Remote(ctx, u.ID)
}

func inherited(former schema.Former) (fields []store.FieldValue) {
	if former.Suspension != "" {
		fields = append(fields, schema.Text(schema.FieldSuspended, former.Suspension))
	}
	if former.Silenced {
		fields = append(fields, schema.Flag(schema.FieldSilenced, true))
	}
	if former.Sensitive {
		fields = append(fields, schema.Flag(schema.FieldSensitized, true))
	}
	return fields
}

// DomainRuleChanges returns the mutations that make a stored remote account match the rule for its domain, if any.
func DomainRuleChanges(u social.User, a schema.Actor, rule social.NewDomainRule) []store.Mutation {
	ms := []store.Mutation{schema.Set(schema.User(u.ID))}
	if standing := rule.Action.Standing(); standing != a.DomainStanding {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldDomainStanding, string(standing)))
		ms = append(ms, schema.ReachChanged(u.ID, schema.ReachStanding))
	}
	if rule.RejectMedia && u.Avatar+u.Header != "" {
		ms[0].Fields = append(ms[0].Fields, schema.Text(schema.FieldAvatar, ""), schema.Text(schema.FieldHeader, ""))
		ms = append(ms, pictureChanges(u, social.User{ID: u.ID}, nil)...)
	}
	if len(ms[0].Fields) == 0 {
		return nil
	}
	return ms
}

// pictureChanges returns the mutations that add the pictures of a remote account, and remove the avatar
// and header that it no longer has. Its emoji stay, since its posts share them.
func pictureChanges(old, u social.User, pictures []schema.RemoteFile) (ms []store.Mutation) {
	for _, f := range pictures {
		ms = append(ms, f.Use(u.ID, schema.ProfilePicture(u.ID, f.ID))...)
	}
	for _, picture := range slices.Compact([]string{old.Avatar, old.Header}) {
		if !slices.ContainsFunc(pictures, func(f schema.RemoteFile) bool { return f.URL == picture }) {
			ms = append(ms, schema.EndPicture(u.ID, picture)...)
		}
	}
	return ms
}

// DeleteRemote deletes a remote account as its server has. Another may then have its URI, but none of the keys.
func (s *Service) DeleteRemote(ctx context.Context, u social.User, keys map[string]string) error {
	rows, err := consistency.GetConfirmed(ctx, s.rows, schema.User(u.ID))
	if err != nil {
		return fmt.Errorf("read user %s: %w", u.ID, err)
	}
	former := schema.Former{
		Keys: keys, Suspension: schema.TextOf(rows[0], schema.FieldSuspended),
		Silenced: schema.IsSet(rows[0], schema.FieldSilenced), Sensitive: schema.IsSet(rows[0], schema.FieldSensitized),
	}
	ms := append(schema.UserRemoval(u), store.Mutation{Key: schema.FormerActor(u.ID), Op: store.Put, Value: schema.Document(former)})
	if _, err := s.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("delete user %s: %w", u.ID, err)
	}
	return nil
}

// holder returns the id of the remote account with an address. If a server has given the address to
// several, it is the one that was fetched last.
func (s *Service) holder(ctx context.Context, address string) (id string, _ error) {
	entries, err := s.rows.Scan(ctx, schema.AliasesOf(address, maxNamesakes))
	if err != nil {
		return "", fmt.Errorf("read address %s: %w", address, err)
	}
	var latest schema.Actor
	for _, candidate := range schema.Others(entries) {
		u, a, err := s.Remote(ctx, candidate)
		if err != nil && social.KindOf(err) != social.NotFound {
			return "", err
		}
		if strings.ToLower(u.Username) == address && a.Fetched.After(latest.Fetched) {
			id, latest = candidate, a
		}
	}
	if id == "" {
		return "", noUser("@" + address)
	}
	return id, nil
}
