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
	// lackTime is how long a host waits for writes that the reader has and the host lacks.
	lackTime = 250 * time.Millisecond
	// maxAnswer is the approximate size limit in bytes for the changes in an answer. It leaves room
	// in a message for the largest object.
	maxAnswer = 512 << 10
	// maxScanned is the maximum number of changes read for one answer, and maxCollected the maximum
	// number of them that are delivered.
	maxScanned   = 20000
	maxCollected = 4000
	// catchTime is how long a host waits to fetch writes from other owners, so that it can deliver
	// all of them in order.
	catchTime = 500 * time.Millisecond
)

// request asks an owner for the changes in some partitions that a reader has not received yet.
type request struct {
	Partitions  []store.Partition `cbor:"1,keyasint"`
	Marks       []byte            `cbor:"2,keyasint"` // an encoded position: one mark per partition
	Filter      Filter            `cbor:"3,keyasint"`
	LogPosition logPosition       `cbor:"4,keyasint,omitempty"`
	Wait        bool              `cbor:"5,keyasint,omitempty"` // wait until there are changes
}

// logPosition is the host's position in its change log; earlier changes were delivered. Of
// identifies the log and the copies for which it is valid. For others, the host derives the
// position from the marks.
type logPosition struct {
	Of    uint64 `cbor:"1,keyasint,omitempty"`
	After uint64 `cbor:"2,keyasint,omitempty"`
}

// answer holds the next changes of some partitions, in delivery order, and the marks that apply
// once all of them are delivered.
type answer struct {
	Changes     []wireChange      `cbor:"1,keyasint,omitempty"`
	Partitions  []store.Partition `cbor:"2,keyasint,omitempty"`
	Marks       []byte            `cbor:"3,keyasint,omitempty"`
	LogPosition logPosition       `cbor:"4,keyasint,omitempty"`
	// Unserved lists the partitions that this node does not serve, and Lacking those for which the
	// reader has writes that this node lacks.
	Unserved []store.Partition `cbor:"5,keyasint,omitempty"`
	Lacking  []store.Partition `cbor:"6,keyasint,omitempty"`
	// Remaining is the number of changes and snapshot pages still to be sent.
	Remaining int `cbor:"7,keyasint,omitempty"`
}

// wireChange is a change in an answer.
type wireChange struct {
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

// answer returns the new changes in the requested partitions. If there are none, it waits.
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
		if err != nil || len(a.Changes) > 0 || len(a.Unserved) > 0 || a.Remaining > 0 || !r.Wait {
			return a, err
		}
		if t.rest {
			continue
		}
		var lacks <-chan time.Time
		if len(a.Lacking) > 0 {
			lacks, r.Wait = time.After(lackTime), false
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

// catchUp fetches the writes that other owners of the partitions have and this node lacks.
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
