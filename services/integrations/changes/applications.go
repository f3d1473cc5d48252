package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// maxKeys is the maximum number of keys listed.
const maxKeys = 1000

// Applications creates, lists, checks and revokes application keys. A key created offline, or by an
// earlier release, is listed after its first use. All fields are required. It is safe for
// concurrent use.
type Applications struct {
	Secrets *secrets.Keyring
	Rows    store.Rows
	Now     func() time.Time
}

const howToCreate = "`grapevine applications create NAME`, and add --accounts if it is to log users in"

var (
	errNoKey = social.Errorf(social.Unauthenticated,
		"not a valid application key, and not the operator token where that is accepted; create a key with "+howToCreate).
		WithCode(social.CodeTokenInvalid)
	errKeyRevoked = social.Errorf(social.Unauthenticated,
		"the key was revoked, has expired, or has ended with a rotation of the secret; create a new one with "+howToCreate).
		WithCode(social.CodeTokenInvalid)
)

// Authenticate decodes and verifies a key. It fails with Unauthenticated unless the key is valid,
// and with the store's error if revocations cannot be read.
func (a *Applications) Authenticate(ctx context.Context, text string) (Key, error) {
	k, ok := a.open(text)
	if !ok {
		return Key{}, errNoKey
	}
	d := k.Describe()
	rows, err := a.Rows.GetMany(ctx, append(schema.KeyRevocations(d), schema.ApplicationKey(schema.KeyKnown, d.ID)))
	if err != nil {
		return Key{}, fmt.Errorf("check the key of %s: %w", k.Application, err)
	}
	if err := a.checkEnded(d, rows); err != nil {
		return Key{}, err
	}
	if !rows[2].Exists() {
		if !a.Secrets.Load().Accepts(k.secret) { // it may have been made with a stolen secret
			return Key{}, errNoKey
		}
		// The key is valid even if it is not listed, and the next use retries. The write is not
		// part of the client's session.
		_ = a.record(store.WithRequest(ctx, &store.Request{}), d)
	}
	return k, nil
}

// open decodes a key that has not expired, and whose secret was not replaced.
func (a *Applications) open(text string) (Key, bool) {
	for _, secret := range a.Secrets.Load().Kept(secrets.APIKeys) {
		if k, ok := NewKeys(secret.Key(KeyPurpose)).Open(text, a.Now()); ok {
			k.secret = secret
			return k, true
		}
	}
	return Key{}, false
}

// Check fails with Unauthenticated if a key that Authenticate accepted has since expired or been
// revoked.
func (a *Applications) Check(ctx context.Context, k Key) error {
	if !a.Now().Before(k.Until) {
		return errKeyRevoked
	}
	d := k.Describe()
	rows, err := a.Rows.GetMany(ctx, schema.KeyRevocations(d))
	if err != nil {
		return err
	}
	return a.checkEnded(d, rows)
}

// checkEnded fails with errKeyRevoked if the rows of schema.KeyRevocations, or a rotation, have ended a key.
func (a *Applications) checkEnded(d social.ApplicationKey, revocations []crdt.Row) error {
	isRotated, err := issuers.Service{Secrets: a.Secrets}.IsKeyRotated(d)
	if isRotated || schema.IsKeyRevoked(d, revocations) {
		return errKeyRevoked
	}
	return err
}

// Create creates a key. The key's text is available only in the result.
func (a *Applications) Create(ctx context.Context, n social.NewApplicationKey) (social.ApplicationKey, error) {
	now := a.Now().Truncate(time.Millisecond)
	k := Key{Application: n.Application, Issued: now, Until: now.AddDate(0, 0, n.Days).Truncate(time.Second)}
	k.Public = !n.Private || n.PublicOnly
	k.Accounts, k.secret = n.Accounts, a.Secrets.Load().Current()
	text, err := NewKeys(k.secret.Key(KeyPurpose)).Encode(k)
	if err != nil {
		return social.ApplicationKey{}, social.InvalidField("application", "must be a name of 1 to %d bytes", maxApplication)
	}
	if n.Accounts {
		if err := a.checkName(ctx, n.Application); err != nil {
			return social.ApplicationKey{}, err
		}
	}
	d := k.Describe()
	err = a.record(ctx, d)
	d.Key = text
	return d, err
}

// checkName refuses a name that is probably mistyped. Its key would find none of the application's accounts.
func (a *Applications) checkName(ctx context.Context, name string) error {
	if name != strings.TrimSpace(name) {
		return social.InvalidField("application", "must not begin or end with white space")
	}
	known, err := a.known(ctx)
	for _, k := range known {
		if k.Accounts && k.Application != name && strings.EqualFold(k.Application, name) {
			return social.InvalidField("application",
				"differs from %q only in case; use that name to reach its accounts, or else a distinct one", k.Application)
		}
	}
	return err
}

