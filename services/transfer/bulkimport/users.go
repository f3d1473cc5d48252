package bulkimport

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// newAccount is an account that a batch creates.
type newAccount struct {
	account action
	name    action
	taken   bool // the name was already claimed
}

// makeUsers creates the accounts of a batch, after claiming their names.
func (t *importer) makeUsers(ctx context.Context, batch []*line) error {
	var mine []*line
	var keys []store.Key
	for _, l := range batch {
		if l.refused == nil && l.user != nil {
			mine, keys = append(mine, l), append(keys, schema.Imported(t.source, ofUser, l.user.ID))
		}
	}
	rows, err := t.Read(ctx, keys)
	if err != nil {
		return err
	}
	first := map[string]*line{}
	var fresh []*newAccount
	for i, l := range mine {
		switch id := l.user.ID; {
		case first[id] != nil:
		case rows[i].Exists():
			if err := t.updateExisting(ctx, l, rows[i]); err != nil {
				return err
			}
		default:
			l.id = social.DerivedID(uint16(keys[i].Slot), t.when(l.user.CreatedAt), "bulk", t.source, id)
			if n := t.newAccount(l); l.refused == nil {
				first[id], fresh = l, append(fresh, n)
			}
		}
	}
	if err := t.claimAndCreate(ctx, fresh); err != nil {
		return err
	}
	for _, l := range mine {
		same := first[l.user.ID]
		switch {
		case same == nil || l.refused != nil:
		case same.refused != nil:
			l.refused = social.InvalidField("id", "is the same as on line %d, which was rejected", same.number)
		default:
			l.id = same.id
			t.users[l.user.ID] = entity{id: same.id, line: same.number}
		}
	}
	return nil
}

// newAccount returns the account that a line creates, or rejects the line. The schema.Imported row
// is in the account's slot, so both are written atomically.
func (t *importer) newAccount(l *line) *newAccount {
	u := l.user
	ms, username, err := users.Imported(social.User{
		ID: l.id, Username: u.Username, DisplayName: u.DisplayName, Bio: u.Bio, Avatar: u.Avatar, Header: u.Header, Fields: u.Fields, CreatedAt: t.when(u.CreatedAt),
		Data: u.Data,
	}, t.Now())
	if l.refused = err; err == nil {
		var address []store.Mutation
		ms[len(ms)-1].Fields, address, l.refused = users.ImportedCredentials(l.id, crdt.Row{}, l.user.PasswordHash, l.user.Email)
		ms = append(ms, address...)
	}
	remember := store.Mutation{Key: schema.Imported(t.source, ofUser, u.ID), Op: store.Put, Value: schema.EncodeImported(l.id, true)}
	return &newAccount{
		account: action{line: l, mutations: append(ms, remember)},
		name:    action{line: l, mutations: []store.Mutation{{Key: schema.Name(username), Op: store.Put, If: store.IfAbsent, Value: []byte(l.id)}}},
	}
}

// sameExceptTime reports whether two ids differ only in their times, which are the first ten
// characters. The rest is derived from the source id.
func sameExceptTime(a, b string) bool { return len(a) == len(b) && a[10:] == b[10:] }

// claimAndCreate claims the names of new accounts, and creates those whose claim succeeded.
func (t *importer) claimAndCreate(ctx context.Context, fresh []*newAccount) error {
	var names, accounts []*action
	claims := make([]store.Key, len(fresh))
	for i, n := range fresh {
		claims[i] = n.name.mutations[0].Key
	}
	rows, err := t.Read(ctx, claims)
	if err != nil {
		return err
	}
	for i, n := range fresh {
		holder, taken := rows[i].First()
		if l := n.account.line; taken && sameExceptTime(string(holder.Value), l.id) {
			l.id = string(holder.Value) // an earlier attempt stopped after claiming the name
			n = t.newAccount(l)
			fresh[i] = n
		}
		if n.taken = taken; !taken {
			names = append(names, &n.name)
		}
	}
	if err := t.write(ctx, names); err != nil {
		return err
	}
	// A claimed name may be free again, or may belong to this same account.
	group, within := errgroup.WithContext(ctx)
	const claimsAtOnce = 64
	group.SetLimit(claimsAtOnce)
	for _, n := range fresh {
		if n.taken || n.name.exists {
			group.Go(func() error { return t.claim(within, n) })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, n := range fresh {
		if n.account.line.refused == nil {
			accounts = append(accounts, &n.account)
		}
	}
	return t.create(ctx, accounts)
}

// claim claims the name of a single new account.
func (t *importer) claim(ctx context.Context, n *newAccount) error {
	name := n.name.mutations[0].Key.Sort
	err := t.Users.Claim(ctx, name, n.account.line.id)
	if errors.Is(err, store.ErrUnavailable) {
		err = &social.Error{Kind: social.Conflict, Field: "username", Detail: fmt.Sprintf("cannot check whether %s is available, because too few of its replicas are reachable; send the line again later", name)}
	}
	if social.KindOf(err) == social.Conflict {
		n.account.line.refused, err = err, nil
	}
	return err
}

// updateExisting handles a line for an account that was imported before. The line may add a
// password or an address if the account has none.
func (t *importer) updateExisting(ctx context.Context, l *line, known crdt.Row) (err error) {
	if l.id, _, err = schema.DecodeImported(known); err != nil || l.user.PasswordHash+l.user.Email == "" {
		return err
	}
	row, err := t.Rows.Get(store.ConfirmReads(ctx), schema.Credential(l.id))
	if errors.Is(err, store.ErrNotFound) {
		return nil // the account was deleted
	}
	if err != nil {
		return fmt.Errorf("read credential of %s: %w", l.id, err)
	}
	fields, ms, refused := users.ImportedCredentials(l.id, row, l.user.PasswordHash, l.user.Email)
	if l.refused = refused; len(fields) == 0 {
		return nil
	}
	ms = append(ms, store.Mutation{Key: schema.Credential(l.id), Op: store.Update, Fields: fields})
	return t.write(ctx, []*action{{line: l, mutations: ms}})
}
