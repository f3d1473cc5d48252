package fanout_test

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/services/fanout"
	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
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

// populate creates the account ann with a row of every kind that is deleted with an account. before
// holds the rows of other accounts that already existed, including bob's. The worker's log is
// paused, so that rows which are removed as soon as they are processed still exist.
func (w *fixture) populate(l *log) (ann, bob social.Identity, before []store.Entry) {
	w.t.Helper()
	bob, eve, dan := w.signUp("bob"), w.signUp("eve"), w.signUp("dan")
	w.follow(eve, bob)
	w.follow(dan, bob)
	synctest.Wait()
	bobs, bobsList := w.post(bob, social.NewPost{Text: "hello"}), w.listOf(bob, eve)
	announcement := schema.NewAnnouncementID(time.Now())
	w.write(store.Mutation{Key: schema.Announcement(announcement), Op: store.Put})
	synctest.Wait()
	before = w.entries(nil)

	ctx := w.t.Context()
	ann = w.signUp("ann")
	w.hook(ann, "*", "message:news")
	w.setAllOptions(bob, ann)
	for who, other := range map[social.Identity]string{ann: bob.User, bob: ann.User} {
		w.must(w.graph.SetNote(ctx, who, who.User, other, "a note"))
		w.must(w.graph.DismissSuggestion(ctx, who, who.User, other))
	}
	synctest.Wait()
	post := w.post(ann, social.NewPost{Text: "#tag @bob", Key: "k", Media: []string{w.picture(ann)}})
	avatar := w.picture(ann)
	w.write(schema.UseMedia(schema.ProfilePicture(ann.User, avatar))...)
	w.write(schema.UseMedia(schema.Thumbnail(avatar, w.picture(ann)))...)
	synctest.Wait()
	w.follow(eve, ann)
	w.follow(ann, bob)
	for _, e := range []edge{{ann.User, bob.User}, {eve.User, ann.User}} {
		w.must(w.do("befriend", e))
		w.must(w.do("mute", e))
	}
	w.must(w.do("block", edge{ann.User, dan.User}))
	w.must(w.do("block", edge{dan.User, ann.User}))
	w.post(ann, social.NewPost{Text: "to bob", ReplyTo: bobs, Visibility: social.Followers})
	w.post(ann, social.NewPost{Text: "to all", ReplyTo: bobs})
	w.post(ann, social.NewPost{Text: "for @bob", Visibility: social.Direct})
	synctest.Wait()
	w.must(w.conversations().Read(ctx, ann, schema.ConversationID(ann.User, []string{bob.User}), ""))
	for who, id := range map[social.Identity]string{ann: bobs, bob: post} {
		w.must(w.posts.Like(ctx, who, id))
		w.must(w.posts.Repost(ctx, who, id))
		w.must(w.posts.Bookmark(ctx, who, id))
		w.write(store.Mutation{Key: schema.Vote(id, who.User), Op: store.Put, Value: []byte{0}})
	}
	_, err := w.posts.Revise(ctx, ann, post, social.PostPatch{Text: new("#other @eve")})
	w.must(err)
	w.must(w.posts.FollowTag(ctx, ann, "tag"))
	w.must(w.posts.FeatureTag(ctx, ann, "tag"))
	w.listOf(ann, bob)
	w.must(w.lists().Add(ctx, bob, bobsList, ann.User))
	w.say(ann, "news")
	w.addObjects(ann)
	w.addJobs(ann)
	w.must(w.users.LogOut(ctx, ann))
	slot, _ := social.SlotOf(ann.User)
	notice := social.Notice{ID: social.NewID(slot, time.Now()), Kind: social.NoticeRenamed, At: time.Now()}
	w.write(
		store.Mutation{Key: schema.Notice(ann.User, notice.ID), Op: store.Put, Value: schema.EncodeNotice(notice)},
		store.Mutation{Key: schema.NotificationRead(ann.User, notice.ID), Op: store.Put, Value: schema.EncodeReadMark([]string{notice.ID})},
		store.Mutation{Key: schema.NotifyPreference(ann.User, social.NotifyLike), Op: store.Put},
	)
	w.must(w.posts.Pin(ctx, ann, post))
	w.post(ann, social.NewPost{Text: "which?", Quote: bobs, Poll: &social.NewPoll{Options: []string{"a", "b"}, EndsAt: time.Now().Add(time.Hour)}})
	w.must(w.posts.MuteThread(ctx, ann, bobs))
	w.write(store.Mutation{Key: schema.CountedQuote(post, bobs), Op: store.Put, Value: schema.EncodeCause(schema.Cause{At: 1, By: bob.User})})
	own := w.post(ann, social.NewPost{Text: "again"})
	w.must(w.posts.RepostAs(ctx, ann, own, social.Followers))
	w.must(w.posts.RepostAs(ctx, bob, own, social.Followers))
	w.must(w.posts.RevokeQuote(ctx, bob, bobs, w.post(ann, social.NewPost{Text: "look", Quote: bobs})))
	w.write(schema.PutMarker(schema.HomeMarker(ann.User), []byte(bobs), 1), store.Mutation{Key: schema.FilterPart(ann.User, notice.ID, notice.ID), Op: store.Put, Fields: []store.FieldValue{schema.Text(schema.FieldFilterPart, "{}")}})
	w.write(store.Mutation{Key: schema.Push(ann.User, notice.ID), Op: store.Put, Value: schema.Document(schema.PushRecord{})})
	for _, k := range []store.Key{schema.Edited(bob.User, post), schema.PollEnded(bob.User, post)} {
		w.write(store.Mutation{Key: k, Op: store.Put, Value: schema.EncodeCause(schema.Cause{At: 1, By: ann.User})})
	}
	w.write(append(schema.FileReport(social.Report{ID: notice.ID, Kind: social.ReportComplaint, User: ann.User}), schema.ReachChanged(ann.User, schema.ReachLock))...)
	w.write(schema.Set(schema.User(ann.User), schema.Flag(schema.FieldSilenced, true)), schema.ReachChanged(ann.User, schema.ReachStanding))
	for _, k := range []store.Key{
		schema.Grant(ann.User, notice.ID),
		schema.Alias(ann.User, "ann@example.org"), schema.Received(ann.User, "a like"), schema.SigningKey(ann.User),
		schema.DomainBlock(ann.User, "far.example"), schema.CrossFollow(schema.Following(ann.User, bob.User), "far.example"),
		schema.RemotePublic(post), schema.RemoteReader(post, bob.User),
		schema.NotificationPolicy(ann.User), schema.AcceptedSender(ann.User, bob.User), schema.AcceptedSender(bob.User, ann.User),
		schema.Address(ann.User, "ann@example.org"), schema.RecoveryCode(ann.User, "code"), schema.Applied(ann.User, eve.User),
		schema.Channel(ann.User, notice.ID), schema.ChannelMember(ann.User, notice.ID, bob.User),
		schema.Role(ann.User), schema.SignUpSent(ann.User, bob.User), schema.Warned(social.Action{ID: notice.ID, User: ann.User}),
		schema.ReportSent(social.Report{ID: notice.ID, User: ann.User, Reporter: eve.User}, bob.User),
		schema.Reaction(announcement, "🍵", ann.User), schema.AnnouncementRead(ann.User, announcement), schema.ModerationNote(ann.User, notice.ID),
	} {
		w.write(store.Mutation{Key: k, Op: store.Put})
	}
	w.write(store.Mutation{Key: schema.Sent(ann.User, schema.SendProfile, ""), Op: store.Put, Value: schema.Document(schema.SentActivity{})})
	synctest.Wait()
	l.hold(true)
	name := "anna"
	_, err = w.users.Update(ctx, ann, ann.User, social.UserPatch{Username: &name})
	w.must(err)
	w.must(w.do("unfriend", edge{ann.User, eve.User}))
	return ann, bob, before
}

