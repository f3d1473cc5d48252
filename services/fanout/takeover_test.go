package fanout_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"grapevine/crdt"
	"grapevine/services/fanout"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

func TestOtherOwnersSkipWorkAnnouncedByLeader(t *testing.T) {
	inBubble(t, func(w *fixture) {
		leader := w.start(newLog(w), true, nil)
		other := w.start(newLog(w), false, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		relay(leader, other, time.Minute)
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
		changes, _ := w.rows.Changes(t.Context(), 0, 1000)
		if len(changes) != 7 { // two claims, two accounts, the follow, its reverse index row and bob's notification
			t.Errorf("%d changes: the work was done twice", len(changes))
		}
		if got := other.log.saved(); got != 7 {
			t.Errorf("the other's cursor is at %d, want 7", got)
		}
	})
}

// relay passes the announcements of one node to another for a while.
func relay(from, to *node, d time.Duration) {
	deadline := time.After(d)
	for {
		select {
		case done := <-from.announced:
			to.Done(done)
		case <-deadline:
			return
		}
	}
}

func TestUnannouncedWorkIsTakenOverOnlyAfterTimeout(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		other := w.start(newLog(w), false, nil)
		w.follow(ann, bob)
		time.Sleep(4900 * time.Millisecond)
		synctest.Wait()
		wantIDs(t, "followers at 4.9 s", w.rowsOf(schema.FamilyFollower, bob), nil)
		if got := other.log.saved(); got >= 5 {
			t.Errorf("the cursor passed the undone change: %d", got)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		wantIDs(t, "followers at 5.9 s", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
	})
}

// TestTheLogIsKeptForAWorkerThatHasDoneNothingYet: the store drops changes that all
// consumers with a cursor have passed.
func TestTheLogIsKeptForAWorkerThatHasDoneNothingYet(t *testing.T) {
	inBubble(t, func(w *fixture) {
		fresh := newLog(w)
		w.start(fresh, false, nil)
		w.signUp("ann")
		synctest.Wait()
		for _, consumer := range []string{"fanout", "mirrors"} {
			if !fresh.keptFor(consumer) {
				t.Errorf("nothing keeps the log for %q", consumer)
			}
		}
	})
}

func TestNewLeaderTakesOverImmediately(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		other := w.start(newLog(w), false, nil)
		w.follow(ann, bob)
		time.Sleep(time.Second)
		other.leads.Store(true)
		time.Sleep(200 * time.Millisecond)
		synctest.Wait()
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
	})
}

// A leader that was paused may process a subscription before it receives a post, which another owner has
// processed without knowing of the subscription.
func TestALeaderDeliversAPostThatAnotherHasAnnounced(t *testing.T) {
	inBubble(t, func(w *fixture) {
		leader := w.start(newLog(w), true, func(c *fanout.Config) { c.Applied = func(store.Seen) bool { return true } })
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.subscribe(ann, bob, true)
		w.waitForReview()
		leader.log.hold(true)
		post := w.post(bob, social.NewPost{Text: "x"})
		changes, _ := w.rows.Changes(t.Context(), w.rows.Last()-1, 1)
		leader.Done([]store.Seen{{Partition: changes[0].Partition, Dot: changes[0].Dot}})
		leader.log.hold(false)
		w.signUp("cy") // makes it read the log
		w.waitForReview()
		wantIDs(t, "told", w.rowsOf(schema.FamilyPosted, ann), []string{post})
	})
}

func TestABusyLeaderIsGivenTime(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		other := w.start(newLog(w), false, nil)
		w.follow(ann, bob)
		synctest.Wait()
		changes, _ := w.rows.Changes(t.Context(), 4, 1)
		for range 20 { // the leader announces other changes
			time.Sleep(time.Second)
			other.Done([]store.Seen{{Partition: changes[0].Partition}})
		}
		synctest.Wait()
		wantIDs(t, "followers after 20 s", w.rowsOf(schema.FamilyFollower, bob), nil)
		for range 20 {
			time.Sleep(time.Second)
			other.Done([]store.Seen{{Partition: changes[0].Partition}})
		}
		synctest.Wait()
		wantIDs(t, "followers after 40 s", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
	})
}

