package posts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// maxPollEnd is the latest end of a poll, a time that every client can display.
var maxPollEnd = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func validatePoll(p *social.NewPoll, now time.Time) error {
	switch {
	case p == nil:
		return nil
	case len(p.Options) < 2 || len(p.Options) > social.MaxOptions:
		return social.InvalidField("poll.options", "must be 2 to %d", social.MaxOptions)
	case p.Duration <= 0 && !p.EndsAt.After(now) || p.EndsAt.After(maxPollEnd):
		return social.InvalidField("poll.ends_at", "must be after the post is published")
	}
	for i, option := range p.Options {
		field := fmt.Sprintf("poll.options[%d]", i)
		if err := validateField(field, option, social.MaxOption); err != nil {
			return err
		}
		if jsonBytes(option) > social.MaxOptionBytes {
			return social.InvalidField(field, "must have at most %d bytes in JSON; shorten it", social.MaxOptionBytes)
		}
		if slices.ContainsFunc(p.Options[:i], func(other string) bool { return text.Name(other) == text.Name(option) }) {
			return social.InvalidField(field, "is listed twice; remove one").WithCode(social.CodeDuplicatePollOption)
		}
	}
	return nil
}

// openPoll returns the poll of a post that is published now, nil if n is.
func openPoll(n *social.NewPoll, now time.Time) *social.Poll {
	p := n.Poll()
	if p != nil && n.Duration > 0 {
		p.EndsAt = now.Add(n.Duration).UTC()
	}
	return p
}

// CheckMove returns an error unless a scheduled post can be moved to a time, given its poll, which may be nil.
func (s *Service) CheckMove(p *social.NewPoll, at time.Time) error {
	switch {
	case p == nil:
		return nil
	case p.Duration == 0 && !p.EndsAt.After(at):
		return social.InvalidField("publish_at", "must be before the post's poll ends; delete the post and schedule it again")
	}
	return nil
}

// Vote casts who's vote in the poll of a post, replacing an earlier one. Choices are zero-based
// indexes into the options. It fails with Conflict if the poll has ended.
func (s *Service) Vote(ctx context.Context, who social.Identity, id string, choices []int) error {
	vote, p, err := s.ballot(ctx, who, id, choices)
	if err != nil {
		return err
	}
	if p.Origin != nil { // other servers count only the first
		return s.VoteOnce(ctx, who, id, choices)
	}
	return s.mark(ctx, vote)
}

var errVoted = social.Errorf(social.Conflict, "You have already voted on this poll").WithCode(social.CodeAlreadyVoted)

// VoteOnce is like Vote, but fails with Conflict if who has voted.
func (s *Service) VoteOnce(ctx context.Context, who social.Identity, id string, choices []int) error {
	vote, p, err := s.ballot(ctx, who, id, choices)
	if err != nil {
		return err
	}
	return txn.Run(ctx, p.ID, func(tx context.Context) error {
		earlier, err := s.rows.GetMany(tx, []store.Key{vote.Key})
		switch {
		case err != nil:
			return fmt.Errorf("read a vote on post %s: %w", id, err)
		case schema.Choices(earlier[0], p.Poll.Revision) != nil: // an edit may have discarded it
			return errVoted
		}
		return s.mark(tx, vote)
	})
}

// ballot returns the mutation that casts a vote, and the post with the poll.
func (s *Service) ballot(ctx context.Context, who social.Identity, id string, choices []int) (vote store.Mutation, p social.Post, err error) {
	p, err = s.Subject(ctx, who, id)
	switch {
	case err != nil:
		return vote, p, err
	case p.Poll == nil:
		return vote, p, social.Errorf(social.Conflict, "the post has no poll")
	case !s.now().Before(p.Poll.EndsAt):
		return vote, p, social.Errorf(social.Conflict, "the poll has ended").WithCode(social.CodePollEnded)
	case len(choices) == 0 || len(choices) > 1 && !p.Poll.Multiple:
		return vote, p, social.InvalidField("choices", "must be one choice, or several if the poll allows multiple")
	}
	var chosen []byte
	for _, c := range slices.Sorted(slices.Values(choices)) {
		if c < 0 || c >= len(p.Poll.Options) {
			return vote, p, social.InvalidField("choices", "The chosen vote option does not exist; use numbers from 0 to %d", len(p.Poll.Options)-1)
		}
		if slices.Contains(chosen, byte(c)) {
			return vote, p, social.InvalidField("choices", "must be distinct")
		}
		chosen = append(chosen, byte(c))
	}
	return store.Mutation{Key: schema.Vote(p.ID, who.User), Op: store.Put, Value: schema.Ballot(chosen, p.Poll.Revision)}, p, nil
}

