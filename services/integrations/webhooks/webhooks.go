// Package webhooks sends notifications and channel messages to URLs that accounts have registered.
// Service implements the API: it registers, changes and tests webhooks, and lists their deliveries.
// Service.Kind sends the deliveries. services/fanout writes a row for each delivery in the
// webhook's slot; a field of that row holds its progress. DESIGN.md states the guarantees.
package webhooks

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/issuers"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Config holds the dependencies of a Service. Rows, Content and Key are required.
type Config struct {
	Rows    store.Rows
	Content Content
	// Secrets is what all signing keys are derived from.
	Secrets *secrets.Keyring
	// Permitted reports whether anything may be sent to an address. Nil means always.
	Permitted func(netip.Addr) bool
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

func (c Config) issuers() issuers.Service { return issuers.Service{Rows: c.Rows, Secrets: c.Secrets} }

// decode reads the row of a webhook, which is disabled if it has ended with its issuer.
func (c Config) decode(ctx context.Context, credential crdt.Row, e store.Entry) (schema.Hook, error) {
	h, err := schema.DecodeWebhook(schema.Other(e.Key), e.Row)
	if err != nil || !h.Enabled {
		return h, err
	}
	ended, err := c.issuers().Ended(ctx, social.AccessWebhook, credential, e)
	if ended != "" {
		h.Enabled, h.Reason = false, ended.Reason()
	}
	return h, err
}

// Service manages webhooks. It is safe for concurrent use.
type Service struct{ cfg Config }

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg}
}

// Create registers a webhook for who and returns it with its secret, or returns the one
// that an earlier request with the same key registered. It fails with Conflict if who has
// social.MaxWebhooks.
func (s *Service) Create(ctx context.Context, who social.Identity, in social.NewWebhook) (social.Webhook, error) {
	if who.Anonymous() {
		return social.Webhook{}, anonymous()
	}
	h := schema.Hook{Webhook: social.Webhook{URL: in.URL, Description: in.Description, Enabled: true}}
	if err := s.check(who, &h.Webhook, in.Events); err != nil {
		return social.Webhook{}, err
	}
	once := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "webhook", Key: in.Key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.Webhook, error) {
		return s.registered(ctx, who, id)
	}, func(remember txn.Remember) (social.Webhook, error) {
		return s.register(ctx, who, h, remember)
	})
}

// registered returns a webhook with its secret, for a client that may have missed the
// first reply.
func (s *Service) registered(ctx context.Context, who social.Identity, id string) (social.Webhook, error) {
	h, err := s.hook(ctx, who, id)
	if err != nil {
		return social.Webhook{}, err
	}
	h.Secret = secretText(signingKey(s.cfg.Secrets, id, h.Keys.Current))
	return h.Webhook, nil
}

func (s *Service) register(ctx context.Context, who social.Identity, h schema.Hook, remember txn.Remember) (social.Webhook, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Webhook, error) {
		n, err := s.cfg.Rows.Count(tx, schema.Of(schema.FamilyWebhook, who.User, "", false, social.MaxWebhooks))
		if err != nil {
			return social.Webhook{}, fmt.Errorf("count webhooks of %s: %w", who.User, err)
		}
		if n >= social.MaxWebhooks {
			return social.Webhook{}, social.Errorf(social.Conflict,
				"you have reached the limit of %d webhooks; delete one first", n).WithCode(social.CodeLimitReached)
		}
		issued, err := s.cfg.issuers().Fields(tx, who)
		if err != nil {
			return social.Webhook{}, err
		}
		slot, _ := social.SlotOf(who.User)
		h := h // another run must not store this one's secret
		h.ID, h.Keys.Current = social.OrderedID(slot, s.cfg.Now()), newNonce(s.cfg.Secrets.Load().Current())
		h.CreatedAt = social.TimeOf(h.ID)
		write := store.Write{Mutations: []store.Mutation{
			{Key: schema.Webhook(who.User, h.ID), Op: store.Put, Value: schema.EncodeWebhook(h), Fields: issued},
		}}
		for _, channel := range h.Channels() {
			write.Mutations = append(write.Mutations, store.Mutation{Key: schema.WebhookChannel(who.User, h.ID, channel), Op: store.Put})
		}
		if err := remember(&write, h.ID); err != nil {
			return social.Webhook{}, err
		}
		h.Secret = secretText(signingKey(s.cfg.Secrets, h.ID, h.Keys.Current))
		return h.Webhook, s.send(tx, write)
	})
}

// Get returns one of who's webhooks, or NotFound.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.Webhook, error) {
	h, err := s.hook(ctx, who, id)
	return h.Webhook, err
}

func (s *Service) hook(ctx context.Context, who social.Identity, id string) (schema.Hook, error) {
	if who.Anonymous() {
		return schema.Hook{}, anonymous()
	}
	return txn.Result(ctx, who.User, func(tx context.Context) (schema.Hook, error) {
		rows, err := s.cfg.Rows.GetMany(tx, []store.Key{schema.Credential(who.User), schema.Webhook(who.User, id)})
		if err != nil {
			return schema.Hook{}, fmt.Errorf("read webhook %s: %w", id, err)
		}
		if !rows[1].Exists() {
			return schema.Hook{}, noWebhook(id)
		}
		return s.cfg.decode(tx, rows[0], store.Entry{Key: schema.Webhook(who.User, id), Row: rows[1]})
	})
}

