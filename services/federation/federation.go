// Package federation exchanges accounts, posts and their interactions with other servers, by ActivityPub.
// It translates between activities and the other services, whose rules apply to remote accounts as
// they do to members. DESIGN.md explains how.
package federation

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/emoji"
	"grapevine/services/content/posts"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
	"grapevine/store/memo"
)

// Config holds the dependencies of a Service. Only Foreign, Steady, AtLeader, Cache and Metrics are optional.
type Config struct {
	Rows    store.Rows
	Users   *users.Service
	Graph   *graph.Service
	Rules   *policy.Service
	Foreign *oldids.Map
	// Posts, Emoji, Media and Moderation are functions because those services are created later.
	Moderation func() Moderation
	Posts      func() *posts.Service
	Emoji      func() *emoji.Set
	Media      func() Media
	Client     delivery.Client
	Secrets    *secrets.Keyring
	Version    string // of the program
	// Steady reports whether all nodes have been reachable for a while. Nil means always.
	Steady func() bool
	// AtLeader calls Attempt on the leader of a slot. If it is nil, every activity is queued.
	AtLeader func(ctx context.Context, slot store.Slot, job []byte) error
	// DoubtsTime reports whether Now may be far ahead, so that nothing must expire. Nil means never.
	DoubtsTime func() bool
	// MaxInbox is the maximum number of activities that the node receives at once.
	MaxInbox   int
	Partitions Partitions

	Cache   *memo.Cache
	Now     func() time.Time
	Log     *slog.Logger
	Metrics prometheus.Registerer
}

// Moderation is what the service needs of services/moderation.
type Moderation interface {
	ReceiveReport(ctx context.Context, from, about social.User, p social.Post, comment string) error
	HoldRemote(ctx context.Context, author social.User, p social.Post, why error, object []byte) error
	CheckAdmin(ctx context.Context, who social.Identity) error
	Administer(ctx context.Context, who social.Identity, act social.Act, reason string, ms ...store.Mutation) error
}

// Service is one node's part in federation. It is safe for concurrent use.
type Service struct {
	cfg       Config
	keys      *keyring
	paused    *recent // hosts that have asked for a pause
	refresher *refresher
	fetcher   fetcher
	accounts  remoteAccounts

	admission   *admission
	rendered    memo.Table[rendered]
	fetchedKeys memo.Table[fetchedKey]
	keyFetches  flights // by the key's ID

	remoteFollowers *memo.Memo[[]string]
	followerIndexes memo.Table[followerIndex]

	resolves *ratelimit.Limiter // of members' lookups
	recent   recent             // what was fetched or queued lately

	turns [1024]chan struct{} // locks for Attempt, by slot

	received, delivered *prometheus.CounterVec
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Steady == nil {
		cfg.Steady = func() bool { return true }
	}
	counter := func(name, help string) *prometheus.CounterVec {
		return promauto.With(cfg.Metrics).NewCounterVec(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "federation", Name: name, Help: help}, []string{"outcome"})
	}
	s := &Service{
		cfg: cfg, keys: newKeyring(cfg), paused: new(recent), resolves: ratelimit.New(300, time.Second, "too many lookups on other servers"),
		admission: newAdmission(cfg.MaxInbox),
		rendered:  memo.NewTable(cfg.Cache, "activitypub_documents", rendered.size), fetchedKeys: memo.NewTable(cfg.Cache, "fetched_keys", fetchedKey.size),
		received:  counter("inbox_requests_total", "Activities that other servers posted, by outcome: accepted, ignored, refused, limited or failed."),
		delivered: counter("delivery_attempts_total", "Attempts to deliver an activity, by outcome: delivered, retried or dropped."),
	}
	for i := range s.turns {
		s.turns[i] = make(chan struct{}, 1)
	}
	s.refresher, s.fetcher = newRefresher(cfg.Now, s.paused), newFetcher(s.keys)
	s.accounts = newRemoteAccounts(s.fetcher, s.refresher)
	s.followerIndexes = memo.NewTable(cfg.Cache, "follower_hosts", followerIndex.size)
	s.remoteFollowers = memo.New(cfg.Cache, memo.Func[[]string]{
		Name: "remote_followers", Compute: memo.Each(s.readRemoteFollowers), Size: func(ids []string) int { return 48 * len(ids) },
	})
	if cfg.Metrics != nil {
		cfg.Metrics.MustRegister(&survey{Service: s})
	}
	return s
}

