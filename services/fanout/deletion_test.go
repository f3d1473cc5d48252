package fanout_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// entries returns all existing rows, except those whose keys are in except.
func (w *fixture) entries(except []store.Entry) (all []store.Entry) {
	w.t.Helper()
	for _, f := range everyFamily() {
		for _, k := range w.rows.Keys(f) {
			if slices.ContainsFunc(except, func(e store.Entry) bool { return e.Key == k }) {
				continue
			}
			row, err := w.rows.Get(w.t.Context(), k)
			w.must(err)
			all = append(all, store.Entry{Key: k, Row: row})
		}
	}
	return all
}

// A node may learn of a post's deletion before it has the entry of someone's repost of it.
func TestUnknownRepostKeepsItsIndexRow(t *testing.T) {
	t.Parallel()
	w := newFixture(t)
	ann, bob := w.signUp("ann"), w.signUp("bob")
	post := w.post(ann, social.NewPost{Text: "hello"})
	w.must(w.posts.Repost(t.Context(), bob, post))
	w.write(schema.RepostRemoval(schema.Reposted(bob.User, post), crdt.Row{})...)
	row, err := w.rows.Get(t.Context(), schema.Reposted(bob.User, post))
	w.must(err)
	w.write(schema.RepostRemoval(schema.Reposted(bob.User, post), row)...)
	if left := append(w.rows.Keys(schema.FamilyReposted), w.rows.Keys(schema.FamilyPost)...); len(left) != 1 || left[0] != schema.Post(post) {
		t.Errorf("after the repost was taken back there are %v", left)
	}
}

// minorityStore is a store in which, at first, only one owner has the rows of posts.
type minorityStore struct {
	*servicetest.Store
	asked atomic.Bool // all owners were queried, so the rows are now visible
}

func (o *minorityStore) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	if r := store.RequestOf(ctx); r != nil && r.Consistency == store.Everyone {
		o.asked.Store(true)
	}
	if k.Family == schema.FamilyPost && !o.asked.Load() {
		return crdt.Row{}, store.ErrNotFound
	}
	return o.Store.Get(ctx, k)
}

// When a split heals, actions on a post from the minority side may arrive before the post.
func TestActionsOnPostWithOneCopyAreKept(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		_, err := w.posts.Revise(t.Context(), ann, post, social.PostPatch{Text: new("hello again")})
		w.must(err)
		w.must(w.posts.Like(t.Context(), bob, post))
		w.post(bob, social.NewPost{Text: "an answer", ReplyTo: post})
		w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = &minorityStore{Store: w.rows} })
		w.waitForReview()
		for _, f := range []store.Family{schema.FamilyEdit, schema.FamilyLiked, schema.FamilyLike, schema.FamilyReply} {
			if n := len(w.rows.Keys(f)); n != 1 {
				t.Errorf("%d rows of %s, want 1", n, schema.KindOf(f).Name)
			}
		}
	})
}

// partitionedStore is a store with an owner that may be unreachable, and may have the only copy of
// a post.
type partitionedStore struct {
	*servicetest.Store
	post string
	away atomic.Bool
}

func (o *partitionedStore) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	if r := store.RequestOf(ctx); o.away.Load() && r != nil && r.Consistency == store.Everyone {
		r.Miss()
	}
	if o.away.Load() && k == schema.Post(o.post) {
		return crdt.Row{}, store.ErrNotFound
	}
	return o.Store.Get(ctx, k)
}

func (o *partitionedStore) GetMany(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows := make([]crdt.Row, len(keys))
	for i, k := range keys {
		var err error
		if rows[i], err = o.Get(ctx, k); err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
	}
	return rows, nil
}

// answeredIf configures a worker whose node reaches all members only while a condition holds.
func answeredIf(reachesAll func() bool) func(*fanout.Config) {
	return func(c *fanout.Config) {
		c.Rules = rules.New(rules.Config{
			Rows: c.Rows, PartitionOf: c.PartitionOf, Steady: reachesAll,
			OwnersHaveAll: func(context.Context, store.Slot) bool { return reachesAll() },
		})
	}
}

// wantLogReleased checks that neither the worker nor the review holds the change log back.
func (w *fixture) wantLogReleased(n *node) {
	w.t.Helper()
	for _, stage := range fanout.Stages() {
		if at, _ := n.log.Cursor(w.t.Context(), stage.Consumer); at != n.log.Last() {
			w.t.Errorf("%s is at %d of %d changes", stage.Consumer, at, n.log.Last())
		}
	}
}

