package health

import (
	"maps"
	"math"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// The levels from which the nodes' measurements of each other are reported, in milliseconds.
const (
	maxSkew       = 500.0    // from the median
	maxClockAhead = 60_000.0 // the limit of hybrid clocks (crdt/hlc)
	maxRoundTrip  = 250.0
)

// measured returns the links of each node that has reported them, by its ID.
func (o review) measured() map[string][]apitypes.Link {
	all := map[string][]apitypes.Link{}
	for _, r := range o.Nodes {
		if r.Links != nil && (InRing(r.Member) || r.Member.Self) {
			all[r.Member.ID] = r.Links.Links
		}
	}
	return all
}

func (o review) clocks() (found []finding.Finding) {
	offsets := ClockOffsets(o.measured())
	for _, id := range slices.Sorted(maps.Keys(offsets)) {
		millis := math.Abs(offsets[id])
		if millis < maxSkew {
			continue
		}
		way := "ahead of"
		if offsets[id] < 0 {
			way = "behind"
		}
		skew := time.Duration(millis * float64(time.Millisecond)).Round(time.Millisecond)
		f := finding.ClockSkew.Found("the clock of node %s is %s %s the others", shortID(id), skew, way)
		if millis > maxClockAhead {
			f.What += ", more than the 60 s that nodes tolerate, so it does not serve"
		}
		found = append(found, f)
	}
	return found
}

// ClockOffsets returns how far each node's clock is ahead of the cluster's median, in milliseconds. It takes the links
// that each node has measured. Each of those nodes yields one estimate per clock, relative to the median of the clocks
// it sees; the result is the median of the estimates. A single wrong clock affects neither median.
func ClockOffsets(measured map[string][]apitypes.Link) map[string]float64 {
	estimates := map[string][]float64{}
	for from, links := range measured {
		ahead := map[string]float64{from: 0}
		for _, l := range links {
			if l.Answers {
				ahead[l.To] = l.OffsetMillis
			}
		}
		middle := median(slices.Collect(maps.Values(ahead)))
		for id, offset := range ahead {
			estimates[id] = append(estimates[id], offset-middle)
		}
	}
	out := map[string]float64{}
	for id, offsets := range estimates {
		out[id] = math.Round(1000*median(offsets)) / 1000
	}
	return out
}

func median(values []float64) float64 {
	slices.Sort(values)
	if n := len(values); n%2 == 1 {
		return values[n/2]
	} else if n > 0 {
		return (values[n/2-1] + values[n/2]) / 2
	}
	return 0
}

// links finds the data streams that are slow, or blocked although the failure detector sees nothing wrong.
func (o review) links() (found []finding.Finding) {
	measured := o.measured()
	for _, from := range slices.Sorted(maps.Keys(measured)) {
		for _, l := range measured[from] {
			a, b := shortID(from), shortID(l.To)
			back, hasReported := measured[l.To]
			worksBack := slices.ContainsFunc(back, func(l apitypes.Link) bool { return l.To == from && l.Answers })
			isFirstOfPair := from < l.To
			switch {
			case l.Answers && l.RTTMillis > maxRoundTrip && isFirstOfPair:
				found = append(found, finding.LinkSlow.Found(
					"a round trip between nodes %s and %s takes %.0f ms", a, b, l.RTTMillis))
			case l.Answers, !hasReported, o.seen.LinkBroken(from, l.To): // Of reports the last two
			case worksBack:
				found = append(found, finding.LinkBlocked.Found(
					"the link between %s and %s works one way only: %s gets no answer: %s", a, b, a, l.Error,
				).With("SOURCE", a).With("TARGET", b))
			case isFirstOfPair:
				found = append(found, finding.LinkBlocked.Found(
					"nodes %s and %s cannot reach each other on the data streams: %s", a, b, l.Error,
				).With("SOURCE", a).With("TARGET", b))
			}
		}
	}
	return found
}
