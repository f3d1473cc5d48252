// Package publishing is the entry point through which every API submits an account's content. It
// decides whether a post is published, scheduled or held for a moderator. It applies the account's
// defaults, and the rate limit that posts, reposts, messages, reports and uploads share. Imports
// and scheduled jobs call the underlying services directly, and are not limited.
package publishing

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
)

// Service is safe for concurrent use. All fields but Limit are required.
type Service struct {
	Posts interface {
		CreateWithDefaults(ctx context.Context, who social.Identity, n social.NewPost) (social.Post, error)
		Check(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.NewPost, error)
		WithDefaults(ctx context.Context, who social.Identity, n social.NewPost) (social.NewPost, error)
		RepostAs(ctx context.Context, who social.Identity, id string, v social.Visibility) error
		Views(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error)
		Reportable(ctx context.Context, who social.Identity, id string) (_ social.Post, isShown bool, _ error)
		Delete(ctx context.Context, who social.Identity, id string) error
	}
	Scheduler interface {
		Schedule(ctx context.Context, who social.Identity, n social.NewPost, at time.Time) (social.Job, error)
	}
	Moderation interface {
		Hold(ctx context.Context, who social.Identity, n social.NewPost) (social.Job, error)
		Report(ctx context.Context, who social.Identity, n social.NewReport) (social.Report, error)
	}
	Channels interface {
		Publish(ctx context.Context, who social.Identity, n social.NewChannelMessage) (social.ChannelMessage, error)
	}
	Media interface {
		Upload(ctx context.Context, who social.Identity, file io.Reader, description string) (social.Media, error)
		Duplicate(ctx context.Context, who social.Identity, id string) (social.Media, error)
		SetPicture(ctx context.Context, who social.Identity, user social.User, place media.Place, file io.Reader) (social.User, error)
	}
	Now func() time.Time
	// Limit is made by NewLimit. Beyond it, all methods but Redraft fail with a *ratelimit.Error.
	Limit *ratelimit.Limiter
}

// NewLimit returns the limit on posting, per account and minute; 0 means none.
func NewLimit(perMinute int) *ratelimit.Limiter {
	return ratelimit.PerMinute(perMinute, "your account is posting too fast")
}

func (s *Service) admit(ctx context.Context, who social.Identity) error {
	return s.Limit.Spend(ctx, "posts", time.Now(), who.User)
}

// Post publishes a post and returns it. If at is not nil, or the post needs a moderator's approval,
// it returns the job that will publish it instead.
func (s *Service) Post(ctx context.Context, who social.Identity, n social.NewPost, at *time.Time) (*social.Post, *social.Job, error) {
	if err := s.admit(ctx, who); err != nil {
		return nil, nil, err
	}
	if at == nil {
		post, err := s.Posts.CreateWithDefaults(ctx, who, n)
		if !errors.Is(err, social.ErrReview) {
			return &post, nil, err
		}
	}
	n, err := s.Posts.WithDefaults(ctx, who, n)
	if err != nil {
		return nil, nil, err
	}
	if at != nil {
		job, err := s.Scheduler.Schedule(ctx, who, n, *at)
		return nil, &job, err
	}
	job, err := s.hold(ctx, who, n)
	return nil, &job, err
}

// hold holds a post for the moderators, with its current audience.
func (s *Service) hold(ctx context.Context, who social.Identity, n social.NewPost) (social.Job, error) {
	n, err := s.Posts.Check(ctx, who, n, s.Now())
	if err != nil && !errors.Is(err, social.ErrReview) {
		return social.Job{}, err
	}
	return s.Moderation.Hold(ctx, who, n)
}

// Redraft deletes a post of who, and returns copies of its media for a new post, since the originals
// are deleted with it. A file that cannot be copied is returned as it was: deleting matters more.
func (s *Service) Redraft(ctx context.Context, who social.Identity, p *social.Post) ([]social.Media, error) {
	files := slices.Clone(p.Media)
	for i, m := range files {
		if copied, err := s.Media.Duplicate(ctx, who, m.ID); err == nil {
			files[i] = copied
		}
	}
	return files, s.Posts.Delete(ctx, who, p.ID)
}

// Repost is RepostAs for a public repost.
func (s *Service) Repost(ctx context.Context, who social.Identity, id string) error {
	return s.RepostAs(ctx, who, id, social.Public)
}

// RepostAs shares a post with the account's followers, in a repost that has a visibility.
func (s *Service) RepostAs(ctx context.Context, who social.Identity, id string, v social.Visibility) error {
	if err := s.admit(ctx, who); err != nil {
		return err
	}
	return s.Posts.RepostAs(ctx, who, id, v)
}

// Message publishes a message in a channel.
func (s *Service) Message(ctx context.Context, who social.Identity, n social.NewChannelMessage) (social.ChannelMessage, error) {
	if err := s.admit(ctx, who); err != nil {
		return social.ChannelMessage{}, err
	}
	return s.Channels.Publish(ctx, who, n)
}

// Report reports a post or an account to the moderators.
func (s *Service) Report(ctx context.Context, who social.Identity, n social.NewReport) (social.Report, error) {
	if err := s.admit(ctx, who); err != nil {
		return social.Report{}, err
	}
	return s.Moderation.Report(ctx, who, n)
}

// Upload stores an image, video or audio file for a post.
func (s *Service) Upload(ctx context.Context, who social.Identity, file io.Reader, description string) (social.Media, error) {
	if err := s.admit(ctx, who); err != nil {
		return social.Media{}, err
	}
	return s.Media.Upload(ctx, who, file, description)
}

// SetPicture changes an image in who's profile, given the current state of the account.
func (s *Service) SetPicture(ctx context.Context, who social.Identity, user social.User, place media.Place, file io.Reader) (social.User, error) {
	if err := s.admit(ctx, who); err != nil {
		return user, err
	}
	return s.Media.SetPicture(ctx, who, user, place, file)
}