// replacePoll applies a patch to the poll of p, and adds that to the mutations from setText.
func (s *Service) replacePoll(p *social.Post, patch social.PostPatch, edit []store.Mutation) ([]store.Mutation, error) {
	had := p.Poll
	switch {
	case patch.Poll == nil && (had == nil || !patch.RemovePoll):
		return edit, nil
	case patch.Poll == nil:
		p.Poll, edit[0].Fields = nil, append(edit[0].Fields, schema.PollField(nil))
		return edit, nil
	case patch.RemovePoll:
		had = nil
	}
	n, now := *patch.Poll, s.now()
	after := now
	if n.EndsAt.IsZero() && had != nil {
		n.EndsAt = had.EndsAt
	}
	if had != nil && n.EndsAt.Equal(had.EndsAt) {
		after = time.Time{} // it may have ended
	}
	if err := validatePoll(&n, after); err != nil {
		return nil, err
	}
	p.Poll = openPoll(&n, now)
	if p.Poll.Revision = schema.Other(edit[1].Key); had != nil && had.Multiple == n.Multiple && slices.Equal(withoutVotes(had).Options, n.Options) {
		p.Poll.Revision = had.Revision
	}
	edit[0].Fields = append(edit[0].Fields, schema.PollField(p.Poll))
	if p.Poll.EndsAt.After(now) { // fan-out ignores the former deadline
		edit[1].Fields = append(edit[1].Fields, schema.Time(schema.FieldPollEnd, p.Poll.EndsAt))
		edit = append(edit, store.Mutation{Key: schema.PollDeadline(p.ID, p.Poll.EndsAt), Op: store.Put})
	}
	return edit, nil
}

// checkPollEdit fails with Conflict if a patch changes the text or the media of a poll that has votes,
// and does not say what becomes of the poll.
func (s *Service) checkPollEdit(ctx context.Context, p social.Post, patch social.PostPatch) error {
	sameText := patch.Text == nil || *patch.Text == p.Text
	sameMedia := patch.Media == nil || slices.EqualFunc(*patch.Media, p.Media, func(id string, m social.Media) bool { return id == m.ID })
	if p.Poll == nil || patch.Poll != nil || patch.RemovePoll || sameText && sameMedia {
		return nil
	}
	votes, err := s.rows.Scan(ctx, schema.Of(schema.FamilyVote, p.ID, "", false, 1))
	if err != nil {
		return fmt.Errorf("read the votes of post %s: %w", p.ID, err)
	}
	if len(votes) > 0 {
		return social.Errorf(social.Conflict,
			"the text and media cannot be changed because the poll has votes; "+
				"send the poll with your change, or reply to the post").WithCode(social.CodePollHasVotes)
	}
	return nil
}

func tallySize(t schema.Tally) int { return 160 * (1 + len(t.Revisions)) }

// addPolls sets the current state of the posts' polls for the viewer.
func (s *Service) addPolls(ctx context.Context, viewer social.Identity, seen []resolved) error {
	var polls []*social.Poll
	var votes []store.Key
	for i, v := range seen {
		if v.view == nil || v.subject().post.Poll == nil {
			continue
		}
		p := v.subject().post
		r, err := s.results.Get(ctx, p.ID)
		if err != nil {
			return err
		}
		poll := *p.Poll
		if totals := v.subject().totals; totals != nil {
			poll = r.AddLater(poll, totals.Poll, s.now().Before(poll.EndsAt))
		}
		seen[i].poll = r.Fill(poll, s.now())
		polls, votes = append(polls, seen[i].poll), append(votes, schema.Vote(p.ID, viewer.User))
	}
	if len(polls) == 0 || viewer.Anonymous() {
		return nil
	}
	rows, err := s.rows.GetMany(ctx, votes)
	for i, row := range rows {
		polls[i].Choices = schema.Choices(row, polls[i].Revision)
	}
	return err
}

func (s *Service) readTally(ctx context.Context, post string) (schema.Tally, error) {
	found, err := s.rows.Scan(ctx, schema.VoteCounts(post))
	if err != nil {
		return schema.Tally{}, fmt.Errorf("read the votes of post %s: %w", post, err)
	}
	return schema.DecodeTally(found), nil
}
