package federation_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p/simnet"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

// addFollower stores a remote account that follows a member, which is much cheaper than a signed Follow.
func (m noMaster) addFollower(who *account, host string, number int) {
	uri := fmt.Sprint("https://", host, "/users/", number)
	u := social.User{ID: social.RemoteID(uri), Username: fmt.Sprint(number, "@", host), Origin: &social.Origin{URI: uri, URL: uri, Domain: host}}
	_, err := m.Nodes[1].Store().Write(m.T.Context(), store.Write{Mutations: []store.Mutation{
		{Key: schema.User(u.ID), Op: store.Put, Value: schema.EncodeUser(u), Fields: schema.RemoteUser(u, schema.Actor{Inbox: "https://" + host + "/inbox"})},
		{Key: schema.Following(u.ID, who.ID), Op: store.Put},
	}})
	if err != nil {
		m.T.Error(err)
	}
}

func TestEachSharedInboxGetsAnActivityOnce(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("small.example")
		big, servers := m.web.NewServer("big.example"), []*fediverse.Server{zoe.Server}
		var adding sync.WaitGroup
		for i := range 520 {
			host := big.Host
			if i >= 480 { // so many servers that some are only on the second page of followers
				host = fmt.Sprint("single", i, ".example")
				servers = append(servers, m.web.NewServer(host))
			}
			adding.Go(func() { m.addFollower(ada, host, i) })
		}
		adding.Wait()
		servers = append(servers, big)
		follow := zoe.Activity("Follow", m.actor(ada))
		m.deliver(zoe, follow, 0)
		m.idle()
		post := m.Post(0, ada, "hello @"+zoe.Address)
		m.wantGot("Create", servers...)
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+post, nil, nil)
		m.wantGot("Create Delete", servers...)

		m.Post(0, ada, "goodbye @"+zoe.Address)
		m.idle()
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/"+ada.ID, textFields{"password": testPassword}, nil)
		m.wantGot("Create Delete Create Delete", servers...)
		m.NothingRemains(ada, []string{post}, schema.Received(social.RemoteID(zoe.URI), fmt.Sprint(follow["id"])))
	})
}

// noMasterHang makes a server accept connections and never answer.
func noMasterHang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// within waits for a server's activities, and fails if they take longer than a limit.
func (m noMaster) within(limit time.Duration, s *fediverse.Server, want string) {
	m.T.Helper()
	began := time.Now()
	m.Eventually(s.Host+" gets "+want, func() error {
		if got := m.got(s); got != want {
			return fmt.Errorf("it got %q", got)
		}
		return nil
	})
	if took := time.Since(began); took > limit {
		m.T.Errorf("%s waited %v for %q", s.Host, took, want)
	}
}

func TestAHangingOrDeadServerDelaysNobodyElse(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, healthy, hanging, dead := m.SignUp(0, "ada"), m.remote("healthy.example"), m.remote("hanging.example"), m.remote("dead.example")
		m.followedBy(ada, healthy, hanging, dead)
		m.web.Serve(hanging.Host, http.HandlerFunc(noMasterHang))
		m.web.Serve(dead.Host, nil)
		began := time.Now()
		for range 12 {
			m.Post(0, ada, "hello @"+hanging.Address)
		}
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("posting took %v", took)
		}
		all := strings.TrimSpace(strings.Repeat("Create ", 12))
		m.within(2*time.Second, healthy.Server, all)
		m.web.Serve(hanging.Host, hanging.Server)
		m.web.Serve(dead.Host, dead.Server)
		m.wantGot(all, healthy.Server, hanging.Server, dead.Server)
	})
}

