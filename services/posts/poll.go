package posts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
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
	case !p.EndsAt.After(now) || p.EndsAt.After(maxPollEnd):
		return social.InvalidField("poll.ends_at", "must be after the post is published")
	}
	for i, option := range p.Options {
		field := fmt.Sprintf("poll.options[%d]", i)
		if err := validateField(field, option, social.MaxOption); err != nil {
			return err
		}
		if slices.ContainsFunc(p.Options[:i], func(other string) bool { return text.Name(other) == text.Name(option) }) {
			return social.InvalidField(field, "is listed twice; remove one")
		}
	}
	return nil
}

// Vote casts who's vote in the poll of a post, replacing an earlier one. Choices are zero-based
// indexes into the options. It fails with Conflict if the poll has ended.
func (s *Service) Vote(ctx context.Context, who social.Identity, id string, choices []int) error {
	p, err := s.Subject(ctx, who, id)
	switch {
	case err != nil:
		return err
	case p.Poll == nil:
		return social.Errorf(social.Conflict, "the post has no poll")
	case !s.now().Before(p.Poll.EndsAt):
		return social.Errorf(social.Conflict, "the poll has ended")
	case len(choices) == 0 || len(choices) > 1 && !p.Poll.Multiple:
		return social.InvalidField("choices", "must be one choice, or several if the poll allows multiple")
	}
	var ballot []byte
	for _, c := range slices.Sorted(slices.Values(choices)) {
		if c < 0 || c >= len(p.Poll.Options) || slices.Contains(ballot, byte(c)) {
			return social.InvalidField("choices", "must be distinct numbers from 0 to %d", len(p.Poll.Options)-1)
		}
		ballot = append(ballot, byte(c))
	}
	return s.mark(ctx, store.Mutation{Key: schema.Vote(p.ID, who.User), Op: store.Put, Value: ballot})
}

// checkPollEdit fails with Conflict if a patch changes the text or the media of a poll that has votes.
func (s *Service) checkPollEdit(ctx context.Context, p social.Post, patch social.PostPatch) error {
	sameText := patch.Text == nil || *patch.Text == p.Text
	sameMedia := patch.Media == nil || slices.EqualFunc(*patch.Media, p.Media, func(id string, m social.Media) bool { return id == m.ID })
	if p.Poll == nil || sameText && sameMedia {
		return nil
	}
	votes, err := s.rows.Scan(schema.Majority(ctx), schema.Of(schema.FamilyVote, p.ID, "", false, 1))
	if err != nil {
		return fmt.Errorf("read the votes of post %s: %w", p.ID, err)
	}
	if len(votes) > 0 {
		return social.Errorf(social.Conflict, "the text and media cannot be changed because the poll has votes; reply to the post, or delete it and post again")
	}
	return nil
}

// result is the tally of a poll. It is cached like the counts of a post.
type result struct {
	schema.Tally
	at time.Time
}

func (result) size() int { return 160 }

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
		seen[i].poll = r.Fill(*p.Poll, s.now())
		polls, votes = append(polls, seen[i].poll), append(votes, schema.Vote(p.ID, viewer.User))
	}
	if len(polls) == 0 || viewer.Anonymous() {
		return nil
	}
	rows, err := s.rows.GetMany(ctx, votes)
	for i, row := range rows {
		polls[i].Choices = schema.Choices(row)
	}
	return err
}

func (s *Service) countVotes(ctx context.Context, post string) (result, error) {
	at := s.now()
	tally, err := schema.CountVotes(post, func(r store.Range) ([]store.Entry, error) { return s.rows.Scan(ctx, r) })
	return result{tally, at}, err
}

func (s *Service) toleratesResult(ctx context.Context, r result, _ bool) bool {
	return r.Voters > countSmall && store.RequestOf(ctx).AllowsStale() && s.now().Sub(r.at) < countAge
}
