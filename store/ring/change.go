package ring

import "cmp"

// Role decides which partitions a member owns.
type Role struct {
	Weight uint32
	Zone   string
}

// Role returns the member's current role.
func (m Member) Role() Role { return Role{m.Weight, m.Zone} }

// Target returns the role that the member has announced, or else its current one.
func (m Member) Target() Role {
	if m.Changing {
		return m.Next
	}
	return m.Role()
}

// Announce returns the entry in which a member is changing to a role. Announcing its current role
// cancels a change.
func (m Member) Announce(next Role) Member {
	if next == m.Target() {
		return m
	}
	m.Step++
	if m.Changing, m.Next = next != m.Role(), next; !m.Changing {
		m.Next = Role{}
	}
	return m
}

// Pending reports whether the member is joining, leaving or changing its role.
func (m Member) Pending() bool {
	return m.State == Joining || m.State == Leaving || m.State == Active && m.Changing
}

// Complete returns the entry in which the member's new role is in effect or, if it has announced none,
// in which it has joined or left.
func (m Member) Complete() Member {
	switch {
	case !m.Pending():
	case m.Changing:
		m.Weight, m.Zone = m.Next.Weight, m.Next.Zone
		m.Changing, m.Next = false, Role{}
		m.Step++
	case m.State == Joining:
		m.State = Active
	default:
		m.State = Gone
	}
	return m
}

// copiesChange makes Cluster.Copies a register in which the highest step wins.
type copiesChange struct {
	step uint32 // counts announcements and completions
	next int    // the announced number, or 0
}

// NextCopies returns the number of copies that is announced, or 0.
func (v *View) NextCopies() int { return v.copies.next }

// AnnounceCopies begins a change to n copies, clamped to their bounds. The current number cancels a change.
func (v *View) AnnounceCopies(n int) {
	if n = min(max(n, 1), MaxCopies); n == v.cluster.Copies {
		n = 0
	}
	if n != v.copies.next {
		v.copies = copiesChange{v.copies.step + 1, n}
	}
}

// CompleteCopies puts the announced number of copies into effect.
func (v *View) CompleteCopies() {
	if v.copies.next != 0 {
		v.cluster.Copies, v.copies = v.copies.next, copiesChange{step: v.copies.step + 1}
	}
}

// mergeCopies reports whether it changed v. Of concurrent changes, the one to more copies wins.
func (v *View) mergeCopies(o *View) bool {
	isLater := cmp.Or(
		cmp.Compare(o.copies.step, v.copies.step),
		cmp.Compare(o.cluster.Copies, v.cluster.Copies),
		cmp.Compare(o.copies.next, v.copies.next),
	) > 0
	if isLater {
		v.cluster.Copies, v.copies = o.cluster.Copies, o.copies
	}
	return isLater
}

// Settled returns the view as it will be when all pending changes are completed.
func (v *View) Settled() *View {
	out := v.Clone()
	out.CompleteCopies()
	for _, m := range v.members {
		for m.Pending() {
			m = m.Complete()
		}
		out.Set(m)
	}
	return out
}
