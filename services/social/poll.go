package social

import "time"

// NewPoll is the input for a poll in a post.
type NewPoll struct {
	Options  []string  `json:"options" minItems:"2" maxItems:"10" nullable:"false" doc:"Each of up to 100 characters."`
	Multiple bool      `json:"multiple,omitempty" doc:"Whether voters can choose several options."`
	EndsAt   time.Time `json:"ends_at"`

	HideTotals bool `json:"hide_totals,omitempty" doc:"Whether the votes of each option are hidden until the poll ends."`
	// Duration, unless zero, is how long the poll is open once its post is published, whenever that
	// is. It overrides EndsAt.
	Duration time.Duration `json:"-"`
}

// Poll is a poll in a post, with its votes so far.
type Poll struct {
	Options  []PollOption `json:"options" nullable:"false"`
	Multiple bool         `json:"multiple"`
	EndsAt   time.Time    `json:"ends_at" doc:"In the year 9999 if a poll of another server has no end."`
	Closed   bool         `json:"closed"`
	Voters   int          `json:"voters" doc:"The accounts that have voted."`
	Choices  []int        `json:"choices,omitempty" nullable:"false" doc:"Your vote, as zero-based indexes into options."`

	HideTotals bool `json:"hide_totals,omitempty" doc:"Whether every option shows 0 votes until the poll ends."`
	// HiddenVotes is the sum of the votes that HideTotals hides.
	HiddenVotes int `json:"-"`
	// Revision is the id of the edit that last discarded the votes, if any. Only votes with the same revision count.
	Revision string `json:"-"`
}

// PollOption is an answer to a Poll.
type PollOption struct {
	Text  string `json:"text"`
	Votes int    `json:"votes"`
}

// Limits of a poll.
const (
	MaxOptions = 10  // options
	MaxOption  = 100 // characters

	MaxOptionBytes = 2500 // of an option, in JSON
)

// Poll returns the poll without votes, nil if n is.
func (n *NewPoll) Poll() *Poll {
	if n == nil {
		return nil
	}
	p := &Poll{Multiple: n.Multiple, EndsAt: n.EndsAt.UTC(), HideTotals: n.HideTotals}
	for _, option := range n.Options {
		p.Options = append(p.Options, PollOption{Text: option})
	}
	return p
}
