package history

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"grapevine/node/apitypes"
)

// span is a period of history, with its resolution.
type span struct {
	name  string
	step  time.Duration
	steps int64
}

// finest is the shortest step.
const finest = 10 * time.Second

var spans = []span{
	{apitypes.SpanHour, finest, 360},
	{apitypes.SpanDay, 2 * time.Minute, 720},
	{apitypes.SpanWeek, 15 * time.Minute, 672},
}

// Step returns the length of a span's steps; 0 if there is no such span.
func Step(name string) time.Duration {
	for _, s := range spans {
		if s.name == name {
			return s.step
		}
	}
	return 0
}

// figures are the metrics that are recorded for each step.
var figures = []struct {
	name string
	of   func(apitypes.Rates, apitypes.Load) float64
}{
	{"requests_per_s", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Requests }},
	{"failed_per_s", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Failed }},
	{"p50_ms", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.P50 }},
	{"p99_ms", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.P99 }},
	{"writes_per_s", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Writes }},
	{"sync_p99_ms", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.SyncP99 }},
	{"waiting_changes", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Fanout + r.Search }},
	{"sent_bytes_per_s", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Sent }},
	{"cpu_cores", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.CPU }},
	{"memory_bytes", func(r apitypes.Rates, _ apitypes.Load) float64 { return r.Memory }},
	{"disk_used_bytes", func(_ apitypes.Rates, l apitypes.Load) float64 { return l.Disk.UsedBytes }},
	{"disk_free_bytes", func(_ apitypes.Rates, l apitypes.Load) float64 { return l.Disk.FreeBytes }},
}

// track is a ring buffer of steps. A step is numbered by its end time, in steps since 1970, and is
// stored at its number modulo the size of the ring. All nodes therefore share one time axis, and a
// clock change leaves a gap but does not reorder steps.
type track struct {
	span
	ring   []step
	last   int64         // the number of the latest step
	before apitypes.Load // at its end
}

type step struct {
	number int64
	values []float64 // in the order of figures; nil if unknown
}

func newTracks() (out []*track) {
	for _, s := range spans {
		out = append(out, &track{span: s, ring: make([]step, s.steps)})
	}
	return out
}

func (t *track) number(at time.Time) int64 { return at.UnixNano() / int64(t.step) }

// record completes a step if one is due.
func (t *track) record(now time.Time, load apitypes.Load) {
	number := t.number(now)
	if number == t.last {
		return
	}
	if t.before.Node != "" {
		rates, values := apitypes.RatesOf(t.before, load), make([]float64, len(figures))
		for i, f := range figures {
			values[i] = rounded(f.of(rates, load))
		}
		t.put(step{number, values})
	}
	t.last, t.before = number, load
}

func (t *track) put(s step) { t.ring[s.number%t.steps] = s }

// end returns when the latest step ended, or the zero time.
func (t *track) end() time.Time {
	latest := slices.MaxFunc(t.ring, func(a, b step) int { return cmp.Compare(a.number, b.number) })
	if latest.number == 0 {
		return time.Time{}
	}
	return time.Unix(0, latest.number*int64(t.step))
}

// rounded keeps four significant digits, which is enough for a chart and keeps messages small.
func rounded(v float64) float64 {
	short, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 4, 64), 64) // cannot fail
	return short
}

// since returns the steps after a time, in order.
func (t *track) since(now, after time.Time) apitypes.NodeHistory {
	out := apitypes.NodeHistory{At: []int64{}, Figures: map[string][]float64{}}
	for _, f := range figures {
		out.Figures[f.name] = []float64{}
	}
	last := t.number(now)
	for number := last - t.steps + 1; number <= last; number++ {
		s := t.ring[number%t.steps]
		end := time.Unix(0, number*int64(t.step))
		if s.number != number || s.values == nil || !end.After(after) {
			continue
		}
		out.At = append(out.At, end.Unix())
		for i, f := range figures {
			out.Figures[f.name] = append(out.Figures[f.name], s.values[i])
		}
	}
	return out
}

// restore loads the output of since, which may come from a build with different metrics.
func (t *track) restore(saved apitypes.NodeHistory) {
	for n, at := range saved.At {
		values := make([]float64, len(figures))
		for i, f := range figures {
			if known := saved.Figures[f.name]; n < len(known) {
				values[i] = known[n]
			}
		}
		if number := t.number(time.Unix(at, 0)); number > 0 {
			t.put(step{number, values})
		}
	}
}
