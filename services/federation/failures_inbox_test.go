package federation_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

func TestAnActivityMakesOneRowWhicheverNodesGetIt(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		post := m.Post(0, ada, "a grape")
		repost := zoe.Activity("Announce", m.note(post))
		repost["to"] = activitypub.Public
		for _, a := range []fediverse.Doc{zoe.Activity("Create", zoe.Note("first")), zoe.Activity("Like", m.note(post)), repost} {
			m.deliver(zoe, a, 0, 1, 2, 3, 4)
		}
		m.idle()
		m.Counts(0, nil, post, social.PostCounts{Likes: 1, Reposts: 1})
		if n := m.count(schema.FamilyAuthorPost, social.RemoteID(zoe.URI)); n != 2 {
			t.Errorf("%d rows for a post and a repost", n)
		}

		m.split()
		stranger := m.remote("far.example")
		dated, undated := stranger.Note("dated"), stranger.Note("undated")
		delete(undated, "published")
		undated["attachment"] = []fediverse.Doc{{"type": "Image", "url": "https://far.example/grape.png"}}
		creations := []fediverse.Doc{stranger.Activity("Create", dated), stranger.Activity("Create", undated)}
		for _, i := range []int{1, 4} {
			for _, a := range creations {
				m.deliver(stranger, a, i)
			}
			m.stores(i, stranger, "dated", "undated")
		}
		// The sides have the undated post under different ids. An edit may have gone to the one that is removed.
		undated["content"], undated["updated"] = "edited", time.Now().UTC().Format(time.RFC3339Nano)
		stranger.Publish(undated)
		m.Net.Heal()
		m.idle()
		for i := range m.Nodes {
			m.stores(i, stranger, "dated", "edited")
			var u social.User
			if m.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@"+stranger.Address, nil, &u); u.ID != social.RemoteID(stranger.URI) {
				t.Errorf("node %d has the address for %s", i, u.ID)
			}
		}
		if n := m.count(schema.FamilyAuthorPost, social.RemoteID(stranger.URI)); n != 2 {
			t.Errorf("%d posts are stored, want 2", n)
		}
		for _, p := range m.postsOf(0, stranger) {
			for _, file := range p.Media {
				if _, err := m.Nodes[0].Store().Get(m.T.Context(), schema.File(file.ID)); err != nil {
					t.Errorf("the file of the post that was kept: %v", err)
				}
			}
		}
	})
}

func TestAFollowIsNotRejectedWhileItsOnlyCopyIsUnreachable(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.AllowOneCopy()
		ada, zoe := m.memberAndRemote()
		follower := social.RemoteID(zoe.URI)
		r := m.Nodes[0].Store().Ring()
		owner := r.Owners(r.PartitionOf(schema.User(follower).Slot))[0]
		holder := slices.IndexFunc(m.Nodes, func(n *simcluster.Node) bool { return n.Name == owner })

		// The two writes of the inbox, between which the owner that took the first is cut off.
		for _, n := range m.Nodes {
			m.Net.Partition([]p2p.NodeID{owner}, []p2p.NodeID{n.Name})
		}
		time.Sleep(5 * time.Second)
		m.write(holder, store.Mutation{Key: schema.Following(follower, ada.ID), Op: store.Put})
		follow := schema.ReceivedActivity{ID: zoe.URI + "/follows/1", Type: "Follow", Target: ada.ID}
		m.write(0, store.Mutation{Key: follow.LatestKey(follower), Op: store.Put, Value: schema.Document(follow)},
			schema.FederationJob{Actor: follower, Kind: schema.AnswerFollow, Subject: ada.ID}.Put())
		time.Sleep(time.Minute)
		m.Net.Heal()

		m.wantGot("", zoe.Server)
		if len(zoe.Inbox()) == 0 {
			t.Error("the follow was not accepted")
		}
	})
}

// Fan-out's job has replaced the one that was written with the activity, and has arrived before it.
func TestAFollowIsAcceptedIfItsActivityArrivesAfterItsJob(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		ada, zoe := m.memberAndRemote()
		follower := social.RemoteID(zoe.URI)
		m.cutOffBystander(schema.User(follower).Slot)
		m.write(0, store.Mutation{Key: schema.Following(follower, ada.ID), Op: store.Put})
		time.Sleep(time.Minute)
		follow := schema.ReceivedActivity{ID: zoe.URI + "/follows/1", Type: "Follow", Target: ada.ID}
		m.write(0, follow.Put(follow.LatestKey(follower)))
		m.Net.Heal()

		m.wantGot("", zoe.Server)
		if len(zoe.Inbox()) == 0 {
			t.Error("the follow was not accepted")
		}
	})
}