func TestADeliveryIsRetriedForTwoDaysAndHonoursRetryAfter(t *testing.T) {
	t.Parallel()
	layout{Nodes: 1, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, broken, busy, refusing := m.SignUp(0, "ada"), m.remote("broken.example"), m.remote("busy.example"), m.remote("refusing.example")
		m.followedBy(ada, broken, busy, refusing)
		began := time.Now()
		var mu sync.Mutex
		attempts := map[int][]time.Duration{} // by status
		for status, a := range map[int]*fediverse.Account{http.StatusBadGateway: broken, http.StatusTooManyRequests: busy, http.StatusForbidden: refusing} {
			a.Handle("https://"+a.Host+"/inbox", func(w http.ResponseWriter, _ *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				attempts[status] = append(attempts[status], time.Since(began)+time.Duration(m.Nodes[0].Ahead.Load()))
				if a == busy {
					w.Header().Set("Retry-After", "60")
					a.Handle("https://"+a.Host+"/inbox", nil)
				}
				w.WriteHeader(status)
			})
		}
		m.Post(0, ada, "first")
		time.Sleep(5 * time.Second)
		m.create(0, ada, social.NewPost{Text: "during the pause", Visibility: social.Direct, To: []string{social.RemoteID(busy.URI)}})
		if time.Sleep(54 * time.Second); m.got(busy.Server) != "" {
			t.Errorf("the server that asked for a pause got %q", m.got(busy.Server))
		}
		m.within(3*time.Second, busy.Server, "Create Create")
		for step := 0; m.noWork() != nil && step < 100; step++ { // simulating days takes too long, so the clock jumps
			m.SkipTime(time.Hour)
			time.Sleep(2 * time.Second)
		}
		m.must(m.noWork())
		mu.Lock()
		defer mu.Unlock()
		if at := attempts[http.StatusBadGateway]; len(at) > 20 || slices.Max(at) < 40*time.Hour || slices.Max(at) > 64*time.Hour {
			t.Errorf("the broken server was tried at %v", at)
		}
		if at := attempts[http.StatusForbidden]; len(at) != 1 {
			t.Errorf("the server that refuses was tried at %v", at)
		}
	})
}

func TestAPendingPostIsNotSentOnceItIsDeletedOrItsFollowerIsRemoved(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, kept, removed := m.SignUp(0, "ada"), m.remote("kept.example"), m.remote("removed.example")
		m.followedBy(ada, kept, removed)
		m.web.Serve(kept.Host, nil)
		m.web.Serve(removed.Host, nil)
		regretted := m.Post(0, ada, "regretted")
		m.Post(0, ada, "for all")
		m.create(0, ada, social.NewPost{Text: "for followers", Visibility: social.Followers})
		time.Sleep(5 * time.Second)
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/"+ada.ID+"/followers/"+social.RemoteID(removed.URI), nil, nil)
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+regretted, nil, nil)
		m.web.Serve(kept.Host, kept.Server)
		m.web.Serve(removed.Host, removed.Server)
		m.wantGot("Delete Create Create", kept.Server)
		if got := m.got(removed.Server); got != "Delete Reject" && got != "Reject Delete" { // a failed attempt may have delivered the post
			t.Errorf("the server of the removed follower got %q", got)
		}
	})
}

func TestALateCreateDoesNotReplaceAPendingDelete(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		pending := func() store.Entry {
			var entries []store.Entry
			m.Eventually("a delivery has failed", func() (err error) {
				entries, _, err = m.Nodes[0].Store().ScanIndex(m.T.Context(), store.IndexRange{Family: schema.FamilyActivityDelivery, Limit: 2})
				if err == nil && (len(entries) != 1 || schema.RetryOf(entries[0].Row).Failures == 0) {
					err = fmt.Errorf("the deliveries are %v", entries)
				}
				return err
			})
			return entries[0]
		}
		m.web.Serve(zoe.Host, nil)
		post := m.Post(0, ada, "regretted")
		create := pending()
		m.web.Serve(zoe.Host, zoe.Server)
		m.wantGot("Create", zoe.Server)

		m.web.Serve(zoe.Host, nil)
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+post, nil, nil)
		pending()
		// As from a node that was paused in the post's job, after it had read the post.
		birth, _ := create.Row.Last()
		_, err := m.Nodes[1].Store().Write(m.T.Context(), store.Write{Mutations: []store.Mutation{{Key: create.Key, Op: store.Put, Value: birth.Value}}})
		m.must(err)
		m.web.Serve(zoe.Host, zoe.Server)
		m.wantGot("Create Delete", zoe.Server)
	})
}

