package webhooks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Test sends a test event to one of who's webhooks. Requests with the same key send only
// one; key may be empty. It fails with Conflict if the webhook is disabled.
func (s *Service) Test(ctx context.Context, who social.Identity, id, key string) (social.WebhookDelivery, error) {
	if err := s.enabled(ctx, who, id); err != nil {
		return social.WebhookDelivery{}, err
	}
	once := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "test\x00" + id, Key: key}
	return txn.Perform(ctx, once, func(ctx context.Context, delivery string) (social.WebhookDelivery, error) {
		return s.tested(ctx, who, id, delivery)
	}, func(remember txn.Remember) (social.WebhookDelivery, error) {
		return s.test(ctx, who, id, remember)
	})
}

// tested returns the current state of a test event, or its initial state if its row was
// removed.
func (s *Service) tested(ctx context.Context, who social.Identity, id, delivery string) (social.WebhookDelivery, error) {
	d, err := s.delivery(ctx, who, id, delivery)
	if social.KindOf(err) == social.NotFound {
		return testDelivery(delivery), nil
	}
	if err != nil {
		return social.WebhookDelivery{}, err
	}
	return shown(delivery, d), nil
}

func (s *Service) test(ctx context.Context, who social.Identity, id string, remember txn.Remember) (social.WebhookDelivery, error) {
	slot, _ := social.SlotOf(id)
	m := schema.NewDelivery(who.User, id, social.WebhookTest, social.NewID(slot, s.cfg.Now()))
	_, _, delivery := schema.SplitWebhook(m.Key)
	write := store.Write{Mutations: []store.Mutation{m}}
	if err := remember(&write, delivery); err != nil {
		return social.WebhookDelivery{}, err
	}
	return testDelivery(delivery), s.send(ctx, write)
}

// testDelivery returns a test event in its initial state.
func testDelivery(id string) social.WebhookDelivery {
	return shown(id, schema.Delivery{Event: social.WebhookTest, Progress: schema.Progress{State: social.DeliveryPending}})
}

// Deliveries lists the deliveries to one of who's webhooks, newest first: the pending ones, and
// about social.MaxFinishedDeliveries of those that finished in the last social.DeliveryRetention.
// It omits those whose content who may not see. If state is not empty, it lists only those in that
// state.
func (s *Service) Deliveries(ctx context.Context, who social.Identity, id string, state social.DeliveryState, pageReq social.PageRequest) (social.Page[social.WebhookDelivery], error) {
	if _, err := s.hook(ctx, who, id); err != nil {
		return social.Page[social.WebhookDelivery]{Items: []social.WebhookDelivery{}}, err
	}
	rows := map[string]crdt.Row{}
	oldest := s.cfg.Now().Add(-social.DeliveryRetention)
	return paging.List[social.WebhookDelivery]{
		Scan: func(ctx context.Context, after string, limit int) ([]string, error) {
			entries, err := s.cfg.Rows.Scan(ctx, schema.WebhookDeliveries(who.User, id, after, true, limit))
			if err != nil {
				return nil, fmt.Errorf("read deliveries of webhook %s: %w", id, err)
			}
			ids := make([]string, len(entries))
			for i, e := range entries {
				_, _, ids[i] = schema.SplitWebhook(e.Key)
				rows[ids[i]] = e.Row
			}
			return ids, nil
		},
		Load: func(ctx context.Context, ids []string) ([]social.WebhookDelivery, error) {
			deliveries := make([]schema.Delivery, len(ids))
			for i, id := range ids {
				d, err := schema.DecodeDelivery(rows[id])
				if err != nil {
					return nil, err
				}
				if p := d.Progress; (state == "" || p.State == state) && (p.Finished.IsZero() || !p.Finished.Before(oldest)) {
					deliveries[i] = d
				}
			}
			found, err := contents(ctx, s.cfg.Content, who.User, id, deliveries)
			all := make([]social.WebhookDelivery, len(found))
			for i, content := range found {
				if content != nil {
					all[i] = shown(ids[i], deliveries[i])
				}
			}
			return all, err
		},
		Hidden: func(d social.WebhookDelivery) bool { return d.ID == "" },
	}.Page(ctx, pageReq)
}

// Redeliver sends a delivery to one of who's webhooks again, under the same id and with
// as many attempts as a new one. It fails with Conflict if the webhook is disabled.
func (s *Service) Redeliver(ctx context.Context, who social.Identity, id, delivery string) (social.WebhookDelivery, error) {
	none := social.WebhookDelivery{}
	if err := s.enabled(ctx, who, id); err != nil {
		return none, err
	}
	d, err := consistency.Confirm(ctx, func(ctx context.Context) (schema.Delivery, error) {
		return s.delivery(ctx, who, id, delivery)
	})
	if err != nil {
		return none, err
	}
	d.Progress.State, d.Progress.Attempts = social.DeliveryPending, 0
	d.Progress.Next, d.Progress.Finished = time.Time{}, time.Time{}
	m := schema.SetProgress(schema.WebhookDelivery(who.User, id, delivery), d.Progress)
	m.If = store.IfExists
	if err := s.write(ctx, m); errors.Is(err, store.ErrNotFound) {
		return none, noDelivery(delivery)
	} else if err != nil {
		return none, err
	}
	return shown(delivery, d), nil
}

// delivery returns a delivery to one of who's webhooks. It returns NotFound if there is none, or if
// who may not see its content.
func (s *Service) delivery(ctx context.Context, who social.Identity, hook, id string) (schema.Delivery, error) {
	row, err := s.cfg.Rows.Get(ctx, schema.WebhookDelivery(who.User, hook, id))
	if errors.Is(err, store.ErrNotFound) {
		return schema.Delivery{}, noDelivery(id)
	}
	if err != nil {
		return schema.Delivery{}, fmt.Errorf("read delivery %s: %w", id, err)
	}
	d, err := schema.DecodeDelivery(row)
	if err != nil {
		return schema.Delivery{}, err
	}
	found, err := contents(ctx, s.cfg.Content, who.User, hook, []schema.Delivery{d})
	if err == nil && found[0] == nil {
		err = noDelivery(id)
	}
	return d, err
}

// enabled fails with Conflict if a webhook is disabled.
func (s *Service) enabled(ctx context.Context, who social.Identity, id string) error {
	h, err := s.hook(ctx, who, id)
	if err == nil && !h.Enabled {
		return social.Errorf(social.Conflict, "the webhook is disabled (%s); enable it first", h.Reason)
	}
	return err
}

func noDelivery(id string) error {
	return social.Errorf(social.NotFound, "the webhook has no delivery %.40q", id)
}

// shown returns a delivery in its API form.
func shown(id string, d schema.Delivery) social.WebhookDelivery {
	p := d.Progress
	return social.WebhookDelivery{
		ID: id, Event: d.Event, State: p.State, Attempts: p.Attempts, LastStatus: p.Status, LastError: p.Error,
		CreatedAt: social.TimeOf(id), LastAttemptAt: optional(p.Last), NextAttemptAt: optional(p.Next), FinishedAt: optional(p.Finished),
	}
}

func optional(at time.Time) *time.Time {
	if at.IsZero() {
		return nil
	}
	return &at
}
