package webhooks

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// MaxAttempts is how many attempts a delivery gets before it is dead. They take about 23 hours.
const MaxAttempts = 12

const (
	firstBackoff = 5 * time.Second
	// statusGone is the status by which a receiver disables its webhook.
	statusGone = 410
	// settling is how old a delivery must be before missing content counts as deleted.
	// Until then it may not have reached this node.
	settling = time.Minute
	// maxError is the maximum stored length of an error's text, in bytes.
	maxError = 200
	// maxCompared is the maximum number of deliveries searched for an earlier one of the same
	// action.
	maxCompared = 4 * social.MaxFinishedDeliveries
	// One in sweepOdds finished deliveries triggers a sweep, which removes up to maxSwept.
	sweepOdds, maxSwept = 16, 512
)

// sender makes the attempts of webhook deliveries.
type sender struct {
	Config
	poster   delivery.Poster
	log      *slog.Logger
	attempts *prometheus.CounterVec
	dead     prometheus.Counter
	sending  sync.Map // the repeatable actions in flight, each with its webhook
}

// Kind returns webhooks as a kind of delivery. Metrics may be nil.
func (s *Service) Kind(poster delivery.Poster, log *slog.Logger, metrics prometheus.Registerer) delivery.Kind {
	w := &sender{Config: s.cfg, poster: poster, log: log}
	w.attempts = promauto.With(metrics).NewCounterVec(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "webhooks", Name: "attempts_total",
		Help: "Attempts by outcome: accepted (2xx), refused (any other response), unreachable (no response), withdrawn (nothing left to send)."},
		[]string{"outcome"})
	w.dead = promauto.With(metrics).NewCounter(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "webhooks", Name: "dead_total",
		Help: "Deliveries that failed permanently."})
	// Create each series at 0: rates and alerts miss the first event of a series that begins with it.
	for _, outcome := range []string{"accepted", "refused", "unreachable", "withdrawn"} {
		w.attempts.WithLabelValues(outcome)
	}
	return delivery.Kind{
		Name: "webhooks", Family: schema.FamilyWebhookDelivery, Parent: schema.FamilyWebhook, Route: w.route, Attempt: w.attempt,
		Has: func(k store.Key) bool {
			return k.Family == schema.FamilyWebhookDelivery || k.Family == schema.FamilyWebhook
		},
		Under: func(parent store.Key) (store.Range, bool) {
			user, webhook, _ := schema.Split(parent)
			return schema.WebhookDeliveries(user, webhook, "", false, 0), true
		},
	}
}

// route schedules a pending delivery even if its webhook is gone: the attempt removes it.
func (s *sender) route(ctx context.Context, row store.Entry) (*delivery.Route, error) {
	d, err := schema.DecodeDelivery(row.Row)
	if err != nil {
		s.log.Error("could not read a webhook delivery", "key", row.Key, "err", err)
	}
	if d.Progress.State != social.DeliveryPending {
		return nil, nil
	}
	user, webhook, id := schema.SplitWebhook(row.Key)
	rows, err := s.Rows.GetMany(ctx, []store.Key{schema.Webhook(user, webhook)})
	if err != nil {
		return nil, err
	}
	route := &delivery.Route{Destination: webhook, Due: d.Progress.Next, Created: social.TimeOf(id)}
	if h, err := schema.DecodeWebhook(webhook, rows[0]); err == nil {
		if u, err := url.Parse(h.URL); err == nil {
			route.Host = strings.ToLower(u.Hostname())
		}
		switch soon := s.Now().Add(firstBackoff); {
		case !h.Enabled:
			route.Due = time.Time{} // the attempt marks it as dead
		case row.Row.Time().Time().Before(h.Restored) && route.Due.Before(soon):
			route.Due = soon // a block or mute that hides it may not have been restored yet
		}
	}
	return route, nil
}

