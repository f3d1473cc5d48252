// Package posts creates, changes and serves posts, and decides who may see them.
//
// A post is stored in its author's slot. Pages refer to posts by id, and Views turns the ids into
// posts as one viewer sees them. These share memory with the caches, so callers must not modify
// them. Posts of partitions that this node owns are cached until Invalidate drops them, before the
// write that changed them is acknowledged. Those of other partitions are cached while an owner
// pushes their changes to this node.
package posts

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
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
	// HasOlderNode reports whether the cluster has a node of the previous release. Nil means never.
	HasOlderNode func() bool
	// PublicURL is the cluster's address. If it is set, @name@host is a mention only for its host.
	PublicURL string
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Current reports whether this node owns a slot and has applied all writes of ctx's
	// session there. If so, a cache entry that Invalidate has not dropped is valid. It is
	// called for every post of a page. Nil means never; then nothing is cached.
	Current func(ctx context.Context, slot store.Slot) bool
	// Subscriptions, which may be nil, lets the caches answer for other slots too.
	Subscriptions store.Subscriptions
	// CacheBytes is the maximum size of the post cache. 0 means 32 MiB. The caches of pages, of
	// counts and of viewers' likes and reposts each get a quarter of that, and those of accounts
	// and polls an eighth.
	CacheBytes uint64
}

// Service implements the operations on posts. It is safe for concurrent use.
type Service struct {
	rows  store.Rows
	users Directory
	now   func() time.Time
	host  string // of Config.PublicURL
	// policy and relations may be nil.
	policy        Policy
	relations     Relations
	current       func(context.Context, store.Slot) bool
	subscriptions store.Subscriptions // may be nil
	cache         *cache.Cache[*view]
	tallies       *cache.Cache[counted]
	marksOf       *cache.Cache[marked]
	accountCache  *cache.Cache[account]
	viewerFilters *cache.Cache[viewerFilters]
	hasOlderNode  func() bool
	results       *cache.Cache[result]
	pages         *cache.Cache[page]
	clock         *clock
}

const defaultCache = 32 << 20

// New returns a Service. It fails only when a limit in cfg is out of range.
func New(cfg Config) (*Service, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Current == nil {
		cfg.Current = func(context.Context, store.Slot) bool { return false }
	}
	if cfg.HasOlderNode == nil {
		cfg.HasOlderNode = func() bool { return false }
	}
	if cfg.CacheBytes == 0 {
		cfg.CacheBytes = defaultCache
	}
	s := &Service{rows: cfg.Rows, users: cfg.Users, relations: cfg.Relations, policy: cfg.Policy, now: cfg.Now, hasOlderNode: cfg.HasOlderNode, current: cfg.Current, subscriptions: cfg.Subscriptions, clock: new(clock)}
	if public, err := url.Parse(cfg.PublicURL); err == nil {
		s.host = public.Host
	}
	var errs [7]error
	s.cache, errs[0] = cache.New(cfg.CacheBytes, weigh)
	s.tallies, errs[1] = cache.New(cfg.CacheBytes/4, weighCount)
	s.marksOf, errs[2] = cache.New(cfg.CacheBytes/4, weighMarked)
	s.accountCache, errs[3] = cache.New(cfg.CacheBytes/8, weighAccount)
	s.results, errs[4] = cache.New(cfg.CacheBytes/8, weighResult)
	s.pages, errs[5] = cache.New(cfg.CacheBytes/4, weighPage)
	s.viewerFilters, errs[6] = cache.New(cfg.CacheBytes/4, weighFilters)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, fmt.Errorf("create post caches: %w", err)
	}
	s.cache.Subscribe(cfg.Subscriptions, schema.FamilyPost)
	s.marksOf.Subscribe(cfg.Subscriptions, markKinds[:]...)
	s.accountCache.Subscribe(cfg.Subscriptions, schema.FamilyUser)
	s.viewerFilters.Subscribe(cfg.Subscriptions, schema.FamilyUser, schema.FamilyContentFilter, schema.FamilyMutedThread)
	return s, nil
}

func noPost(id string) error {
	return social.Errorf(social.NotFound, "there is no post %.40q", id)
}
