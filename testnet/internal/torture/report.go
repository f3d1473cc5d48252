package torture

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/torture/lab"
)

// Report holds the results of a run.
type Report struct {
	Seed     uint64
	Took     time.Duration
	Injected map[string]int // faults by kind
	Counts
	Latency map[string]loadgen.Summary
	Settled []time.Duration // each time from the end of all faults until all owners had converged
	Traffic *lab.Traffic    // nil without a lab
	*people.Verdict
	Faults  []people.Fault // in answers and in sessions
	Ended   []string       // unexpected exits of nodes
	Jobs    int            // that were accepted
	Files   int            // large ones that were confirmed
	Excused int            // acknowledged actions whose loss the guarantee permits
	Polled  int            // posts that apps have polled for
	MayMiss int            // those of them that the guarantee lets them miss in home
}

// OK reports whether all guarantees held.
func (r *Report) OK() bool { return len(r.Faults)+len(r.Ended) == 0 }

func (r *Report) outcome() string {
	if r.OK() {
		return "lost 0, resurrected 0"
	}
	var parts []string
	counts := map[string]int{}
	for _, f := range r.Faults {
		counts[f.Kind]++
	}
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s %d", kind, r.count(kind)))
	}
	return strings.Join(append(parts, r.Ended...), ", ")
}

// count returns the number of items with faults of a kind. An item counts once, however many nodes
// show the fault.
func (r *Report) count(kind string) int {
	things := map[string]bool{}
	for _, f := range r.Faults {
		if f.Kind == kind {
			things[f.User+" "+f.Thing] = true
		}
	}
	return len(things)
}

func (r *Report) fill(run *run) {
	r.Seed, r.Took = run.Seed, time.Since(run.begun)
	r.Injected = run.rig.injected
	r.Counts = run.counts()
	r.Latency = map[string]loadgen.Summary{people.Writes: run.load.Tally.Latency(people.Writes), people.Reads: run.load.Tally.Latency(people.Reads)}
	r.Ended = run.rig.Ended()
	if run.lab != nil {
		t := run.lab.Traffic()
		r.Traffic = &t
	}
}

// Counts holds the request counts of the simulated users.
type Counts struct {
	Acknowledged int
	Copies       map[int]int // acknowledged actions by copies
	Uncertain    int
	Reads        int
	Errors       map[string]int
}

func (r *run) counts() Counts {
	c := Counts{Copies: map[int]int{}, Errors: map[string]int{}, Reads: r.load.Tally.Latency(people.Reads).Count}
	for _, e := range r.load.Journal.Entries() {
		switch {
		case e.Mark():
		case e.Acknowledged():
			c.Acknowledged++
			c.Copies[e.Copies]++
		default:
			c.Uncertain++
		}
	}
	for _, what := range []string{people.Writes, people.Reads} {
		for why, n := range r.load.Tally.Failures(what) {
			c.Errors[what+": "+why] = n
		}
	}
	return c
}

func (c Counts) total() int {
	n := 0
	for _, count := range c.Errors {
		n += count
	}
	return n
}

// shown is the maximum number of faults that Print lists.
const shown = 20

// Print writes the report in human-readable form.
func (r *Report) Print(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	line := func(what, format string, args ...any) { fmt.Fprintf(t, "%s\t%s\n", what, fmt.Sprintf(format, args...)) }
	line("seed", "%d, %s", r.Seed, r.Took.Round(time.Second))
	line("faults injected", "%s", counted(r.Injected))
	line("writes acknowledged", "%d (%s)", r.Acknowledged, copies(r.Copies))
	if v := r.Verdict; v != nil {
		line("  of these excused", "%d, whose disks were all lost, as their copy count allows; %d items are affected", r.Excused, v.ExcusedLost)
		line("lost", "%d of %d posts, %d follows, %d jobs and %d large files",
			r.count(people.Lost), v.Posts, v.Follows, r.Jobs, r.Files)
		line("without a reason", "%d confirmed with one copy, %d refused", r.count(oneCopy), r.count(refused))
		line("resurrected", "%d", r.count(people.Resurrected))
		line("stale session reads", "%d; stuck %d", r.count(people.Backwards), r.count(people.Stuck))
		line("other wrong answers", "%d divided, %d strange, %d late, %d denied; %d answers compared",
			r.count(people.Diverged), r.count(people.Unexpected), r.count(people.Late), r.count(people.Denied), v.Answers)
		line("duplicate posts", "%d", r.count(people.Twice))
	}
	line("uncertain", "%d writes", r.Uncertain)
	line("time to converge", "%s", settled(r.Settled))
	for _, what := range slices.Sorted(maps.Keys(r.Latency)) {
		s := r.Latency[what]
		line("answered "+what+"s", "%d: p50 %s, p99 %s, max %s", s.Count, loadgen.Short(s.P50), loadgen.Short(s.P99), loadgen.Short(s.Max))
	}
	if r.Polled > 0 {
		line("polling", "%d posts, of which home may miss %d", r.Polled, r.MayMiss)
	}
	line("errors", "%s", counted(r.Errors))
	if r.Traffic != nil {
		line("packets", "%d passed, %d lost", r.Traffic.Passed, r.Traffic.Lost)
	}
	for i, f := range r.Faults {
		if i == shown {
			fmt.Fprintf(t, "  … and %d more\n", len(r.Faults)-shown)
			break
		}
		fmt.Fprintf(t, "  %v\n", f)
	}
	for _, e := range r.Ended {
		fmt.Fprintf(t, "  %s\n", e)
	}
	verdict := "OK"
	switch {
	case !r.OK():
		verdict = "FAILED"
	case r.Verdict == nil:
		verdict = "none: the run was interrupted before the cluster was healed and compared"
	}
	fmt.Fprintf(t, "verdict: %s\n", verdict)
	return t.Flush()
}

func counted(counts map[string]int) string {
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s %d", kind, counts[kind]))
	}
	if parts == nil {
		return "none"
	}
	return strings.Join(parts, ", ")
}

func copies(counts map[int]int) string {
	var parts []string
	for _, n := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d on %d", counts[n], n))
	}
	return strings.Join(parts, ", ") + " copies"
}

func settled(times []time.Duration) string {
	if len(times) == 0 {
		return "never tried"
	}
	s := loadgen.Summarise(slices.Clone(times))
	return fmt.Sprintf("%d times: median %s, longest %s", s.Count, loadgen.Short(s.P50), loadgen.Short(s.Max))
}
