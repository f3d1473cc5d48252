package txn

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A key is remembered for at least schema.KeyLife. On average, one in sweepOdds writes with a key scans up
// to sweepRows stored keys from a random position, and removes the expired ones. This can remove
// keys faster than they are added.
const (
	sweepOdds = 16
	sweepRows = 64
)

// Once makes a user's action happen only once per Idempotency-Key. The key's row is in the user's
// slot, and is written atomically with whatever the action creates there. If two nodes that could
// not reach each other accepted the same key, both results are kept, except for posts and messages:
// see schema.ClusterVersion.Reconcile.
type Once struct {
	Rows  store.Rows
	Now   func() time.Time
	User  string // the acting user
	Scope string // what the key is used for: equal keys of different scopes are independent
	Key   string // from the client; if empty, every request performs the action
	// Earlier, if not nil, makes the key last like that of a post, for a job that becomes one. When the key stands for a
	// new request, Perform sets it to the id that the key last named.
	Earlier *string
}

// Remember adds the key's row to the write that creates the object with the given id, which
// must be in the user's slot. Of two writes with one key the later fails with
// store.ErrExists.
type Remember func(w *store.Write, id string) error

// Perform calls act and returns the object that it creates. act must pass its write to Remember
// before executing it, and have no other effects before that. If the key was used before, that write or an earlier
// check fails. Perform then returns the object created the first time, which find reads by its id. The error is
// social.Invalid if the key is too long, and social.Conflict if find returns social.NotFound
// because the object has since been deleted.
func Perform[T any](ctx context.Context, o Once, find func(ctx context.Context, id string) (T, error), act func(Remember) (T, error)) (T, error) {
	if o.Key == "" {
		return act(func(*store.Write, string) error { return nil })
	}
	var none T
	if err := CheckKey(o.Key); err != nil {
		return none, err
	}
	var expired crdt.Row // of a post's key that now stands for a new request
	remember := func(w *store.Write, id string) error { return o.remember(ctx, w, id, expired) }
	for mayRetry := o.isOfPost(); ; {
		made, err := act(remember)
		if mayRetry && errors.Is(err, store.ErrUncertain) && !errors.Is(err, store.ErrAbandoned) {
			mayRetry = false
			continue // if both attempts are stored, they are merged
		}
		if err == nil || errors.Is(err, store.ErrDurability) || errors.Is(err, store.ErrUncertain) {
			return made, err
		}
		used, unread := o.repeat(ctx)
		switch last := lastUse(used); {
		case errors.Is(unread, store.ErrNotFound):
			return made, err
		case unread != nil: // the failure may be only because the action has happened
			return none, fmt.Errorf("look up an idempotency key: %w", unread)
		case !o.isOfPost() || o.age(last) <= schema.KeyLife:
			return conflictIfDeleted(find(ctx, string(last.Value)))
		case expired.Exists():
			return made, err
		}
		if expired = used; o.Earlier != nil {
			*o.Earlier = string(lastUse(used).Value)
		}
	}
}

func (o Once) isOfPost() bool { return o.Scope == "" || o.Earlier != nil }

// conflictIfDeleted returns the result found for a key. It turns NotFound into a Conflict that says
// the object was deleted.
func conflictIfDeleted[T any](found T, err error) (T, error) {
	if social.KindOf(err) == social.NotFound {
		err = &social.Error{
			Kind: social.Conflict, Code: social.CodeIdempotencyKeyDeleted, Field: "Idempotency-Key",
			Detail: "the object created with this key was deleted; use a new key to create it again",
		}
	}
	return found, err
}

// CheckKey returns an error if an Idempotency-Key is too long.
func CheckKey(key string) error {
	if len(key) > social.MaxKey {
		return social.InvalidField("Idempotency-Key", "must have at most %d bytes", social.MaxKey)
	}
	return nil
}

// Row returns the key of the idempotency row. Posts have no scope.
func (o Once) Row() store.Key {
	if o.Scope != "" {
		return schema.Idempotency(o.User, o.Scope+"\x00"+o.Key)
	}
	return schema.Idempotency(o.User, o.Key)
}

// remember implements Remember. It keeps the earlier uses in an expired row, since their attempts can still arrive.
func (o Once) remember(ctx context.Context, w *store.Write, id string, expired crdt.Row) error {
	row := o.Row()
	put := store.Mutation{Key: row, Op: store.Put, If: store.IfAbsent, Value: []byte(id)}
	if expired.Exists() {
		put = schema.AddBirth(row, put.Value)
		for _, use := range expired.Births {
			if o.age(use) > schema.AttemptLife {
				put.Ends = append(put.Ends, use.Dot)
			}
		}
	}
	if o.isOfPost() {
		put.Fields = []store.FieldValue{schema.Flag(schema.FieldOfPost, true)}
	}
	w.Mutations = append(w.Mutations, put)
	if rand.N(sweepOdds) != 0 {
		return nil
	}
	// The key is a hash, so its neighbours are a random sample.
	near, err := o.Rows.Scan(ctx, schema.Of(schema.FamilyIdempotency, o.User, schema.Other(row), false, sweepRows))
	if errors.Is(err, store.ErrUnavailable) {
		return nil // a later request will sweep
	}
	if err != nil {
		return fmt.Errorf("read idempotency keys: %w", err)
	}
	for _, e := range near {
		life := schema.KeyLife
		if schema.IsSet(e.Row, schema.FieldOfPost) {
			life = schema.AttemptLife
		}
		if o.age(lastUse(e.Row)) > life {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	return nil
}

func (o Once) age(use crdt.Birth) time.Duration { return o.Now().Sub(usedAt(use)) }

// lastUse returns the birth of a key's row that names the newest object.
func lastUse(key crdt.Row) crdt.Birth {
	last, _ := key.Last()
	for _, use := range key.Births {
		if usedAt(use).After(usedAt(last)) {
			last = use
		}
	}
	return last
}

// usedAt returns when a key was used: the time in the id that it names or, if the id has none,
// that of the write.
func usedAt(key crdt.Birth) time.Time {
	if at := social.TimeOf(string(key.Value)); at.Unix() > 0 {
		return at
	}
	return key.Time.Time()
}

// repeat returns the row of the key, or store.ErrNotFound. It turns a retried
// request into a write like the first one: it waits for as many copies as the client requested, and the
// client's session then sees, on any node, what the first request created.
func (o Once) repeat(ctx context.Context) (crdt.Row, error) {
	renewal := schema.Set(o.Row(), store.FieldValue{ID: schema.FieldRepeated, Value: []byte{1}})
	if _, err := o.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{renewal}}); err != nil {
		return crdt.Row{}, err
	}
	rows, err := Get(ctx, o.Rows, o.Row())
	if err != nil {
		return crdt.Row{}, err
	}
	return rows[0], nil
}