// TestALeaderThatIsBehindIsNotHelped: taking over from an overloaded leader would
// increase the load of all nodes.
func TestALeaderThatIsBehindIsNotHelped(t *testing.T) {
	inBubble(t, func(w *fixture) {
		other := w.start(newLog(w), false, nil)
		ann := w.signUp("ann")
		var whom []social.Identity
		for i := range 12 {
			whom = append(whom, w.signUp(fmt.Sprint("bob", i)))
		}
		synctest.Wait()
		accounts, _ := w.rows.Changes(t.Context(), 0, 1000)
		for _, c := range accounts {
			other.Done([]store.Seen{{Partition: c.Partition, Dot: c.Dot}})
		}
		for _, one := range whom {
			w.follow(ann, one)
		}
		synctest.Wait()
		follows, _ := w.rows.Changes(t.Context(), accounts[len(accounts)-1].Seq, 1000)
		for i, c := range follows {
			time.Sleep(4 * time.Second)
			synctest.Wait()
			wantIDs(t, "followers that this node wrote", w.rowsOf(schema.FamilyFollower, whom[i]), nil)
			other.Done([]store.Seen{{Partition: c.Partition, Dot: c.Dot}})
		}
	})
}

// TestItemSkippedByLeaderIsTakenOver: the leader has announced much later changes.
func TestItemSkippedByLeaderIsTakenOver(t *testing.T) {
	inBubble(t, func(w *fixture) {
		other := w.start(newLog(w), false, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		synctest.Wait()
		left, _ := w.rows.Changes(t.Context(), 0, 1000)
		for range 40 { // the leader announces all of these
			time.Sleep(time.Second)
			w.post(ann, social.NewPost{Text: "x"})
			synctest.Wait()
			newer, _ := w.rows.Changes(t.Context(), left[len(left)-1].Seq, 1000)
			for _, c := range newer {
				other.Done([]store.Seen{{Partition: c.Partition, Dot: c.Dot}})
			}
		}
		synctest.Wait()
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
	})
}

// TestAnnouncementBeforeChangeIsIgnored: it comes from the other side of a network split, where no
// node had the rows that the change interacts with here. Rows that already exist are not written
// again.
func TestAnnouncementBeforeChangeIsIgnored(t *testing.T) {
	inBubble(t, func(w *fixture) {
		leader := w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		time.Sleep(time.Second)
		late := newLog(w)
		late.hold(true)
		other := w.start(late, false, nil)
		for len(leader.announced) > 0 {
			other.Done(<-leader.announced)
		}
		late.hold(false)
		w.signUp("eve")
		synctest.Wait()
		if got := late.saved(); got >= 6 {
			t.Errorf("cursor %d: the follow was taken for done", got)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := late.saved(); got < 6 {
			t.Errorf("cursor %d: the follow was not looked at", got)
		}
	})
}

func TestEarlyAnnouncementCountsOnlyBrieflyWhileAllAreReachable(t *testing.T) {
	for _, c := range []struct {
		ahead          time.Duration
		steady, counts bool
	}{{time.Second, true, true}, {time.Second, false, false}, {4 * time.Second, true, false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				leader := w.start(newLog(w), true, nil)
				ann, bob := w.signUp("ann"), w.signUp("bob")
				time.Sleep(time.Minute)
				busy := newLog(w)
				busy.cursors["fanout"] = w.rows.Last()
				busy.hold(true)
				other := w.start(busy, false, func(cfg *fanout.Config) { cfg.Steady = func() bool { return c.steady } })
				w.follow(ann, bob)
				relay(leader, other, c.ahead)
				last := w.rows.Last()
				busy.hold(false)
				w.signUp("eve") // makes it read the log
				time.Sleep(2 * time.Second)
				if counted := busy.saved() >= last; counted != c.counts {
					t.Errorf("%+v: cursor %d of %d", c, busy.saved(), last)
				}
			})
		})
	}
}

// TestAnnouncementCountsForAppliedButUnreadChange: a worker that is behind with the
// log, for instance after a burst, need not repeat what others have done meanwhile.
func TestAnnouncementCountsForAppliedButUnreadChange(t *testing.T) {
	inBubble(t, func(w *fixture) {
		leader := w.start(newLog(w), true, nil)
		behind := newLog(w)
		behind.hold(true)
		other := w.start(behind, false, func(c *fanout.Config) {
			c.Applied = func(store.Seen) bool { return true }
		})
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		relay(leader, other, time.Second)
		behind.hold(false)
		w.post(ann, social.NewPost{Text: "x"})
		relay(leader, other, 2*time.Second)
		changes, _ := w.rows.Changes(t.Context(), 0, 1000)
		if got, want := behind.saved(), changes[len(changes)-1].Seq; got != want {
			t.Errorf("cursor %d, want %d", got, want)
		}
	})
}

