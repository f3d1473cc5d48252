package replica

import (
	"encoding/binary"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// record is the durable state of a partition besides its rows and its log of dots. It is
// immutable once installed; an engine batch modifies a copy.
type record struct {
	// base has the dots whose log entries were dropped. It is closed: the births that its
	// dots ended are in it, or in overdue (stability.go explains why).
	base    *causal.Vector
	overdue overdue
	// last is the highest dot that this node used here before it dropped its copy, so
	// that no dot is used twice if it stores the partition again.
	last causal.Dot
	// complete reports whether this copy has ever caught up with the owners. An incomplete copy
	// must not serve reads as if it had every row, even if this node is isolated.
	complete bool
	// dropping reports whether this copy was dropped, although some of its entries are
	// still in the engine.
	dropping bool
	// hinted counts the bytes of writes accepted as hints.
	hinted int64
	// hadHints means that the copy began with hints, which Config.Stages have passed without processing.
	hadHints bool
	snapshot *snapshotProgress
	// inherited has the dots that previous owners have processed or passed on (inherit.go). It is
	// empty once the copy is complete.
	inherited *causal.Vector
	// forgotten is the time before which removals may have been forgotten (removals.go).
	forgotten hlc.Timestamp
}

// snapshotProgress is the progress of a snapshot that is being copied to this node.
type snapshotProgress struct {
	stable *causal.Vector // the sender's base when the snapshot began
	phase  snapshotPhase
	after  []byte // the last engine key that this phase has processed
}

// snapshotPhase is a step in processing the partition's keys. The phases run in this
// order.
type snapshotPhase uint8

const (
	copying  snapshotPhase = iota // merging rows
	settling                      // dropping marks that the new base makes unnecessary
	purging                       // dropping log entries that the new base contains
)

func newRecord() *record { return &record{base: causal.NewVector(), inherited: causal.NewVector()} }

func (r *record) clone() *record {
	c := *r
	c.base, c.inherited = r.base.Clone(), r.inherited.Clone()
	return &c
}

// wireRecord is the encoding of a record.
type wireRecord struct {
	Base      []byte        `cbor:"1,keyasint"`
	Last      []byte        `cbor:"2,keyasint"`
	Complete  bool          `cbor:"3,keyasint,omitempty"`
	Dropping  bool          `cbor:"4,keyasint,omitempty"`
	Hinted    int64         `cbor:"5,keyasint,omitempty"`
	Stable    []byte        `cbor:"6,keyasint,omitempty"`
	Phase     snapshotPhase `cbor:"7,keyasint,omitempty"`
	After     []byte        `cbor:"8,keyasint,omitempty"`
	Inherited []byte        `cbor:"9,keyasint,omitempty"`
	HadHints  bool          `cbor:"10,keyasint,omitempty"`
	Overdue   []byte        `cbor:"11,keyasint,omitempty"`
	Forgotten hlc.Timestamp `cbor:"12,keyasint,omitempty"`
}

func (r *record) encode() []byte {
	w := wireRecord{
		Base: r.base.Append(nil), Last: causal.AppendDot(nil, r.last),
		Complete: r.complete, Dropping: r.dropping, Hinted: r.hinted, HadHints: r.hadHints,
		Overdue: r.overdue.encode(), Forgotten: r.forgotten,
	}
	if sn := r.snapshot; sn != nil {
		w.Stable, w.Phase, w.After = sn.stable.Append(nil), sn.phase, sn.after
	}
	if !r.inherited.Empty() {
		w.Inherited = r.inherited.Append(nil)
	}
	return must(cbor.Marshal(w))
}

func decodeRecord(b []byte) (*record, error) {
	var w wireRecord
	if err := decoding.Unmarshal(b, &w); err != nil {
		return nil, fmt.Errorf("record of a partition: %w", err)
	}
	r := &record{complete: w.Complete, dropping: w.Dropping, hinted: w.Hinted, hadHints: w.HadHints, inherited: causal.NewVector()}
	r.forgotten = w.Forgotten
	var err error
	if r.base, _, err = causal.ConsumeVector(w.Base); err != nil {
		return nil, err
	}
	if r.last, _, err = causal.ConsumeDot(w.Last); err != nil {
		return nil, err
	}
	if r.overdue, err = decodeOverdue(w.Overdue); err != nil {
		return nil, err
	}
	if w.Inherited != nil {
		if r.inherited, _, err = causal.ConsumeVector(w.Inherited); err != nil {
			return nil, err
		}
	}
	if w.Stable == nil {
		return r, nil
	}
	r.snapshot = &snapshotProgress{phase: w.Phase, after: w.After}
	r.snapshot.stable, _, err = causal.ConsumeVector(w.Stable)
	return r, err
}

func recordKey(p store.Partition) []byte {
	return binary.BigEndian.AppendUint16([]byte{spaceRecords}, uint16(p))
}

func parseRecordKey(b []byte) (store.Partition, error) {
	if len(b) != 3 || b[0] != spaceRecords {
		return 0, wire.ErrMalformed
	}
	return store.Partition(binary.BigEndian.Uint16(b[1:])), nil
}