func TestADeletionOnOneSideOfASplitBeatsACreationOnTheOther(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		for _, sides := range [][2]int{{1, 4}, {4, 1}} {
			creating, deleting := sides[0], sides[1]
			zoe, leaver := m.remote(fmt.Sprint("near", creating, ".example")), m.remote(fmt.Sprint("far", creating, ".example"))
			m.deliver(zoe, zoe.Activity("Create", zoe.Note("kept")), 0)
			m.idle()
			m.split()
			doomed, last := zoe.Note("doomed"), leaver.Note("last words")
			for i, note := range []fediverse.Doc{doomed, last} {
				note["attachment"] = []fediverse.Doc{{"type": "Image", "url": fmt.Sprint("https://files.example/", i)}}
			}
			leaver.Actor["icon"] = fediverse.Doc{"type": "Image", "url": "https://files.example/avatar"}
			leaver.Publish(leaver.Actor)
			m.deliver(zoe, zoe.Activity("Delete", doomed["id"]), deleting)
			m.deliver(zoe, zoe.Activity("Create", doomed), creating)
			m.deliver(leaver, leaver.Activity("Create", leaver.Note("hello")), deleting)
			m.stores(deleting, leaver, "hello")
			m.deliver(leaver, leaver.Activity("Delete", leaver.URI), deleting)
			m.stores(deleting, leaver)
			m.deliver(leaver, leaver.Activity("Create", last), creating) // this side stores the account anew
			m.stores(creating, leaver, "last words")
			m.stores(creating, zoe, "doomed", "kept")
			var u social.User
			m.Expect(http.StatusOK, creating, nil, "GET", "/v1/users/"+social.RemoteID(leaver.URI), nil, &u)
			posts := []social.Post{m.postsOf(creating, zoe)[0], m.postsOf(creating, leaver)[0]}
			files := []string{posts[0].Media[0].ID, posts[1].Media[0].ID, social.MediaOf(u.Avatar)}

			m.Net.Heal()
			m.idle()
			for i := range m.Nodes {
				m.stores(i, zoe, "kept")
			}
			m.NothingRemains(&account{ID: u.ID}, slices.Concat(files, []string{posts[1].ID}))
			m.deliver(zoe, zoe.Activity("Create", doomed), creating)
			m.idle()
			m.stores(0, zoe, "kept")
		}
	})
}

func TestAnAcceptedActivitySurvivesTheDeathOfItsNode(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		zoe := m.remote("near.example")
		var texts []string
		for i := range m.Nodes {
			// The parent is slow, so that the job cannot have finished when the node dies.
			note, parent := zoe.Note(fmt.Sprint("through node ", i)), zoe.NewID()
			zoe.Handle(parent, func(w http.ResponseWriter, r *http.Request) {
				select {
				case <-time.After(time.Second):
					http.NotFound(w, r)
				case <-r.Context().Done():
				}
			})
			note["inReplyTo"], texts = parent, append(texts, fmt.Sprint(note["content"]))
			m.deliver(zoe, zoe.Activity("Create", note), i)
			m.Crash(i)
			m.stores((i+1)%len(m.Nodes), zoe, texts...)
			m.Start(i)
			m.Converge()
		}
	})
}

func TestALikeOfAPostFromTheOtherSideOfASplitCountsOnceItHeals(t *testing.T) {
	t.Parallel()
	layout{Nodes: 3, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.AllowOneCopy()
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[1].Name)
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[2].Name)
		time.Sleep(10 * time.Second)
		post := m.Post(0, ada, "from the smaller side")
		m.deliver(zoe, zoe.Activity("Like", m.note(post)), 1)
		time.Sleep(3 * time.Minute)
		m.Net.Heal()
		m.idle()
		m.Counts(1, nil, post, social.PostCounts{Likes: 1})
	})
}

func TestALikeFromASuspendedDomainKeepsAPostFromAutomaticDeletion(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ctx, ada, zoe := m.T.Context(), m.SignUp(0, "ada"), m.remote("near.example")
		m.Tokens["ada"] = ada.Session.Token
		liked, ignored := m.Post(0, ada, "liked"), m.Post(0, ada, "ignored")
		m.deliver(zoe, zoe.Activity("Like", m.note(liked)), 1)
		m.idle()
		m.SkipTime(48 * time.Hour)
		m.Succeeds(m.Operator().SetDomainRule(ctx, "near.example", social.NewDomainRule{Action: social.DomainSuspend}))
		m.idle()
		m.Counts(1, nil, liked, social.PostCounts{})

		m.Succeeds(m.As("ada", 0).SetAutoDelete(ctx, social.AutoDelete{Days: 1, KeepLikes: 1}))
		time.Sleep(4 * time.Minute)
		m.Refused(404, "")(m.As("ada", 1).GetPost(ctx, ignored))
		m.Succeeds(m.Operator().RemoveDomainRule(ctx, "near.example"))
		m.idle()
		m.Counts(1, nil, liked, social.PostCounts{Likes: 1})
	})
}

