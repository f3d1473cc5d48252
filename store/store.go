// Package store defines the vocabulary of storage (slots, keys, rows, writes and changes)
// and the interfaces that engines and the replicated store implement.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store/fault"
)

// Slots is the size of the ring.
const Slots = 1 << 16

// Slot is a position on the ring. All rows of one user share a slot.
type Slot uint16

// Partition is a range of consecutive slots: the unit of ownership, of atomic writes and
// of version vectors.
type Partition uint16

// Family distinguishes the kinds of rows within a slot. Values are assigned by
// services/platform/schema.
type Family uint8

// IsIndex reports whether a family has one of the numbers that are reserved for package index. Its rows
// are read like any others, but cannot be written or counted.
func (f Family) IsIndex() bool { return 153 <= f && f <= 164 }

// MaxSort bounds the bytes of a key's Sort.
const MaxSort = 1152

// Key addresses a row. Rows of one slot and family are ordered by Sort.
type Key struct {
	Slot   Slot
	Family Family
	Sort   string
}

func (k Key) String() string { return fmt.Sprintf("%d/%d/%s", k.Slot, k.Family, k.Sort) }

// Compare orders keys as they are stored.
func (k Key) Compare(other Key) int {
	if k.Slot != other.Slot || k.Family != other.Family {
		return cmp.Or(cmp.Compare(k.Slot, other.Slot), cmp.Compare(k.Family, other.Family))
	}
	return strings.Compare(k.Sort, other.Sort)
}

// Entry is a row with its key.
type Entry struct {
	Key Key
	Row crdt.Row
}

// Range selects rows of one slot and family whose Sort begins with Prefix, in ascending
// order, or descending if Reverse. After, when not empty, is the full Sort of the last
// row already seen, in either direction. At most Limit rows are returned; Limit must be
// positive.
type Range struct {
	Slot    Slot
	Family  Family
	Prefix  string
	After   string
	Reverse bool
	Limit   int
}

// IndexRange selects rows of one indexed family over all slots in the order of Sort. The
// rules of Range apply. In an indexed family, a Sort is used in one slot only.
type IndexRange struct {
	Family  Family
	After   string
	Reverse bool
	Limit   int
	// KeysOnly says that the caller does not read the rows' values and fields, so they may be left out.
	KeysOnly bool `cbor:",omitempty"`
	// Public selects the rows that anybody may list. They have an index of their own, so that no number
	// of other rows can crowd them out.
	Public bool `cbor:",omitempty"`
}

// Coverage is the number of partitions that were queried, and how many of them answered.
type Coverage struct {
	Asked    int `json:"asked"`
	Answered int `json:"answered"`
}

// Lower sets c to the coverage of a further query, if that is the first or the lowest.
func (c *Coverage) Lower(to Coverage) {
	if c.Asked == 0 || to.Answered < c.Answered {
		*c = to
	}
}

// Op is the operation of a Mutation.
type Op uint8

const (
	// Put makes the row exist with Value, and replaces the state that the coordinator
	// sees.
	Put Op = iota + 1
	// Update writes Fields under the row's latest birth; it does nothing to a row
	// that does not exist.
	Update
	// Remove ends all births of the row that the coordinator sees. In a family that is Defaults.Switched,
	// it also ends the earlier ones that the coordinator does not see.
	Remove
)

// Condition is checked by the coordinator against its own state, atomically with the
// write. It is a short form of a transaction that reads only whether the row exists.
type Condition uint8

const (
	Always   Condition = iota
	IfAbsent           // fail with ErrExists when the row exists
	IfExists           // fail with ErrNotFound when it does not, even after catching up with a reachable majority
)

// FieldValue is a new value of a row's field.
type FieldValue struct {
	ID    uint8
	Value []byte
}

// Mutation changes one row. Value is for Put, Fields for Put and Update. No
// field may occur twice.
//
// Ends, when not nil, restricts the births that a Put or a Remove ends to this list:
// those on which the caller based its decision. Others may have been created since.
type Mutation struct {
	Key    Key
	Op     Op
	If     Condition
	Value  []byte
	Fields []FieldValue
	Ends   []causal.Dot
	// OnlySeen exempts a Remove from Defaults.Switched, as Ends does. It is for removals whose time says nothing
	// about anybody's wishes, such as cleanup.
	OnlySeen bool `cbor:",omitempty"`
}

// Change returns the change that m makes to a row, in a write with the given dot and time. It ignores If.
func (m *Mutation) Change(row crdt.Row, family Defaults, dot causal.Dot, now hlc.Timestamp) (change crdt.Row) {
	switch m.Op {
	case Put:
		change = row.Put(dot, now, m.Value)
		for _, f := range m.Fields {
			change.Fields = append(change.Fields, crdt.Field{ID: f.ID, Birth: dot, Dot: dot, Time: now, Value: f.Value})
		}
	case Update:
		for _, f := range m.Fields {
			change.Fields = append(change.Fields, row.Update(dot, now, f.ID, f.Value).Fields...)
		}
	case Remove:
		if family.Switched && m.Ends == nil && !m.OnlySeen && !fault.AddWins.IsOn() {
			return row.RemoveAt(now)
		}
		change = row.Remove()
	}
	if m.Ends != nil {
		return change.RemovingOnly(m.Ends)
	}
	return change
}

// Write is a set of mutations in one partition, applied atomically. The partition's coordinator
// applies writes one after another. Each zone has one, and so has each side of a split.
type Write struct {
	Mutations []Mutation
	// Serial asks for the same coordinator in all zones, as for a username or a single-use code.
	Serial bool
	// Independent means that its order among other writes does not matter, as for rows under a new ID. The
	// healthiest owner then takes it. It is ignored if the write is serial, or has a condition or reads to validate.
	Independent bool `cbor:"-"`
	// Wait overrides the Defaults of the families.
	Wait Wait `cbor:"-"`
}

