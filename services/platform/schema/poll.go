package schema

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/index"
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

// storedPoll is the Document in FieldPoll.
type storedPoll struct {
	*social.Poll
	Revision string `json:"revision,omitempty"`
}

// PollField returns the field that gives a post a poll or, if that is nil, removes its poll.
func PollField(p *social.Poll) store.FieldValue {
	stored := storedPoll{Poll: p}
	if p != nil {
		stored.Revision = p.Revision
	}
	return store.FieldValue{ID: FieldPoll, Value: Document(stored)}
}

func decodePoll(value []byte) (*social.Poll, error) {
	var stored storedPoll
	if err := decodeDocument(value, &stored); err != nil || stored.Poll == nil {
		return nil, err
	}
	stored.Poll.Revision = stored.Revision
	return stored.Poll, nil
}

// Ballot returns the value of a vote: a byte for each choice, and then the poll's revision, none
// of whose characters is a valid choice. So a vote never counts for options that its voter did not see.
func Ballot(choices []byte, revision string) []byte { return append(choices, revision...) }

func decodeBallot(vote crdt.Row) (choices []int, revision string) {
	last, _ := vote.Last()
	for i, c := range last.Value {
		if c >= social.MaxOptions {
			return choices, string(last.Value[i:])
		}
		choices = append(choices, int(c))
	}
	return choices, ""
}

// Choices reads the row of a vote: zero-based indexes into the poll's options. There are none if
// the vote is for another revision of the poll.
func Choices(vote crdt.Row, revision string) []int {
	if choices, of := decodeBallot(vote); of == revision {
		return choices
	}
	return nil
}

// Tally is the vote count of a poll.
type Tally struct {
	Revisions map[string]votes
}

type votes struct {
	options [social.MaxOptions]int
	voters  int
}

// VoteCounts selects the counts of the votes in the poll of a post.
func VoteCounts(post string) store.Range { return Of(FamilyVoteCounts, post, "", true, social.MaxPage) }

// DecodeTally reads the result of VoteCounts.
func DecodeTally(found []store.Entry) Tally {
	t := Tally{Revisions: map[string]votes{}}
	for _, e := range found {
		counts := index.CountsOf(e.Row)
		v := votes{voters: counts.At(0)}
		for i := range v.options {
			v.options[i] = counts.At(i + 1)
		}
		t.Revisions[Other(e.Key)] = v
	}
	return t
}

// Fill returns a copy of a poll with this tally, as of now, and without the totals that it hides. The poll
// of another server is stored with that server's totals, which soon include the votes from here.
func (t Tally) Fill(poll social.Poll, now time.Time) *social.Poll {
	v := t.Revisions[poll.Revision]
	poll.Options, poll.Voters, poll.Closed = slices.Clone(poll.Options), max(poll.Voters, v.voters), !now.Before(poll.EndsAt)
	for n := range min(len(poll.Options), len(v.options)) {
		if poll.HideTotals && !poll.Closed {
			poll.HiddenVotes += v.options[n]
		} else {
			poll.Options[n].Votes = max(poll.Options[n].Votes, v.options[n])
		}
	}
	return &poll
}
