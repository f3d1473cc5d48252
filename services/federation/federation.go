// Package federation exchanges accounts, posts and their interactions with other servers, by ActivityPub.
// It translates between activities and the other services, whose rules apply to remote accounts as
// they do to members. DESIGN.md explains how.
package federation

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/content/emoji"
	"grapevine/services/content/posts"
	"grapevine/services/moderation/policy"
	"grapevine/services/social"
	"grapevine/store"
)

// Config holds what a Service needs besides its Remote. Only AtLeader, DoubtsTime and Metrics are optional.
type Config struct {
	Posts      *posts.Service
	Media      Media
	Moderation Moderation
	Emoji      func() *emoji.Set // returns the current custom emoji
	// AtLeader calls Attempt on the leader of a slot. If it is nil, every activity is queued.
	AtLeader func(ctx context.Context, slot store.Slot, job []byte) error
	// DoubtsTime reports whether Now may be far ahead, so that nothing must expire. Nil means never.
	DoubtsTime func() bool
	// MaxInbox is the maximum number of activities that the node receives at once.
	MaxInbox   int
	Partitions Partitions
	Metrics    prometheus.Registerer
}

// fullConfig is the configuration of both halves.
type fullConfig struct {
	*RemoteConfig
	Config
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
	*Remote
	cfg         fullConfig
	relays      relays
	inbox       inbox
	inbound     inbound
	verifier    verifier
	remotePosts remotePosts
	resolver    resolver
	renderer    renderer
	outbox      outbox
	deliverer   deliverer

	recent recent // what was fetched or queued lately

	turns [1024]chan struct{} // locks for Attempt, by slot

}

// New returns the service for a Remote, which must have no other.
func New(remote *Remote, config Config) *Service {
	cfg := fullConfig{remote.cfg, config}
	s := &Service{
		Remote: remote, cfg: cfg,
	}
	for i := range s.turns {
		s.turns[i] = make(chan struct{}, 1)
	}
	s.renderer = newRenderer(cfg, remote.keys)
	s.outbox = outbox{posts: cfg.Posts, accounts: remote.accounts, renderer: s.renderer}
	s.deliverer = newDeliverer(cfg, remote, s.renderer)
	s.verifier, s.remotePosts = newVerifier(remote), newRemotePosts(cfg, remote)
	s.resolver = newResolver(cfg, remote, s.remotePosts)
	s.relays = relays{moderation: cfg.Moderation, fetcher: remote.fetcher}
	s.inbox, s.inbound = newInbox(cfg, remote.accounts, s.verifier, s.relays), newInbound(cfg, remote, s.remotePosts)
	if cfg.Metrics != nil {
		cfg.Metrics.MustRegister(&survey{Service: s})
	}
	return s
}

// community is the service with the settings that apply to one request or job.
type community struct {
	*Service
	*scope
	cfg         *fullConfig
	posts       *posts.Service
	fetcher     fetcher
	accounts    remoteAccounts
	inbound     inbound
	verifier    verifier
	remotePosts remotePosts
	renderer    renderer
	broadcaster broadcaster
	outbox      outbox
}

func (s *Service) with(f policy.Federation) community {
	return s.within(s.Remote.with(f))
}

func (s *Service) open(ctx context.Context) (community, error) {
	c, err := s.Remote.open(ctx)
	return s.within(c), err
}

func (s *Service) within(c *scope) community {
	return community{
		Service: s, scope: c, cfg: &s.cfg, posts: s.cfg.Posts, fetcher: s.fetcher.within(c), accounts: s.accounts.within(c),
		inbound:     s.inbound.within(c),
		verifier:    s.verifier.within(c),
		remotePosts: s.remotePosts.within(c),
		renderer:    s.renderer.within(c),
		broadcaster: broadcaster{c},
		outbox:      s.outbox.within(c),
	}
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
