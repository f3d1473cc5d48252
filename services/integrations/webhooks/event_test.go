package webhooks_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// like writes the delivery of a like notification.
func (w *fixture) like(h social.Webhook) (notification string) {
	w.t.Helper()
	id := social.NewID(4711, time.Now())
	w.mu.Lock()
	w.actions[id] = `{"id":"` + id + `","kind":"like","actors":[{"id":"ann"}],"post":{"id":"p"}}`
	w.mu.Unlock()
	w.enqueueFor(h, "like", id)
	return id
}

func TestUndoneAndRepeatedActionIsSentOnce(t *testing.T) {
	for name, c := range map[string]struct {
		statuses []int
		want     int
	}{
		"accepted":              {[]int{204}, 1},
		"refused at first":      {[]int{500, 204}, 2},
		"refused, then undone":  {[]int{500, 204}, 2},
		"answered after a rest": {[]int{204}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
				r.answer = status(c.statuses...)
				h := w.create("https://a.example/hook", "like")
				block := make(chan struct{})
				if name == "answered after a rest" {
					r.blocked = map[string]chan struct{}{h.URL: block}
				}
				w.run(w.config(r))
				first := w.like(h)
				advance(time.Millisecond)
				if name != "refused at first" {
					w.hide(first) // it was undone, and is another notification now
				}
				w.like(h)
				advance(time.Second)
				close(block)
				advance(time.Hour)
				if got := r.ids(); len(got) != c.want {
					t.Errorf("%d requests, want %d", len(got), c.want)
				}
				if done := w.deliveries(h, social.DeliveryPending); len(done) > 0 {
					t.Errorf("these wait: %+v", done)
				}
			})
		})
	}
}

func TestAnEventNamesItsRecipient(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		account, ada := w.who, social.NewID(1, time.Now())
		p := social.Post{ID: social.NewID(2, time.Now()), Author: ada, Visibility: social.Public}
		w.run(w.config(r))
		for _, c := range []struct {
			who, event, user string
			matter           schema.EventDetails
		}{
			{account.User, "like", account.User, schema.EventDetails{}},
			{account.User, social.PostEdited, account.User, schema.EventDetails{Post: p}},
			{account.User, social.PostRemoved, account.User, schema.EventDetails{Post: p}},
			{social.Operators, "like", ada, schema.EventDetails{User: ada}},
			{social.Operators, social.PostCreated, "", schema.EventDetails{Post: p}},
			{social.Operators, social.PostRemoved, "", schema.EventDetails{Post: p}},
		} {
			w.who.User = c.who
			h := w.create("https://a.example/hook", c.event)
			before := len(r.ids())
			m := schema.NewDeliveryOf(c.who, h.ID, c.event, social.NewID(4711, time.Now()), c.matter)
			if _, err := w.rows.Write(context.Background(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
				t.Fatal(err)
			}
			advance(time.Second)
			if len(r.ids()) != before+1 {
				t.Fatalf("%+v: not sent", c)
			}
			var e social.WebhookEvent
			if err := json.Unmarshal(r.got[before].Body, &e); err != nil || e.User != c.user || e.Type != c.event {
				t.Errorf("%+v: %s, %v", c, r.got[before].Body, err)
			}
		}
	})
}

func TestAllowedEventsDifferForOperatorsAndAccounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		user, event string
		ok          bool
	}{
		{"", social.PostCreated, false}, {"", "friend_request", true}, {"", social.PostEdited, true},
		{social.Operators, social.PostCreated, true}, {social.Operators, "friend_request", false}, {social.Operators, "*", true},
	} {
		w := newFixture(t)
		if c.user != "" {
			w.who.User = c.user
		}
		_, err := w.service.Create(t.Context(), w.who, social.NewWebhook{URL: "https://a.example/", Events: []string{c.event}})
		var invalid *social.Error
		if ok := err == nil; ok != c.ok || !ok && (!errors.As(err, &invalid) || invalid.Field != "events") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

var _ webhooks.Content = (*fixture)(nil)

func TestWildcardMatchesOnlyNotifications(t *testing.T) {
	t.Parallel()
	all := social.Webhook{Events: []string{social.EveryNotification}}
	for _, event := range []string{social.PostCreated, social.PostEdited, social.PostRemoved, social.MessageEvent + "news"} {
		if all.Wants(event) || slices.Contains(social.NotificationKinds(), social.NotificationKind(event)) {
			t.Errorf("* stands for %s", event)
		}
	}
}
