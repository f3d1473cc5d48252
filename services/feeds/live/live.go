// Package live streams new entries of lists to clients: their home timeline, their
// notifications, all public posts, a hashtag, a channel.
//
// A stream has no queue. When rows are added to one of its lists it is woken, reads them,
// and renders them for its viewer as the list's own pages would. DESIGN.md describes what
// wakes a stream, on any node, and what a client that resumes one can miss.
package live

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Posts renders posts.
type Posts interface {
	// Fresh returns posts in the order of ids. An entry is nil if the post was
	// not found, if the viewer may not see it, or if it does not match f. absent reports
	// that the post, or one that it refers to, was not found.
	Fresh(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) (posts []*social.Post, absent []bool, err error)
	// Withdrawn reports for each deleted post whether Fresh would have returned it. Only ID,
	// Author, Visibility, LocalOnly, Mentions, Tags and RepostOf are set in the posts.
	Withdrawn(ctx context.Context, viewer social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error)
	// FollowedTags returns the hashtags that the user follows.
	FollowedTags(ctx context.Context, who social.Identity) ([]string, error)
}

// Timelines reads timelines.
type Timelines interface {
	// Followed returns the accounts that a reader follows.
	Followed(ctx context.Context, reader string) ([]string, error)
	// NewestFollowed returns the ids of the newest posts by these and the reader, newest first.
	NewestFollowed(ctx context.Context, reader string, limit int) ([]string, error)
	// Newest returns the first page of the timeline that a channel's filter selects.
	Newest(ctx context.Context, viewer social.Identity, f social.PostFilter, limit int) (social.Page[*social.Post], error)
	// IsRepeat reports whether that leaves out a repost because it shows the same post a little earlier.
	IsRepeat(ctx context.Context, viewer social.Identity, f social.PostFilter, repost *social.Post) (bool, error)
}

// Inbox returns notifications and messages in the order of ids, with nil for one
// that is gone or hidden.
type Inbox interface {
	Notifications(ctx context.Context, who social.Identity, ids []string) ([]*social.Notification[*social.Post], error)
	Messages(ctx context.Context, who social.Identity, channel string, ids []string) ([]*social.ChannelMessage, error)
}

// Store is the part of the replicated store that streams use.
type Store interface {
	Rows
	store.Follower
	// ScanUnseen returns the rows among the first of r, within its limit, that were created by writes not
	// in seen. now is the union of seen and all writes that the answering owner has applied.
	ScanUnseen(ctx context.Context, r store.Range, seen *causal.Vector) (unseen []store.Entry, now *causal.Vector, err error)
}

// Rows is the part of store.Rows that streams use.
type Rows interface {
	GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error)
	Scan(ctx context.Context, r store.Range) ([]store.Entry, error)
	ScanIndex(ctx context.Context, r store.IndexRange) ([]store.Entry, store.Coverage, error)
}

// Ring describes the partitions of the cluster.
type Ring interface {
	// Partitions returns the number of partitions, 0 while it is unknown.
	Partitions() int
	// PartitionOf returns the partition of a slot.
	PartitionOf(slot store.Slot) store.Partition
}

// Config holds the dependencies and limits of a Service. Store, Ring, Posts, Inbox and
// Timelines are required.
type Config struct {
	Store     Store
	Ring      Ring
	Posts     Posts
	Inbox     Inbox
	Timelines Timelines
	// StableFor returns the time since a node last became reachable or unreachable, and Steady whether all have been
	// reachable for a while. HadOutage is that of replica.Store. If they are nil, no node ever fails.
	StableFor func() time.Duration
	Steady    func() bool
	HadOutage func(ago, within time.Duration) bool
	// Watermarks are those of the lists. They may be nil.
	Watermarks *watermark.Watermarks
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// MaxStreams is the maximum number of streams on this node. 0 means DefaultMaxStreams.
	MaxStreams int
	// MaxPerAccount is the maximum number of streams per account on this node. 0 means 32.
	MaxPerAccount int
	Logger        *slog.Logger          // nil means none
	Metrics       prometheus.Registerer // nil means none
}

// DefaultMaxStreams is the default limit of streams on a node.
const DefaultMaxStreams = 16384

func (c *Config) setDefaults() {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.StableFor == nil {
		c.StableFor, c.Steady = func() time.Duration { return healTime }, func() bool { return true }
		c.HadOutage = func(_, _ time.Duration) bool { return false }
	}
	if c.MaxStreams == 0 {
		c.MaxStreams = DefaultMaxStreams
	}
	if c.MaxPerAccount == 0 {
		c.MaxPerAccount = 32
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
}

// Service manages the streams of one node. It is safe for concurrent use.
type Service struct {
	cfg     Config
	hub     *hub
	metrics *metrics
}

// New returns a Service. It delivers nothing before Run.
func New(cfg Config) *Service {
	cfg.setDefaults()
	s := &Service{cfg: cfg, metrics: newMetrics(cfg.Metrics)}
	s.hub = newHub(cfg, s.metrics)
	return s
}

// Run feeds the streams until ctx ends, and waits for the goroutines
// it started. Call it only once.
func (s *Service) Run(ctx context.Context) { s.hub.run(ctx) }

// Drain ends all streams with ErrDraining and rejects new ones.
func (s *Service) Drain() { s.hub.drain() }