func TestADeletionIsSentOnceAndOnlyForAPost(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe, liked := m.SignUp(0, "ada"), m.remote("near.example"), m.remote("liked.example")
		m.deliver(liked, liked.Activity("Create", liked.Note("hello")), 0)
		m.followedBy(ada, zoe)
		theirs := m.postsOf(0, liked)[0].ID
		var posts []string
		for i := range 20 { // at once, so that fan-out often finds the deletion when it processes the creation
			posts = append(posts, m.create(i%5, ada, social.NewPost{Text: "oops"}).ID)
			m.Expect(http.StatusNoContent, i%5, ada, "DELETE", "/v1/posts/"+posts[i], nil, nil)
			m.Expect(http.StatusNoContent, i%5, ada, "PUT", "/v1/posts/"+theirs+"/repost", nil, nil)
			m.Expect(http.StatusNoContent, i%5, ada, "DELETE", "/v1/posts/"+theirs+"/repost", nil, nil)
		}
		m.idle()
		var deleted []string
		for _, d := range slices.Concat(zoe.Inbox(), liked.Inbox()) {
			if d.Activity.Is("Delete") {
				deleted = append(deleted, strings.TrimPrefix(d.Activity.Object.ID, m.note("")))
			}
		}
		if slices.Sort(deleted); !slices.Equal(deleted, slices.Sorted(slices.Values(posts))) {
			t.Errorf("%d Deletes were sent for %d posts:\n%v\n%v", len(deleted), len(posts), deleted, posts)
		}
		for _, e := range mustValue(m.Nodes[0].Store().Scan(consistency.Everyone(m.T.Context()), schema.Of(schema.FamilySent, ada.ID, "", false, 1000))) {
			if sent := mustValue(schema.DecodeDocument[schema.SentActivity](e.Row)); sent.Inbox == "" {
				t.Errorf("the sent activity %s is still kept", e.Key.Sort)
			}
		}

		m.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/posts/"+theirs+"/like", nil, nil)
		m.idle()
		before := []string{m.got(zoe.Server), m.got(liked.Server)}
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/"+ada.ID, textFields{"password": testPassword}, nil)
		m.wantGot(before[0]+" Delete", zoe.Server)
		m.wantGot(before[1]+" Delete", liked.Server)
	})
}

