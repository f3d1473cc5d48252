package webhooks_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// receiver is a fake delivery.Poster for all hosts.
type receiver struct {
	mu      sync.Mutex
	got     []delivery.Request
	at      []time.Time
	answer  func(n int, r delivery.Request) (delivery.Reply, error) // to the nth request, from 1
	blocked map[string]chan struct{}                                // by URL
}

func (r *receiver) Send(ctx context.Context, q delivery.Request) (delivery.Reply, error) {
	r.mu.Lock()
	r.got, r.at = append(r.got, q), append(r.at, time.Now())
	n, answer, block := len(r.got), r.answer, r.blocked[q.URL]
	r.mu.Unlock()
	if block != nil {
		select {
		case <-block:
		case <-ctx.Done():
			return delivery.Reply{}, ctx.Err()
		}
	}
	if answer == nil {
		return delivery.Reply{Status: 204}, nil
	}
	return answer(n, q)
}

func (r *receiver) ids() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var ids []string
	for _, q := range r.got {
		ids = append(ids, q.Header["webhook-id"])
	}
	return ids
}

func status(codes ...int) func(int, delivery.Request) (delivery.Reply, error) {
	return func(n int, _ delivery.Request) (delivery.Reply, error) {
		return delivery.Reply{Status: codes[min(n, len(codes))-1]}, nil
	}
}

// inVirtualTime runs a test in a synctest bubble.
func inVirtualTime(t *testing.T, test func(t *testing.T, w *fixture, r *receiver)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newFixture(t), &receiver{}) })
}

// advance advances virtual time, and waits for the resulting work.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestAcceptedDeliveryIsSentOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://a.example/hook", "like")
		w.run(w.config(r))
		synctest.Wait()
		id := w.enqueue(h, "like")
		advance(time.Hour)
		if got := r.ids(); len(got) != 1 || got[0] != id {
			t.Fatalf("got %q, want %q once", got, id)
		}
		done := w.deliveries(h, social.DeliveryDelivered)
		if len(done) != 1 || done[0].Attempts != 1 || done[0].LastStatus != 204 || done[0].FinishedAt == nil || done[0].NextAttemptAt != nil {
			t.Errorf("shown is %+v", done)
		}
	})
}

func TestFailedDeliveryIsRetriedWithBackoffAndSameID(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		r.answer = status(500, 500, 503, 200)
		h := w.create("https://a.example/hook", "*")
		w.run(w.config(r))
		id := w.enqueue(h, "reply")
		advance(10 * time.Second)
		if p := w.deliveries(h, social.DeliveryPending); len(p) != 1 || p[0].LastStatus != 500 || p[0].NextAttemptAt == nil || p[0].LastError == "" {
			t.Errorf("between attempts it shows %+v", p)
		}
		advance(time.Hour)
		if got := strings.Join(r.ids(), " "); got != strings.Join([]string{id, id, id, id}, " ") {
			t.Fatalf("got %s", got)
		}
		for i, least := range []time.Duration{4, 12, 36} {
			if pause := r.at[i+1].Sub(r.at[i]); pause < least*time.Second || pause > 2*least*time.Second {
				t.Errorf("pause %d is %v, want %v s or a little more", i, pause, least)
			}
		}
	})
}

func TestDeliveryDiesAfterADayAndCanBeRedelivered(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		r.answer = func(int, delivery.Request) (delivery.Reply, error) {
			return delivery.Reply{}, errors.New("the connection was refused")
		}
		h := w.create("https://a.example/hook", "*")
		w.run(w.config(r))
		id := w.enqueue(h, "reply")
		advance(30 * time.Hour)
		dead := w.deliveries(h, social.DeliveryDead)
		if len(dead) != 1 || dead[0].Attempts != webhooks.MaxAttempts || dead[0].LastError != "the connection was refused" {
			t.Fatalf("after %d attempts shown is %+v", len(r.got), dead)
		}
		if span := r.at[len(r.at)-1].Sub(r.at[0]); span < 15*time.Hour || span > 28*time.Hour {
			t.Errorf("the attempts took %v, want about a day", span)
		}
		r.mu.Lock()
		r.answer = nil
		r.mu.Unlock()
		if _, err := w.service.Redeliver(context.Background(), w.who, h.ID, id); err != nil {
			t.Fatal(err)
		}
		advance(time.Minute)
		if got := w.deliveries(h, social.DeliveryDelivered); len(got) != 1 || got[0].ID != id {
			t.Errorf("asked for again it shows %+v", got)
		}
	})
}

func TestNextLeaderResendsUnrecordedDelivery(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		never := make(chan struct{})
		r.blocked = map[string]chan struct{}{"https://a.example/hook": never}
		h := w.create("https://a.example/hook", "*")
		stop := w.run(w.config(r))
		id := w.enqueue(h, "reply")
		advance(time.Second)
		stop()
		r.mu.Lock()
		r.blocked = nil
		r.mu.Unlock()
		w.run(w.config(r))
		advance(10 * time.Second)
		if got := strings.Join(r.ids(), " "); got != id+" "+id {
			t.Fatalf("got %s, want %s from each node", got, id)
		}
		if got := w.deliveries(h, social.DeliveryDelivered); len(got) != 1 {
			t.Errorf("shown is %+v", got)
		}
	})
}

