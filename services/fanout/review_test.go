package fanout_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// action holds the keys of a source row and its reverse index row.
type action struct{ source, reverse store.Key }

// actions performs one action of each kind, and returns them once they have their reverse index
// rows.
func (w *fixture) actions() map[string]action {
	w.t.Helper()
	ann, bob := w.signUp("ann"), w.signUp("bob")
	post := w.post(bob, social.NewPost{Text: "x"})
	list := w.listOf(ann, bob)
	hook := w.hook(ann, social.MessageEvent+"room")
	made := map[string]action{
		"follow":  {schema.Following(ann.User, bob.User), schema.Follower(bob.User, ann.User)},
		"friend":  {schema.Agreed(ann.User, bob.User), schema.Asked(bob.User, ann.User)},
		"mute":    {schema.Mute(ann.User, bob.User), schema.MutedBy(bob.User, ann.User)},
		"like":    {schema.Liked(ann.User, post), schema.Like(post, ann.User)},
		"repost":  {schema.Reposted(ann.User, post), schema.Repost(post, ann.User)},
		"member":  {schema.ListMember(ann.User, list, bob.User), schema.InList(bob.User, ann.User, list)},
		"webhook": {schema.WebhookChannel(ann.User, hook, "room"), schema.WebhookListener("room", ann.User, hook)},
	}
	w.must(w.graph.Follow(w.t.Context(), ann, ann.User, bob.User))
	w.must(w.graph.Mute(w.t.Context(), ann, ann.User, bob.User))
	w.must(w.posts.Like(w.t.Context(), ann, post))
	_, err := w.graph.Befriend(w.t.Context(), ann, ann.User, bob.User)
	w.must(err)
	w.must(w.posts.Repost(w.t.Context(), ann, post))
	eve := w.signUp("eve") // so that the block does not undo the actions above
	w.must(w.graph.Block(w.t.Context(), ann, ann.User, eve.User))
	made["block"] = action{schema.Block(ann.User, eve.User), schema.BlockedBy(eve.User, ann.User)}
	w.waitForReview()
	for kind, a := range made {
		w.wantRow(kind, a.source, true)
		w.wantRow(kind, a.reverse, true)
	}
	return made
}

// waitForReview waits until all pairs were reviewed.
func (w *fixture) waitForReview() {
	time.Sleep(time.Minute)
	synctest.Wait()
}

func (w *fixture) wantRow(what string, k store.Key, exists bool) {
	w.t.Helper()
	rows, err := w.rows.GetMany(w.t.Context(), []store.Key{k})
	w.must(err)
	if rows[0].Exists() != exists {
		w.t.Errorf("%s: %s exists: %v, want %v", what, k, rows[0].Exists(), exists)
	}
}

func TestReverseRowWithoutSourceIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		for kind, a := range w.actions() {
			w.write(store.Mutation{Key: a.source, Op: store.Remove})
			w.waitForReview()
			w.rows.Concurrently(a.reverse, nil) // a birth unknown to the removal
			w.waitForReview()
			w.wantRow(kind, a.source, false)
			w.wantRow(kind, a.reverse, false)
		}
	})
}

func TestAWorkerIsIdleOnlyAfterItsReview(t *testing.T) {
	inBubble(t, func(w *fixture) {
		worker := w.start(newLog(w), true, nil)
		w.follow(w.signUp("ann"), w.signUp("bob"))
		time.Sleep(2 * time.Second)
		if worker.Pending() > 0 || worker.Idle() {
			w.t.Errorf("before the review: %v changes are pending, idle %t", worker.Pending(), worker.Idle())
		}
		if w.waitForReview(); !worker.Idle() {
			w.t.Error("it is not idle after the review")
		}
	})
}

func TestReverseRowRemovedByEarlierActionIsRestored(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		for kind, a := range w.actions() {
			w.write(store.Mutation{Key: a.reverse, Op: store.Remove})
			w.waitForReview()
			w.wantRow(kind, a.source, true)
			w.wantRow(kind, a.reverse, true)
		}
	})
}

func TestRepairingReverseRowRepairsDerivedRows(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		w.waitForReview()
		notifications := w.rowsOf(schema.FamilyNotification, bob)
		reverse := schema.Follower(bob.User, ann.User)
		w.write(store.Mutation{Key: reverse, Op: store.Remove})
		w.waitForReview()
		wantIDs(t, "told, once and of the same", w.rowsOf(schema.FamilyNotification, bob), notifications)
		w.unfollow(ann, bob)
		w.waitForReview()
		w.rows.Concurrently(reverse, nil)
		w.waitForReview()
		wantIDs(t, "told after the unfollow", w.rowsOf(schema.FamilyNotification, bob), nil)
	})
}