// A like arrives before its post, and the node that has the post is cut off again.
func TestARowIsKeptForAsLongAsItsPostMayBeOnAnUnreachableNode(t *testing.T) {
	for name, c := range map[string]struct {
		deleted, allReturn bool
		left               int
	}{
		"the post comes": {false, true, 1},
		"the post comes, but a node stays absent": {false, false, 1},
		"the post was deleted":                    {true, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				ann, bob := w.signUp("ann"), w.signUp("bob")
				rows := &partitionedStore{Store: w.rows, post: w.post(ann, social.NewPost{Text: "hello"})}
				rows.away.Store(true)
				configure := func(cfg *fanout.Config) {
					cfg.Rows = rows
					answeredIf(func() bool { return c.allReturn && !rows.away.Load() })(cfg)
				}
				n := w.start(newLog(w), true, configure)
				if w.waitForReview(); c.deleted {
					w.must(w.posts.Delete(w.t.Context(), ann, rows.post))
					w.waitForReview()
				}
				w.write(store.Mutation{Key: schema.Liked(bob.User, rows.post), Op: store.Put})
				w.waitForReview()
				w.follow(bob, ann)
				synctest.Wait()
				w.wantRow("a later change of the partition", schema.Follower(ann.User, bob.User), true)
				w.waitForReview()
				w.wantLogReleased(n)
				n.stop()
				n = w.start(n.log, true, configure)

				changes := n.log.Last()
				time.Sleep(2 * time.Hour)
				w.wantRow("the like in doubt", schema.Like(rows.post, bob.User), true)
				if n.log.Last() != changes || n.Idle() {
					w.t.Errorf("waiting has made %d writes, and the worker is idle: %t", n.log.Last()-changes, n.Idle())
				}
				rows.away.Store(false)
				w.waitForReview()
				for _, f := range []store.Family{schema.FamilyLiked, schema.FamilyLike} {
					if n := len(w.rows.Keys(f)); n != c.left {
						w.t.Errorf("%d rows of %s, want %d", n, schema.KindOf(f).Name, c.left)
					}
				}
				if notified := len(w.rowsOf(schema.FamilyNotification, ann)); notified != 1+c.left {
					w.t.Errorf("%d notifications, want one of the follow and %d of the like", notified, c.left)
				}
				if !n.Idle() {
					w.t.Errorf("in doubt are still %v", w.rows.Keys(schema.FamilyInDoubt))
				}
			})
		})
	}
}

func TestAReplyToAMergedAttemptIsMovedOnceItsNodeAnswers(t *testing.T) {
	inBubble(t, func(w *fixture) {
		ann, bob := w.signUp("ann"), w.signUp("bob")
		attempt, kept := w.post(ann, social.NewPost{Text: "hello"}), w.post(ann, social.NewPost{Text: "hello"})
		rows := &partitionedStore{Store: w.rows, post: w.post(bob, social.NewPost{Text: "hi", ReplyTo: attempt})}
		w.start(newLog(w), true, func(cfg *fanout.Config) {
			cfg.Rows = rows
			answeredIf(func() bool { return !rows.away.Load() })(cfg)
		})
		w.waitForReview()
		rows.away.Store(true)
		w.write(slices.Concat(mergedAway(ann, attempt, kept), formerID(attempt, kept))...)
		w.waitForReview()
		rows.away.Store(false)
		w.waitForReview()
		w.wantRow("the reply under the post that stays", schema.Reply(kept, rows.post), true)
		w.wantRow("the reply under the attempt", schema.Reply(attempt, rows.post), false)
	})
}

// mergedAway returns what a merge writes to the rows of an attempt.
func mergedAway(author social.Identity, attempt, kept string) []store.Mutation {
	ms := schema.PostRemoval(author.User, attempt)
	ms[1].Fields = append(ms[1].Fields, schema.Text(schema.FieldMergedInto, kept))
	return ms
}

func formerID(attempt, kept string) []store.Mutation {
	former, reverse, _ := schema.Pair(schema.FormerID(kept, attempt))
	return []store.Mutation{{Key: former, Op: store.Put}, {Key: reverse, Op: store.Put}}
}

// An owner that fetches the attempt gets its rows as they are by now, before it fetches the merge.
func TestAReplyIsMovedByAnOwnerThatHasOnlyAPartOfTheMerge(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		ann, bob := w.signUp("ann"), w.signUp("bob")
		attempt, kept := w.post(ann, social.NewPost{Text: "hello"}), w.post(ann, social.NewPost{Text: "hello"})
		reply := w.post(bob, social.NewPost{Text: "hi", ReplyTo: attempt})
		w.waitForReview()
		w.write(mergedAway(ann, attempt, kept)...)
		time.Sleep(time.Second)
		w.write(formerID(attempt, kept)...)
		w.waitForReview()
		w.wantRow("the reply under the post that stays", schema.Reply(kept, reply), true)
	})
}

