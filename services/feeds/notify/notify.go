// Package notify serves notifications, a user's inbox of others' actions, and channels, to which
// accounts publish messages.
//
// services/fanout derives each notification from a reverse index row in the recipient's slot (a
// like stored with the post, a follower), and writes it to that slot. It is shown only while the
// reverse index row is unchanged and its post is visible. So a whole inbox is read from one slot,
// and undone, blocked, muted or unwanted notifications disappear at once.
//
// A channel message is written to its author's slot; fan-out copies it into the channel.
package notify

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Posts renders posts.
type Posts interface {
	// Select returns posts in the order of ids, with nil for one that does not
	// exist, that the viewer may not see, or that does not match f.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
	// Seen reports for each id whether Select would return the post.
	Seen(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]bool, error)
	// MutedSince returns for each post when the viewer muted its thread, or nil if the viewer mutes none.
	MutedSince(ctx context.Context, viewer social.Identity, ids []string) ([]time.Time, error)
	// Withheld returns the accounts that moderation hides from the viewer.
	Withheld(ctx context.Context, viewer social.Identity, accounts []string) (map[string]bool, error)
}

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user that ref names, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
	// GetMany returns the users with these ids in the same order, without those that do
	// not exist.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
	// CheckRole fails with Forbidden unless an account may now use at least a role.
	CheckRole(ctx context.Context, user string, least social.Role) (social.User, error)
}

// Relations looks up the accounts hidden from a reader.
type Relations interface {
	// Blocked returns the accounts hidden from the reader by a block in either direction.
	Blocked(ctx context.Context, reader string, accounts []string) (map[string]bool, error)
	// Muted returns the accounts that the reader mutes.
	Muted(ctx context.Context, reader string, accounts []string) (map[string]bool, error)
	// MutedNotifications returns those of the muted accounts whose notifications the reader mutes too.
	MutedNotifications(ctx context.Context, reader string, accounts []string) (map[string]bool, error)
}

// Config holds the dependencies of a Service. Rows, Posts, Users and Relations are required.
type Config struct {
	Rows      store.Rows
	Posts     Posts
	Users     Directory
	Relations Relations
	// Screen rejects texts that the community does not allow. Nil allows all.
	Screen func(ctx context.Context, author, field, text string) error
	// HasFederated reports whether other servers may have caused notifications. Nil means no.
	HasFederated func(context.Context) bool
	// Watermarks, which may be nil, are told of new ids, and bound the pages.
	Watermarks  *watermark.Watermarks
	PartitionOf func(store.Slot) store.Partition
	// Prefetcher, which may be nil, saves round trips for the rows of other nodes.
	Prefetcher store.Prefetcher
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service implements notifications and channels. It is safe for concurrent use.
type Service struct {
	watermarks  *watermark.Watermarks
	partitionOf func(store.Slot) store.Partition

	rows      store.Rows
	posts     Posts
	users     Directory
	relations Relations
	screen    func(ctx context.Context, author, field, text string) error
	now       func() time.Time

	hasFederated func(context.Context) bool
	prefetcher   store.Prefetcher // may be nil
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Screen == nil {
		cfg.Screen = func(context.Context, string, string, string) error { return nil }
	}
	if cfg.HasFederated == nil {
		cfg.HasFederated = func(context.Context) bool { return false }
	}
	return &Service{
		rows: cfg.Rows, posts: cfg.Posts, users: cfg.Users, relations: cfg.Relations, screen: cfg.Screen, now: cfg.Now,
		hasFederated: cfg.HasFederated, watermarks: cfg.Watermarks, partitionOf: cfg.PartitionOf,
		prefetcher: cfg.Prefetcher,
	}
}

func loggedIn(who social.Identity, to string) error {
	if who.Anonymous() {
		return social.Errorf(social.Unauthenticated, "log in to %s", to)
	}
	return nil
}

// hidden returns a function that reports whether one of the accounts is hidden from who
// by a block, by moderators, or by a mute that mutes finds.
func (s *Service) hidden(ctx context.Context, who social.Identity, accounts []string, mutes func(context.Context, string, []string) (map[string]bool, error)) (func(account string) bool, error) {
	blocked, err := s.relations.Blocked(ctx, who.User, accounts)
	if err != nil {
		return nil, err
	}
	withheld := map[string]bool{}
	shown, err := paging.Reachable(ctx, accounts, func(ctx context.Context, ids []string) ([]bool, error) {
		some, err := s.posts.Withheld(ctx, who, ids)
		shown := make([]bool, len(ids))
		for i, id := range ids {
			shown[i] = !some[id]
		}
		return shown, err
	})
	if err != nil && !errors.Is(err, store.ErrUnavailable) {
		return nil, err
	}
	for i, isShown := range shown {
		if !isShown {
			withheld[accounts[i]] = true
		}
	}
	muted, err := mutes(ctx, who.User, accounts)
	return func(account string) bool { return blocked[account] || withheld[account] || muted[account] }, err
}
