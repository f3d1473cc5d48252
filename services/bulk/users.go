package bulk

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/users"
	"grapevine/store"
)

// newcomer is an account that a batch makes.
type newcomer struct {
	account act
	name    act
	taken   bool // somebody had the name before
}

// makeUsers makes the accounts of a batch. First it claims their names.
func (t *taking) makeUsers(ctx context.Context, batch []*line) error {
	var mine []*line
	var keys []store.Key
	for _, l := range batch {
		if l.refused == nil && l.user != nil {
			mine, keys = append(mine, l), append(keys, schema.Imported(t.source, ofUser, l.user.ID))
		}
	}
	rows, err := t.read(ctx, keys)
	if err != nil {
		return err
	}
	first := map[string]*line{}
	var fresh []*newcomer
	for i, l := range mine {
		switch id := l.user.ID; {
		case first[id] != nil:
		case rows[i].Exists():
			if err := t.meet(ctx, l, rows[i]); err != nil {
				return err
			}
		default:
			l.id = social.DerivedID(uint16(keys[i].Slot), t.when(l.user.CreatedAt), "bulk", t.source, id)
			if n := t.newcomer(l); l.refused == nil {
				first[id], fresh = l, append(fresh, n)
			}
		}
	}
	if err := t.settle(ctx, fresh); err != nil {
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
			t.users[l.user.ID] = place{id: same.id, line: same.number}
		}
	}
	return nil
}

// newcomer returns the account that a line makes, or refuses the line. The row that remembers the
// account lies in its slot, so that both are written at once.
func (t *taking) newcomer(l *line) *newcomer {
	u := l.user
	ms, username, err := users.Imported(social.User{
		ID: l.id, Username: u.Username, DisplayName: u.DisplayName, Bio: u.Bio, Avatar: u.Avatar, Header: u.Header, Fields: u.Fields, CreatedAt: t.when(u.CreatedAt),
	}, t.Now())
	if l.refused = err; err == nil {
		var address []store.Mutation
		ms[len(ms)-1].Fields, address, l.refused = users.ImportedCredentials(l.id, crdt.Row{}, l.user.PasswordHash, l.user.Email)
		ms = append(ms, address...)
	}
	remember := store.Mutation{Key: schema.Imported(t.source, ofUser, u.ID), Op: store.Put, Value: schema.EncodeImported(l.id, true)}
	return &newcomer{
		account: act{line: l, mutations: append(ms, remember)},
		name:    act{line: l, mutations: []store.Mutation{{Key: schema.Name(username), Op: store.Put, If: store.IfAbsent, Value: []byte(l.id)}}},
	}
}

// sameBut reports whether two ids differ in their times alone, which are the first ten
// characters. The rest follows from the id at the source.
func sameBut(a, b string) bool { return len(a) == len(b) && a[10:] == b[10:] }

// settle claims the names of newcomers, and makes the accounts of those who got theirs.
func (t *taking) settle(ctx context.Context, fresh []*newcomer) error {
	var names, accounts []*act
	claims := make([]store.Key, len(fresh))
	for i, n := range fresh {
		claims[i] = n.name.mutations[0].Key
	}
	rows, err := t.read(ctx, claims)
	if err != nil {
		return err
	}
	for i, n := range fresh {
		holder, taken := rows[i].First()
		if l := n.account.line; taken && sameBut(string(holder.Value), l.id) {
			l.id = string(holder.Value) // an earlier attempt ended after it had claimed the name
			n = t.newcomer(l)
			fresh[i] = n
		}
		if n.taken = taken; !taken {
			names = append(names, &n.name)
		}
	}
	if err := t.write(ctx, names); err != nil {
		return err
	}
	// A name that somebody has may be free again, or that of this very account.
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(writers)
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
	return t.make(ctx, accounts)
}

// claim claims the name of a newcomer by itself.
func (t *taking) claim(ctx context.Context, n *newcomer) error {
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

// meet takes a line about an account that came before. If it has no password or address, the line
// may give it one.
func (t *taking) meet(ctx context.Context, l *line, known crdt.Row) (err error) {
	if l.id, _, err = schema.DecodeImported(known); err != nil || l.user.PasswordHash+l.user.Email == "" {
		return err
	}
	row, err := t.Rows.Get(ctx, schema.Credential(l.id))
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
	return t.write(ctx, []*act{{line: l, mutations: ms}})
}
