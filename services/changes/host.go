package changes

import (
	"context"
	"fmt"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/social"
	"grapevine/store"
)

const (
	pollTime = 20 * time.Second // how long a host waits for changes
	askTime  = 10 * time.Second // additional time for a host to answer
	// gather is how long a host waits for more changes after the first.
	gather = 5 * time.Millisecond
	// lackTime is how long it waits for writes that a reader knows and it does not.
	lackTime = 250 * time.Millisecond
	// maxAnswer is about how many bytes of changes an answer has. The largest object fits into
	// a message beside them.
	maxAnswer = 512 << 10
	// maxScanned bounds the changes that are read for one answer, and maxCollected those among
	// them that are told.
	maxScanned   = 20000
	maxCollected = 4000
	// catchTime is how long it waits for writes that other owners have, so that it tells of all
	// in their order.
	catchTime = 500 * time.Millisecond
)

// request asks an owner of partitions for what a reader has not been told of them.
type request struct {
	Partitions []store.Partition `cbor:"1,keyasint"`
	Marks      []byte            `cbor:"2,keyasint"` // a position: what was told of each
	Filter     Filter            `cbor:"3,keyasint"`
	Place      place             `cbor:"4,keyasint,omitempty"`
	Patient    bool              `cbor:"5,keyasint,omitempty"` // wait until there is something
}

// place is where in its change log a host goes on. Everything before it was told. Of says for
// which log and copies that holds; for others the host finds the place by the marks.
type place struct {
	Of    uint64 `cbor:"1,keyasint,omitempty"`
	After uint64 `cbor:"2,keyasint,omitempty"`
}

// answer has the next changes of partitions, in the order in which they are to be told, and the
// marks that are valid once all of them were.
type answer struct {
	Changes    []told            `cbor:"1,keyasint,omitempty"`
	Partitions []store.Partition `cbor:"2,keyasint,omitempty"`
	Marks      []byte            `cbor:"3,keyasint,omitempty"`
	Place      place             `cbor:"4,keyasint,omitempty"`
	// Away has the partitions that this node does not serve, and Lacking those of which the
	// reader knows more than it.
	Away    []store.Partition `cbor:"5,keyasint,omitempty"`
	Lacking []store.Partition `cbor:"6,keyasint,omitempty"`
	// Behind is how many changes, and parts of snapshots, are to come.
	Behind int `cbor:"7,keyasint,omitempty"`
}

// told is a change in an answer.
type told struct {
	Op     social.ChangeOp `cbor:"1,keyasint"`
	Type   string          `cbor:"2,keyasint,omitempty"`
	ID     string          `cbor:"3,keyasint,omitempty"`
	Object []byte          `cbor:"4,keyasint,omitempty"`
}

var bounded = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 131072, MaxNestedLevels: 8, UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(err) // the options are constants
	}
	return mode
}()

// Answer handles an encoded request of another node whose readers follow partitions here.
func (s *Service) Answer(ctx context.Context, encoded []byte) ([]byte, error) {
	var r request
	if err := bounded.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("changes: malformed request: %w", err)
	}
	a, err := s.answer(ctx, r)
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(a)
}

// answer tells what is new in partitions. If that is nothing, it waits.
func (s *Service) answer(ctx context.Context, r request) (answer, error) {
	marks, err := parsePosition(r.Marks)
	if err != nil || len(marks) != len(r.Partitions) {
		return answer{}, fmt.Errorf("changes: malformed marks of %d partitions", len(r.Partitions))
	}
	appended, stop := s.cfg.Store.Appended()
	defer stop()
	over := time.NewTimer(pollTime)
	defer over.Stop()
	t := newScan(s, r, marks)
	for {
		a, err := t.next(ctx)
		if err != nil || len(a.Changes) > 0 || len(a.Away) > 0 || a.Behind > 0 || !r.Patient {
			return a, err
		}
		if t.rest {
			continue
		}
		var lacks <-chan time.Time
		if len(a.Lacking) > 0 {
			lacks, r.Patient = time.After(lackTime), false
		}
		select {
		case <-appended:
			if !pause(ctx, gather) {
				return a, ctx.Err()
			}
		case <-lacks:
		case <-over.C:
			return a, nil
		case <-s.drained:
			return a, ErrDraining
		case <-ctx.Done():
			return a, ctx.Err()
		}
	}
}

// catchUp fetches what other owners of partitions have seen before this node.
func (s *Service) catchUp(ctx context.Context, ps []store.Partition) {
	ctx, cancel := context.WithTimeout(ctx, catchTime)
	defer cancel()
	s.cfg.Store.CatchUp(ctx, ps)
}

// pause waits for d. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
