package store

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"grapevine/crdt/causal"
)

// Consistency determines how many owners a read queries.
type Consistency uint8

const (
	One      Consistency = iota // the healthiest caught-up owner
	Quorum                      // a majority of owners, merged
	Everyone                    // all reachable owners, merged: also finds a write that is not acknowledged yet
	// Strong makes reads and writes linearizable: each needs a majority of the owners, and fails with ErrUnavailable
	// without one. A write that was made but lost its majority fails with ErrUncertain.
	Strong
)

// Default and All are special values of Request.Durability.
const (
	Default = 0  // two copies, or one if the operator or a small ring allows it and there is no other
	All     = -1 // every owner
)

// Request carries the storage options of one API call and collects what its reply must
// report. It travels in the context; a context without one is treated as a zero Request.
// It is safe for concurrent use.
type Request struct {
	Consistency Consistency
	// OneOfTwo lets a Quorum read of a partition with two owners do with one, since either may crash.
	OneOfTwo bool
	// Durability is the number of durable copies a write must have for the call
	// to succeed, or Default or All.
	Durability int
	// ID identifies the client's request in the logs of all nodes that take part in it.
	// It has at most MaxRequestID bytes, may be empty, and is set before the first read
	// or write.
	ID string
	// Brief promises that the call does not wait for events, so rows as of just before its start
	// are fresh enough. Cached rows of other nodes are used only if it is set.
	Brief bool
	// Writes means that the call may write. Its decisions must be based on an owner's state at the
	// start of the call, so it first renews the lease on cached rows.
	Writes bool
	// Partial means that the caller prefers a page without its unreachable items to an error. It learns of them from Gaps.
	Partial bool
	// IsSessionOwn means that the session has only writes of the account that makes the request. A client's token may
	// have those of any.
	IsSessionOwn bool
	// OnCommit, if not nil, is told of a write as soon as this node knows its dot, which may be before it has
	// its copies. It may be told twice, and concurrently. It must not block.
	OnCommit func(Seen)

	isPartOfWrite bool // it was derived from a Request with Writes

	missed atomic.Bool
	gaps   atomic.Uint64
	late   atomic.Uint64
	began  atomic.Uint64
	lags   atomic.Uint32 // a slot plus one

	mu      sync.Mutex
	session []written
	copies  int
	wrote   bool
}

// MaxRequestID is the maximum length of a request ID, in bytes.
const MaxRequestID = 64

// Seen identifies a write by its partition and dot.
type Seen struct {
	Partition Partition
	Dot       causal.Dot
}

// Need is a range of one coordinator's writes in one partition that a session must see:
// from the session's first write to its last. The range may include writes of other
// sessions; excluding them would need an entry for each write.
type Need struct {
	Replica causal.Replica
	causal.Range
}

// written is the Need of a session in one partition.
type written struct {
	partition Partition
	Need
	own bool // written by this call, not just inherited from the resumed token
}

// maxSession is the maximum number of entries in a session token, which has one per partition and
// coordinator. The least recently written are dropped.
const maxSession = 16

// ErrSession is returned for a session token that no node issued.
var ErrSession = errors.New("store: malformed session token")

type requestKey struct{}

// WithRequest returns a context that carries r.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// WithSession is like WithRequest for a new Request, which begins with a copy of ctx's session. It inherits the
// Durability, unless it has one.
func WithSession(ctx context.Context, next *Request) context.Context {
	if r := RequestOf(ctx); r != nil {
		next.Durability, next.isPartOfWrite = cmp.Or(next.Durability, r.Durability), r.Confirms()
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, w := range r.session {
			next.session = append(next.session, written{w.partition, w.Need, false})
		}
	}
	return WithRequest(ctx, next)
}

