package fanout_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// hook writes a webhook as its service does, and returns its id.
func (w *fixture) hook(who social.Identity, events ...string) string {
	w.t.Helper()
	slot, _ := social.SlotOf(who.User)
	h := schema.Hook{Webhook: social.Webhook{ID: social.NewID(slot, time.Now()), URL: "https://example.com/", Events: events}}
	h.Keys.Current = []byte("nonce")
	ms := []store.Mutation{{Key: schema.Webhook(who.User, h.ID), Op: store.Put, Value: schema.EncodeWebhook(h)}}
	for _, channel := range h.Channels() {
		ms = append(ms, store.Mutation{Key: schema.WebhookChannel(who.User, h.ID, channel), Op: store.Put})
	}
	w.write(ms...)
	return h.ID
}

// sent returns the events of the deliveries to a user's webhook, oldest first.
func (w *fixture) sent(who social.Identity, webhook string) (events []string) {
	w.t.Helper()
	synctest.Wait()
	entries, err := w.rows.Scan(w.t.Context(), schema.WebhookDeliveries(who.User, webhook, "", false, 100))
	w.must(err)
	for _, e := range entries {
		d, err := schema.DecodeDelivery(e.Row)
		w.must(err)
		events = append(events, d.Event)
	}
	return events
}

// say writes a message to a channel as its service does.
func (w *fixture) say(who social.Identity, channel string) {
	w.t.Helper()
	time.Sleep(time.Millisecond)
	slot, _ := social.SlotOf(who.User)
	m := social.ChannelMessage{ID: social.NewID(slot, time.Now()), Channel: channel, Author: who.User, Message: "hello"}
	w.write(store.Mutation{Key: schema.Published(who.User, m.ID), Op: store.Put, Value: schema.EncodePublished(m)})
}

func TestNotificationsAreSentToSubscribedWebhooks(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		all, likes, others := w.hook(ann, "*"), w.hook(ann, "like"), w.hook(bob, "*")
		post := w.post(ann, social.NewPost{Text: "hello"})
		w.must(w.posts.Like(t.Context(), bob, post))
		time.Sleep(time.Millisecond)
		w.follow(bob, ann)
		wantIDs(t, "one for all", w.sent(ann, all), []string{"like", "follow"})
		wantIDs(t, "one for likes", w.sent(ann, likes), []string{"like"})
		wantIDs(t, "that of another", w.sent(bob, others), nil)
	})
}

func TestDeliveryDerivedTwiceIsSentOnceAndKeepsProgress(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		first := w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		id := w.hook(ann, "*", "message:news")
		w.follow(bob, ann)
		w.say(bob, "news")
		wantIDs(t, "the first time", w.sent(ann, id), []string{"follow", "message:news"})
		for _, k := range w.rows.Keys(schema.FamilyWebhookDelivery) {
			w.write(schema.SetProgress(k, schema.Progress{State: social.DeliveryDelivered, Attempts: 1}))
		}
		for _, f := range []store.Family{schema.FamilyFollower, schema.FamilyChannelMessage} { // announced by another node, too
			k := w.rows.Keys(f)[0]
			row, err := w.rows.Get(t.Context(), k)
			w.must(err)
			last, _ := row.Last()
			w.write(store.Mutation{Key: k, Op: store.Put, Value: last.Value})
		}
		synctest.Wait()
		first.stop()
		w.start(newLog(w), true, nil) // it reads the log from the beginning
		wantIDs(t, "the second time", w.sent(ann, id), []string{"follow", "message:news"})
		for _, k := range w.rows.Keys(schema.FamilyWebhookDelivery) {
			row, err := w.rows.Get(t.Context(), k)
			w.must(err)
			if d, err := schema.DecodeDelivery(row); err != nil || d.Progress.State != social.DeliveryDelivered {
				t.Errorf("delivery is %+v, %v", d, err)
			}
		}
	})
}

func TestChannelMessagesReachWebhooksOnlyWhileSubscribed(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		news := w.hook(ann, "message:news")
		synctest.Wait()
		w.say(bob, "news")
		w.say(bob, "sports")
		wantIDs(t, "listening to news", w.sent(ann, news), []string{"message:news"})
		w.write(store.Mutation{Key: schema.WebhookChannel(ann.User, news, "news"), Op: store.Remove})
		synctest.Wait()
		w.say(bob, "news")
		wantIDs(t, "listening to nothing", w.sent(ann, news), []string{"message:news"})
	})
}

func TestRestoredWebhookDoesNotReceiveOldMessages(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.say(w.signUp("bob"), "news")
		time.Sleep(time.Second)
		ann := w.signUp("ann")
		news := w.hook(ann, "message:news")
		restored := store.FieldValue{ID: schema.FieldWebhookRestored, Value: schema.EncodeTime(time.Now())}
		w.write(store.Mutation{Key: schema.Webhook(ann.User, news), Op: store.Update, Fields: []store.FieldValue{restored}})
		w.write(store.Mutation{Key: schema.WebhookListener("news", ann.User, news), Op: store.Put})
		w.start(newLog(w), true, nil) // the listener exists before the message's consequences are derived
		wantIDs(t, "what was before", w.sent(ann, news), nil)
		w.say(ann, "news")
		wantIDs(t, "what comes later", w.sent(ann, news), []string{"message:news"})
	})
}

