// Package federation exchanges accounts, posts and their interactions with other servers, by ActivityPub.
// It translates between activities and the other services, whose rules apply to remote accounts as
// they do to members. DESIGN.md explains how.
package federation

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/content/emoji"
	"grapevine/services/content/posts"
	"grapevine/services/social"
	"grapevine/store"
)

// Config holds what a Service needs besides its Remote. Only AtLeader and Metrics are optional.
type Config struct {
	Posts      *posts.Service
	Media      Media
	Moderation Moderation
	Emoji      func() *emoji.Set // returns the current custom emoji
	// AtLeader calls Attempt on the leader of a slot. If it is nil, every activity is queued.
	AtLeader func(ctx context.Context, slot store.Slot, job []byte) error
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
//
// It only holds the parts that do the work. A part is a value with pointers to its own state, and copies of the lower
// parts that it needs. Here they have no scope: within returns the copy for one request or job.
type Service struct {
	*Remote
	cfg fullConfig

	verifier    verifier
	renderer    renderer
	remotePosts remotePosts
	resolver    resolver
	relays      relays
	inbox       inbox
	deliverer   deliverer
	expiry      expiry
	worker      worker
}

// New returns the service for a Remote, which must have no other.
func New(remote *Remote, config Config) *Service {
	cfg := fullConfig{remote.cfg, config}
	s := &Service{
		Remote: remote, cfg: cfg,
		verifier:    newVerifier(remote),
		renderer:    newRenderer(cfg, remote.keys),
		remotePosts: newRemotePosts(cfg, remote),
		relays:      relays{moderation: cfg.Moderation, fetcher: remote.fetcher},
		expiry:      expiry{posts: cfg.Posts},
	}
	s.resolver = newResolver(cfg, remote, s.remotePosts)
	s.inbox = newInbox(cfg, remote.accounts, s.verifier, s.relays)
	s.deliverer = newDeliverer(cfg, remote, s.renderer)
	s.worker = worker{
		accounts: remote.accounts, remotePosts: s.remotePosts, expiry: s.expiry,
		inbound: newInbound(cfg, remote, s.remotePosts),
		outbox:  outbox{posts: cfg.Posts, accounts: remote.accounts, renderer: s.renderer},
		turns:   newTurns(), refreshed: new(recent),
	}
	if cfg.Metrics != nil {
		cfg.Metrics.MustRegister(&survey{cfg: cfg})
	}
	return s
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