// laggingCoordinator writes as if it lacked a post that other owners have.
type laggingCoordinator struct {
	*servicetest.Store
	lacks atomic.Value // the ID of the post
}

func (l *laggingCoordinator) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	var ms []store.Mutation
	for _, m := range w.Mutations {
		isOfPost := m.Key.Family == schema.FamilyPost || m.Key.Family == schema.FamilyAuthorPost
		switch {
		case !isOfPost || schema.Last(m.Key) != l.lacks.Load():
			ms = append(ms, m)
		case m.If == store.IfExists:
			return store.Receipt{}, store.ErrNotFound
		}
	}
	if len(ms) == 0 {
		return store.Receipt{}, nil
	}
	return l.Store.Write(ctx, store.Write{Mutations: ms})
}

func (l *laggingCoordinator) WriteMany(ctx context.Context, ws []store.Write, _ bool, done func(int, error)) {
	for i, w := range ws {
		_, err := l.Write(ctx, w)
		done(i, err)
	}
}

func TestAReplyIsMovedOnceItsCoordinatorHasIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		rows := &laggingCoordinator{Store: w.rows}
		w.start(newLog(w), true, func(cfg *fanout.Config) { cfg.Rows = rows })
		ann, bob := w.signUp("ann"), w.signUp("bob")
		attempt, kept := w.post(ann, social.NewPost{Text: "hello"}), w.post(ann, social.NewPost{Text: "hello"})
		reply := w.post(bob, social.NewPost{Text: "hi", ReplyTo: attempt})
		w.waitForReview()
		rows.lacks.Store(reply)
		w.write(slices.Concat(mergedAway(ann, attempt, kept), formerID(attempt, kept))...)
		w.waitForReview()
		rows.lacks.Store("")
		w.waitForReview()
		w.wantRow("the reply under the post that stays", schema.Reply(kept, reply), true)
	})
}

func TestADeletionDoesNotWaitForAnUnreachableNode(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, answeredIf(func() bool { return false }))
		ann, bob := w.signUp("ann"), w.signUp("bob")
		post := w.post(ann, social.NewPost{Text: "hello"})
		w.must(w.posts.Like(t.Context(), bob, post))
		w.post(bob, social.NewPost{Text: "an answer", ReplyTo: post})
		w.waitForReview()
		w.must(w.posts.Delete(t.Context(), ann, post))
		w.waitForReview()
		for _, f := range []store.Family{schema.FamilyLiked, schema.FamilyLike, schema.FamilyReply, schema.FamilyInDoubt} {
			if left := w.rows.Keys(f); len(left) > 0 {
				t.Errorf("%v is left", left)
			}
		}
	})
}

// TestNothingOutlivesItsAccount covers every kind of row that is declared to be deleted with an
// account. A new kind fails here until populate creates such a row and fan-out removes it.
func TestNothingOutlivesItsAccount(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		w.start(l, true, nil)
		p := w.populate(l)
		ann, bob, before := p.ann, p.bob, p.before
		ended := schema.Block(ann.User, bob.User) // as earlier releases wrote it
		ended.Family, ended.Sort = schema.FamilyEnded, ended.Sort+"/"+ann.User
		w.write(store.Mutation{Key: ended, Op: store.Put, Value: []byte{1}})
		had := w.entries(before)
		for f, kind := range schema.Kinds() {
			has := slices.ContainsFunc(had, func(e store.Entry) bool { return e.Key.Family == f })
			if kind.DeletedWith(schema.FamilyUser) && !has && !schema.IsStoredHome(f) {
				t.Errorf("family %d, %s: the account has no row whose end could be seen", f, kind.Name)
			}
		}
		l.hold(false)
		w.must(w.users.Delete(t.Context(), ann, ann.User))
		w.expireUploads()
		before = append(before, store.Entry{Key: schema.Departed(ann.User)})
		for _, name := range []string{"ann", "anna"} { // they stay taken
			before = append(before, store.Entry{Key: schema.Name(name)}, store.Entry{Key: schema.FormerName(ann.User, name)})
		}
		check := func(when string) {
			time.Sleep(time.Minute)
			synctest.Wait()
			for _, e := range w.entries(before) {
				if e.Key.Family == schema.FamilyUnreferencedFile || e.Key.Family == schema.FamilyNeverPublic || e.Key.Family == schema.FamilyTies {
					continue // services/platform/files, services/integrations/changes and services/transfer/restore remove them after a while
				}
				if e.Key.Family == schema.FamilyFederationJob {
					continue // services/federation runs them, also after the deletion
				}
				t.Errorf("%s, %v is left: %s", when, e.Key, schema.KindOf(e.Key.Family).Name)
			}
		}
		check("after the deletion")
		for _, e := range had { // written by a node that had not received the deletion
			if last, _ := e.Row.Last(); removedIfLate(e.Key, bob) {
				w.rows.Concurrently(e.Key, last.Value)
				check("after " + e.Key.String() + " came late")
			}
		}
	})
}

