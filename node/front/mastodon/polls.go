package mastodon

import (
	"time"

	"grapevine/services/social"
)

// poll is Mastodon's Poll. It has the id of its post.
type poll struct {
	ID          string       `json:"id"`
	ExpiresAt   time.Time    `json:"expires_at"`
	Expired     bool         `json:"expired"`
	Multiple    bool         `json:"multiple"`
	VotesCount  int          `json:"votes_count"`
	VotersCount int          `json:"voters_count"`
	Voted       bool         `json:"voted"`
	OwnVotes    []int        `json:"own_votes"`
	Options     []pollOption `json:"options"`
	Emojis      none         `json:"emojis"`
}

type pollOption struct {
	Title      string `json:"title"`
	VotesCount int    `json:"votes_count"`
}

// renderPoll returns the poll of a post, or nil.
func renderPoll(p *social.Post) *poll {
	in := p.Poll
	if in == nil {
		return nil
	}
	out := &poll{
		ID: p.ID, ExpiresAt: in.EndsAt, Expired: in.Closed, Multiple: in.Multiple,
		VotersCount: in.Voters, Voted: len(in.Choices) > 0, OwnVotes: in.Choices,
	}
	for _, o := range in.Options {
		out.Options = append(out.Options, pollOption{Title: o.Text, VotesCount: o.Votes})
		out.VotesCount += o.Votes
	}
	return out
}