func TestOldPostsAreNotSentAndKeysSurviveARestore(t *testing.T) {
	t.Parallel()
	backup, err := os.Create(filepath.Join(t.TempDir(), "backup"))
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()
	var ada *account
	var key string
	var backedUp time.Time
	layout{Nodes: 2, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		ada = m.SignUp(0, "ada")
		zoe, bob := m.remote("near.example"), m.SignUp(0, "bob")
		m.Post(0, ada, "from before, for @"+zoe.Address)
		m.Post(0, bob, "to be imported, for @"+zoe.Address)
		m.federate()
		m.deliver(zoe, zoe.Activity("Create", zoe.Note("hello")), 0)
		m.followedBy(ada, zoe)
		m.wantGot("", zoe.Server)
		archive := m.Transfer(http.StatusOK, 0, bob, "GET", "/v1/users/"+bob.ID+"/export", nil)
		m.Transfer(http.StatusOK, 0, ada, "POST", "/v1/users/"+ada.ID+"/import", archive.Body.Bytes())
		m.wantGot("Update", zoe.Server) // of the profile
		if m.count(schema.FamilyAuthorPost, ada.ID) != 2 {
			t.Error("the post was not imported")
		}
		m.Post(0, ada, "new")
		m.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/posts/"+m.postsOf(0, zoe)[0].ID+"/like", nil, nil)
		m.wantGot("Update Create Like", zoe.Server)
		m.Add()
		m.Converge()
		m.wantGot("Update Create Like", zoe.Server)
		key = m.publishedKey(0, ada)
		_, err := m.Operator().BackUp(m.T.Context(), backup, client.BackupOptions{}, nil)
		m.must(err)
		backedUp = time.Now()
	})
	sharded.simulateNoMaster(t, func(m noMaster) {
		zoe := m.remote("near.example")
		time.Sleep(time.Until(backedUp) + time.Second) // each simulation starts at the same time
		_, err := m.Operator().RestoreAll(m.T.Context(), backup, false, nil)
		m.must(err)
		if m.idle(); len(zoe.Inbox()) > 0 {
			t.Errorf("the restore has sent %d activities: %s", len(zoe.Inbox()), m.got(zoe.Server))
		}
		if m.publishedKey(2, ada) != key {
			t.Error("the key has changed")
		}
		ada.Seen = ""
		m.Post(0, ada, "after the restore")
		m.wantGot("Create", zoe.Server)
	})
}

func TestActivitiesThatWereDueBeforeARestoreWaitForTheOperator(t *testing.T) {
	t.Parallel()
	backup := mustValue(os.Create(filepath.Join(t.TempDir(), "backup")))
	defer backup.Close()
	var backedUp time.Time
	layout{Nodes: 2, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		zoe.Handle("https://near.example/inbox", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
		m.Post(0, ada, "not sent yet")
		time.Sleep(time.Second)
		mustValue(m.Operator().BackUp(m.T.Context(), backup, client.BackupOptions{}, nil))
		backedUp = time.Now()
	})
	sharded.simulateNoMaster(t, func(m noMaster) {
		zoe, ctx := m.remote("near.example"), m.T.Context()
		time.Sleep(time.Until(backedUp) + time.Minute) // each simulation starts at the same time
		mustValue(m.Operator().RestoreAll(ctx, backup, false, nil))
		time.Sleep(30 * time.Second)
		if held := mustValue(m.Operator().Overdue(ctx)).Items; len(held) != 1 || held[0].Kind != social.OverdueFederation || len(zoe.Inbox()) > 0 {
			t.Fatalf("%+v is held, and %d activities were sent", held, len(zoe.Inbox()))
		}
		mustValue(m.Operator().ReleaseOverdue(ctx, social.OverdueQuery{}))
		m.wantGot("Create", zoe.Server)
	})
}

func TestARestoredAccountKeepsItsKeySendsNoOldPostsAndAsksToFollowAgain(t *testing.T) {
	t.Parallel()
	backup := mustValue(os.Create(filepath.Join(t.TempDir(), "backup")))
	defer backup.Close()
	layout{Nodes: 2, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe, ctx := m.SignUp(0, "ada"), m.remote("near.example"), m.T.Context()
		m.followedBy(ada, zoe)
		m.Post(0, ada, "for @"+zoe.Address)
		m.idle()
		m.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/me/following/"+social.RemoteID(zoe.URI), nil, nil)
		m.wantGot("Create Follow", zoe.Server)
		key := m.publishedKey(0, ada)
		mustValue(m.Operator().BackUp(ctx, backup, client.BackupOptions{}, nil))
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/me", textFields{"password": testPassword}, nil)
		m.idle()
		sent := m.got(zoe.Server)

		done := mustValue(m.Operator().RestoreAccount(ctx, backup, client.AccountChoice{Account: "ada"}))
		m.wantGot(sent+" Follow", zoe.Server)
		if done.Posts != 1 || done.Followers != 0 || done.Requested != 1 || m.publishedKey(1, ada) != key {
			t.Errorf("restored %+v, or the key has changed", done)
		}
	})
}

