package watermark

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"time"
)

// Update is a Report that a node sends unasked. It continues the previous one.
type Update struct {
	Report Report
	Since  int64 // as for Tracker.Report
	// Next is how much later a busy node sends its next Update, if it has changes by then. It is 0 for other nodes.
	Next time.Duration
}

// Update returns the work that had not ended at the last call.
func (t *Tracker) Update() Update {
	t.mu.Lock()
	defer t.mu.Unlock()
	at, now := t.now().UnixMicro(), time.Since(t.started)
	since := at - (now - t.updated).Microseconds() - 2 // all three times are rounded
	t.updated = now
	return Update{Report: t.report(at, now, since), Since: since}
}

// millisecond is in the unit of a Report.
const millisecond = 1000

// MarshalBinary keeps an Update small, since every subscriber gets it with every batch. Each span is two varints: how
// much later it began than the previous one, and its length. They are in milliseconds, so the span grows to whole ones.
func (u Update) MarshalBinary() ([]byte, error) {
	var b []byte
	for _, n := range [...]int64{u.Report.At, u.Report.At - u.Since, u.Next.Microseconds()} {
		b = binary.AppendVarint(b, n)
	}
	for _, encoded := range u.Report.Spans {
		spans := slices.Collect(spansIn(encoded))
		b = binary.AppendVarint(b, int64(len(spans)))
		previous := (u.Report.At - u.Since) / millisecond
		for _, s := range spans {
			began, ended := (s.began+millisecond-1)/millisecond, s.ended/millisecond
			if s.ended < 0 {
				ended = -1
			}
			b, previous = binary.AppendVarint(binary.AppendVarint(b, previous-began), began-ended), began
		}
	}
	return b, nil
}

// UnmarshalBinary is the inverse of MarshalBinary. It ignores what follows.
func (u *Update) UnmarshalBinary(b []byte) (err error) {
	numbers := bytes.NewReader(b)
	next := func() int64 {
		n, failure := binary.ReadVarint(numbers)
		err = cmp.Or(err, failure)
		return n
	}
	at, length, wait := next(), next(), next()
	*u = Update{Report: Report{At: at}, Since: at - length, Next: time.Duration(wait) * time.Microsecond}
	for stage := range stages {
		began := length / millisecond
		for left := next(); left > 0 && err == nil; left-- {
			began -= next()
			s := ago{began * millisecond, max((began-next())*millisecond, -1)}
			u.Report.Spans[stage] = s.append(u.Report.Spans[stage])
		}
	}
	return err
}
