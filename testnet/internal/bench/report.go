package bench

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"grapevine/node/ops/loadgen"
)

// Line is one measurement.
type Line struct {
	What  string        `json:"what"`
	Value float64       `json:"value"`
	Unit  string        `json:"unit"`
	P50   time.Duration `json:"p50_ns,omitempty"`
	P99   time.Duration `json:"p99_ns,omitempty"`
	Ratio float64       `json:"ratio,omitempty"` // of this line to the one that Of names; for a baseline or peer, the reverse
	Of    string        `json:"of,omitempty"`
	Goal  string        `json:"goal,omitempty"`
	Met   bool          `json:"met"` // true where there is no goal
	Note  string        `json:"note,omitempty"`
	// Refused is the number of requests that were rejected, and retried after the delay that the
	// node asked for.
	Refused int `json:"refused,omitempty"`
}

// Report holds the results of a benchmark.
type Report struct {
	Lines []Line `json:"lines"`
}

// add appends a line. A line without a goal counts as met.
func (r *Report) add(l Line) {
	if l.Goal == "" {
		l.Met = true
	}
	r.Lines = append(r.Lines, l)
}

// rates appends a series and what it is compared with, with the ratio to each.
func (r *Report) rates(s *series, others ...*series) {
	m := s.median()
	l := Line{
		What: s.name, Value: m.PerSecond, Unit: "1/s", P50: m.Latency.P50, P99: m.Latency.P99,
		Refused: m.Refused,
	}
	if m.Refused > 0 {
		l.Note = fmt.Sprintf("%d requests were refused, and waited", m.Refused)
	}
	r.add(l)
	r.addComparisons(s, others...)
}

// addComparisons appends the series that a series is compared with.
func (r *Report) addComparisons(s *series, others ...*series) {
	for _, f := range others {
		fm := f.median()
		over := s.median().PerSecond / fm.PerSecond
		r.add(Line{
			What: "  " + f.role + ": " + f.name, Value: fm.PerSecond, Unit: "1/s", P50: fm.Latency.P50, P99: fm.Latency.P99,
			Ratio: over, Of: f.name, Goal: atLeast(f.goal), Met: over >= f.goal,
		})
	}
}

// clusters appends the same measurement of each cluster. Its rate and its cost are compared with
// those of the first, round by round.
func (r *Report) clusters(all []*costSeries, others ...*series) {
	first := all[0]
	for _, c := range all {
		rate, cost := len(r.Lines), c.cost()
		r.rates(c.series, others...)
		if c != first {
			r.Lines[rate].relate(first.name, "of the first", c.rounds(perSecond), first.rounds(perSecond))
			cost.relate(first.name, "of the first", c.cpu, first.cpu)
		}
		r.add(cost)
	}
}

// relate sets the ratio of a line to the median of the per-round ratios, and notes their meaning and range.
func (l *Line) relate(of, meaning string, own, other []float64) {
	var ratios []float64
	for i := range own {
		if other[i] > 0 { // a very short round may cost less than the kernel can count
			ratios = append(ratios, own[i]/other[i])
		}
	}
	if len(ratios) > 0 {
		l.Ratio, l.Of = loadgen.Median(ratios), of
		span := fmt.Sprintf("%s; %.2f to %.2f by round", meaning, slices.Min(ratios), slices.Max(ratios))
		l.Note = strings.TrimSuffix(span+"; "+l.Note, "; ")
	}
}

func atLeast(goal float64) string {
	if goal == 0 {
		return ""
	}
	return fmt.Sprintf(">= %g", goal)
}

// Met reports whether every goal was met.
func (r Report) Met() bool {
	for _, l := range r.Lines {
		if !l.Met {
			return false
		}
	}
	return true
}

// Print writes the report in human-readable form.
func (r Report) Print(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "MEASURED\tVALUE\tUNIT\tP50\tP99\tRATIO\tGOAL\tNOTE")
	for _, l := range r.Lines {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n",
			l.What, number(l.Value), l.Unit, span(l.P50), span(l.P99), ratio(l.Ratio), goal(l), l.Note)
	}
	return t.Flush()
}

func number(v float64) string {
	if v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}

func span(d time.Duration) string {
	if d == 0 {
		return "-"
	}
	return loadgen.Short(d)
}

func ratio(r float64) string {
	if r == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", r)
}

func goal(l Line) string {
	switch {
	case l.Goal == "":
		return "-"
	case l.Met:
		return l.Goal + " met"
	}
	return l.Goal + " MISSED"
}
