package watermark

import "slices"

// history is what is known of one node's work, in Unix microseconds. The zero value knows nothing.
type history struct {
	at    int64              // the time of the last report
	spans [stages][]interval // by end
}

// interval is a time during which a node had work in progress, or may have had. If that work had not ended at the
// last report, the interval ends just after it.
type interval struct{ began, ended int64 }

// add continues the history with a report of the work that had not ended at a time. If the history ends before that
// time, a report was missed, and the gap counts as work.
func (h *history) add(r Report, since int64) {
	known := min(h.at, since)
	for stage, all := range h.spans {
		for len(all) > 0 && all[0].ended < r.At-Horizon.Microseconds() {
			all = all[1:]
		}
		unfinished := interval{began: known, ended: since}
		for ; len(all) > 0 && all[len(all)-1].ended > known; all = all[:len(all)-1] {
			unfinished.began = min(unfinished.began, all[len(all)-1].began)
		}
		if unfinished.began < since {
			all = append(all, unfinished)
		}
		for s := range spansIn(r.Spans[stage]) {
			all = append(all, interval{r.At - s.began, r.At - s.ended})
		}
		h.spans[stage] = all
	}
	h.at = r.At
}

// histories are those of all nodes.
type histories []*history

// doneBy returns a time such that the work of a stage that began earlier had ended at another.
func (all histories) doneBy(stage Stage, at int64) int64 {
	earliest := at
	for _, h := range all {
		for _, work := range slices.Backward(h.spans[stage]) {
			if work.ended <= at {
				break
			}
			earliest = min(earliest, work.began)
		}
	}
	return earliest
}

// endOf is the inverse of doneBy: it returns when the work of a stage that began before a time had ended.
func (all histories) endOf(stage Stage, before int64) int64 {
	latest := before
	for _, h := range all {
		for _, work := range slices.Backward(h.spans[stage]) {
			if work.ended <= latest {
				break
			}
			if work.began < before {
				latest = work.ended
			}
		}
	}
	return latest
}

// marks returns the watermarks at a time that all histories reach. It follows an item's way backwards.
func (all histories) marks(at int64) (marks [depths]int64) {
	for depth := range depths {
		at = all.doneBy(Replicating, at)
		marks[depth] = all.doneBy(Writing, at)
		if depth == Notifications {
			marks[depth] = min(marks[depth], all.doneBy(Closing, at))
		}
		at = all.doneBy(Deriving, at)
	}
	return marks
}

// needed returns a time that all histories must reach before a watermark can be at mark. It follows an item's way
// forwards. Later reports can show that an even later time is needed.
func (all histories) needed(depth Depth, mark int64) int64 {
	at := all.endOf(Writing, mark)
	if depth == Notifications {
		at = max(at, all.endOf(Closing, mark))
	}
	at = all.endOf(Replicating, at)
	for range depth {
		at = all.endOf(Replicating, all.endOf(Deriving, at))
	}
	return at
}
