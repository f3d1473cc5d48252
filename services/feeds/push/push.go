// Package push sends notifications to devices by Web Push (RFC 8030).
//
// A token has at most one subscription, which is stored in its account's slot. For each
// notification that a subscription wants, services/fanout adds a job to the account's queue
// social.PushQueue. To and Send make these jobs a kind of delivery, so a message is sent at least
// once, by the partition's leader.
package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Config holds the dependencies of a Service. All but ImportedKey are required.
type Config struct {
	Rows  store.Rows
	Users interface {
		Authenticate(ctx context.Context, token string) (social.Identity, error)
	}
	Inbox interface {
		Get(ctx context.Context, who social.Identity, id string) (*social.Notification[*social.Post], error)
	}
	Secrets *secrets.Keyring
	// ImportedKey returns the result of SealKey if the community has taken over another server's VAPID key.
	ImportedKey func() []byte
	// CheckURL rejects endpoints that are not allowed.
	CheckURL func(field, url string) error
	Poster   delivery.Poster
	// Payload returns the content of a message, which is sent as JSON if it Fits.
	Payload func(Message) any
	Now     func() time.Time
}

// Service manages subscriptions and sends their messages. It is safe for concurrent use.
type Service struct {
	cfg      Config
	vapids   *secrets.Keys[vapid]
	tokens   secrets.Cipher // encrypts the tokens in subscriptions, so that disks and backups do not expose them
	imported atomic.Pointer[importedKey]
	watch    *tasks.Watch
}

// New returns a Service.
func New(cfg Config) *Service {
	return &Service{
		cfg: cfg, vapids: secrets.Derive("VAPID", newVAPID),
		tokens: secrets.NewCipher(cfg.Secrets, "tokens in push subscriptions"),
		watch:  tasks.NewWatch(tasks.WatchConfig{Name: TaskName, Memory: time.Hour}),
	}
}

// TaskName is the name of Task.
const TaskName = "watch_push_services"

// Task returns the task that fails while no push service takes this node's messages.
func (s *Service) Task() tasks.Task { return s.watch.Task() }

// Subscribe replaces the subscription of who's token. The token argument is that token as the
// client sent it.
func (s *Service) Subscribe(ctx context.Context, who social.Identity, token string, sub social.PushSubscription) (social.PushSubscription, error) {
	if err := s.cfg.CheckURL("subscription[endpoint]", sub.Endpoint); err != nil {
		return sub, err
	}
	if _, err := deviceOf(sub); err != nil {
		return sub, err
	}
	sub.Policy = cmp.Or(sub.Policy, social.PushAll)
	if err := checkPolicy(sub.Policy); err != nil {
		return sub, err
	}
	key := schema.Push(who.User, who.TokenID)
	sub.ID = social.NewID(uint16(key.Slot), s.cfg.Now())
	return sub, txn.Run(ctx, who.User, func(tx context.Context) error {
		ms, err := s.replaced(tx, key, sub.Endpoint)
		if err != nil {
			return err
		}
		return s.write(tx, append(ms, s.Put(who, token, sub))...)
	})
}

// Put returns the mutation that stores the subscription of who's token, without any check.
func (s *Service) Put(who social.Identity, token string, sub social.PushSubscription) store.Mutation {
	key := schema.Push(who.User, who.TokenID)
	return store.Mutation{Key: key, Op: store.Put, Value: schema.Document(schema.PushRecord{PushSubscription: sub, Token: s.tokens.Seal([]byte(token), key.Sort)})}
}

// CanRead reports whether the row of a subscription was encrypted with a secret that the cluster has or had.
func (s *Service) CanRead(e store.Entry) bool {
	record, err := schema.DecodeDocument[schema.PushRecord](e.Row)
	if err == nil {
		_, err = s.tokens.Open(record.Token, e.Key.Sort)
	}
	return err == nil
}

func checkPolicy(policy string) error {
	if !slices.Contains([]string{social.PushAll, social.PushFollowed, social.PushFollower, social.PushNone}, policy) {
		return social.InvalidField("data[policy]", "must be all, followed, follower or none")
	}
	return nil
}

// replaced returns mutations that remove the subscriptions that a new one replaces: those with the
// same endpoint, which an app created before it logged in again, and the oldest if the account is
// at its limit.
func (s *Service) replaced(ctx context.Context, key store.Key, endpoint string) (ms []store.Mutation, _ error) {
	entries, err := s.cfg.Rows.Scan(ctx, schema.Pushes(schema.First(key)))
	if err != nil {
		return nil, fmt.Errorf("read push subscriptions: %w", err)
	}
	entries = slices.DeleteFunc(entries, func(e store.Entry) bool { return e.Key == key })
	slices.SortFunc(entries, func(a, b store.Entry) int { return cmp.Compare(b.Row.Time(), a.Row.Time()) })
	for i, e := range entries {
		other, err := schema.DecodeDocument[schema.PushRecord](e.Row)
		if err != nil || other.Endpoint == endpoint || i-len(ms) >= social.MaxPushSubscriptions-1 {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	return ms, nil
}

// Get returns the subscription of who's token, or NotFound.
func (s *Service) Get(ctx context.Context, who social.Identity) (social.PushSubscription, error) {
	record, err := s.record(ctx, schema.Push(who.User, who.TokenID))
	return record.PushSubscription, err
}

// Update replaces the settings of the subscription of who's token. An empty policy leaves the
// policy unchanged.
func (s *Service) Update(ctx context.Context, who social.Identity, settings social.PushSettings) (social.PushSubscription, error) {
	key := schema.Push(who.User, who.TokenID)
	return txn.Result(ctx, who.User, func(tx context.Context) (social.PushSubscription, error) {
		record, err := s.record(tx, key)
		if err != nil {
			return record.PushSubscription, err
		}
		policy := cmp.Or(settings.Policy, record.Policy)
		record.PushSettings = settings
		record.Policy = policy
		if err = checkPolicy(policy); err == nil {
			err = s.write(tx, store.Mutation{Key: key, Op: store.Put, If: store.IfExists, Value: schema.Document(record.PushRecord)})
		}
		return record.PushSubscription, err
	})
}

// Unsubscribe removes the subscription of who's token, if it has one.
func (s *Service) Unsubscribe(ctx context.Context, who social.Identity) error {
	return s.write(ctx, store.Mutation{Key: schema.Push(who.User, who.TokenID), Op: store.Remove})
}

// stored is a subscription with the births of its row.
type stored struct {
	schema.PushRecord
	births []causal.Dot
}

func (s *Service) record(ctx context.Context, key store.Key) (found stored, _ error) {
	row, err := s.cfg.Rows.Get(ctx, key)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return found, social.Errorf(social.NotFound, "this token has no push subscription")
	case err != nil:
		return found, fmt.Errorf("read a push subscription: %w", err)
	}
	for _, b := range row.Births {
		found.births = append(found.births, b.Dot)
	}
	found.PushRecord, err = schema.DecodeDocument[schema.PushRecord](row)
	return found, err
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write a push subscription: %w", err)
	}
	return nil
}