// TestRowsOfEarlierFollowAreRewritten: another node has processed the unfollow in
// between, and its removals have not arrived here yet.
func TestRowsOfEarlierFollowAreRewritten(t *testing.T) {
	inBubble(t, func(w *fixture) {
		first := w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(ann, bob)
		synctest.Wait()
		first.stop()
		w.must(w.graph.Unfollow(t.Context(), ann, "@ann", "@bob"))
		time.Sleep(time.Second)
		w.follow(ann, bob)
		w.start(newLog(w), true, nil) // repeats all work
		synctest.Wait()
		follow, err := w.rows.Get(t.Context(), schema.Following(ann.User, bob.User))
		w.must(err)
		if row, err := w.rows.Get(t.Context(), schema.Follower(bob.User, ann.User)); err != nil || row.Time() < follow.Time() {
			t.Errorf("the follower row is of before the follow: %v", err)
		}
	})
}

func TestDoingEverythingAgainWritesNothing(t *testing.T) {
	inBubble(t, func(w *fixture) {
		first := w.start(newLog(w), true, nil)
		ann, bob, eve := w.signUp("ann"), w.signUp("bob"), w.signUp("eve")
		w.follow(ann, bob)
		w.follow(eve, bob)
		synctest.Wait()
		w.post(bob, social.NewPost{Text: "x"})
		gone := w.post(bob, social.NewPost{Text: "x"})
		synctest.Wait()
		w.must(w.posts.Delete(t.Context(), bob, gone))
		synctest.Wait()
		first.stop()
		_, before := w.rows.Counts()
		w.start(newLog(w), true, nil) // with a cursor of its own, at the beginning
		synctest.Wait()
		if _, after := w.rows.Counts(); after != before {
			t.Errorf("%d writes", after-before)
		}
	})
}

func TestCursorIsDurableAndNeverSkipsUnfinishedWork(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		n := w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if got := l.saved(); got != 4 {
			t.Errorf("cursor %d, want 4", got)
		}
		w.rows.Fail(func(keys []store.Key, write bool) error {
			if write && keys[0].Family == schema.FamilyFollower {
				return store.ErrUnavailable
			}
			return nil
		})
		w.follow(ann, bob)
		w.post(ann, social.NewPost{Text: "x"})
		time.Sleep(time.Minute)
		n.stop()
		if got := l.saved(); got != 4 {
			t.Errorf("cursor %d after a failure, want 4", got)
		}
		w.rows.Fail(nil)
		w.start(l, true, nil)
		synctest.Wait()
		wantIDs(t, "followers", w.rowsOf(schema.FamilyFollower, bob), []string{ann.User})
	})
}

func TestPermanentlyFailingChangeIsSkipped(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		w.start(l, true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		synctest.Wait()
		l.hold(true)
		// An entry that no version of this code wrote, in one batch with a good post.
		bad := store.Mutation{Key: schema.AuthorPost(ann.User, social.NewID(1, time.Now())), Op: store.Put, Value: []byte{0xff}}
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{bad}})
		w.must(err)
		id := w.post(ann, social.NewPost{Text: "#x"})
		synctest.Wait()
		l.hold(false)
		w.signUp("eve")
		time.Sleep(10 * time.Second)
		synctest.Wait()
		wantIDs(t, "hashtag", w.tagged("x"), []string{id})
		changes, _ := w.rows.Changes(t.Context(), 0, 1000)
		if got, want := l.saved(), changes[len(changes)-1].Seq; got != want {
			t.Errorf("cursor %d, want %d", got, want)
		}
	})
}

func TestFullBacklogPausesReading(t *testing.T) {
	inBubble(t, func(w *fixture) {
		n := w.start(newLog(w), false, func(c *fanout.Config) { c.MaxPending = 3 })
		ann := w.signUp("ann")
		for range 20 {
			w.post(ann, social.NewPost{Text: "x"})
		}
		synctest.Wait()
		n.leads.Store(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		changes, _ := w.rows.Changes(t.Context(), 0, 1000)
		if got, want := n.log.saved(), changes[len(changes)-1].Seq; got != want {
			t.Errorf("cursor %d, want %d", got, want)
		}
	})
}

func TestPendingIncludesUnreadChanges(t *testing.T) {
	inBubble(t, func(w *fixture) {
		metrics := prometheus.NewRegistry()
		late := newLog(w)
		late.hold(true)
		w.start(late, true, func(c *fanout.Config) { c.Metrics = metrics })
		pending := func() float64 {
			synctest.Wait()
			families, err := metrics.Gather()
			w.must(err)
			i := slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == "grapevine_fanout_pending_changes" })
			return families[i].Metric[0].GetGauge().GetValue()
		}
		w.signUp("ann")
		if got := pending(); got != 2 { // the name and the account
			t.Errorf("%g unread changes pending, want 2", got)
		}
		late.hold(false)
		w.signUp("bob")
		time.Sleep(time.Second)
		if got := pending(); got != 0 {
			t.Errorf("%g changes pending when all is done", got)
		}
	})
}

