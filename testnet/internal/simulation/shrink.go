package simulation

import "slices"

// Shrink returns a smaller schedule that still fails, found by delta debugging (Zeller, Hildebrandt
// 2002). If there are enough tries, none of its actions can be removed. fails reports whether a
// schedule fails in the same way.
func Shrink(s Schedule, tries int, fails func(Schedule) bool) Schedule {
	r := &reduction{best: s, tries: tries, fails: fails}
	for parts := 2; len(r.best.Acts) > 1 && r.tries > 0; {
		switch {
		case r.leaveOut(parts):
			parts = max(parts-1, 2)
		case parts < len(r.best.Acts):
			parts = min(2*parts, len(r.best.Acts))
		default:
			parts = len(r.best.Acts) + 1
		}
		if parts > len(r.best.Acts) {
			break
		}
	}
	r.simplify()
	return r.best
}

// reduction is a search for a smaller schedule.
type reduction struct {
	best  Schedule
	tries int // remaining
	fails func(Schedule) bool
}

func (r *reduction) try(s Schedule) bool {
	if r.tries <= 0 {
		return false
	}
	r.tries--
	if !r.fails(s) {
		return false
	}
	r.best = s
	return true
}

// leaveOut tries to remove one of a number of equal parts. It begins with the last, since actions
// after the failure are irrelevant.
func (r *reduction) leaveOut(parts int) bool {
	n := len(r.best.Acts)
	for i := parts - 1; i >= 0; i-- {
		from, to := n*i/parts, n*(i+1)/parts
		smaller := r.best
		smaller.Acts = slices.Concat(r.best.Acts[:from], r.best.Acts[to:])
		if from < to && r.try(smaller) {
			return true
		}
	}
	return false
}

// simplify tries fewer nodes, and a network without loss and duplicates.
func (r *reduction) simplify() {
	for r.best.Nodes > 1 {
		s := r.best
		if s.Nodes--; !r.try(s) {
			break
		}
	}
	for _, soften := range []func(*Schedule){
		func(s *Schedule) { s.Loss = 0 },
		func(s *Schedule) { s.Duplicate = 0 },
	} {
		s := r.best
		soften(&s)
		r.try(s)
	}
}