func TestReplyOrMentionRowWithoutPostIsRemoved(t *testing.T) {
	inBubble(t, func(w *fixture) {
		rows := &majorities{Store: w.rows}
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = rows })
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		post := w.post(bob, social.NewPost{Text: "x"})
		answer := func() (id string, listing []store.Entry) {
			id = w.post(ann, social.NewPost{Text: "@eve, look", ReplyTo: post, Visibility: social.Followers})
			w.waitForReview()
			for _, k := range []store.Key{schema.Reply(post, id), schema.Uncounted(post, id), schema.Mentioned(eve.User, id)} {
				row, err := w.rows.Get(t.Context(), k)
				w.must(err)
				listing = append(listing, store.Entry{Key: k, Row: row})
			}
			return id, listing
		}
		_, kept := answer()
		id, deleted := answer()
		w.must(w.posts.Delete(t.Context(), ann, id))
		w.waitForReview()
		rows.away.Store(true)
		w.rewriteConcurrently(deleted)
		w.waitForReview()
		w.wantRows("without a majority", deleted, true)
		rows.away.Store(false)
		w.waitForReview()
		w.wantRows("of the deleted post", deleted, false)
		w.wantRows("of the other", kept, true)
		if notifications := w.rowsOf(schema.FamilyNotification, eve); len(notifications) != 1 {
			t.Errorf("eve is told of %d mentions, want 1", len(notifications))
		}
	})
}

func TestAMentionIsKeptWhileItsPostMayBeOnAnUnreachableNode(t *testing.T) {
	inBubble(t, func(w *fixture) {
		var reachesAll atomic.Bool
		n := w.start(newLog(w), true, answeredIf(reachesAll.Load))
		ann, bob := w.signUp("ann"), w.signUp("bob")
		mention := schema.Mentioned(bob.User, social.NewID(1, time.Now()))
		cause := schema.EncodeCause(schema.Cause{At: 1, By: ann.User})
		w.write(store.Mutation{Key: mention, Op: store.Put, Value: cause})
		follower := schema.Follower(bob.User, ann.User)
		w.rows.Concurrently(follower, nil)
		time.Sleep(2 * time.Hour)
		w.wantRow("the mention", mention, true)
		w.wantRow("a row that the review can restore", follower, false)
		w.wantLogReleased(n)
		reachesAll.Store(true)
		w.waitForReview()
		w.wantRow("the mention afterwards", mention, false)
	})
}

// One node lists a post after another has purged its author, but before that has recorded the departure.
func TestAMentionThatOutlivesThePurgeOfItsAuthorIsRemovedWithoutWaitingForAnyNode(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, answeredIf(func() bool { return false }))
		ann, bob := w.signUp("ann"), w.signUp("bob")
		mention := schema.Mentioned(bob.User, w.post(ann, social.NewPost{Text: "@bob"}))
		w.waitForReview()
		listed, err := w.rows.Get(t.Context(), mention)
		w.must(err)
		w.must(w.users.Delete(t.Context(), ann, ann.User))
		w.waitForReview()
		w.write(store.Mutation{Key: schema.Departed(ann.User), Op: store.Remove})
		w.rewriteConcurrently([]store.Entry{{Key: mention, Row: listed}})
		time.Sleep(time.Second)
		w.wantRow("the mention before the departure", mention, true)
		w.write(store.Mutation{Key: schema.Departed(ann.User), Op: store.Put})
		w.waitForReview()
		w.wantRow("the mention afterwards", mention, false)
	})
}

func TestOneSlowAnswerDoesNotPutOffTheNextCheckOfARowInDoubt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		var asked atomic.Int64
		w.start(newLog(w), true, func(c *fanout.Config) {
			isLostAtFirst := func(context.Context, store.Slot) bool {
				if asked.Add(1) > 1 {
					return true
				}
				time.Sleep(3 * time.Second)
				return false
			}
			c.Rules = rules.New(rules.Config{Rows: c.Rows, PartitionOf: c.PartitionOf, OwnersHaveAll: isLostAtFirst})
		})
		ann, bob := w.signUp("ann"), w.signUp("bob")
		mention := schema.Mentioned(bob.User, social.NewID(1, time.Now()))
		w.write(store.Mutation{Key: mention, Op: store.Put, Value: schema.EncodeCause(schema.Cause{At: 1, By: ann.User})})
		time.Sleep(30 * time.Second)
		w.wantRow("the mention", mention, false)
	})
}

