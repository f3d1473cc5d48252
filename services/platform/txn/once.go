package txn

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A key is remembered for at least keyLife. On average, one in sweepOdds writes with a key scans up
// to sweepRows stored keys from a random position, and removes the expired ones. This can remove
// keys faster than they are added.
const (
	keyLife   = 48 * time.Hour
	sweepOdds = 16
	sweepRows = 64
)

// Once makes a user's action happen only once per Idempotency-Key. The key's row is in the user's
// slot, and is written atomically with whatever the action creates there. If two nodes that could
// not reach each other accepted the same key, both results are kept, unless one is a post
// that is known to be unanswered. Fan-out removes that.
type Once struct {
	Rows  store.Rows
	Now   func() time.Time
	User  string // the acting user
	Scope string // what the key is used for: equal keys of different scopes are independent
	Key   string // from the client; if empty, every request performs the action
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
	made, unanswered, err := attempt(ctx, o, act)
	if err != nil && !errors.Is(err, store.ErrDurability) && !errors.Is(err, store.ErrUncertain) {
		switch id, unread := o.repeat(ctx); {
		case unread == nil:
			return conflictIfDeleted(find(ctx, id))
		case !errors.Is(unread, store.ErrNotFound): // the failure may be only because the action has happened
			made, err = none, fmt.Errorf("look up an idempotency key: %w", unread)
		}
	}
	if err != nil && unanswered != "" {
		o.recordFailure(ctx, schema.Text(schema.FieldUnanswered, unanswered))
	}
	return made, err
}

// markTime limits the write that marks a post as unanswered.
const markTime = 5 * time.Second

// attempt calls act. For a client's post it tries again if the coordinator is lost, and returns the ids that may be
// stored although the client will not learn them.
func attempt[T any](ctx context.Context, o Once, act func(Remember) (T, error)) (made T, unanswered string, err error) {
	var last string
	remember := func(w *store.Write, id string) error {
		last = id
		return o.remember(ctx, w, id, unanswered)
	}
	made, err = act(remember)
	lease := store.LeaseOf(ctx)
	if o.Scope != "" || lease == nil {
		return made, "", err
	}
	if errors.Is(err, store.ErrUncertain) && !errors.Is(err, store.ErrAbandoned) {
		unanswered, last = last, ""
		made, err = act(remember)
	}
	mayBeStored := err == nil || errors.Is(err, store.ErrUncertain)
	if err == nil {
		_, err = lease(ctx, 0)
	}
	if err != nil && mayBeStored {
		unanswered += last
	}
	return made, unanswered, err
}

// AbandonAttempts records that the client got no response from the attempts of a forwarded post that came before one.
func (o Once) AbandonAttempts(ctx context.Context, before []byte) {
	o.recordFailure(ctx, store.FieldValue{ID: schema.FieldAttempt, Value: before})
}

// recordFailure writes a field that says which posts are unanswered. If that fails, they stay beside their retry.
func (o Once) recordFailure(ctx context.Context, which store.FieldValue) {
	ctx = store.WithRequest(store.WithLease(context.WithoutCancel(ctx), nil), nil)
	ctx, cancel := context.WithTimeout(ctx, markTime)
	defer cancel()
	row := schema.FailedRequest(o.Row(), strconv.FormatUint(rand.Uint64(), 36))
	mark := store.Mutation{Key: row, Op: store.Put, Fields: []store.FieldValue{which}}
	_, _ = o.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{mark}})
}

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

// remember implements Remember.
func (o Once) remember(ctx context.Context, w *store.Write, id, unanswered string) error {
	row := o.Row()
	put := store.Mutation{Key: row, Op: store.Put, If: store.IfAbsent, Value: []byte(id)}
	if r := store.RequestOf(ctx); r != nil && r.Attempt != nil {
		put.Fields = append(put.Fields, store.FieldValue{ID: schema.FieldAttempt, Value: r.Attempt})
	}
	if unanswered != "" {
		put.Fields = append(put.Fields, schema.Text(schema.FieldUnanswered, unanswered))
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
		if last, ok := e.Row.Last(); ok && o.Now().Sub(usedAt(last)) > keyLife {
			w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	return nil
}

// usedAt returns when a key was used: the time in the id that it names or, if the id has none,
// that of the write.
func usedAt(key crdt.Birth) time.Time {
	if at := social.TimeOf(string(key.Value)); at.Unix() > 0 {
		return at
	}
	return key.Time.Time()
}

// repeat returns the id of the object that was created with the key, or store.ErrNotFound. It turns a retried
// request into a write like the first one: it waits for as many copies as the client requested, and the
// client's session then sees, on any node, what the first request created.
func (o Once) repeat(ctx context.Context) (id string, _ error) {
	renewal := schema.Set(o.Row(), store.FieldValue{ID: schema.FieldRepeated, Value: []byte{1}})
	if _, err := o.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{renewal}}); err != nil {
		return "", err
	}
	rows, err := Get(ctx, o.Rows, o.Row())
	if err != nil {
		return "", err
	}
	last, _ := rows[0].Last()
	return string(last.Value), nil
}
