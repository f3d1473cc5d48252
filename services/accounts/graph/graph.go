// Package graph manages the relations between accounts: follows, friendships, blocks and
// mutes.
//
// Each relation is one row, the source, in the slot of the account that acts.
// services/fanout writes its reverse index row to the other account's slot, so the reverse index row may lag by
// a moment. Hence all lists of an account are read from the account's own slot.
//
// Users are friends when each follows the other, or when each has agreed to be. A block
// ends all follows and friendships between two accounts and prevents new ones; neither
// sees the other's posts. Unblocking restores nothing. A mute only hides the muted
// account's activity from the muter's timelines, notifications, searches and streams, and
// from the replies under posts. It can expire, and can spare notifications.
package graph

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user that ref names, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
	// GetMany returns the users with these ids in the same order, without those that do
	// not exist.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Config holds the dependencies and limits of a Service. Rows and Users are required.
type Config struct {
	Rows  store.Rows
	Users Directory
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
	// Cache holds readers' blocks, mutes and follows, and counts. If nil, nothing is cached.
	Cache *memo.Cache
}

// Service implements the operations on relations. It is safe for concurrent use.
type Service struct {
	rows     store.Rows
	users    Directory
	now      func() time.Time
	cache    *memo.Cache // may be nil
	hidden   *memo.Memo[hiddenSet]
	followed *memo.Memo[followed]
	counts   *memo.Memo[social.RelationCounts]
	domains  *memo.Memo[domainSet]
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Service{rows: cfg.Rows, users: cfg.Users, now: cfg.Now, cache: cfg.Cache}
	s.hidden = memo.New(cfg.Cache, memo.Func[hiddenSet]{Name: "blocks", Compute: memo.Each(s.readHidden), Size: hiddenSet.size})
	s.domains = memo.New(cfg.Cache, memo.Func[domainSet]{Name: "domain_blocks", Compute: memo.Each(s.readDomains), Size: domainSet.size})
	s.followed = memo.New(cfg.Cache, memo.Func[followed]{Name: "follows", Compute: memo.Each(s.readFollowed), Size: followed.size})
	s.counts = memo.New(cfg.Cache, memo.Func[social.RelationCounts]{Name: "relation_counts", Compute: s.readCounts, Size: func(social.RelationCounts) int { return 24 }})
	return s
}

// Follow makes the authenticated user, whom the ref follower must name, follow the user that the
// ref followee names. If that account is locked, it sends a follow request. It is idempotent. It
// returns Forbidden if either account blocks the other.
func (s *Service) Follow(ctx context.Context, who social.Identity, follower, followee string) error {
	return s.FollowWith(ctx, who, follower, followee, social.FollowPatch{})
}

// FollowWith is Follow, and also changes the options that patch names. Options apply to a request
// once it is approved, and end with the follow.
func (s *Service) FollowWith(ctx context.Context, who social.Identity, follower, followee string, patch social.FollowPatch) error {
	other, err := s.pair(ctx, who, follower, followee, "other")
	if err != nil {
		return err
	}
	changes, err := s.optionChanges(who.User, other, patch)
	if err != nil {
		return err
	}
	isNew, err := txn.Result(ctx, who.User, func(tx context.Context) (bool, error) { return s.follow(tx, who.User, other) })
	if err != nil || len(changes) == 0 || isNew && !slices.ContainsFunc(changes, isPut) {
		return err
	}
	return s.changeOptions(ctx, who.User, changes)
}

// follow writes a follow or a request, and reports whether it is new and so has no options.
func (s *Service) follow(ctx context.Context, user, other string) (isNew bool, _ error) {
	options := schema.FollowOptions(user, other)
	rows, err := s.unlessBlocked(ctx, "follow", user, other, append([]store.Key{schema.Following(user, other), schema.User(other), schema.Applied(user, other)}, options...)...)
	if err != nil {
		return false, err
	}
	following, account, applied := rows[0], rows[1], rows[2]
	var reset []store.Mutation // fan-out may not have removed the options of an earlier follow yet
	for i, row := range rows[3:] {
		if row.Exists() && !applied.Exists() {
			reset = append(reset, store.Mutation{Key: options[i], Op: store.Remove})
		}
	}
	switch {
	case schema.IsSet(account, schema.FieldMovedTo) && !following.Exists():
		err = social.Errorf(social.Forbidden, "the account has moved; follow its new one instead").
			WithCode(social.CodeAccountMoved)
	case (schema.IsSet(account, schema.FieldLocked) || social.IsRemote(other)) && !following.Exists(): // another server must accept it
		isNew, err = s.affirm(ctx, schema.Applied(user, other), reset...)
	case applied.Exists(): // left over from when the account was locked
		if _, err = s.affirm(ctx, schema.Following(user, other)); err == nil {
			err = s.change(ctx, store.Mutation{Key: schema.Applied(user, other), Op: store.Remove})
		}
	default:
		isNew, err = s.affirm(ctx, schema.Following(user, other), reset...)
	}
	return isNew && !applied.Exists(), err
}

