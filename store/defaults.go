package store

import (
	"slices"
	"time"
)

// Defaults says how many owners the reads and writes of a family involve, so that callers need not.
// The zero value reads from one owner, and waits for the copies that the Request asks for.
type Defaults struct {
	Reads Reads
	Sync  Sync
	// Essential rows are accepted on a full disk, like writes that do not enlarge the rows.
	Essential bool
	// Switched rows are put and removed again under one key, and the later action wins: a Remove also ends the
	// earlier puts that its coordinator has not seen. Its time is kept for RemovalsLast.
	Switched bool
}

// RemovalsLast is how long the time of a removal is kept at least. A put that takes longer to reach the owners
// of a Switched row is dropped, since it may have been removed meanwhile.
const RemovalsLast = 30 * 24 * time.Hour

// Reads says when a read with consistency One asks a majority of the owners instead. It does not apply to ScanIndex.
type Reads uint8

const (
	// ConfirmMiss asks a majority before Get returns ErrNotFound. It is for rows that a client names right
	// after it has created them, perhaps through another node. Without one, the error is ErrUnavailable.
	ConfirmMiss Reads = iota + 1
	// PreferMajority always asks one. It is for rows that are seldom read, and must not be stale.
	// Without one, any owner answers.
	PreferMajority
)

// Sync selects the mutations whose writes wait as with WaitAll.
type Sync struct {
	Put, Update, Remove bool
	// Except exempts from Update the updates that set no other fields than these.
	Except []uint8
}

// Selects reports whether s selects a mutation of its family.
func (s Sync) Selects(m Mutation) bool {
	if m.Op != Update {
		return m.Op == Put && s.Put || m.Op == Remove && s.Remove
	}
	return s.Update && slices.ContainsFunc(m.Fields, func(f FieldValue) bool { return !slices.Contains(s.Except, f.ID) })
}

// Wait says what Rows.Write waits for. The zero value leaves that to the Defaults of the write's families.
type Wait uint8

const (
	// WaitAll waits until all reachable owners have the write, and no cache serves the old rows. The error is
	// ErrDurability only if there are fewer copies than the Request asks for.
	WaitAll Wait = iota + 1
	// WaitCopies waits only for the copies that the Request asks for. It is for bulk work.
	WaitCopies
)