func TestLocalOnlyPostsAndWhatRefersToThemNeverLeave(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, bob, zoe := m.SignUp(0, "ada"), m.SignUp(0, "bob"), m.remote("near.example")
		m.followedBy(bob, zoe)
		theirs := m.create(0, ada, social.NewPost{Text: "secret", LocalOnly: true}).ID
		own := m.create(0, bob, social.NewPost{Text: "secret, @" + zoe.Address, LocalOnly: true}).ID
		reply := m.create(1, bob, social.NewPost{Text: "a secret reply", ReplyTo: theirs}).ID
		ids := []string{theirs, own, reply, m.create(2, bob, social.NewPost{Text: "a secret quote", Quote: theirs}).ID,
			m.create(3, bob, social.NewPost{Text: "a secret reply to the reply", ReplyTo: reply}).ID}
		m.Expect(http.StatusNoContent, 4, bob, "PUT", "/v1/posts/"+theirs+"/repost", nil, nil)
		m.Expect(http.StatusNoContent, 4, bob, "PUT", "/v1/posts/"+own+"/pin", nil, nil)
		m.Expect(http.StatusOK, 4, bob, "PATCH", "/v1/posts/"+own, map[string]string{"text": "still secret, @" + zoe.Address}, nil)
		m.wantGot("", zoe.Server)
		for _, id := range ids {
			if status, body := m.fetch(0, zoe, m.note(id)); status != http.StatusNotFound {
				t.Errorf("%s is served: %d %s", id, status, body)
			}
		}
		for _, collection := range []string{"/outbox?page=first", "/featured"} {
			status, body := m.fetch(0, zoe, m.actor(bob)+collection)
			if status != http.StatusOK || slices.ContainsFunc(ids, func(id string) bool { return strings.Contains(body, id) }) {
				t.Errorf("%s: %d %s", collection, status, body)
			}
		}
		m.Expect(http.StatusNoContent, 0, bob, "DELETE", "/v1/posts/"+own, nil, nil)
		m.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+theirs, nil, nil)
		m.Post(0, bob, "for everyone")
		m.wantGot("Create", zoe.Server)
	})
}

func TestTheMentionOfAnAccountOnASlowServerIsAddedLater(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, follower, slow, late := m.SignUp(0, "ada"), m.remote("near.example"), m.remote("slow.example"), m.remote("late.example")
		m.followedBy(ada, follower)
		m.web.Serve(late.Host, nil)
		m.web.Serve(slow.Host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			select {
			case <-time.After(time.Second):
				slow.ServeHTTP(w, r)
			case <-r.Context().Done():
			}
		}))
		began := time.Now()
		p := m.create(0, ada, social.NewPost{Text: "@" + slow.Address + " and @" + late.Address})
		if took := time.Since(began); took > 600*time.Millisecond || len(p.Mentions) > 0 {
			t.Errorf("posting took %v, and found %v", took, p.Mentions)
		}
		m.within(time.Second, follower.Server, "Create")
		m.within(10*time.Second, slow.Server, "Create")
		m.web.Serve(late.Host, late.Server)
		m.wantGot("Create", follower.Server, slow.Server, late.Server)
		m.Expect(http.StatusOK, 3, nil, "GET", "/v1/posts/"+p.ID, nil, &p)
		for _, a := range []*fediverse.Account{slow, late} {
			tag := activitypub.Tag{Type: "Mention", Name: "@" + a.Address, Href: a.URI}
			if !slices.ContainsFunc(a.Inbox(), func(d fediverse.Delivery) bool { return slices.Contains(d.Activity.Object.Tags, tag) }) {
				t.Errorf("%s got no Mention tag", a.Host)
			}
			if !slices.Contains(p.Mentions, social.RemoteID(a.URI)) || p.EditedAt != nil {
				t.Errorf("the post mentions %v, and was edited at %v", p.Mentions, p.EditedAt)
			}
		}
	})
}