// List lists who's webhooks, oldest first.
func (s *Service) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Webhook], error) {
	if who.Anonymous() {
		return social.Page[social.Webhook]{Items: []social.Webhook{}}, anonymous()
	}
	credential, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Credential(who.User)})
	if err != nil {
		return social.Page[social.Webhook]{}, fmt.Errorf("read the credential of %s: %w", who.User, err)
	}
	decode := func(id string, row crdt.Row) (social.Webhook, error) {
		h, err := s.cfg.decode(ctx, credential[0], store.Entry{Key: schema.Webhook(who.User, id), Row: row})
		return h.Webhook, err
	}
	return paging.Owned(s.cfg.Rows, schema.FamilyWebhook, who.User, decode).Page(ctx, pageReq)
}

// disabledByOwner is the reason shown for a webhook that its owner disabled.
const disabledByOwner = "you disabled it"

// Update changes one of who's webhooks. Of concurrent changes, the later one wins in each
// field.
func (s *Service) Update(ctx context.Context, who social.Identity, id string, patch social.WebhookPatch) (social.Webhook, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Webhook, error) {
		h, err := s.hook(tx, who, id)
		if err != nil {
			return social.Webhook{}, err
		}
		var fields []store.FieldValue
		set := func(field uint8, value []byte) {
			fields = append(fields, store.FieldValue{ID: field, Value: value})
		}
		wanted := h.Events
		if patch.URL != nil {
			h.URL = *patch.URL
			set(schema.FieldWebhookURL, []byte(h.URL))
		}
		if patch.Events != nil {
			wanted = *patch.Events
		}
		if patch.Description != nil {
			h.Description = *patch.Description
			set(schema.FieldWebhookDescription, []byte(h.Description))
		}
		if patch.Enabled != nil {
			if h.Enabled, h.Reason = *patch.Enabled, ""; !h.Enabled {
				h.Reason = disabledByOwner
			}
			set(schema.FieldWebhookDisabled, []byte(h.Reason))
		}
		if err := s.check(who, &h.Webhook, wanted); err != nil {
			return social.Webhook{}, err
		}
		var ms []store.Mutation
		if patch.Events != nil {
			set(schema.FieldWebhookEvents, schema.EncodeWebhookEvents(h.Events))
			if ms, err = s.listening(tx, who.User, id, h.Channels()); err != nil {
				return social.Webhook{}, err
			}
		}
		return h.Webhook, s.change(tx, who, h, fields, ms...)
	})
}

// listening returns the mutations that subscribe a webhook to these channels and to no
// others.
func (s *Service) listening(ctx context.Context, user, id string, channels []string) ([]store.Mutation, error) {
	present, err := s.cfg.Rows.Scan(ctx, schema.WebhookChannels(user, id, "", 2*social.MaxWebhookEvents))
	if err != nil {
		return nil, fmt.Errorf("read channels of webhook %s: %w", id, err)
	}
	var ms []store.Mutation
	for _, e := range present {
		if _, _, channel := schema.SplitWebhook(e.Key); !slices.Contains(channels, channel) {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	for _, channel := range channels {
		ms = append(ms, store.Mutation{Key: schema.WebhookChannel(user, id, channel), Op: store.Put})
	}
	return ms, nil
}

// change writes fields of a webhook, with more mutations in the same write. It writes even if nothing changes, so that
// the reply can say how many copies there are. Whoever leaves a webhook enabled becomes its issuer.
func (s *Service) change(
	ctx context.Context, who social.Identity, h schema.Hook, fields []store.FieldValue, more ...store.Mutation,
) error {
	if h.Enabled {
		issued, err := s.cfg.issuers().Fields(ctx, who)
		if err != nil {
			return err
		}
		fields = append(fields, issued...)
	}
	return s.write(ctx, append(more, schema.Set(schema.Webhook(who.User, h.ID), fields...))...)
}

// Delete deletes one of who's webhooks, which ends its deliveries. It does nothing if there is
// none, since the request may be a retry.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	if who.Anonymous() {
		return anonymous()
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		ms, err := s.listening(tx, who.User, id, nil)
		if err != nil {
			return err
		}
		return s.write(tx, append(ms, store.Mutation{Key: schema.Webhook(who.User, id), Op: store.Remove})...)
	})
}

// Rotate replaces the secret of one of who's webhooks, and returns the webhook with the
// new one. The former secret signs too for FormerKey, so that a receiver can switch.
// Repeating the last rotation with the same key keeps the secret.
func (s *Service) Rotate(ctx context.Context, who social.Identity, id, key string) (social.Webhook, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.Webhook, error) {
		h, err := s.hook(tx, who, id)
		if err == nil {
			err = txn.CheckKey(key)
		}
		if err != nil {
			return social.Webhook{}, err
		}
		keys := schema.WebhookKeys{Current: newNonce(s.cfg.Secrets.Load().Current()), Former: h.Keys.Current, Since: s.cfg.Now()}
		if key != "" {
			keys.Current = repeatableNonce(s.cfg.Secrets.Load().Current(), id, key)
		}
		if bytes.Equal(keys.Current, h.Keys.Current) {
			keys = h.Keys
		}
		h.Secret = secretText(signingKey(s.cfg.Secrets, id, keys.Current))
		rotated := store.FieldValue{ID: schema.FieldWebhookKeys, Value: schema.EncodeWebhookKeys(keys)}
		return h.Webhook, s.change(tx, who, h, []store.FieldValue{rotated})
	})
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	return s.send(ctx, store.Write{Mutations: ms})
}

func (s *Service) send(ctx context.Context, w store.Write) error {
	if _, err := s.cfg.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write webhook %s: %w", w.Mutations[0].Key.Sort, err)
	}
	return nil
}

func anonymous() error { return social.Errorf(social.Unauthenticated, "log in to use webhooks") }

func noWebhook(id string) error {
	return social.Errorf(social.NotFound, "you have no webhook %.40q", id)
}
