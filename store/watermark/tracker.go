// Package watermark finds the time below which no more items will appear in a list, so that an app that polls by ID
// misses none. Each node records when its work on new items begins and ends, and a reader's node combines those
// records. DESIGN.md has the argument.
package watermark

import (
	"bytes"
	"encoding/binary"
	"iter"
	"sync"
	"time"
)

// Stage is a step on the way of an item into its list. Each begins before the one that causes it has ended.
type Stage uint8

// The stages.
const (
	Writing     Stage = iota // from choosing an ID until its write has returned
	Replicating              // from a commit's timestamp until all reachable owners have it
	Deriving                 // from a commit until fan-out has written its consequences
	Closing                  // like Writing, for the end of a poll, which causes only notifications
	stages
)

const (
	// Horizon is the longest that work holds a watermark back.
	Horizon = 10 * time.Second
	// resolution is the time within which work that begins shares a Span.
	resolution = 5 * time.Millisecond
)

// Tracker records a node's work within the Horizon. It is safe for concurrent use. A nil Tracker records nothing.
type Tracker struct {
	now     func() time.Time
	started time.Time // only its monotonic reading is used

	mu      sync.Mutex
	spans   [stages][]*Span // by start
	unread  *Span           // of the commits that fan-out has not read
	updated time.Duration   // the time of the last Update, since the Tracker started
}

// NewTracker returns a Tracker for the clock that IDs are made from.
func NewTracker(now func() time.Time) *Tracker { return &Tracker{now: now, started: time.Now()} }

// Span is work in progress. A nil Span is valid.
type Span struct {
	tracker      *Tracker
	began, ended time.Duration // since the Tracker started
	open         int
}

// Begin records the start of some work. The caller must call End once.
func (t *Tracker) Begin(stage Stage) *Span {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.begin(stage)
}

func (t *Tracker) begin(stage Stage) *Span {
	now, all := time.Since(t.started), t.spans[stage]
	if len(all) == 0 || now-all[len(all)-1].began > resolution {
		all = append(all, &Span{tracker: t, began: now})
		for now-all[0].began > Horizon {
			all = all[1:]
		}
		t.spans[stage] = all
	}
	all[len(all)-1].open++
	return all[len(all)-1]
}

// Logged begins Deriving for a commit that has just entered the change log.
func (t *Tracker) Logged() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unread == nil {
		t.unread = t.begin(Deriving)
	}
}

// TakeLogged is like Begin for fan-out, before it reads the log. The Span began with the first commit since the last call.
func (t *Tracker) TakeLogged() (s *Span) {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s, t.unread = t.unread, nil; s == nil {
		s = t.begin(Deriving)
	}
	return s
}

// Share returns a Span for a part of the work, which may end later.
func (s *Span) Share() *Span {
	if s != nil {
		s.tracker.mu.Lock()
		defer s.tracker.mu.Unlock()
		s.open++
	}
	return s
}

// End records the end of the work.
func (s *Span) End() {
	if s != nil {
		s.tracker.mu.Lock()
		defer s.tracker.mu.Unlock()
		s.open, s.ended = s.open-1, time.Since(s.tracker.started)
	}
}

// Report is a node's recent work, in Unix microseconds.
type Report struct {
	_  struct{} `cbor:",toarray"`
	At int64
	// Spans has two varints for each Span: how long before At it began and ended. The second is negative while it is open.
	Spans [stages][]byte
}

// ago is a Span in a Report.
type ago struct{ began, ended int64 }

func (s ago) append(b []byte) []byte {
	return binary.AppendVarint(binary.AppendVarint(b, s.began), s.ended)
}

// spansIn decodes the Spans of one stage. A wrong one delays items by at most the Horizon.
func spansIn(b []byte) iter.Seq[ago] {
	return func(yield func(ago) bool) {
		for numbers := bytes.NewReader(b); numbers.Len() > 0; {
			began, _ := binary.ReadVarint(numbers)
			if ended, err := binary.ReadVarint(numbers); err == nil && !yield(ago{began, ended}) {
				return
			}
		}
	}
}

// Report returns the work that had not ended at a time, in Unix microseconds.
func (t *Tracker) Report(since int64) Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.report(t.now().UnixMicro(), time.Since(t.started), since)
}

// report is Report at a moment on both clocks. The caller holds mu.
func (t *Tracker) report(at int64, now time.Duration, since int64) Report {
	r := Report{At: at}
	for stage, all := range t.spans {
		outlasts := max(r.At-since, 0) // a Span that ends within an earlier one says nothing new
		for _, s := range all {
			began, ended := (now-s.began).Microseconds()+2, (now - s.ended).Microseconds() // both it and At are rounded
			if s.open > 0 {
				ended = -1
			}
			if ended < outlasts && began <= Horizon.Microseconds() {
				r.Spans[stage], outlasts = ago{began, ended}.append(r.Spans[stage]), ended
			}
		}
	}
	return r
}
