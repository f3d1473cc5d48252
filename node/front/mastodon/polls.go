package mastodon

import (
	"time"

	"grapevine/services/social"
)

func (f *Front) pollRoutes() {
	f.handle("GET /api/v1/polls/{id}", visitor, "read:statuses", f.getPoll)
	f.handle("POST /api/v1/polls/{id}/votes", member, "write:statuses", f.vote)
}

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

func (f *Front) getPoll(c *call) (any, error) {
	p, err := c.subject()
	if err != nil {
		return nil, err
	}
	if p.Poll == nil {
		return nil, social.Errorf(social.NotFound, "the post has no poll")
	}
	return renderPoll(p), nil
}

func (f *Front) vote(c *call) (any, error) {
	var in struct {
		Choices []int `param:"choices"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if err := f.Posts.Vote(c.ctx, c.who, c.id(), in.Choices); err != nil {
		return nil, err
	}
	return f.getPoll(c)
}