// RequestOf returns the context's Request, or nil.
func RequestOf(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

// Confirms reports whether the call's success may tell its client that something is stored. r may be nil.
func (r *Request) Confirms() bool { return r != nil && (r.Writes || r.isPartOfWrite) }

// Miss records that a read with consistency Everyone may have missed a write, because some nodes did not answer.
func (r *Request) Miss() {
	if r != nil {
		r.missed.Store(true)
	}
}

// Missed reports whether Miss was called. Reads served by another node do not report misses.
func (r *Request) Missed() bool { return r != nil && r.missed.Load() }

// NoteLag records that an owner lacked a row of a slot that a majority has. The call's further reads
// of that slot then behave as with PreferMajority.
func (r *Request) NoteLag(slot Slot) {
	if r != nil {
		r.lags.Store(uint32(slot) + 1)
	}
}

// Lags reports whether NoteLag was last called with a slot.
func (r *Request) Lags(slot Slot) bool { return r != nil && r.lags.Load() == uint32(slot)+1 }

// NoteGap records that a read reached no owner of a partition, or that a query did not cover all
// partitions.
func (r *Request) NoteGap() {
	if r != nil {
		r.gaps.Add(1)
	}
}

type fallbackKey struct{}

// WithFallback returns a context whose failed reads leave no gap, because the caller has an earlier result to use.
func WithFallback(ctx context.Context) context.Context {
	return context.WithValue(ctx, fallbackKey{}, true)
}

// NoteGap is Request.NoteGap for the request of a context, unless that is from WithFallback.
func NoteGap(ctx context.Context) {
	if ctx.Value(fallbackKey{}) == nil {
		RequestOf(ctx).NoteGap()
	}
}

// NoteLate records that items may still arrive below those of a page, although all its reads were answered.
func (r *Request) NoteLate() {
	if r != nil {
		r.late.Add(1)
	}
}

// Holes returns the number of calls to NoteGap and NoteLate. A cursor must not pass a page during which it grew.
func (r *Request) Holes() uint64 {
	if r == nil {
		return 0
	}
	return r.gaps.Load() + r.late.Load()
}

// Gaps returns the number of calls to NoteGap. Services skip some data that they cannot read, so a
// result may be incomplete if the count grew while it was being built.
func (r *Request) Gaps() uint64 {
	if r == nil {
		return 0
	}
	return r.gaps.Load()
}

// AllowsSubscriptions reports whether the request may be served from cached rows of other nodes. r
// may be nil.
func (r *Request) AllowsSubscriptions() bool { return r != nil && r.Brief && r.Consistency == One }

// AllowsStale reports whether the request may be served cached values that expire by age. r may be
// nil.
func (r *Request) AllowsStale() bool { return r == nil || r.Consistency == One }

// IsStrong reports whether the consistency is Strong. r may be nil.
func (r *Request) IsStrong() bool { return r != nil && r.Consistency == Strong }

// Began returns the value of now from its first call. now is a reading of the store's clock.
func (r *Request) Began(now uint64) uint64 {
	if r.began.Load() == 0 {
		r.began.CompareAndSwap(0, now+1)
	}
	return r.began.Load() - 1
}

// BeginAgain makes the following reads as fresh as those of a call that begins now.
func (r *Request) BeginAgain() { r.began.Store(0) }

// Name returns the request's id, "" for a nil Request.
func (r *Request) Name() string {
	if r == nil {
		return ""
	}
	return r.ID
}

// Committed passes a write that is on its coordinator's disk to OnCommit. r may be nil.
func (r *Request) Committed(receipt Receipt) {
	if r != nil && r.OnCommit != nil && !receipt.Dot.IsZero() {
		r.OnCommit(Seen{receipt.Partition, receipt.Dot})
	}
}

// Record adds a write to the session. Later reads in the call, and in the session, see
// it.
func (r *Request) Record(receipt Receipt) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if receipt.Copies > 0 && (!r.wrote || receipt.Copies < r.copies) {
		r.copies, r.wrote = receipt.Copies, true
	}
	if !receipt.Dot.IsZero() {
		at := causal.Range{First: receipt.Dot.Seq, Last: receipt.Dot.Seq}
		r.see(written{receipt.Partition, Need{receipt.Dot.Replica, at}, true})
	}
}

func (r *Request) see(w written) {
	// Keep the earlier writes in the range: an owner that has the later one may lack
	// them.
	r.session = slices.DeleteFunc(r.session, func(o written) bool {
		same := o.partition == w.partition && o.Replica == w.Replica
		if same {
			w.First, w.Last, w.own = min(w.First, o.First), max(w.Last, o.Last), w.own || o.own
		}
		return same
	})
	r.session = append(r.session, w)
	if extra := len(r.session) - maxSession; extra > 0 {
		r.session = slices.Delete(r.session, 0, extra)
	}
}

// Copies returns the lowest number of durable copies of any write in the call, and
// whether there was a write.
func (r *Request) Copies() (int, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.copies, r.wrote
}

// Needs returns the writes of a partition that the session must see.
func (r *Request) Needs(p Partition) []Need {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var needs []Need
	for _, w := range r.session {
		if w.partition == p {
			needs = append(needs, w.Need)
		}
	}
	return needs
}

// sessionVersion is the first byte of every token.
const sessionVersion = 2

// HasSession reports whether the request must see any write.
func (r *Request) HasSession() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.session) > 0
}

// Token returns the session token for the client.
func (r *Request) Token() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return tokenOf(r.session)
}

// Written returns a token of the partitions that this call has written to, or "" if there are none.
func (r *Request) Written() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var own []written
	for _, w := range r.session {
		if w.own {
			own = append(own, w)
		}
	}
	if own == nil {
		return ""
	}
	return tokenOf(own)
}

func tokenOf(session []written) string {
	b := []byte{sessionVersion}
	for _, w := range session {
		b = binary.BigEndian.AppendUint16(b, uint16(w.partition))
		b = causal.AppendDot(b, causal.Dot{Replica: w.Replica, Seq: w.Last})
		b = binary.AppendUvarint(b, w.Last-w.First)
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

// Resume adds the session of a token to r. It must be called before the first read or
// write.
func (r *Request) Resume(token string) error {
	if len(token) > 1024 {
		return ErrSession
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) == 0 || b[0] != sessionVersion {
		return ErrSession
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for b = b[1:]; len(b) > 0; {
		if len(b) < 2 {
			return ErrSession
		}
		p := Partition(binary.BigEndian.Uint16(b))
		dot, rest, err := causal.ConsumeDot(b[2:])
		if err != nil || dot.IsZero() {
			return ErrSession
		}
		span, n := binary.Uvarint(rest)
		if n <= 0 || span >= dot.Seq {
			return ErrSession
		}
		r.see(written{p, Need{dot.Replica, causal.Range{First: dot.Seq - span, Last: dot.Seq}}, false})
		b = rest[n:]
	}
	return nil
}