// addJobs creates a queue for a user, with a job, a token and a schedule.
func (w *fixture) addJobs(who social.Identity) {
	w.t.Helper()
	kept, payload := jobs.New(jobs.Config{Rows: w.rows, Secrets: secrets.NewKeyring(secrets.Secret{1})}), json.RawMessage("1")
	_, err := kept.Add(w.t.Context(), who, social.NewJob{Queue: "thumbnails", Payload: payload, Key: "one"})
	w.must(err)
	_, err = kept.NewToken(w.t.Context(), who, "thumbnails", "", "")
	w.must(err)
	_, err = kept.SetSchedule(w.t.Context(), who, social.JobSchedule{Queue: "thumbnails", Name: "nightly", Cron: "@daily", Payload: payload})
	w.must(err)
}

// picture creates a file that the user can attach to a post.
func (w *fixture) picture(who social.Identity) string {
	w.t.Helper()
	f, err := files.New(files.Config{Rows: w.rows, Blocks: &servicetest.Blocks{}}).Create(w.t.Context(), who.User, strings.NewReader("a picture"), 100)
	w.must(err)
	w.write(store.Mutation{
		Key: schema.File(f.ID), Op: store.Update,
		Fields: schema.EncodeMedium(schema.Medium{Owner: who.User, Media: social.Media{Type: "image/png", Size: f.Size}}),
	})
	return f.ID
}