// readCounter counts majority reads and other reads.
type readCounter struct {
	*servicetest.Store
	majority, one atomic.Int64
}

func (a *readCounter) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	if r := store.RequestOf(ctx); r != nil && r.Consistency == store.Quorum {
		a.majority.Add(1)
	} else {
		a.one.Add(1)
	}
	return a.Store.Get(ctx, k)
}

func TestOnlyTakeoverReadsFromMajority(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		leader, other := &readCounter{Store: w.rows}, &readCounter{Store: w.rows}
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = leader })
		synctest.Wait()
		w.start(newLog(w), false, func(c *fanout.Config) { c.Rows = other })
		synctest.Wait()
		w.follow(ann, bob)
		time.Sleep(time.Minute)
		synctest.Wait()
		if leader.one.Load() == 0 || leader.majority.Load() != 0 {
			t.Errorf("the leader asked %d majorities and %d single owners", leader.majority.Load(), leader.one.Load())
		}
		if other.majority.Load() == 0 || other.one.Load() != 0 {
			t.Errorf("who took over asked %d majorities and %d single owners", other.majority.Load(), other.one.Load())
		}
	})
}

// movedLog presents the changes as they are logged when a partition moves.
type movedLog struct {
	*log
	as func(*store.Change)
}

func (l movedLog) Changes(ctx context.Context, after uint64, limit int) ([]store.Change, error) {
	changes, err := l.log.Changes(ctx, after, limit)
	changes = slices.Clone(changes)
	for i := range changes {
		l.as(&changes[i])
	}
	return changes, err
}

func TestOldActionsInASnapshotNotifyNobody(t *testing.T) {
	for age, want := range map[time.Duration]int{time.Hour: 1, 8 * 24 * time.Hour: 0} {
		t.Run(age.String(), func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				ann, bob := w.signUp("ann"), w.signUp("bob")
				w.follow(bob, ann)
				time.Sleep(age)
				l := newLog(w)
				w.start(l, true, func(cfg *fanout.Config) { cfg.Log = movedLog{l, func(c *store.Change) { c.Dot = c.Inherited }} })
				synctest.Wait()
				if followers, got := w.rowsOf(schema.FamilyFollower, ann), w.rowsOf(schema.FamilyNotification, ann); len(followers) != 1 || len(got) != want {
					t.Errorf("after %s: followers %v, notifications %v", age, followers, got)
				}
			})
		})
	}
}

func TestNewOwnerDoesOnlyWhatPreviousOwnersLeftUnfinished(t *testing.T) {
	inherited := func(c *store.Change) { c.Dot, c.Inherited = c.Inherited, c.Dot }
	for name, tt := range map[string]struct {
		as        func(*store.Change)
		announced bool
		followers int
	}{
		"finished":               {as: func(c *store.Change) { c.Done = 2 }},
		"left to review":         {as: func(c *store.Change) { inherited(c); c.Done = 1 }, followers: 1},
		"unfinished":             {as: inherited, followers: 1},
		"unfinished until later": {as: inherited, announced: true},
		"unknown":                {as: func(c *store.Change) { c.Dot = c.Inherited }, followers: 1},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				ann, bob := w.signUp("ann"), w.signUp("bob")
				l := newLog(w)
				n := w.start(l, false, func(cfg *fanout.Config) { cfg.Log = movedLog{l, tt.as} })
				w.follow(bob, ann)
				synctest.Wait()
				wait := 15 * time.Second // for the review
				if tt.announced {
					last, err := w.rows.Changes(t.Context(), w.rows.Last()-1, 1)
					w.must(err)
					n.Done([]store.Seen{{Partition: last[0].Partition, Dot: last[0].Dot}})
					wait = 8 * time.Second // for a takeover
				}
				time.Sleep(wait)
				if got := w.rowsOf(schema.FamilyFollower, ann); len(got) != tt.followers {
					t.Errorf("followers %v, want %d", got, tt.followers)
				}
			})
		})
	}
}

// TestHomesConvergeToTheModel runs two workers, either of which may lead, stop or fail at any time,
// performs random actions, and compares the home timelines with ones computed naively from the
// source rows.
func TestHomesConvergeToTheModel(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(string(rune('a'+seed)), func(t *testing.T) {
			inBubble(t, func(w *fixture) { converge(w, rand.New(rand.NewPCG(seed, 1))) })
		})
	}
}