func TestHashtagsMatchAnEditHoweverLateTheirRowsArrive(t *testing.T) {
	inBubble(t, func(w *fixture) {
		var reachesAll atomic.Bool
		w.start(newLog(w), true, answeredIf(reachesAll.Load))
		ann := w.signUp("ann")
		post := w.post(ann, social.NewPost{Text: "#old #kept"})
		w.ok(w.posts.Revise(t.Context(), ann, post, social.PostPatch{Text: new("#kept")}))
		time.Sleep(time.Hour)
		w.rows.Concurrently(schema.Tagged("old", post), nil)
		w.write(store.Mutation{Key: schema.Tagged("kept", post), Op: store.Remove})
		reachesAll.Store(true)
		w.waitForReview()
		w.wantRow("the hashtag that the edit removed", schema.Tagged("old", post), false)
		w.wantRow("the one that it kept", schema.Tagged("kept", post), true)
	})
}

func TestTheOptionsOfAFollowAreKeptWhileItMayBeOnAnUnreachableNode(t *testing.T) {
	inBubble(t, func(w *fixture) {
		var reachesAll atomic.Bool
		w.start(newLog(w), true, answeredIf(reachesAll.Load))
		option := schema.Subscribed(w.signUp("ann").User, w.signUp("bob").User)
		w.write(store.Mutation{Key: option, Op: store.Put})
		time.Sleep(time.Hour)
		w.wantRow("the option", option, true)
		reachesAll.Store(true)
		w.waitForReview()
		w.wantRow("the option of a follow that no node has", option, false)
	})
}

func TestAReplyThatCameLongBeforeItsPostIsListedAgain(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(bob, social.NewPost{Text: "x"})
		id := w.post(ann, social.NewPost{Text: "y", ReplyTo: post})
		w.waitForReview()
		only := func(keys ...store.Key) []store.Entry {
			return slices.DeleteFunc(w.entries(nil), func(e store.Entry) bool { return !slices.Contains(keys, e.Key) })
		}
		source, reply := only(schema.Post(id), schema.AuthorPost(ann.User, id)), only(schema.Reply(post, id))
		for _, e := range source {
			w.write(store.Mutation{Key: e.Key, Op: store.Remove})
		}
		w.rewriteConcurrently(reply)
		w.waitForReview()
		w.wantRows("before the post", reply, false)
		for _, e := range source {
			birth, _ := e.Row.Last()
			m := store.Mutation{Key: e.Key, Op: store.Put, Value: birth.Value}
			for _, f := range e.Row.Fields {
				m.Fields = append(m.Fields, store.FieldValue{ID: f.ID, Value: f.Value})
			}
			w.write(m)
		}
		w.waitForReview()
		w.wantRows("with it", reply, true)
		if notifications := w.rowsOf(schema.FamilyNotification, bob); len(notifications) != 1 {
			t.Errorf("bob is told of %d replies, want 1", len(notifications))
		}
	})
}

// After a split, rows derived from the losing edit may arrive later than both edits.
func TestLinksFromLosingEditAreRepaired(t *testing.T) {
	inBubble(t, func(w *fixture) {
		rows := &majorities{Store: w.rows}
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = rows })
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		id := w.post(ann, social.NewPost{Text: "#kept @bob"})
		w.waitForReview()
		notifications := w.rowsOf(schema.FamilyNotification, bob)
		for _, text := range []string{"#lost @eve", "#kept @bob, again"} {
			_, err := w.posts.Revise(t.Context(), ann, id, social.PostPatch{Text: new(text)})
			w.must(err)
			synctest.Wait()
		}
		kept := []store.Key{schema.Tagged("kept", id), schema.Mentioned(bob.User, id)}
		lost := []store.Key{schema.Tagged("lost", id), schema.Mentioned(eve.User, id)}
		for i := range kept {
			w.write(store.Mutation{Key: kept[i], Op: store.Remove})
			w.rows.Concurrently(lost[i], nil)
		}
		for _, majority := range []bool{false, true} {
			rows.away.Store(!majority)
			w.waitForReview()
			for i := range kept {
				w.wantRow(fmt.Sprint("with a majority: ", majority), kept[i], majority)
				w.wantRow(fmt.Sprint("with a majority: ", majority), lost[i], !majority)
			}
		}
		wantIDs(t, "told, once and of the same", w.rowsOf(schema.FamilyNotification, bob), notifications)
	})
}