func TestFailureToRecordDoesNotResendOnSameNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://a.example/hook", "*")
		w.enqueue(h, "reply")
		w.rows.Fail(func(_ []store.Key, write bool) error {
			if write {
				return store.ErrUnavailable
			}
			return nil
		})
		w.run(w.config(r))
		advance(time.Hour)
		w.rows.Fail(nil)
		advance(time.Hour)
		if got := r.ids(); len(got) != 1 {
			t.Errorf("sent %d times", len(got))
		}
		if got := w.deliveries(h, social.DeliveryDelivered); len(got) != 1 {
			t.Errorf("shown is %+v", got)
		}
	})
}

func TestOnlyLeaderSendsAndNewLeaderTakesOver(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		var mu sync.Mutex
		leads := false
		cfg := w.config(r)
		cfg.Leads = func(store.Partition) bool {
			mu.Lock()
			defer mu.Unlock()
			return leads
		}
		h := w.create("https://a.example/hook", "*")
		w.run(cfg)
		w.enqueue(h, "reply")
		advance(time.Hour)
		if got := r.ids(); len(got) != 0 {
			t.Fatalf("a node that does not lead sent %q", got)
		}
		mu.Lock()
		leads = true
		mu.Unlock()
		advance(2 * time.Second)
		if got := r.ids(); len(got) != 1 {
			t.Fatalf("the new leader sent %q", got)
		}
	})
}

func TestStatusGoneDisablesWebhookAndFailsPendingDeliveries(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		r.answer = status(410)
		h := w.create("https://a.example/hook", "*")
		w.enqueue(h, "reply")
		w.run(w.config(r))
		advance(time.Minute)
		w.enqueue(h, "like")
		advance(time.Minute)
		got, err := w.service.Get(context.Background(), w.who, h.ID)
		if err != nil || got.Enabled || !strings.Contains(got.Reason, "410") {
			t.Errorf("the webhook is %+v, %v", got, err)
		}
		if dead := w.deliveries(h, social.DeliveryDead); len(dead) != 2 || len(r.ids()) != 1 {
			t.Errorf("%d attempts, dead are %+v", len(r.ids()), dead)
		}
		if _, err := w.service.Test(context.Background(), w.who, h.ID, ""); social.KindOf(err) != social.Conflict {
			t.Errorf("to test it gives %v", err)
		}
		on := true
		if got, err = w.service.Update(context.Background(), w.who, h.ID, social.WebhookPatch{Enabled: &on}); err != nil || !got.Enabled || got.Reason != "" {
			t.Errorf("enabled it is %+v, %v", got, err)
		}
	})
}

func TestDisablingWebhookFailsPendingDeliveriesAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		r.answer = status(500)
		h := w.create("https://a.example/hook", "*")
		w.enqueue(h, "reply")
		w.enqueue(h, "like")
		w.run(w.config(r))
		advance(time.Hour)
		attempts, off := len(r.ids()), false
		if _, err := w.service.Update(context.Background(), w.who, h.ID, social.WebhookPatch{Enabled: &off}); err != nil {
			t.Fatal(err)
		}
		advance(time.Second)
		if dead := w.deliveries(h, social.DeliveryDead); len(dead) != 2 || len(r.ids()) != attempts {
			t.Errorf("%d attempts after %d, dead are %+v", len(r.ids()), attempts, dead)
		}
	})
}

func TestHiddenContentIsNeitherSentNorKept(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		on, off := w.create("https://on.example/", "*"), w.create("https://off.example/", "*")
		disabled := false
		if _, err := w.service.Update(context.Background(), w.who, off.ID, social.WebhookPatch{Enabled: &disabled}); err != nil {
			t.Fatal(err)
		}
		r.answer = status(500)
		w.run(w.config(r))
		seen := social.NewID(4711, time.Now())
		w.enqueueFor(on, "reply", seen)
		advance(10 * time.Second)
		attempts := len(r.ids())
		w.hide(seen) // between two attempts
		hidden := social.NewID(4711, time.Now())
		w.hide(hidden)
		w.enqueueFor(on, "mention", hidden)
		w.enqueueFor(off, "mention", hidden)
		advance(10 * time.Minute)
		if got := len(r.ids()); attempts == 0 || got != attempts {
			t.Errorf("%d attempts, and %d after it was hidden", attempts, got-attempts)
		}
		if left := w.rows.Keys(schema.FamilyWebhookDelivery); len(left) > 0 {
			t.Errorf("left are %v", left)
		}
	})
}

