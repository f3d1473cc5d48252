package federation

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// With pauses that triple from firstPause, maxAttempts span about two days.
	firstPause  = time.Second
	maxAttempts = 18
	// jobTimeout limits an attempt, with all its fetches.
	jobTimeout = time.Minute
	// maxPending is how long an attempt may be postponed.
	maxPending = 48 * time.Hour
	// arrivalTime is the time within which a write reaches all its owners, or they notice that they are cut off.
	arrivalTime = 20 * time.Second
	// maxHeld is how long a retraction waits for the community to federate with its recipient again.
	maxHeld = 90 * 24 * time.Hour
)

// task runs the rows of a family, which are documents of type T. A row is removed once run has succeeded
// or refused, or the other server has failed too often. Failures of the cluster are retried without limit.
type task[T any] struct {
	cfg   *RemoteConfig
	open  func(context.Context) (*scope, error)
	route func(context.Context, T) (delivery.Route, error)
	run   func(context.Context, *scope, T, attempt) error
	// retracts reports whether a row takes back something that another server may have.
	retracts func(T) bool
}

// attempt describes an attempt at a job or a delivery.
type attempt struct {
	created hlc.Timestamp
	isRetry bool
	isLast  bool
	further *[]store.Mutation // to write with its outcome
}

// notBefore postpones an attempt without counting it as a failure.
type notBefore struct{ time.Time }

func (e notBefore) Error() string { return "postponed until " + e.String() }

// missing is a refusal for lack of a row that may still arrive. It is final only while the cluster is steady.
type missing struct{ error }

func (e missing) Unwrap() error { return e.error }

// kind returns the kind of delivery for some rows of a family, each of which is its own parent.
func (t task[T]) kind(name string, family store.Family, has func(owner string) bool) delivery.Kind {
	return delivery.Kind{
		Name: name, Limits: delivery.Limits{PerDestination: 1}, Family: family, Parent: family,
		Under: func(k store.Key) (store.Range, bool) {
			return store.Range{Slot: k.Slot, Family: family, Prefix: k.Sort}, has(schema.First(k))
		},
		Has:   func(k store.Key) bool { return k.Family == family && has(schema.First(k)) },
		Route: t.schedule, Attempt: t.attempt,
	}
}

// oldestValue reduces a row to the births with its oldest value. If the sides of a split have put different
// values, each gets its turn, so that a Like cannot displace its Undo.
func oldestValue(row crdt.Row) crdt.Row {
	first, _ := row.First()
	row.Births = slices.DeleteFunc(slices.Clone(row.Births), func(b crdt.Birth) bool { return !bytes.Equal(b.Value, first.Value) })
	return row
}