// TestEveryOwnerReviewsPairs runs a node that leads nothing, while the leader announces everything
// as done. Only this node can find a mismatched reverse index row that the leader did not see.
func TestEveryOwnerReviewsPairs(t *testing.T) {
	inBubble(t, func(w *fixture) {
		other := w.start(newLog(w), false, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		reverse := schema.Follower(bob.User, ann.User)
		w.rows.Concurrently(reverse, nil)
		synctest.Wait()
		changes, err := w.rows.Changes(t.Context(), 0, 1000)
		w.must(err)
		last := changes[len(changes)-1]
		other.Done([]store.Seen{{Partition: last.Partition, Dot: last.Dot}})
		w.waitForReview()
		w.wantRow("the reverse index row", reverse, false)
	})
}

// majorities is a store where majority reads fail, for all rows or for some.
type majorities struct {
	*servicetest.Store
	away  atomic.Bool
	asked atomic.Int64
}

func (m *majorities) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	if r := store.RequestOf(ctx); r != nil && r.Consistency == store.Quorum {
		m.asked.Add(1)
		if m.away.Load() {
			return nil, store.ErrUnavailable
		}
	}
	return m.Store.GetMany(ctx, ks)
}

func TestReverseRowIsKeptUntilMajorityLacksSource(t *testing.T) {
	inBubble(t, func(w *fixture) {
		rows := &majorities{Store: w.rows}
		rows.away.Store(true)
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = rows })
		ann, bob := w.signUp("ann"), w.signUp("bob")
		reverse := schema.Follower(bob.User, ann.User)
		w.rows.Concurrently(reverse, nil) // its source may arrive later
		w.waitForReview()
		w.wantRow("without a majority", reverse, true)
		rows.away.Store(false)
		w.waitForReview()
		w.wantRow("with one", reverse, false)
	})
}

func TestCorrectReverseRowsCostOneBatchReadAndNoWrite(t *testing.T) {
	inBubble(t, func(w *fixture) {
		rows := &majorities{Store: w.rows}
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = rows })
		hub := w.signUp("hub")
		for i := range 100 {
			w.write(store.Mutation{Key: schema.Following(social.NewID(uint16(i), time.Now()), hub.User), Op: store.Put})
		}
		time.Sleep(4 * time.Second) // all changes are done, and no pair was reviewed yet
		synctest.Wait()
		readsBefore, writesBefore := w.rows.Counts()
		w.waitForReview()
		reads, writes := w.rows.Counts()
		if n := reads - readsBefore; n == 0 || n > 6 || writes != writesBefore || rows.asked.Load() != 0 { // three for each of two chunks
			t.Errorf("%d reads, %d of them of majorities, and %d writes", n, rows.asked.Load(), writes-writesBefore)
		}
	})
}

func TestUnreadablePairDoesNotBlockOthers(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		n := w.start(l, true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		for i := 0; partitionOf(eve) == partitionOf(ann); i++ {
			eve = w.signUp(fmt.Sprint("eve", i))
		}
		w.rows.Fail(func(keys []store.Key, _ bool) error {
			for _, k := range keys {
				if k.Family == schema.FamilyFollowing && servicetest.PartitionOf(k.Slot) == partitionOf(ann) {
					return store.ErrUnavailable
				}
			}
			return nil
		})
		far, near := schema.Follower(bob.User, ann.User), schema.Follower(bob.User, eve.User)
		w.rows.Concurrently(far, nil)
		w.rows.Concurrently(near, nil)
		w.waitForReview()
		w.rows.Fail(nil)
		w.wantRow("the near one", near, false)
		w.wantRow("the far one", far, true)
		n.stop() // pairs that could not be read are reviewed after the next start
		w.start(l, true, nil)
		w.waitForReview()
		w.wantRow("the far one", far, false)
	})
}

func TestPairsBeyondPendingLimitAreReviewedLater(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, func(c *fanout.Config) { c.MaxPending = 3 })
		hub := w.signUp("hub")
		for i := range 20 {
			w.rows.Concurrently(schema.Follower(hub.User, social.NewID(uint16(i), time.Now())), nil)
		}
		w.waitForReview()
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, hub), nil)
	})
}

func partitionOf(who social.Identity) store.Partition {
	return servicetest.PartitionOf(schema.User(who.User).Slot)
}