// removedIfLate reports whether a row is removed when it arrives by itself after its parent was
// deleted. An entry in bob's list of posts never arrives without the post.
func removedIfLate(k store.Key, bob social.Identity) bool {
	kind := schema.KindOf(k.Family)
	_, under := schema.Parent(k)
	belongs := under || schema.Account(k) != "" || kind.IsReverse() || kind.NamesActor()
	return belongs && kind.HasConsequences() && (k.Family != schema.FamilyAuthorPost || schema.Account(k) != bob.User)
}

// TestNothingOutlivesItsPostListOrWebhook covers every kind of row that is declared to be deleted
// with one of these.
func TestNothingOutlivesItsPostListOrWebhook(t *testing.T) {
	for parent, remove := range map[store.Family]func(w *fixture, ann social.Identity, id string){
		schema.FamilyAuthorPost: func(w *fixture, ann social.Identity, id string) {
			if err := w.posts.Delete(w.t.Context(), ann, id); social.KindOf(err) != social.NotFound { // a repost may have gone with its original
				w.must(err)
			}
		},
		schema.FamilyList: func(w *fixture, ann social.Identity, id string) { w.must(w.lists().Delete(w.t.Context(), ann, id)) },
		schema.FamilyWebhook: func(w *fixture, ann social.Identity, id string) {
			w.write(store.Mutation{Key: schema.Webhook(ann.User, id), Op: store.Remove})
		},
		schema.FamilyQueue: func(w *fixture, ann social.Identity, id string) {
			w.must(jobs.New(jobs.Config{Rows: w.rows}).DeleteQueue(w.t.Context(), ann, id))
		},
		schema.FamilyBucket: func(w *fixture, ann social.Identity, id string) {
			w.write(store.Mutation{Key: schema.Bucket(ann.User, id), Op: store.Remove})
			w.write(store.Mutation{Key: schema.BucketName(id), Op: store.Remove}) // as the service does
		},
	} {
		t.Run(schema.KindOf(parent).Name, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				l := newLog(w)
				w.start(l, true, nil)
				p := w.populate(l)
				ann, bob := p.ann, p.bob
				ids := w.rowsOf(parent, ann)
				l.hold(false)
				if parent == schema.FamilyAuthorPost {
					w.post(bob, social.NewPost{Text: "an answer", ReplyTo: ids[0], Visibility: social.Followers})
				}
				speaks := func(e store.Entry) bool {
					return slices.ContainsFunc(ids, func(id string) bool { return refersTo(e, id) })
				}
				synctest.Wait()
				had := map[store.Family]bool{}
				for _, e := range w.entries(nil) {
					had[e.Key.Family] = had[e.Key.Family] || speaks(e)
				}
				for f, kind := range schema.Kinds() {
					if kind.Lifetime == schema.KindOf(parent).Lifetime && !had[f] && !schema.IsStoredHome(f) {
						t.Errorf("family %d, %s: there is no row whose end could be seen", f, kind.Name)
					}
				}
				for _, id := range ids {
					remove(w, ann, id)
				}
				time.Sleep(time.Minute)
				synctest.Wait()
				for _, e := range w.entries(nil) {
					if speaks(e) {
						t.Errorf("%v is left: %s", e.Key, schema.KindOf(e.Key.Family).Name)
					}
				}
			})
		})
	}
}

func TestReactionsAreRemovedWithTheirAnnouncement(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.start(newLog(w), true, nil)
		id := schema.NewAnnouncementID(time.Now())
		react := func(name string) {
			w.write(store.Mutation{Key: schema.Reaction(id, "🍵", w.signUp(name).User), Op: store.Put})
			w.waitForReview()
		}
		w.write(store.Mutation{Key: schema.Announcement(id), Op: store.Put})
		react("ann")
		w.write(store.Mutation{Key: schema.Announcement(id), Op: store.Remove})
		react("late")
		if left := append(w.rows.Keys(schema.FamilyReaction), w.rows.Keys(schema.FamilyReacted)...); len(left) > 0 {
			t.Errorf("%v are left", left)
		}
	})
}

// refersTo reports whether a row refers to an id. A reply still names the post that it replied to.
func refersTo(e store.Entry, id string) bool {
	last, _ := e.Row.Last()
	return strings.Contains(e.Key.Sort, id) || e.Key.Family == schema.FamilyNotification && bytes.Contains(last.Value, []byte(id))
}
