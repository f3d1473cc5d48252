package webhooks_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// fixture is an account with a store and the content of its events.
type fixture struct {
	t       testing.TB
	rows    *servicetest.Store
	service *webhooks.Service
	who     social.Identity

	mu      sync.Mutex
	gone    map[string]bool   // events whose content is gone or hidden
	actions map[string]string // explicit content, by event id
}

func newFixture(t testing.TB) *fixture {
	w := &fixture{t: t, rows: servicetest.New(nil), gone: map[string]bool{}, actions: map[string]string{}}
	w.who.User = social.NewID(4711, time.Now())
	w.service = webhooks.New(webhooks.Config{Rows: w.rows, Content: w, Secrets: secrets.NewKeyring(secrets.Secret{1})})
	return w
}

func (w *fixture) create(url string, events ...string) social.Webhook {
	w.t.Helper()
	h, err := w.service.Create(context.Background(), w.who, social.NewWebhook{URL: url, Events: events})
	if err != nil {
		w.t.Fatal(err)
	}
	return h
}

// enqueue writes a delivery as fan-out does, and returns its id.
func (w *fixture) enqueue(h social.Webhook, event string) string {
	return w.enqueueFor(h, event, social.NewID(4711, time.Now()))
}

// hide makes the content of an event invisible to the account.
func (w *fixture) hide(subject string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.gone[subject] = true
}

func (w *fixture) enqueueFor(h social.Webhook, event, subject string) string {
	w.t.Helper()
	m := schema.NewDelivery(w.who.User, h.ID, event, subject)
	if _, err := w.rows.Write(context.Background(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
		w.t.Fatal(err)
	}
	_, _, id := schema.SplitWebhook(m.Key)
	return id
}

// Notifications implements webhooks.Content.
func (w *fixture) Notifications(_ context.Context, who social.Identity, ids []string) ([]json.RawMessage, error) {
	return w.show(who, ids)
}

// Messages implements webhooks.Content.
func (w *fixture) Messages(_ context.Context, who social.Identity, _ string, ids []string) ([]json.RawMessage, error) {
	return w.show(who, ids)
}

// Public implements webhooks.Content.
func (w *fixture) Public(_ context.Context, user string, ids []string) ([]json.RawMessage, error) {
	return w.show(social.Identity{User: user}, ids)
}

// Select implements webhooks.Content.
func (w *fixture) Select(_ context.Context, who social.Identity, ids []string, f social.PostFilter) ([]json.RawMessage, error) {
	if f.Public != who.Anonymous() || f.Unmuted == f.Public {
		return nil, fmt.Errorf("%+v for %+v", f, who)
	}
	return w.show(who, ids)
}

// Withdrawn implements webhooks.Content.
func (w *fixture) Withdrawn(ctx context.Context, who social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error) {
	ids := make([]string, len(gone))
	for i, p := range gone {
		ids[i] = p.ID
	}
	all := make([]bool, len(gone))
	found, err := w.Select(ctx, who, ids, f)
	for i, raw := range found {
		all[i] = raw != nil
	}
	return all, err
}

func (w *fixture) show(who social.Identity, ids []string) ([]json.RawMessage, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make([]json.RawMessage, len(ids))
	for i, id := range ids {
		if action := w.actions[id]; action != "" && !w.gone[id] {
			all[i] = json.RawMessage(action)
		} else if !w.gone[id] {
			all[i] = json.RawMessage(fmt.Sprintf(`{"id":%q,"for":%q}`, id, who.User))
		}
	}
	return all, nil
}

// node is the configuration of a dispatcher that sends webhooks.
type node struct {
	delivery.Config
	delivery.Kind
}

func (w *fixture) config(p delivery.Poster) node {
	log := slog.New(slog.DiscardHandler)
	return node{delivery.Config{
		Log: w.rows, Rows: w.rows, Leads: func(store.Partition) bool { return true }, Now: time.Now, Logger: log,
		Partitions: func() int { return servicetest.Partitions }, PartitionOf: servicetest.PartitionOf,
		Index: func(r store.IndexRange, _ []store.Partition) ([]store.Entry, error) {
			entries, _, err := w.rows.ScanIndex(context.Background(), r)
			return entries, err
		},
	}, w.service.Kind(p, log, nil)}
}

// run runs a dispatcher until stop is called.
func (w *fixture) run(n node) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		delivery.New(n.Config, n.Kind).Run(ctx)
	}()
	stop = sync.OnceFunc(func() { cancel(); <-done })
	w.t.Cleanup(stop)
	return stop
}

func (w *fixture) deliveries(h social.Webhook, state social.DeliveryState) []social.WebhookDelivery {
	w.t.Helper()
	page, err := w.service.Deliveries(context.Background(), w.who, h.ID, state, social.PageRequest{})
	if err != nil {
		w.t.Fatal(err)
	}
	return page.Items
}

func (*fixture) Cases(_ context.Context, _ social.Identity, _ string, ids []string) ([]json.RawMessage, error) {
	return make([]json.RawMessage, len(ids)), nil
}