func TestARestoredDeliveryWaitsForTheRowsThatMayHideIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://one.example/", "*")
		hidden := social.NewID(4711, time.Now())
		w.enqueueFor(h, "mention", hidden)
		shown := w.enqueue(h, "mention")
		advance(time.Hour)
		mark := store.FieldValue{ID: schema.FieldWebhookRestored, Value: schema.EncodeTime(time.Now())}
		restored := store.Mutation{Key: schema.Webhook(w.who.User, h.ID), Op: store.Update, Fields: []store.FieldValue{mark}}
		if _, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{restored}}); err != nil {
			t.Fatal(err)
		}
		w.run(w.config(r))
		advance(time.Second)
		w.hide(hidden)
		advance(time.Minute)
		if got := r.ids(); len(got) != 1 || got[0] != shown {
			t.Errorf("sent are %v, want only %s", got, shown)
		}
	})
}

func TestASlowReceiverDoesNotHoldUpOthers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		slow := w.create("https://slow.example/hook", "*")
		quick := w.create("https://quick.example/hook", "*")
		r.blocked = map[string]chan struct{}{slow.URL: make(chan struct{})}
		w.run(w.config(r))
		for range 100 {
			w.enqueue(slow, "like")
		}
		w.enqueue(quick, "like")
		advance(time.Second)
		if got := w.deliveries(quick, social.DeliveryDelivered); len(got) != 1 {
			t.Errorf("the quick one got %+v", got)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if n := len(r.got) - 1; n != 2 {
			t.Errorf("%d attempts to the slow one at once, want 2", n)
		}
	})
}

func TestDeliveriesBeyondMemoryLimitAreSent(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://a.example/hook", "*")
		want := map[string]bool{}
		for range 50 {
			want[w.enqueue(h, "like")] = true
		}
		cfg := w.config(r)
		cfg.Limits.Held = 4
		w.run(cfg)
		for range 20 {
			want[w.enqueue(h, "like")] = true
		}
		advance(5 * time.Minute)
		for _, id := range r.ids() {
			delete(want, id)
		}
		if len(want) > 0 {
			t.Errorf("%d of 70 were not sent", len(want))
		}
	})
}

func TestRetryAfterIsHonored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		r.answer = func(n int, _ delivery.Request) (delivery.Reply, error) {
			if n == 1 {
				return delivery.Reply{Status: 429, RetryAfter: time.Hour}, nil
			}
			return delivery.Reply{Status: 200}, nil
		}
		h := w.create("https://a.example/hook", "*")
		w.run(w.config(r))
		w.enqueue(h, "like")
		advance(2 * time.Hour)
		if len(r.at) != 2 || r.at[1].Sub(r.at[0]) < time.Hour {
			t.Errorf("attempts at %v", r.at)
		}
	})
}

func TestOnlyNewestFinishedDeliveriesAreKept(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://a.example/hook", "*")
		stop := w.run(w.config(r))
		for range 400 {
			w.enqueue(h, "like")
			advance(time.Millisecond)
		}
		advance(time.Minute)
		entries, err := w.rows.Scan(context.Background(), schema.WebhookDeliveries(w.who.User, h.ID, "", false, 1000))
		if err != nil || len(entries) < social.MaxFinishedDeliveries || len(entries) > 3*social.MaxFinishedDeliveries {
			t.Errorf("%d are kept, %v", len(entries), err)
		}
		stop()
		advance(social.DeliveryRetention)
		if got := w.deliveries(h, ""); len(got) != 0 {
			t.Error(fmt.Sprint(len(got), " are shown after a week"))
		}
	})
}

// The values are literals, so that a change to the encoders cannot hide a change to the format.
func TestDeliveriesStoredByEarlierReleasesAreSentListedAndRetried(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, w *fixture, r *receiver) {
		h := w.create("https://a.example/hook", "*")
		stored := func(progress string) string {
			id := social.NewID(4711, time.Now())
			m := store.Mutation{Key: schema.WebhookDelivery(w.who.User, h.ID, id), Op: store.Put, Value: []byte("\x83\x01\x65reply\x61n")}
			if progress != "" {
				m.Fields = []store.FieldValue{{ID: schema.FieldProgress, Value: []byte(progress)}}
			}
			if _, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{m}}); err != nil {
				t.Fatal(err)
			}
			return id
		}
		const now, inAMinute = "\x1b\x00\x00\x00\xdc\x6a\xcf\xac\x00", "\x1b\x00\x00\x00\xdc\x6a\xd0\x96\x60" // of virtual time
		fresh := stored("")
		failed := stored("\x88\x01\x00\x03\x19\x01\xf4\x63500" + now + inAMinute + "\x00")
		dead := stored("\x88\x01\x02\x0c\x19\x01\xf4\x63500" + now + "\x00" + now)
		sent := func(after time.Duration, want ...string) {
			t.Helper()
			if advance(after); !slices.Equal(r.ids(), want) {
				t.Fatalf("sent are %q, want %q", r.ids(), want)
			}
		}
		w.run(w.config(r))
		sent(59*time.Second, fresh)
		sent(time.Second, fresh, failed)
		if got := w.deliveries(h, social.DeliveryDead); len(got) != 1 || got[0].ID != dead || got[0].Attempts != 12 {
			t.Errorf("dead are %+v", got)
		}
		if _, err := w.service.Redeliver(t.Context(), w.who, h.ID, dead); err != nil {
			t.Fatal(err)
		}
		sent(time.Second, fresh, failed, dead)
	})
}
