package schema

import (
	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Total is a number that another server has reported, and the part of it that members account for.
type Total struct {
	Reported int `json:"reported"`
	// Members is what members had added here when Reported last changed.
	Members int `json:"members,omitempty"`
}

// Now returns the total, given what members have added by now. So their actions show at once, and are not
// counted again when the other server includes them.
func (t Total) Now(members int) int { return max(0, t.Reported+members-t.Members) }

// Next returns the total after a report, which is nil if there was none. A number that has not changed
// does not include what members have done since.
func (t Total) Next(reported *int, members int) Total {
	if reported == nil || *reported == t.Reported {
		return t
	}
	return Total{*reported, members}
}

// AccountTotals is the Document in the FieldTotals of a user row.
type AccountTotals struct {
	Followers Total `json:"followers,omitzero"`
	Following int   `json:"following,omitempty"`
	Posts     int   `json:"posts,omitempty"`
}

// PostTotals is the Document in the FieldTotals of a post row.
type PostTotals struct {
	Likes   Total      `json:"likes,omitzero"`
	Reposts Total      `json:"reposts,omitzero"`
	Replies int        `json:"replies,omitempty"`
	Poll    PollTotals `json:"poll,omitzero"`
}

// PollTotals has the votes that members had cast when the tally of a remote poll last changed.
type PollTotals struct {
	IsKnown bool                   `json:"known"`
	Voters  Total                  `json:"voters"`
	Votes   [social.MaxOptions]int `json:"votes"`
}

// TotalsOf reads the FieldTotals of a row. They are zero if there are none.
func TotalsOf[T AccountTotals | PostTotals](row crdt.Row) (t T) {
	_ = decodeOptional(row, FieldTotals, &t) // without them, what is known here is counted
	return t
}

// TotalsField returns a FieldTotals.
func TotalsField[T AccountTotals | PostTotals](t T) store.FieldValue {
	return store.FieldValue{ID: FieldTotals, Value: Document(t)}
}

// Included returns the PollTotals for a remote poll whose tally has just changed.
func (t Tally) Included(poll social.Poll) PollTotals {
	v := t.Revisions[poll.Revision]
	return PollTotals{true, Total{poll.Voters, v.voters}, v.options}
}

// AddLater returns a remote poll with the votes that members have cast since its tally last changed. That of
// a poll that has ended is final.
func (t Tally) AddLater(poll social.Poll, included PollTotals, isOpen bool) social.Poll {
	v := t.Revisions[poll.Revision]
	if !isOpen || !included.IsKnown || included.Voters.Reported != poll.Voters || v.voters <= included.Voters.Members {
		return poll
	}
	poll.Voters, poll.Options = included.Voters.Now(v.voters), append([]social.PollOption(nil), poll.Options...)
	for n := range min(len(poll.Options), len(v.options)) {
		poll.Options[n].Votes += max(0, v.options[n]-included.Votes[n])
	}
	return poll
}