// MaxWrite is the maximum encoded size of a Write, in bytes.
const MaxWrite = 256 << 10

// Receipt is the result of a write. Dot is zero when the write changed nothing.
type Receipt struct {
	Partition Partition
	Dot       causal.Dot
	Copies    int // durable copies known when the write was acknowledged
	// Flushed means that the coordinator of a write to all owners knows that no cache serves the old rows.
	Flushed bool
}

// Rows is the replicated store as services use it, on any node. The Request in the context and the
// Defaults of the families set the consistency and durability of a call, and package transact groups calls.
// Errors wrap those below.
type Rows interface {
	// Get returns a row, or ErrNotFound if it does not exist.
	Get(ctx context.Context, k Key) (crdt.Row, error)
	// GetMany returns the rows of the keys in the order of ks. For an absent row, Exists is false.
	// It sends one request to each owner involved.
	GetMany(ctx context.Context, ks []Key) ([]crdt.Row, error)
	// Scan returns the existing rows of a range in order.
	Scan(ctx context.Context, r Range) ([]Entry, error)
	// ScanMany returns the Scan of each range, in order.
	ScanMany(ctx context.Context, rs ...Range) ([][]Entry, error)
	// Count returns the number of existing rows in a range, up to its Limit. The owner
	// reads and counts them; they are not transferred.
	Count(ctx context.Context, r Range) (int, error)
	// CountMany returns the Count of each range, in order. It sends one request to each owner
	// involved.
	CountMany(ctx context.Context, rs []Range) ([]int, error)
	// ScanIndex returns existing rows of an indexed family over all slots in the order of Sort. It
	// queries each partition once.
	ScanIndex(ctx context.Context, r IndexRange) ([]Entry, Coverage, error)
	// UsesIndexes reports whether reads of an index are answered from the owners' stored rows. Until then they
	// are computed from its sources (see index.Set.Compute), and ScanIndex must not be used for it.
	UsesIndexes() bool
	// Write applies a write and waits for the required copies.
	Write(ctx context.Context, w Write) (Receipt, error)
	// WriteMany applies independent writes in any order. It is for background work, which has no
	// Request. It sends one request to each coordinator involved. Unless urgent is set, replication
	// may be delayed by tens of milliseconds to batch messages. It calls done, possibly
	// concurrently, with the index and result of each write as soon as that is known, and returns
	// after the last. The writes wait as with WaitCopies, and their removals are OnlySeen.
	WriteMany(ctx context.Context, ws []Write, urgent bool, done func(int, error))
}

// Change is a write that was applied on this node, by whatever route it arrived. It lists
// the keys of the changed rows; their current state is read from the store. A change
// without a dot lists rows that arrived with a snapshot, or work that a previous owner
// of the partition had not finished.
type Change struct {
	Seq       uint64 // position in this node's log
	Partition Partition
	Dot       causal.Dot
	Keys      []Key
	// Done is the number of Stages that have nothing to do, because they ran on a previous owner.
	Done int
	// Inherited is the dot of the write, if the change is the unfinished work of a previous owner.
	Inherited causal.Dot
}

// Stage is a consumer of the change log whose work need not be repeated by a partition's new owner.
type Stage struct {
	Consumer string            // the name of its cursor
	Reads    func(Family) bool // whether it processes changes to a family
}

// ChangeLog is a node's durable log of applied writes, in the order in which
// they were applied here.
type ChangeLog interface {
	// Changes returns up to limit changes with Seq > after, ascending. They are shared, and
	// must not be modified.
	Changes(ctx context.Context, after uint64, limit int) ([]Change, error)
	// Last returns the Seq of the newest change, 0 if there is none.
	Last() uint64
	// Appended returns a channel that is signalled after changes were appended, and a function that
	// ends the subscription. One signal may stand for several changes. If families are given,
	// changes to other families may not be signalled.
	Appended(families ...Family) (appended <-chan struct{}, stop func())
	// Cursor returns a consumer's durable position, 0 if it has none.
	Cursor(ctx context.Context, consumer string) (uint64, error)
	// SaveCursor stores a consumer's position durably. Changes that all consumers have passed may
	// be dropped. A consumer is registered by its first SaveCursor.
	SaveCursor(ctx context.Context, consumer string, seq uint64) error
}

// Errors of Rows.
var (
	ErrNotFound    = errors.New("store: no such row")
	ErrExists      = errors.New("store: row exists")
	ErrTooLarge    = errors.New("store: write too large")
	ErrUnavailable = errors.New("store: too few owners of the data can be reached")
	ErrAlone       = fmt.Errorf("%w: a write needs two storage nodes, and this node reaches fewer", ErrUnavailable)
	ErrOverloaded  = errors.New("store: too many writes are waiting")
	ErrConflict    = errors.New("store: other writes have changed the rows that the transaction read")
	ErrNoSpace     = errors.New("store: the node is low on disk space and is rejecting writes")
	ErrBehind      = errors.New("store: no reachable owner has seen the session's writes yet")
	ErrUncertain   = errors.New("store: the coordinator was lost; the write may or may not have been stored")
	ErrAbandoned   = fmt.Errorf("%w: the request was delayed until its sender gave up", ErrUncertain)
	ErrDurability  = errors.New("store: written, but with fewer copies than requested")
	// ErrOneCopy means that the write lacks even the second copy, which it needs whatever its Request asks for.
	ErrOneCopy = fmt.Errorf("%w: no other node has it yet", ErrDurability)
)
