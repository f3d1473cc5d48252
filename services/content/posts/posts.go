// Package posts creates, changes and serves posts, and decides who may see them.
//
// A post is stored in its author's slot. Pages refer to posts by id, and Views turns the ids into
// posts as one viewer sees them. These are shared with the cache, so callers must not modify them.
package posts

import (
	"context"
	"net/url"
	"time"

	"golang.org/x/time/rate"

	"grapevine/services/platform/issuers"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/watermark"
)

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user that ref names, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
	// IDs returns the ids of the users who hold the names, in the order of names, with ""
	// for a name that nobody holds.
	IDs(ctx context.Context, names []string) ([]string, error)
	// GetMany returns the users with these ids in the same order, without those that do
	// not exist.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Config holds the dependencies and limits of a Service.
type Config struct {
	Rows  store.Rows
	Users Directory
	// Relations looks up blocks, mutes and follows. If nil, none are considered.
	Relations Relations
	// Policy checks what members write. If nil, everything is allowed.
	Policy Policy
	// Federation finds what other servers have. If nil, there are none.
	Federation Federation
	// Media, which may be nil, knows what purges need.
	Media Media
	// HandleDomain, if not nil, returns a further domain of members' addresses, or "".
	HandleDomain func() string
	// PublicURL is the cluster's address. If it is set, @name@host is a mention only for its host.
	PublicURL string
	// Watermarks are told of new ids, and bound the pages of an author. Both may be nil.
	Watermarks  *watermark.Watermarks
	PartitionOf func(store.Slot) store.Partition
	// Version is the cluster's, and may be nil.
	Version schema.ClusterVersion
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Cache holds decoded posts, counts and filters. If nil, nothing is cached.
	Cache *memo.Cache
	// Prefetcher, which may be nil, saves round trips for the posts of other nodes.
	Prefetcher store.Prefetcher
	// Steady reports whether all nodes have been reachable for a while. Nil means always.
	Steady func() bool
	// Secrets is needed if applications log their users in.
	Secrets *secrets.Keyring
	// AlertAutoDelete, which may be nil, tells a member of a new rule.
	AlertAutoDelete func(ctx context.Context, user string) error
}

// Service implements the operations on posts. It is safe for concurrent use.
type Service struct {
	issuers issuers.Service

	watermarks  *watermark.Watermarks
	partitionOf func(store.Slot) store.Partition
	version     schema.ClusterVersion

	rows  store.Rows
	users Directory
	now   func() time.Time
	host  string // of Config.PublicURL

	autoDeletions   *rate.Limiter
	alertAutoDelete func(ctx context.Context, user string) error
	steady          func() bool
	// These may be nil.
	files        Media
	federation   Federation
	handleDomain func() string
	policy       Policy
	relations    Relations
	prefetcher   store.Prefetcher
	cache        *memo.Cache

	views    *memo.Memo[*view]
	authors  *memo.Memo[account]
	featured *memo.Memo[[]social.FeaturedTag]
	counts   *memo.Memo[counted]
	totals   *memo.Memo[Totals]
	results  *memo.Memo[schema.Tally]
	filters  *memo.Memo[viewerFilters]
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Service{rows: cfg.Rows, users: cfg.Users, relations: cfg.Relations, policy: cfg.Policy, federation: cfg.Federation, handleDomain: cfg.HandleDomain, now: cfg.Now, prefetcher: cfg.Prefetcher, cache: cfg.Cache}
	s.autoDeletions = rate.NewLimiter(rate.Every(time.Minute/deletionsOfNode), deletionsOfNode)
	s.issuers = issuers.Service{Rows: cfg.Rows, Secrets: cfg.Secrets}
	s.alertAutoDelete, s.steady, s.files = cfg.AlertAutoDelete, cfg.Steady, cfg.Media
	if s.steady == nil {
		s.steady = func() bool { return true }
	}
	s.watermarks, s.partitionOf, s.version = cfg.Watermarks, cfg.PartitionOf, cfg.Version
	if public, err := url.Parse(cfg.PublicURL); err == nil {
		s.host = public.Host
	}
	s.views = memo.New(cfg.Cache, memo.Func[*view]{Name: "posts", Compute: s.readViews, Size: (*view).size})
	s.authors = memo.New(cfg.Cache, memo.Func[account]{Name: "authors", Compute: s.readAccounts, Size: account.size})
	s.featured = memo.New(cfg.Cache, memo.Func[[]social.FeaturedTag]{Name: "hashtag_uses", Compute: memo.Each(s.readFeatured), Size: featuredSize})
	s.counts = memo.New(cfg.Cache, memo.Func[counted]{Name: "post_counts", Compute: s.readCounts, Size: counted.size, Tolerates: s.toleratesCounts})
	s.totals = memo.New(cfg.Cache, memo.Func[Totals]{Name: "account_counts", Compute: s.readTotals, Size: Totals.size})
	s.results = memo.New(cfg.Cache, memo.Func[schema.Tally]{Name: "polls", Compute: memo.Each(s.readTally), Size: tallySize})
	s.filters = memo.New(cfg.Cache, memo.Func[viewerFilters]{Name: "filters", Compute: memo.Each(s.readFilters), Size: viewerFilters.size})
	return s
}

func noPost(id string) error {
	return social.Errorf(social.NotFound, "there is no post %.40q", id).WithCode(social.CodePostNotFound)
}