// Unfollow removes the follow or follow request from the authenticated user, whom the ref follower
// must name, to the user that the ref followee names. It does nothing if there is none.
func (s *Service) Unfollow(ctx context.Context, who social.Identity, follower, followee string) error {
	other, err := s.pair(ctx, who, follower, followee, "other")
	if err != nil {
		return err
	}
	return s.change(ctx, removals(schema.Following(who.User, other), schema.Applied(who.User, other))...)
}

func removals(keys ...store.Key) []store.Mutation {
	ms := make([]store.Mutation, len(keys))
	for i, k := range keys {
		ms[i] = store.Mutation{Key: k, Op: store.Remove}
	}
	return ms
}

func (s *Service) affirm(ctx context.Context, k store.Key, further ...store.Mutation) (isNew bool, err error) {
	if isNew, err = txn.Affirm(ctx, s.rows, store.Mutation{Key: k}, further...); err != nil {
		return false, fmt.Errorf("write relation %s: %w", k.Sort, err)
	}
	return isNew, nil
}

func (s *Service) change(ctx context.Context, ms ...store.Mutation) error {
	if _, err := s.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write relation %s: %w", ms[0].Key.Sort, err)
	}
	return nil
}

// changeOther changes rows in the slot of another account. That account's session does not cover them, so it waits
// until they hold on all reachable nodes.
func (s *Service) changeOther(ctx context.Context, ms ...store.Mutation) error {
	if err := consistency.WriteEverywhere(ctx, s.rows, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write relation %s: %w", ms[0].Key.Sort, err)
	}
	return nil
}

// between reads rows that describe the relation of two accounts.
func (s *Service) between(ctx context.Context, keys ...store.Key) ([]crdt.Row, error) {
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read relation %s: %w", keys[0].Sort, err)
	}
	return rows, nil
}

// unlessBlocked reads rows for an action by one user towards another. If either blocks the other,
// it returns Forbidden, without revealing which of them does.
func (s *Service) unlessBlocked(ctx context.Context, action, user, other string, keys ...store.Key) ([]crdt.Row, error) {
	rows, err := s.between(ctx, append([]store.Key{schema.Block(user, other), schema.Block(other, user), schema.BlockedBy(user, other)}, keys...)...)
	if err != nil {
		return nil, err
	}
	blocked := rows[0].Exists() || rows[1].Exists()
	// A new block is written to all copies of its reverse index row first, and an unblock removes
	// these last.
	if !blocked && rows[2].Exists() {
		block, err := consistency.GetConfirmed(ctx, s.rows, schema.Block(other, user))
		if err != nil {
			return nil, fmt.Errorf("read the block of %s: %w", other, err)
		}
		blocked = block[0].Exists()
	}
	separated, err := s.separatedByDomain(ctx, user, []string{other})
	if err != nil {
		return nil, err
	}
	if blocked || len(separated) > 0 {
		return nil, social.Errorf(social.Forbidden, "cannot %s: one of the two accounts blocks the other", action).
			WithCode(social.CodeBlocked)
	}
	return rows[3:], nil
}

// own returns the id of the user that ref names, which must be the authenticated user.
func (s *Service) own(ctx context.Context, who social.Identity, ref string) (string, error) {
	if who.Anonymous() {
		return "", social.Errorf(social.Unauthenticated, "log in first")
	}
	if ref == who.User {
		return ref, nil
	}
	id, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return "", err
	}
	if id != who.User {
		return "", social.Errorf(social.Forbidden, "only the account itself can access these relationships; use its token")
	}
	return id, nil
}

// pair checks that ref names the authenticated user, and returns the id of the user that other
// names. field is the request field of other, for errors.
func (s *Service) pair(ctx context.Context, who social.Identity, ref, other, field string) (string, error) {
	if _, err := s.own(ctx, who, ref); err != nil {
		return "", err
	}
	id, err := s.users.Resolve(ctx, other)
	if err != nil {
		return "", err
	}
	if id == who.User {
		return "", social.InvalidField(field, "must not be your own account")
	}
	return id, nil
}