func TestANodeThatMissedTheStartOfFederationAsksSendersToRetry(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		zoe := m.remote("near.example")
		m.SignUp(0, "ada") // so that node 0 has read the settings
		for _, n := range m.Nodes[1:] {
			m.Net.Cut(m.Nodes[0].Name, n.Name)
		}
		operator := &account{}
		operator.Session.Token = config.Secret{1}.OperatorToken()
		m.Expect(http.StatusOK, 1, operator, "PATCH", "/v1/moderation/settings", map[string]string{"federation": "open"}, nil)
		m.web.Serve(noMasterDomain, m.Nodes[0].Handler())
		if status, body := zoe.Send(m.T.Context(), noMasterBase+"/ap/inbox", zoe.Activity("Create", zoe.Note("hello"))); status != http.StatusServiceUnavailable {
			t.Errorf("%d %s", status, body)
		}
	})
}

// publishedKey returns the public key of a member on a node, in PEM.
func (m noMaster) publishedKey(i int, who *account) string {
	m.T.Helper()
	var actor struct{ PublicKey struct{ PublicKeyPem string } }
	status, body := m.fetch(i, m.remote("curious.example"), m.actor(who))
	if status != http.StatusOK || json.Unmarshal([]byte(body), &actor) != nil || actor.PublicKey.PublicKeyPem == "" {
		m.T.Fatalf("the actor on node %d: %d %s", i, status, body)
	}
	return actor.PublicKey.PublicKeyPem
}

func TestAllNodesPublishOneKeyAndStoreItEncrypted(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada := m.SignUp(0, "ada")
		m.split()
		key := m.publishedKey(1, ada)
		if m.publishedKey(4, ada) != key {
			t.Fatal("the sides of a split publish different keys")
		}
		m.Net.Heal()
		m.Converge()
		for i := range m.Nodes {
			if m.publishedKey(i, ada) != key {
				t.Errorf("node %d publishes another key", i)
			}
		}
		if _, err := m.Nodes[0].Store().Get(m.T.Context(), schema.SigningKey(ada.ID)); err != nil {
			t.Errorf("the key is not stored: %v", err)
		}
		// Every encoding of a private key has its modulus, which is also the middle of the public key.
		block, _ := pem.Decode([]byte(key))
		_, err := x509.ParsePKIXPublicKey(block.Bytes)
		m.must(err)
		if found := m.Remains([]string{string(block.Bytes[100:132]), "PRIVATE KEY"}); len(found) > 0 {
			t.Errorf("the key is stored in clear: %v", found)
		}
	})
}

func TestRemoteAccountsGetNoHomeEntriesOrNotifications(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		id := social.RemoteID(zoe.URI)
		m.Post(0, ada, "before the follow")
		m.deliver(zoe, zoe.Activity("Create", zoe.Note("hello")), 0)
		m.followedBy(ada, zoe)
		theirs := m.postsOf(0, zoe)[0].ID
		m.create(0, ada, social.NewPost{Text: "@" + zoe.Address, ReplyTo: theirs})
		m.create(0, ada, social.NewPost{Text: "psst", Visibility: social.Direct, To: []string{id}})
		m.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/posts/"+theirs+"/like", nil, nil)
		m.wantGot("Create Create Like", zoe.Server)
		for _, f := range []store.Family{schema.FamilyDirect, schema.FamilyNotification} {
			if n := m.count(f, id); n > 0 {
				t.Errorf("the remote account has %d rows of %s", n, schema.KindOf(f).Name)
			}
		}
	})
}

func TestAMemberIsNotDeniedByANodeThatIsCutOff(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		zoe := m.remote("near.example")
		m.Converge()
		var others []p2p.NodeID
		for _, n := range m.Nodes[:4] {
			others = append(others, n.Name)
		}
		m.Net.Partition(others, []p2p.NodeID{m.Nodes[4].Name})
		time.Sleep(10 * time.Second)
		for i := range 12 {
			who := m.SignUp(0, fmt.Sprint("ada", i))
			if status, body := m.fetch(4, zoe, m.actor(who)); status != http.StatusServiceUnavailable {
				m.T.Errorf("the node answers %d %s", status, body)
			}
		}
	})
}

func TestARepeatedActivityIsNotAcceptedWhileItsFirstAttemptIsOnOneDisk(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		_, zoe := m.memberAndRemote()
		time.Sleep(time.Minute) // until the cluster is steady, and activities are applied at once
		r := m.Nodes[0].Store().Ring()
		owner := r.Owners(r.PartitionOf(schema.User(social.RemoteID(zoe.URI)).Slot))[0]
		leader := slices.IndexFunc(m.Nodes, func(n *simcluster.Node) bool { return n.Name == owner })
		m.deliver(zoe, zoe.Activity("Create", zoe.Note("to fill the caches")), leader)
		m.idle()

		slowOthers := func(by time.Duration) {
			for _, n := range slices.Delete(slices.Clone(m.Nodes), leader, leader+1) {
				n.DB.Slow(by)
			}
		}
		slowOthers(2 * time.Minute)
		defer slowOthers(0)
		create := zoe.Activity("Create", zoe.Note("twice"))
		for attempt := range 2 {
			status, _ := zoe.Send(m.T.Context(), noMasterBase+"/ap/inbox", create)
			if status != http.StatusServiceUnavailable {
				t.Errorf("attempt %d: %d", attempt+1, status)
			}
			m.Settle() // its job finds the post
		}
	})
}