// attempt sends a delivery according to its current row and content, and records the outcome.
func (s *sender) attempt(ctx context.Context, key store.Key, waiting int) (done delivery.Result, _ error) {
	user, webhook, id := schema.SplitWebhook(key)
	rows, err := s.Rows.GetMany(ctx, []store.Key{key, schema.Webhook(user, webhook), schema.Credential(user)})
	if err != nil || !rows[0].Exists() {
		return done, err
	}
	d, err := schema.DecodeDelivery(rows[0])
	if err != nil || d.Progress.State != social.DeliveryPending {
		return done, err
	}
	var h schema.Hook // zero if it is gone
	if rows[1].Exists() {
		if h, err = s.decode(ctx, rows[2], store.Entry{Key: schema.Webhook(user, webhook), Row: rows[1]}); err != nil {
			return done, err
		}
	}
	if h.Enabled && d.Progress.Next.After(s.Now()) {
		return delivery.Result{Again: d.Progress.Next}, nil // another leader attempted it
	}
	body, actionKey, err := s.body(ctx, user, h.Webhook, id, d)
	later := delivery.Result{Again: s.Now().Add(delivery.Backoff(firstBackoff, 1))}
	switch born, _ := rows[0].First(); {
	case err != nil:
		return done, err
	case body == nil && s.Now().Sub(born.Time.Time()) < settling:
		return later, nil
	case body == nil:
		return done, s.remove(ctx, key, "withdrawn")
	case !h.Enabled:
		return s.giveUp(ctx, key, d.Progress, "the webhook is disabled: "+h.Reason)
	case d.Progress.Last.IsZero() && waiting >= social.MaxWaitingDeliveries:
		return s.giveUp(ctx, key, d.Progress, fmt.Sprintf("%d other deliveries were pending", social.MaxWaitingDeliveries))
	case actionKey != "": // an action that is undone and repeated has a second delivery
		if _, busy := s.sending.LoadOrStore(webhook+actionKey, nil); busy {
			return later, nil
		}
		defer s.sending.Delete(webhook + actionKey)
		if sent, err := s.wasSent(ctx, key, actionKey); err != nil {
			return done, err
		} else if sent {
			return done, s.remove(ctx, key, "repeated")
		}
	}
	return s.send(ctx, key, h, d.Progress, body, actionKey)
}

// body returns the body of the request, or nil if the event is no longer wanted, is gone, or must
// not be shown. It sets actionKey if the event is an action that can be repeated.
func (s *sender) body(ctx context.Context, user string, h social.Webhook, id string, d schema.Delivery) (body []byte, actionKey string, err error) {
	if h.ID == "" || !h.Wants(d.Event) {
		return nil, "", nil
	}
	if rows, err := s.Rows.GetMany(ctx, []store.Key{schema.User(user)}); err != nil || schema.IsLockedOut(rows[0]) {
		return nil, "", err
	}
	data, err := contents(ctx, s.Content, user, h.ID, []schema.Delivery{d})
	if err != nil || data[0] == nil {
		return nil, "", err
	}
	actionKey = social.NotificationDedupKey(data[0])
	if user == social.Operators {
		user = d.Details.User
		if actionKey != "" {
			actionKey += " " + user
		}
	}
	body, err = social.JSON(social.WebhookEvent{Type: d.Event, Timestamp: social.TimeOf(id), User: user, Data: data[0]})
	return body, actionKey, err
}

// wasSent reports whether another of the webhook's newest deliveries has sent an action.
func (s *sender) wasSent(ctx context.Context, key store.Key, actionKey string) (bool, error) {
	user, webhook, _ := schema.SplitWebhook(key)
	entries, err := s.Rows.Scan(ctx, schema.WebhookDeliveries(user, webhook, "", true, maxCompared))
	for _, e := range entries {
		d, err := schema.DecodeDelivery(e.Row)
		if err == nil && e.Key != key && d.Progress.Act == actionKey && s.Now().Sub(d.Progress.Finished) < social.NotificationDedupWindow {
			return true, nil
		}
	}
	return false, err
}