// schedule returns the route of a row. New rows go in the order of their creation. A time that another
// node's fast clock has written delays nothing for long.
func (t task[T]) schedule(ctx context.Context, e store.Entry) (*delivery.Route, error) {
	if schema.IsSet(e.Row, schema.FieldOverdue) {
		return nil, nil // a restore holds it back
	}
	row := oldestValue(e.Row)
	v, _ := schema.DecodeDocument[T](row) // the attempt removes a malformed row
	r, err := t.route(ctx, v)
	retry, now := schema.RetryOf(row), t.cfg.Now()
	switch r.Created = retry.Of.Time(); {
	case retry.Failures > 0:
		r.Due = earliest(retry.Due, now.Add(retry.Pause))
	case !r.Due.IsZero():
		r.Due = earliest(r.Due, now.Add(time.Minute))
	default:
		r.Due = earliest(r.Created, now)
	}
	return &r, err
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func (t task[T]) attempt(ctx context.Context, k store.Key, _ int) (delivery.Result, error) {
	ctx = store.WithRequest(ctx, &store.Request{})
	rows, err := t.cfg.Rows.GetMany(ctx, []store.Key{k})
	if err != nil || !rows[0].Exists() {
		return delivery.Result{}, err
	}
	row := oldestValue(rows[0])
	v, malformed := schema.DecodeDocument[T](row)
	retry, attempts := schema.RetryOf(row), maxAttempts
	if j, ok := any(v).(job); ok && j.Once {
		attempts = 1
	} else if ok && isFetch(j) {
		attempts = fetchAttempts
	}
	a := attempt{retry.Of, retry.Failures > 0, retry.Failures+1 >= attempts, new([]store.Mutation)}
	c, err := t.open(ctx)
	if err = cmp.Or(err, malformed); err == nil {
		err = guarded(ctx, func(ctx context.Context) error { return t.run(ctx, c, v, a) })
	}
	if errors.Is(err, ErrOff) && t.retracts(v) {
		err = c.hold(a, err)
	}
	return c.settle(ctx, k, row, a, err)
}

// hold postpones a retraction whose recipient the community does not federate with now. In the end it returns refusal.
func (c *scope) hold(a attempt, refusal error) error {
	now := c.cfg.Now()
	age := now.Sub(a.created.Time())
	if age >= maxHeld {
		return refusal
	}
	return notBefore{now.Add(min(max(arrivalTime, age/4), probeInterval))}
}

var errPanic = errors.New("panic")

// guarded runs an attempt with a timeout. It turns a panic into an error, since otherwise one activity
// would crash one node after another.
func guarded(ctx context.Context, run func(context.Context) error) (err error) {
	limited, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanic, p, debug.Stack())
		}
	}()
	return run(limited)
}

// postponement returns when to repeat an attempt that is not to count, or the zero time.
func (c *scope) postponement(a attempt, failure error) time.Time {
	if postponed, ok := errors.AsType[notBefore](failure); ok {
		return postponed.Time
	}
	now := c.cfg.Now()
	age := now.Sub(a.created.Time())
	if _, ok := errors.AsType[missing](failure); ok && (age < arrivalTime || age < maxPending && !c.cfg.Steady()) {
		return now.Add(max(arrivalTime, age/4))
	}
	return time.Time{}
}

// settle records the outcome of an attempt.
func (c *scope) settle(
	ctx context.Context, k store.Key, row crdt.Row, a attempt, failure error,
) (delivery.Result, error) {
	result, outcome := delivery.Result{Again: c.postponement(a, failure)}, schema.RemoveAsRead(k, row)
	again, isRemote := errors.AsType[*social.RetryError](failure)
	switch {
	case failure == nil:
	case ctx.Err() != nil:
		return result, ctx.Err()
	case !result.Again.IsZero():
		return result, nil
	case isRemote && !a.isLast:
		retry := schema.RetryOf(row)
		retry.Failures++
		retry.Pause = max(delivery.Backoff(firstPause, retry.Failures), min(again.After, delivery.MaxBackoff))
		retry.Due, retry.Error = c.cfg.Now().Add(retry.Pause), again.Reason
		result.Again, outcome = retry.Due, store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{{ID: schema.FieldRetry, Value: schema.Document(retry)}}}
	case isRemote || isRefusal(failure):
		c.cfg.Log.Debug("gave up on work for another server", "row", k.Sort, "error", failure)
	case errors.Is(failure, errPanic), errors.Is(failure, schema.ErrMalformed), errors.Is(failure, store.ErrTooLarge):
		c.cfg.Log.Error("dropped work for another server that cannot succeed", "row", k.Sort, "error", failure)
	default:
		return result, failure
	}
	var record func(context.Context) (delivery.Result, error)
	record = func(ctx context.Context) (delivery.Result, error) {
		// Serial, because another owner may lack the row, and the attempt would then be repeated.
		if _, err := c.rows.Write(ctx, store.Write{Serial: true, Mutations: append([]store.Mutation{outcome}, *a.further...)}); err != nil && !errors.Is(err, store.ErrDurability) {
			return delivery.Result{Resume: record}, fmt.Errorf("record an attempt: %w", err)
		}
		return result, nil
	}
	return record(ctx)
}
