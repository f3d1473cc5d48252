package schema

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// PollDeadline is the key of a poll that has not been closed yet. The keys sort by the time at which
// their polls end, which is rounded up to the millisecond.
func PollDeadline(post string, end time.Time) store.Key {
	return store.Key{Slot: slot(post), Family: FamilyPollDeadline, Sort: fmt.Sprintf("%015d", end.UnixMilli()+1) + separator + post}
}

// Deadline returns the time in a key of PollDeadline.
func Deadline(k store.Key) time.Time {
	ms, _ := strconv.ParseInt(First(k), 10, 64) // a malformed key is overdue
	return time.UnixMilli(ms)
}

// Choices reads the row of a vote: zero-based indexes into the poll's options.
func Choices(vote crdt.Row) (choices []int) {
	last, _ := vote.Last()
	for _, c := range last.Value {
		if c < social.MaxOptions {
			choices = append(choices, int(c))
		}
	}
	return choices
}

// Tally is the vote count of a poll.
type Tally struct {
	Votes  [social.MaxOptions]int
	Voters int
}

// votesAtOnce is the maximum number of rows per scan.
const votesAtOnce = 1000

// CountVotes counts the votes of up to social.MaxCount voters in the poll of a post, without those of
// suspended accounts.
func CountVotes(post string, scan func(store.Range) ([]store.Entry, error)) (t Tally, _ error) {
	marked, err := Marked(post, scan)
	if err != nil {
		return t, err
	}
	for after, more := "", true; more && t.Voters < social.MaxCount; {
		entries, err := scan(Of(FamilyVote, post, after, false, votesAtOnce))
		if err != nil {
			return t, fmt.Errorf("count the votes of post %s: %w", post, err)
		}
		for _, e := range entries {
			if after = Other(e.Key); marked[e.Key] {
				continue
			}
			for _, c := range Choices(e.Row) {
				t.Votes[c]++
			}
			t.Voters++
		}
		more = len(entries) == votesAtOnce
	}
	return t, nil
}

// Fill returns a copy of a poll with this tally, as of now.
func (t Tally) Fill(poll social.Poll, now time.Time) *social.Poll {
	poll.Options, poll.Voters, poll.Closed = slices.Clone(poll.Options), t.Voters, !now.Before(poll.EndsAt)
	for n := range min(len(poll.Options), len(t.Votes)) {
		poll.Options[n].Votes = t.Votes[n]
	}
	return &poll
}
