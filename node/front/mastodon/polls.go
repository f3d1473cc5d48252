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
	ID          string        `json:"id"`
	ExpiresAt   *time.Time    `json:"expires_at"`
	Expired     bool          `json:"expired"`
	Multiple    bool          `json:"multiple"`
	VotesCount  int           `json:"votes_count"`
	VotersCount int           `json:"voters_count"`
	Voted       bool          `json:"voted"`
	OwnVotes    []int         `json:"own_votes"`
	Options     []pollOption  `json:"options"`
	Emojis      []customEmoji `json:"emojis"`
}

type pollOption struct {
	Title      string `json:"title"`
	VotesCount *int   `json:"votes_count"` // nil while it is hidden
}

// pollInput is a poll in a request. One without options is no poll.
type pollInput struct {
	Options    []string `param:"options"`
	ExpiresIn  int      `param:"expires_in"` // seconds
	Multiple   bool     `param:"multiple"`
	HideTotals bool     `param:"hide_totals"`
}

// opening returns the poll as it opens at a time, or nil. It has no end if the input has no duration.
func (in pollInput) opening(at time.Time) *social.NewPoll {
	if len(in.Options) == 0 {
		return nil
	}
	n := &social.NewPoll{Options: in.Options, Multiple: in.Multiple, HideTotals: in.HideTotals}
	if in.ExpiresIn > 0 {
		n.Duration = time.Duration(in.ExpiresIn) * time.Second
		n.EndsAt = at.Add(n.Duration)
	}
	return n
}

// renderPoll returns the poll of a post, or nil. Its author counts as having voted, so that apps show the results.
func (c *call) renderPoll(p *social.Post) *poll {
	in := p.Poll
	if in == nil {
		return nil
	}
	out := &poll{
		ID: c.pollID(p.ID), ExpiresAt: expiry(in.EndsAt), Expired: in.Closed, Multiple: in.Multiple,
		VotesCount: in.HiddenVotes, VotersCount: in.Voters, Voted: len(in.Choices) > 0 || p.Author == c.who.User, OwnVotes: in.Choices,
	}
	out.Emojis = c.postEmojis(p.Origin, "", "", in)
	for _, o := range in.Options {
		option := pollOption{Title: o.Text}
		if in.Closed || !in.HideTotals {
			option.VotesCount = &o.Votes
		}
		out.Options, out.VotesCount = append(out.Options, option), out.VotesCount+o.Votes
	}
	return out
}

// expiry returns the end of a poll, or nil if it has none; see social.Poll.
func expiry(endsAt time.Time) *time.Time {
	if endsAt.Year() == 9999 {
		return nil
	}
	return &endsAt
}

// formerPoll returns the poll of a version of a post, without votes, or nil. Mastodon sends only its
// options, but Tusky needs all members.
func (c *call) formerPoll(p *social.Post, n *social.NewPoll) *poll {
	if n == nil {
		return nil
	}
	out := &poll{ID: p.ID, ExpiresAt: expiry(n.EndsAt), Expired: !c.f.Now().Before(n.EndsAt), Multiple: n.Multiple, Emojis: c.emojisOf(p.Origin, n.Options)}
	for _, title := range n.Options {
		out.Options = append(out.Options, pollOption{Title: title})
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
	return c.renderPoll(p), nil
}

func (f *Front) vote(c *call) (any, error) {
	var in struct {
		Choices []int `param:"choices"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	if err := f.Posts.VoteOnce(c.ctx, c.who, c.id(), in.Choices); err != nil {
		return nil, err
	}
	return f.getPoll(c)
}