// Other servers drop an activity whose ID they have seen. After a clock is set back, many writes get the
// same millisecond.
func TestActivitiesHaveDistinctIDsAfterClocksAreSetBack(t *testing.T) {
	t.Parallel()
	layout{Nodes: 1, Copies: 1}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		m.deliver(zoe, zoe.Activity("Create", zoe.Note("hello")), 0)
		m.stores(0, zoe, "hello")
		like, post := "/v1/posts/"+m.postsOf(0, zoe)[0].ID+"/like", "/v1/posts/"+m.Post(0, ada, "first")
		m.idle()
		m.SkipTime(-30 * time.Minute)
		for _, text := range []string{"second", "third"} {
			m.Expect(http.StatusNoContent, 0, ada, "PUT", like, nil, nil)
			m.idle()
			m.Expect(http.StatusNoContent, 0, ada, "DELETE", like, nil, nil)
			m.idle()
			m.Expect(http.StatusOK, 0, ada, "PATCH", post, map[string]string{"text": text}, nil)
			m.idle()
		}
		m.wantGot("Create Like Undo Update Like Undo Update", zoe.Server)
		seen := map[string]bool{}
		for _, d := range zoe.Inbox() {
			if seen[d.Activity.ID] && d.Activity.Type != "Accept" { // that one is repeated
				m.T.Errorf("two activities have the ID %s", d.Activity.ID)
			}
			seen[d.Activity.ID] = true
		}
	})
}

func TestAClockThatIsOffDelaysNoActivity(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		var sent, notes []string
		for _, off := range []time.Duration{-59 * time.Second, 59 * time.Second} { // beyond a minute, the node does not serve
			for i := 1; i < len(m.Nodes); i++ {
				m.Nodes[i].Ahead.Store(int64(off))
				sent, notes = append(sent, "Create"), append(notes, fmt.Sprint(off, " on node ", i))
				m.deliver(zoe, zoe.Activity("Create", zoe.Note(notes[len(notes)-1])), i)
				m.stores(0, zoe, notes...)
				m.web.Serve(zoe.Host, nil)
				m.Post(i, ada, "hello")
				time.Sleep(2 * time.Second)
				if off > 0 { // another node takes over its retries
					m.Crash(i)
				}
				m.web.Serve(zoe.Host, zoe.Server)
				m.within(20*time.Second, zoe.Server, strings.Join(sent, " "))
				if m.Nodes[i].Ahead.Store(0); off > 0 {
					m.idle()
					m.Start(i)
				}
				m.Converge()
			}
		}
	})
}

func TestUnreachableSettingsDoNotSlowPostsWithAQuoteOrAnAddress(t *testing.T) {
	t.Parallel()
	scattered.simulateNoMaster(t, func(m noMaster) {
		owner, other := 1, 2
		if !m.OwnsSlot(owner, schema.User(social.Operators).Slot) {
			owner, other = other, owner
		}
		ada := m.SignUpOwnedBy(other, "ada")
		quoted := m.Post(other, ada, "first")
		m.Net.SetLink(m.Nodes[owner].Name, m.Nodes[other].Name, simnet.Conditions{MinDelay: 400 * time.Millisecond, MaxDelay: 400 * time.Millisecond})
		took := func(n social.NewPost) time.Duration {
			time.Sleep(2 * time.Second) // until the cached settings are stale
			began := time.Now()
			for range 5 {
				m.create(other, ada, n)
			}
			return time.Since(began)
		}
		plain := took(social.NewPost{Text: "plain"})
		for _, n := range []social.NewPost{{Text: "a quote", Quote: quoted}, {Text: "@zoe@near.example"}} {
			if d := took(n); d > plain+10*time.Millisecond {
				t.Errorf("%q took %v, and a plain post %v", n.Text, d, plain)
			}
		}
	})
}