// send makes the request and records its outcome.
func (s *sender) send(ctx context.Context, key store.Key, h schema.Hook, p schema.Progress, body []byte, actionKey string) (delivery.Result, error) {
	user, _, id := schema.SplitWebhook(key)
	began := s.Now()
	limited, cancel := context.WithTimeout(ctx, delivery.Timeout)
	defer cancel()
	reply, failure := s.poster.Send(limited, delivery.Request{URL: h.URL, Header: signed(s.Secrets, h, id, body, began), Body: body})
	if ctx.Err() != nil {
		return delivery.Result{}, ctx.Err() // this node is stopping: the next leader attempts it again
	}
	p.Attempts++
	p.Status, p.Error, p.Last, p.Next = reply.Status, fmt.Sprintf("the receiver answered %d", reply.Status), began, time.Time{}
	outcome := "refused"
	if failure != nil {
		outcome, p.Status, p.Error = "unreachable", 0, truncate(failure.Error())
	}
	var disable []store.Mutation
	switch {
	case p.Status/100 == 2:
		outcome, p.State, p.Error, p.Finished, p.Act = "accepted", social.DeliveryDelivered, "", s.Now(), actionKey
	case p.Status == statusGone:
		reason := schema.Text(schema.FieldWebhookDisabled, "the receiver answered 410 Gone")
		disable = append(disable, store.Mutation{Key: schema.Webhook(user, h.ID), Op: store.Update, Fields: []store.FieldValue{reason}})
		fallthrough
	case p.Attempts >= MaxAttempts:
		p.State, p.Finished = social.DeliveryDead, s.Now()
	default:
		p.Next = s.Now().Add(max(delivery.Backoff(firstBackoff, p.Attempts), min(reply.RetryAfter, delivery.MaxBackoff)))
	}
	s.attempts.WithLabelValues(outcome).Inc()
	return s.record(ctx, key, p, disable...)
}

// truncate shortens a human-readable text.
func truncate(text string) string {
	text = strings.ToValidUTF8(text, "")
	if len(text) <= maxError {
		return text
	}
	return strings.ToValidUTF8(text[:maxError], "") + "…"
}

// giveUp marks a delivery as dead without an attempt.
func (s *sender) giveUp(ctx context.Context, key store.Key, p schema.Progress, reason string) (delivery.Result, error) {
	p.State, p.Error, p.Next, p.Finished = social.DeliveryDead, reason, time.Time{}, s.Now()
	return s.record(ctx, key, p)
}

// record writes the progress of a delivery, with more mutations in the same write.
func (s *sender) record(ctx context.Context, key store.Key, p schema.Progress, more ...store.Mutation) (delivery.Result, error) {
	if err := s.write(ctx, append(more, schema.SetProgress(key, p))...); err != nil {
		return delivery.Result{Resume: func(ctx context.Context) (delivery.Result, error) { return s.record(ctx, key, p, more...) }}, err
	}
	if p.State == social.DeliveryDead {
		s.dead.Inc()
	}
	if p.State != social.DeliveryPending && rand.N(sweepOdds) == 0 {
		if err := s.sweep(ctx, key); err != nil && ctx.Err() == nil {
			s.log.Debug("could not remove old deliveries; will retry", "delivery", key.Sort, "err", err)
		}
	}
	return delivery.Result{Again: p.Next}, nil
}

// remove removes a delivery that must not be sent, so that it leaves no trace.
func (s *sender) remove(ctx context.Context, key store.Key, outcome string) error {
	s.attempts.WithLabelValues(outcome).Inc()
	return s.write(ctx, store.Mutation{Key: key, Op: store.Remove})
}

// sweep removes a webhook's finished deliveries that are too old or too many.
func (s *sender) sweep(ctx context.Context, key store.Key) error {
	user, webhook, _ := schema.SplitWebhook(key)
	entries, err := s.Rows.Scan(ctx, schema.WebhookDeliveries(user, webhook, "", true, social.MaxWaitingDeliveries+maxSwept))
	oldest := s.Now().Add(-social.DeliveryRetention)
	var ms []store.Mutation
	finished := 0
	for _, e := range entries {
		d, err := schema.DecodeDelivery(e.Row)
		if err != nil || d.Progress.State == social.DeliveryPending {
			continue
		}
		if finished++; finished > social.MaxFinishedDeliveries || d.Progress.Finished.Before(oldest) {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	if err != nil || len(ms) == 0 {
		return err
	}
	return s.write(ctx, ms[:min(len(ms), maxSwept)]...)
}

func (s *sender) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write a delivery: %w", err)
	}
	return nil
}