func converge(w *fixture, r *rand.Rand) {
	logs := []*log{newLog(w), newLog(w)}
	nodes := []*node{w.start(logs[0], true, nil), w.start(logs[1], false, nil)}
	var people []social.Identity
	for _, name := range strings.Split("abcde", "") {
		people = append(people, w.signUp(name))
	}
	author := map[string]social.Identity{}
	var ids []string
	for range 150 {
		a, b := people[r.IntN(len(people))], people[r.IntN(len(people))]
		switch act := r.IntN(12); {
		case act < 3 && a != b:
			w.follow(a, b)
		case act < 5 && a != b:
			w.unfollow(a, b)
		case act < 8:
			id := w.post(a, social.NewPost{Text: "x"})
			ids, author[id] = append(ids, id), a
		case act == 8 && len(ids) > 0:
			i := r.IntN(len(ids))
			w.must(w.posts.Delete(w.t.Context(), author[ids[i]], ids[i]))
			ids = slices.Delete(ids, i, i+1)
		case act == 9: // a node restarts
			i := r.IntN(2)
			nodes[i].stop()
			nodes[i] = w.start(logs[i], nodes[i].leads.Load(), nil)
		case act == 10: // the other leads
			nodes[0].leads.Store(!nodes[0].leads.Load())
			nodes[1].leads.Store(!nodes[0].leads.Load())
		case act == 11:
			for i := range nodes {
				for len(nodes[i].announced) > 0 {
					nodes[1-i].Done(<-nodes[i].announced)
				}
			}
		}
		time.Sleep(time.Duration(r.IntN(300)) * time.Millisecond)
	}
	time.Sleep(5 * time.Minute)
	synctest.Wait()
	for _, reader := range people {
		var want []string
		following := w.rowsOf(schema.FamilyFollowing, reader)
		for _, id := range slices.Backward(ids) {
			if author[id] == reader || slices.Contains(following, author[id].User) {
				want = append(want, id)
			}
		}
		want = want[:min(len(want), social.DefaultPage)]
		wantIDs(w.t, "home", w.shown(reader), want)
	}
}

// otherOwner answers reads as an owner that has received nothing, while behind is set.
type otherOwner struct {
	store.Rows
	behind func() bool
}

func (o otherOwner) GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error) {
	if o.behind() {
		return make([]crdt.Row, len(ks)), nil
	}
	return o.Rows.GetMany(ctx, ks)
}

func TestWorkIsRepeatedIfTheCopyFellBehindMeanwhile(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		var paused atomic.Bool
		var generation atomic.Int64
		w.start(newLog(w), true, func(c *fanout.Config) {
			c.Generation = func(store.Partition) int { return int(generation.Load()) }
			c.Rows = otherOwner{c.Rows, func() bool { // the first read after a pause notices it
				return paused.Swap(false) && generation.Add(1) > 0
			}}
		})
		time.Sleep(time.Minute)
		paused.Store(true)
		post := w.post(ann, social.NewPost{Text: "just before the #pause"})
		time.Sleep(time.Minute)
		if tagged := w.tagged("pause"); generation.Load() != 1 || !slices.Equal(tagged, []string{post}) {
			t.Errorf("after %d pauses the hashtag has %v", generation.Load(), tagged)
		}
	})
}

// beforeScan calls a function before each scan.
type beforeScan struct {
	store.Rows
	call func(store.Range)
}

func (b beforeScan) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	b.call(r)
	return b.Rows.Scan(ctx, r)
}

func TestAnUnfollowKeepsTheNotificationOfAFollowThatArrivesMeanwhile(t *testing.T) {
	inBubble(t, func(w *fixture) {
		var arrive atomic.Pointer[func()]
		l := newLog(w)
		w.start(l, true, func(c *fanout.Config) {
			c.Rows = beforeScan{c.Rows, func(r store.Range) {
				if r.Family == schema.FamilyNotification && arrive.Load() != nil {
					(*arrive.Swap(nil))()
				}
			}}
		})
		ann, bob := w.signUp("ann"), w.signUp("bob")
		w.follow(bob, ann)
		time.Sleep(time.Minute)
		follow, err := w.rows.Get(t.Context(), schema.Follower(ann.User, bob.User))
		w.must(err)
		arrive.Store(new(func() {
			l.hold(true) // the node that wrote it has done its work
			w.rows.Restore(store.Entry{Key: schema.Follower(ann.User, bob.User), Row: follow})
		}))
		w.unfollow(bob, ann)
		time.Sleep(time.Second)
		if got := w.rowsOf(schema.FamilyNotification, ann); arrive.Load() != nil || len(got) != 1 {
			t.Errorf("notifications: %v", got)
		}
	})
}
