package routing

import (
	"container/list"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica"
)

const (
	// latencySmoothing is the weight of the past in the average: a faster reply moves it by 1/8 of
	// the distance. A slower one replaces it.
	latencySmoothing = 8
	// halfLife is the time in which the latency of a node halves while it gets no calls.
	// Otherwise one slow answer would exclude it for as long as the others are fast.
	halfLife = time.Second
	// minDelay is the minimum delay of a call, so that calls in flight count even for a node
	// without history. Delays below it are treated as equal.
	minDelay = time.Millisecond
	// penaltyTime is how long a node is tried last after it was unreachable, stopping, out of disk
	// space or overloaded.
	penaltyTime = time.Second

	failuresToEject    = 3                     // slow or lost calls in a row that eject a node
	successesToRecover = 3                     // good answers in a row that end a trial
	slowFactor         = 5                     // an answer is slow if it takes more than this multiple of the others'
	slowFloor          = 25 * time.Millisecond // and at least this long
	ejectFor           = 5 * time.Second       // doubled each time
	maxEjection        = time.Minute
	errorSmoothing     = 16 // weight of the past in the error rate
)

// health is the record of a node for one kind of operation.
type health struct {
	latency        time.Duration // as of seen
	seen           time.Time     // of the last answer
	calls          list.List     // when each call in flight began, oldest first
	stall          time.Duration // the longest recent time with calls in flight and no reply, as of stallAt
	stallAt        time.Time
	errors         float64   // share of calls that failed or were refused, smoothed
	penalizedUntil time.Time // it is tried last until then
	silent         time.Time // it is assumed to be unresponsive until then

	strikes  int       // slow or lost calls in a row
	until    time.Time // end of the ejection
	times    int       // ejections since it was last healthy
	trial    bool      // new or ejected, and not proved healthy since
	good     int       // good answers in a row
	answered uint64
}

func (h *health) begin(now time.Time) *list.Element { return h.calls.PushBack(now) }

func (h *health) end(call *list.Element, now time.Time) {
	if stood := h.longestStall(now); stood > decayed(h.stall, h.stallAt, now) {
		h.stall, h.stallAt = stood, now
	}
	h.calls.Remove(call)
}

// longestStall returns the longest recent period in which the node answered none of its calls.
func (h *health) longestStall(now time.Time) time.Duration {
	d := decayed(h.stall, h.stallAt, now)
	if oldest := h.calls.Front(); oldest != nil {
		d = max(d, min(now.Sub(oldest.Value.(time.Time)), now.Sub(h.seen)))
	}
	return d
}

// decayed returns a duration recorded at the given time, decayed until now.
func decayed(d time.Duration, at, now time.Time) time.Duration {
	return d >> min(max(now.Sub(at)/halfLife, 0), 62)
}

// delay returns the expected duration of a call: the average latency, which decays over
// time, or the age of the oldest call in flight if that is longer.
func (h *health) delay(now time.Time) time.Duration {
	d := max(decayed(h.latency, h.seen, now), minDelay)
	if oldest := h.calls.Front(); oldest != nil {
		d = max(d, now.Sub(oldest.Value.(time.Time)))
	}
	return d
}

// cost returns the delay, multiplied by the calls in flight including a further one.
func (h *health) cost(now time.Time) time.Duration {
	return h.delay(now) * time.Duration(h.calls.Len()+1)
}

// rank returns the node's rank. A node that is new or was ejected gets one call at a time until
// several calls have succeeded.
func (h *health) rank(now time.Time) int {
	switch {
	case now.Before(h.until):
		return ejected
	case now.Before(h.penalizedUntil), now.Before(h.silent), h.trial && h.calls.Len() > 0:
		return doubtful
	default:
		return fine
	}
}

// record records the end of a call, and reports whether the node should be ejected.
func (h *health) record(outcome replica.Outcome, took time.Duration, now time.Time, outlier bool) bool {
	switch outcome {
	case replica.Answered:
		h.answer(took, now)
		h.answered++
		h.fail(0)
	case replica.Abandoned:
		if took > h.delay(now) {
			h.answer(took, now)
		}
	case replica.Refused:
		h.penalizedUntil = now.Add(penaltyTime)
		h.fail(1)
		return false
	case replica.Unreachable:
		h.penalizedUntil, outlier = now.Add(penaltyTime), true
		h.fail(1)
	case replica.Inconclusive:
		return false
	}
	return h.judge(outcome == replica.Answered, outlier, now)
}

// answer updates the average with the duration of a call. A slow call replaces it.
func (h *health) answer(took time.Duration, now time.Time) {
	h.latency, h.seen = decayed(h.latency, h.seen, now), now
	if took > h.latency {
		h.latency = took
		return
	}
	h.latency += (took - h.latency) / latencySmoothing
}

func (h *health) fail(one float64) { h.errors += (one - h.errors) / errorSmoothing }

// judge counts good and bad calls in a row. A node on trial after an ejection is ejected
// again at its first bad call.
func (h *health) judge(answered, outlier bool, now time.Time) (eject bool) {
	if outlier {
		h.strikes, h.good = h.strikes+1, 0
		return !now.Before(h.until) && (h.trial && h.times > 0 || h.strikes >= failuresToEject)
	}
	if !answered { // an abandoned call is no sign of health
		return false
	}
	h.strikes = 0
	if h.good++; h.good >= successesToRecover && !now.Before(h.until) {
		h.trial = false
	}
	if h.good >= successesToRecover*successesToRecover {
		h.times = 0
	}
	return false
}

func (h *health) eject(now time.Time) {
	h.until = now.Add(min(ejectFor<<min(h.times, 10), maxEjection))
	h.times, h.trial, h.strikes = h.times+1, true, 0
}

// outlier reports whether a call took far longer than those to other nodes. The local node is only
// compared with nodes that have replied in the meantime: it seldom calls them, and the load that
// slows it down may have reached them too. The caller holds the mutex.
func (r *Router) outlier(op replica.Op, node p2p.NodeID, took time.Duration, now time.Time) bool {
	if took < slowFloor || r.busy(op, node, now) {
		return false
	}
	var others []time.Duration
	for k, h := range r.health {
		if k.op == op && k.node != node && h.answered > 0 && (node != r.cfg.Self || now.Sub(h.seen) <= took) {
			others = append(others, h.latency)
		}
	}
	if len(others) == 0 {
		return false
	}
	slices.Sort(others)
	return took > slowFactor*others[(len(others)-1)/2]
}

// mayEject limits the ejected nodes to a third of the reachable ones, or one of two: if
// most are slow, ejecting them gains nothing. The caller holds the mutex.
func (r *Router) mayEject(op replica.Op, node p2p.NodeID, now time.Time) bool {
	alive, out := 0, 0
	for k, h := range r.health {
		if k.op != op || k.node != r.cfg.Self && !r.cfg.Alive(k.node) {
			continue
		}
		alive++
		if k.node != node && now.Before(h.until) {
			out++
		}
	}
	return alive >= 2 && out+1 <= max(1, alive/3)
}