func TestEditsAndDeletionsReachWebhooksOfAffectedUsers(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		changes := []string{social.PostEdited, social.PostRemoved}
		anns, bobs, eves, usual := w.hook(ann, changes...), w.hook(bob, changes...), w.hook(eve, changes...), w.hook(bob, "*")
		post := w.post(ann, social.NewPost{Text: "hello @bob"})
		synctest.Wait()
		_, err := w.posts.Revise(w.t.Context(), ann, post, social.PostPatch{Text: new("hello")})
		w.must(err)
		synctest.Wait()
		time.Sleep(time.Millisecond)
		w.must(w.posts.Delete(w.t.Context(), ann, post))
		wantIDs(t, "the author's", w.sent(ann, anns), changes)
		wantIDs(t, "that of a mentioned", w.sent(bob, bobs), changes)
		wantIDs(t, "that of a stranger", w.sent(eve, eves), nil)
		wantIDs(t, "one for all notifications", w.sent(bob, usual), []string{"mention"})
	})
}

func TestOperatorsGetThePublicEventsOfAllAccounts(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		operators := social.Identity{User: social.Operators}
		w.post(ann, social.NewPost{Text: "before"})
		synctest.Wait()
		id := w.hook(operators, "like", social.PostCreated, social.PostEdited, social.PostRemoved)
		synctest.Wait()
		post := w.post(ann, social.NewPost{Text: "hello"})
		hidden := w.post(ann, social.NewPost{Text: "hello", Visibility: social.Followers})
		time.Sleep(time.Millisecond)
		w.must(w.posts.Like(w.t.Context(), bob, post))
		for _, p := range []string{hidden, post} {
			synctest.Wait()
			time.Sleep(time.Millisecond)
			_, err := w.posts.Revise(w.t.Context(), ann, p, social.PostPatch{Text: new("hello again")})
			w.must(err)
			synctest.Wait()
			time.Sleep(time.Millisecond)
			w.must(w.posts.Delete(w.t.Context(), ann, p))
		}
		wantIDs(t, "the operators'", w.sent(operators, id), []string{social.PostCreated, "like", social.PostEdited, social.PostRemoved})
	})
}

// none checks that no rows of webhooks are left.
func (w *fixture) none() {
	w.t.Helper()
	time.Sleep(time.Second)
	synctest.Wait()
	for _, f := range []store.Family{
		schema.FamilyWebhook, schema.FamilyWebhookDelivery, schema.FamilyWebhookChannel, schema.FamilyWebhookListener,
	} {
		if keys := w.rows.Keys(f); len(keys) > 0 {
			w.t.Errorf("of family %d these are left: %v", f, keys)
		}
	}
}

func TestDeletedWebhookLeavesNoRows(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		id := w.hook(ann, "*", "message:news", "message:sports")
		w.follow(bob, ann)
		wantIDs(t, "before", w.sent(ann, id), []string{"follow"})
		w.write(store.Mutation{Key: schema.Webhook(ann.User, id), Op: store.Remove})
		w.none()
	})
}

func TestDeletedAccountLeavesNoWebhookRows(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.hook(ann, "*", "message:news")
		id := w.hook(ann, "follow")
		w.follow(bob, ann)
		wantIDs(t, "before", w.sent(ann, id), []string{"follow"})
		w.must(w.users.Delete(t.Context(), ann, "@ann"))
		w.none()
		// Made on the other side of a network split.
		w.hook(ann, "like", "message:news")
		w.none()
	})
}

func TestEventsReachTheWebhooksThatWereUnreachable(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob, operators := w.signUp("ann"), w.signUp("bob"), social.Identity{User: social.Operators}
		at := func(who social.Identity) store.Partition { return servicetest.PartitionOf(schema.User(who.User).Slot) }
		for i := 0; at(ann) == at(bob) || at(ann) == at(operators); i++ {
			ann = w.signUp(fmt.Sprint("ann", i))
		}
		events := []string{social.PostCreated, "like", social.PostEdited}
		anns, bobs, theirs := w.hook(ann, events[2]), w.hook(bob, events[2]), w.hook(operators, events...)
		var isCutOff atomic.Bool
		isCutOff.Store(true)
		w.rows.Fail(func(keys []store.Key, _ bool) error {
			isOfWebhook := func(k store.Key) bool {
				return k.Family == schema.FamilyWebhook && k.Slot != schema.User(ann.User).Slot
			}
			if isCutOff.Load() && slices.ContainsFunc(keys, isOfWebhook) {
				return store.ErrUnavailable
			}
			return nil
		})
		w.start(newLog(w), true, nil)
		time.Sleep(time.Second)
		post := w.post(ann, social.NewPost{Text: "hello"})
		time.Sleep(time.Second)
		w.must(w.posts.Like(t.Context(), bob, post))
		time.Sleep(time.Second)
		_, err := w.posts.Revise(t.Context(), ann, post, social.PostPatch{Text: new("hello @bob")})
		w.must(err)
		time.Sleep(time.Minute)
		wantIDs(t, "the author's", w.sent(ann, anns), events[2:])

		isCutOff.Store(false)
		later := w.hook(bob, events[2])
		time.Sleep(time.Minute)
		wantIDs(t, "that of a mentioned", w.sent(bob, bobs), events[2:])
		wantIDs(t, "the operators'", w.sent(operators, theirs), events)
		wantIDs(t, "one that is newer than the event", w.sent(bob, later), nil)
		if left := w.rows.Keys(schema.FamilyWebhookEvent); len(left) > 0 {
			t.Errorf("these are left: %v", left)
		}
	})
}