// ErrOff is returned while the community does not federate.
var ErrOff = social.Errorf(social.NotFound, "this community does not federate")

// community is the service with the settings that apply to one request or job.
type community struct {
	*Service
	*scope
	cfg      *Config
	posts    *posts.Service
	fetcher  fetcher
	accounts remoteAccounts

	checksLater bool // a majority is asked for an Undo after the activity is applied, so one owner will do before
}

// confirmTimeout limits the read that confirms that federation is off.
const confirmTimeout = 2 * time.Second

// open returns the current settings. While federation is on, they are cached. It returns ErrOff only if a
// majority agrees, because other servers then give up, and pending work is dropped.
func (s *Service) open(ctx context.Context) (_ community, err error) {
	if !s.On(ctx) {
		confirming, cancel := context.WithTimeout(consistency.Majority(ctx), confirmTimeout)
		defer cancel()
		if failed := s.cfg.Rules.Refresh(confirming); failed != nil {
			err = social.Errorf(social.Unavailable, "this node cannot read the community's settings; try again")
		}
	}
	f := s.cfg.Rules.KnownFederation()
	if f.Foreign.Copying {
		err = social.ErrCopying
	} else if err == nil && (!f.Mode.On() || f.Domain == "") {
		err = ErrOff
	}
	return s.with(f), err
}

func (s *Service) with(f policy.Federation) community {
	c := newScope(&s.cfg, f)
	return community{
		Service: s, scope: c, cfg: &s.cfg, posts: s.cfg.Posts(), fetcher: s.fetcher.within(c), accounts: s.accounts.within(c),
	}
}

// On reports whether the community federates, by the settings that are cached for checking posts. Unlike
// open, it does not confirm that federation is off, so it adds no reads to a member's request.
func (s *Service) On(ctx context.Context) bool {
	return s.cfg.Rules.HasFederated(ctx) && s.cfg.Rules.KnownFederation().Mode.On()
}

// HasRelays reports whether the members' public posts may be sent to a relay. It is as cheap as On.
func (s *Service) HasRelays(ctx context.Context) bool { return s.cfg.Rules.HasRelays(ctx) }

// IsOff reports whether the community does not federate, as far as this node can find out at once.
func (s *Service) IsOff(ctx context.Context) bool {
	f, err := s.cfg.Rules.Federation(ctx)
	return err == nil && !f.Foreign.Copying && (!f.Mode.On() || f.Domain == "")
}

// Base returns the beginning of the community's URIs, or "" unless this node knows that it federates. It
// reads nothing.
func (s *Service) Base() string {
	if f := s.cfg.Rules.KnownFederation(); f.Mode.On() {
		return urisOf(f.Domain).base
	}
	return ""
}

// PostURI returns the URI of a member's post.
func (s *Service) PostURI(id string) string {
	return urisOf(s.cfg.Rules.KnownFederation().Domain).postURI(id)
}

func as(user string) social.Identity { return social.Identity{User: user} }

// isRefusal reports whether an error is final: trying again would not help.
func isRefusal(err error) bool {
	switch social.KindOf(err) {
	case social.Invalid, social.Unauthenticated, social.Forbidden, social.NotFound, social.Conflict, social.TooLarge:
		return true
	}
	return false
}

// unlessRefused drops a final error, for a step that its caller can do without.
func unlessRefused(err error) error {
	if isRefusal(err) {
		return nil
	}
	return err
}

// briefly limits the wait for other servers, as fetcher.briefly does.
func (c community) briefly(ctx context.Context, wait time.Duration) community {
	c.fetcher = c.fetcher.briefly(ctx, wait)
	c.accounts.fetcher = c.fetcher
	return c
}