// A node may learn of a post's deletion before it has the entry of someone's repost of it.
func TestUnknownRepostKeepsItsIndexRow(t *testing.T) {
	t.Parallel()
	w := newFixture(t)
	ann, bob := w.signUp("ann"), w.signUp("bob")
	post := w.post(ann, social.NewPost{Text: "hello"})
	w.must(w.posts.Repost(t.Context(), bob, post))
	w.write(schema.RepostRemoval(bob.User, post, crdt.Row{})...)
	row, err := w.rows.Get(t.Context(), schema.Reposted(bob.User, post))
	w.must(err)
	w.write(schema.RepostRemoval(bob.User, post, row)...)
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

// A like arrives before its post, and the owner that has the post is cut off again.
func TestRowIsKeptWhileOwnerOfItsPostIsUnreachable(t *testing.T) {
	for name, c := range map[string]struct {
		deleted bool
		away    time.Duration
		left    int
	}{
		"the post comes":            {false, 9 * time.Minute, 1},
		"the post was deleted":      {true, 9 * time.Minute, 0},
		"the owner does not return": {true, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *fixture) {
				ann, bob := w.signUp("ann"), w.signUp("bob")
				rows := &partitionedStore{Store: w.rows, post: w.post(ann, social.NewPost{Text: "hello"})}
				rows.away.Store(true)
				n := w.start(newLog(w), true, func(c *fanout.Config) { c.Rows = rows })
				if w.waitForReview(); c.deleted {
					w.must(w.posts.Delete(w.t.Context(), ann, rows.post))
					w.waitForReview()
				}
				w.write(store.Mutation{Key: schema.Liked(bob.User, rows.post), Op: store.Put})
				w.waitForReview()
				w.follow(bob, ann)
				synctest.Wait()
				w.wantRow("a later change of the partition", schema.Follower(ann.User, bob.User), true)
				n.stop()
				w.start(n.log, true, func(c *fanout.Config) { c.Rows = rows })

				time.Sleep(9 * time.Minute)
				w.wantRow("the like in doubt", schema.Like(rows.post, bob.User), true)
				time.Sleep(c.away - 9*time.Minute)
				rows.away.Store(c.away == time.Hour)
				w.waitForReview()
				for _, f := range []store.Family{schema.FamilyLiked, schema.FamilyLike} {
					if n := len(w.rows.Keys(f)); n != c.left {
						w.t.Errorf("%d rows of %s, want %d", n, schema.KindOf(f).Name, c.left)
					}
				}
				if notified := len(w.rowsOf(schema.FamilyNotification, ann)); notified != 1+c.left {
					w.t.Errorf("%d notifications, want one of the follow and %d of the like", notified, c.left)
				}
			})
		})
	}
}

// TestNothingOutlivesItsAccount covers every kind of row that is declared to be deleted with an
// account. A new kind fails here until populate creates such a row and fan-out removes it.
func TestNothingOutlivesItsAccount(t *testing.T) {
	inBubble(t, func(w *fixture) {
		l := newLog(w)
		w.start(l, true, nil)
		ann, bob, before := w.populate(l)
		had := w.entries(before)
		for f, kind := range schema.Kinds() {
			has := slices.ContainsFunc(had, func(e store.Entry) bool { return e.Key.Family == f })
			if kind.DeletedWith(schema.FamilyUser) && !has && !schema.IsStoredHome(f) {
				t.Errorf("family %d, %s: the account has no row whose end could be seen", f, kind.Name)
			}
		}
		l.hold(false)
		w.must(w.users.Delete(t.Context(), ann, ann.User))
		before = append(before, store.Entry{Key: schema.Departed(ann.User)})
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
				ann, bob, _ := w.populate(l)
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
