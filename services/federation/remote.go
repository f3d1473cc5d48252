package federation

import (
	"context"
	"log/slog"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
	"grapevine/store/memo"
)

// RemoteConfig holds the dependencies of a Remote. Only Foreign, Steady and Cache are optional.
type RemoteConfig struct {
	Rows    store.Rows
	Users   *users.Service
	Graph   *graph.Service
	Rules   *policy.Service
	Foreign *oldids.Map
	Client  delivery.Client
	Secrets *secrets.Keyring
	Version string // of the program
	// Steady reports whether all nodes have been reachable for a while. Nil means always.
	Steady func() bool

	Cache *memo.Cache
	Now   func() time.Time
	Log   *slog.Logger
}

// Remote is the lower half of federation, which posts and media depend on. It finds the accounts and fetches the files
// of other servers, and queues the jobs that fetch their posts. It is safe for concurrent use.
type Remote struct {
	cfg       *RemoteConfig
	keys      *keyring
	paused    *recent // hosts that have asked for a pause
	refresher *refresher
	fetcher   fetcher
	accounts  remoteAccounts
}

// NewRemote returns a Remote. What it leaves to the background is done by the Service that is made from it.
func NewRemote(cfg RemoteConfig) *Remote {
	if cfg.Steady == nil {
		cfg.Steady = func() bool { return true }
	}
	s := &Remote{cfg: &cfg, keys: newKeyring(cfg), paused: new(recent)}
	s.refresher, s.fetcher = newRefresher(cfg.Now, s.paused), newFetcher(s.keys)
	s.accounts = newRemoteAccounts(s.fetcher, s.refresher)
	return s
}

// ErrOff is returned while the community does not federate.
var ErrOff = social.Errorf(social.NotFound, "this community does not federate")

// confirmTimeout limits the read that confirms that federation is off.
const confirmTimeout = 2 * time.Second

// open returns a scope with the current settings. While federation is on, they are cached. It returns ErrOff only
// if a majority agrees, because other servers then give up, and pending work is dropped.
func (s *Remote) open(ctx context.Context) (_ *scope, err error) {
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

func (s *Remote) with(f policy.Federation) *scope { return newScope(s.cfg, f) }

// On reports whether the community federates, by the settings that are cached for checking posts. Unlike
// open, it does not confirm that federation is off, so it adds no reads to a member's request.
func (s *Remote) On(ctx context.Context) bool {
	return s.cfg.Rules.HasFederated(ctx) && s.cfg.Rules.KnownFederation().Mode.On()
}

// HasRelays reports whether the members' public posts may be sent to a relay. It is as cheap as On.
func (s *Remote) HasRelays(ctx context.Context) bool { return s.cfg.Rules.HasRelays(ctx) }

// IsOff reports whether the community does not federate, as far as this node can find out at once.
func (s *Remote) IsOff(ctx context.Context) bool {
	f, err := s.cfg.Rules.Federation(ctx)
	return err == nil && !f.Foreign.Copying && (!f.Mode.On() || f.Domain == "")
}

// Base returns the beginning of the community's URIs, or "" unless this node knows that it federates. It
// reads nothing.
func (s *Remote) Base() string {
	if f := s.cfg.Rules.KnownFederation(); f.Mode.On() {
		return urisOf(f.Domain).base
	}
	return ""
}

// PostURI returns the URI of a member's post.
func (s *Remote) PostURI(id string) string {
	return urisOf(s.cfg.Rules.KnownFederation().Domain).postURI(id)
}