// record adds a key to the list, and removes the rows of expired keys.
func (a *Applications) record(ctx context.Context, d social.ApplicationKey) error {
	known, err := a.known(ctx)
	if err != nil {
		return err
	}
	ms := []store.Mutation{listing(d)}
	for _, old := range known {
		// Wait a day, so that a node with a slow clock does not accept a revoked key again.
		if a.Now().Sub(old.ExpiresAt) <= 24*time.Hour {
			continue
		}
		ms = append(ms, store.Mutation{Key: listing(old).Key, Op: store.Remove})
		if !old.Accounts { // otherwise the revocation still ends what its logins have created
			ms = append(ms, withCopy(store.Mutation{Key: schema.KeyRevocations(old)[0], Op: store.Remove})...)
		}
	}
	_, err = a.Rows.Write(ctx, store.Write{Mutations: ms})
	return err
}

func listing(d social.ApplicationKey) store.Mutation {
	return store.Mutation{Key: schema.ApplicationKey(schema.KeyKnown, d.ID), Op: store.Put, Value: schema.Document(d)}
}

// revocation returns the mutations that write one of schema.KeyRevocations.
func (a *Applications) revocation(row store.Key) []store.Mutation {
	return withCopy(store.Mutation{Key: row, Op: store.Put, Value: schema.Document(a.Now())})
}

// withCopy returns the change of a revocation, and the same for the copy that logins are checked against.
func withCopy(m store.Mutation) []store.Mutation {
	copied := m
	copied.Key = schema.RevocationCopy(m.Key)
	return []store.Mutation{m, copied}
}

// known returns the keys that the cluster has made or seen.
func (a *Applications) known(ctx context.Context) ([]social.ApplicationKey, error) {
	first := schema.ApplicationKey(schema.KeyKnown, "")
	entries, err := a.Rows.Scan(ctx, store.Range{Slot: first.Slot, Family: first.Family, Prefix: first.Sort, Limit: maxKeys})
	if err != nil {
		return nil, fmt.Errorf("list application keys: %w", err)
	}
	all := make([]social.ApplicationKey, len(entries))
	for i, e := range entries {
		if all[i], err = schema.DecodeDocument[social.ApplicationKey](e.Row); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// List returns the known keys that have not expired, by application and expiry.
func (a *Applications) List(ctx context.Context) ([]social.ApplicationKey, error) {
	all, err := a.known(ctx)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(d social.ApplicationKey) bool { return !a.Now().Before(d.ExpiresAt) })
	var keys []store.Key
	for _, d := range all {
		keys = append(keys, schema.KeyRevocations(d)...)
	}
	rows, err := a.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read key revocations: %w", err)
	}
	for i := range all {
		all[i].Revoked = errors.Is(a.checkEnded(all[i], rows[2*i:]), errKeyRevoked)
	}
	slices.SortFunc(all, func(x, y social.ApplicationKey) int {
		return cmp.Or(strings.Compare(x.Application, y.Application), x.ExpiresAt.Compare(y.ExpiresAt), strings.Compare(x.ID, y.ID))
	})
	return all, nil
}

// Revoke revokes keys and returns the known ones among them. When it returns, all reachable owners
// have the revocation, and the logins that the keys made have ended.
func (a *Applications) Revoke(ctx context.Context, r social.KeyRevocation) ([]social.ApplicationKey, error) {
	revoked, ms, err := a.named(ctx, r)
	if err != nil {
		return nil, err
	}
	for i := range revoked {
		revoked[i].Revoked = true
		if row := schema.KeyRevocations(revoked[i])[0]; r.KeepCreated { // which must not undo an earlier revocation
			ms = append(ms, withCopy(schema.AddBirth(row, []byte(schema.KeyReplacement)))...)
		} else {
			ms = append(ms, a.revocation(row)...)
		}
	}
	if _, err := a.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return nil, fmt.Errorf("revoke keys: %w", err)
	}
	return revoked, nil
}

// named returns the known keys that a revocation matches, and the mutations to write in addition to
// their own rows.
func (a *Applications) named(ctx context.Context, r social.KeyRevocation) ([]social.ApplicationKey, []store.Mutation, error) {
	if len(slices.DeleteFunc([]string{r.ID, r.Key, r.Application}, func(s string) bool { return s == "" })) != 1 {
		return nil, nil, social.InvalidField("id", "give exactly one of id, key and application")
	}
	if r.KeepCreated && r.Application != "" {
		return nil, nil, social.InvalidField("keep_created", "works for one key at a time; give its id")
	}
	if r.Key != "" {
		k, ok := a.open(strings.TrimSpace(r.Key))
		if !ok {
			return nil, nil, social.InvalidField("key", "is not a key of this cluster, or has expired; check that you copied the whole key")
		}
		return []social.ApplicationKey{k.Describe()}, []store.Mutation{listing(k.Describe())}, nil
	}
	all, err := a.known(ctx)
	if err != nil {
		return nil, nil, err
	}
	all = slices.DeleteFunc(all, func(d social.ApplicationKey) bool { return d.ID != r.ID && d.Application != r.Application })
	if r.Application != "" {
		return all, a.revocation(schema.ApplicationKey(schema.KeysRevoked, schema.ShortHash(r.Application))), nil
	}
	if len(all) == 0 {
		return nil, nil, social.Errorf(social.NotFound, "no key has the id %.40q", r.ID)
	}
	return all, nil, nil
}
