package federation_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/simcluster"
)

// These tests are about the time between an activity's response and the rows that are derived from it.

// windows is a cluster in which the background writes that a node sends to others can be held back.
type windows struct {
	noMaster
	held  *atomic.Int32 // that node, or 0, which sends none
	hosts *int
	deaf  *atomic.Bool // no node receives gossip
}

type deafBroadcaster struct {
	p2p.Broadcaster
	isDeaf *atomic.Bool
}

func (b deafBroadcaster) Join(topic string, receive func(p2p.NodeID, []byte)) (p2p.Topic, error) {
	return b.Broadcaster.Join(topic, func(from p2p.NodeID, message []byte) {
		if !b.isDeaf.Load() {
			receive(from, message)
		}
	})
}

type holdingTransport struct {
	p2p.Transport
	isHeld func() bool
}

func (t holdingTransport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	for strings.Contains(protocol, "/writes") && t.isHeld() {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return t.Transport.Call(ctx, to, protocol, request)
}

func simulateWindows(t *testing.T, test func(windows)) {
	t.Parallel()
	fediverse.Key()
	synctest.Test(t, func(t *testing.T) {
		w := windows{noMaster{sharded.open(t), new(fediverse.Network)}, new(atomic.Int32), new(int), new(atomic.Bool)}
		var nodes int32
		w.Configure = func(cfg *config.Config, deps *node.Deps) {
			i := nodes
			nodes++
			cfg.PublicURL, deps.Servers = noMasterBase, w.web
			deps.Transport = holdingTransport{deps.Transport, func() bool { return i > 0 && w.held.Load() == i }}
			deps.Broadcaster = deafBroadcaster{deps.Broadcaster, w.deaf}
		}
		w.Run(func() {
			w.federate()
			test(w)
		})
	})
}

func (w windows) leaderOf(a *fediverse.Account) int {
	r := w.Nodes[0].Store().Ring()
	leader := r.Owners(r.PartitionOf(schema.User(idOf(a)).Slot))[0]
	return slices.IndexFunc(w.Nodes, func(n *simcluster.Node) bool { return n.Name == leader })
}

// stranger returns a stored account on a new server, once the cluster is steady. Its leader owns none of some slots.
func (w windows) stranger(apartFrom ...store.Slot) *fediverse.Account {
	for range 500 {
		*w.hosts++
		a := w.remote(fmt.Sprintf("s%d.example", *w.hosts))
		if !slices.ContainsFunc(apartFrom, func(s store.Slot) bool { return w.OwnsSlot(w.leaderOf(a), s) }) {
			w.deliver(a, a.Activity("Update", a.Actor), 0)
			w.Settle()
			w.idle()
			return a
		}
	}
	panic("every leader owns one of the slots")
}

// member returns a new member for whom there is a stranger: the leader of some partition does not own its slot.
func (w windows) member() *account {
	r := w.Nodes[0].Store().Ring()
	for i := range 50 {
		who := w.SignUp(0, fmt.Sprint("ada", i))
		for p := range store.Partition(r.Partitions()) {
			if !r.Owns(r.Owners(p)[0], r.PartitionOf(schema.User(who.ID).Slot)) {
				return who
			}
		}
	}
	panic("every leader owns every member")
}

// reaction returns a Like, an Announce or the Create of a reply.
func reaction(a *fediverse.Account, kind string, uri any) fediverse.Doc {
	if kind == "Create" {
		return a.Activity(kind, inboundWith(a.Note("indeed"), "inReplyTo", uri))
	}
	return inboundWith(a.Activity(kind, uri), "to", activitypub.Public)
}

var reactions = []string{"Like", "Announce", "Create"}

func (w windows) indexed(uri string) int {
	return mustValue(w.Nodes[0].Store().Count(w.T.Context(), schema.AliasesOf(uri, 10)))
}

func TestAPostIsFoundByItsURIAsSoonAsItIsAccepted(t *testing.T) {
	simulateWindows(t, func(w windows) {
		zoe, fan := w.stranger(), w.stranger()
		neighbour := zoe.NewAccount("neighbour")
		w.deliver(neighbour, neighbour.Activity("Update", neighbour.Actor), 0)
		for uri, indexRows := range map[string]int{zoe.NewStatusID(): 0, zoe.NewID(): 1} {
			w.idle()
			w.held.Store(int32(w.leaderOf(zoe)))
			w.deliver(zoe, zoe.Activity("Create", inboundWith(zoe.Note("fresh"), "id", uri)), 0)
			for _, kind := range reactions {
				w.deliver(fan, reaction(fan, kind, uri), 0)
			}
			w.deliver(neighbour, neighbour.Activity("Create", inboundWith(neighbour.Note("claimed"), "id", uri)), 0)
			w.held.Store(0)

			w.Settle() // until the review is done
			w.Counts(0, nil, w.postsOf(0, zoe)[0].ID, social.PostCounts{Likes: 1, Reposts: 1, Replies: 1})
			w.stores(0, neighbour)
			w.Equal(fmt.Sprint(0, indexRows), inboundFetches(zoe, uri), w.indexed(uri))
		}
	})
}

func TestAReplyIsJoinedWithAParentThatArrivesAtTheSameTimeOrLater(t *testing.T) {
	simulateWindows(t, func(w windows) {
		zoe, fan := w.stranger(), w.stranger()
		for _, newID := range []func() string{zoe.NewStatusID, zoe.NewID} {
			for _, delay := range []time.Duration{0, 5 * time.Millisecond, 15 * time.Millisecond, time.Minute} {
				parent := inboundWith(zoe.Note("parent"), "id", newID())
				w.deliver(fan, reaction(fan, "Create", parent["id"]), 0)
				time.Sleep(delay)
				w.deliver(zoe, zoe.Activity("Create", parent), 0)
				w.idle()
				w.Counts(0, nil, w.postsOf(0, zoe)[0].ID, social.PostCounts{Replies: 1})
			}
		}
	})
}

func TestAServerHearsOfAChangeThatComesJustAfterItsReaction(t *testing.T) {
	simulateWindows(t, func(w windows) {
		ada := w.member()
		// after makes a change while a reaction's reader is not listed yet, and for a while afterwards.
		after := func(kind string, hold time.Duration, want string, change func(post string, leader int)) {
			w.T.Helper()
			fan, post := w.stranger(schema.User(ada.ID).Slot), w.Post(0, ada, "a grape")
			w.held.Store(int32(w.leaderOf(fan)))
			w.deliver(fan, reaction(fan, kind, w.note(post)), 0)
			w.Equal("0", w.count(schema.FamilyRemoteReader, post))
			change(post, w.leaderOf(fan))
			time.Sleep(hold)
			w.held.Store(0)
			w.Settle()
			w.idle()
			w.Equal(fmt.Sprint(kind, " ", []string{want}), kind, slices.Compact(strings.Fields(w.got(fan.Server))))
		}
		remove := func(post string, _ int) {
			w.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+post, nil, nil)
		}
		for _, kind := range reactions {
			after(kind, 0, "Delete", remove)
			after(kind, 4*time.Second, "Delete", remove) // the post's marker is gone by then
		}
		after("Like", time.Second, "Update", func(post string, _ int) {
			w.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/posts/"+post, textFields{"text": "a raisin"}, nil)
		})
		after("Like", time.Second, "Update", func(string, int) {
			w.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]bool{"unindexed": true}, nil)
		})
		after("Like", time.Second, "Delete", func(post string, leader int) {
			remove(post, leader)
			w.Crash(leader)
		})
	})
}

func TestAServerHearsOfAnEditBetweenTwoOfItsReactions(t *testing.T) {
	simulateWindows(t, func(w windows) {
		ada := w.member()
		for _, kinds := range [][2]string{{"Like", "Announce"}, {"Create", "Create"}} {
			fan, post := w.stranger(schema.User(ada.ID).Slot), w.Post(0, ada, "a grape")
			w.held.Store(int32(w.leaderOf(fan)))
			w.deliver(fan, reaction(fan, "Like", w.note(w.Post(0, ada, "a vine"))), 0) // the others queue behind it
			time.Sleep(100 * time.Millisecond)
			w.deliver(fan, reaction(fan, kinds[0], w.note(post)), 0)
			w.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/posts/"+post, textFields{"text": "a raisin"}, nil)
			time.Sleep(1500 * time.Millisecond)
			w.deliver(fan, reaction(fan, kinds[1], w.note(post)), 0)
			w.Equal("0", w.count(schema.FamilyRemoteReader, post))
			w.held.Store(0)
			w.Settle()
			w.idle()
			w.Equal(fmt.Sprint(kinds, []string{"Update"}), kinds, slices.Compact(strings.Fields(w.got(fan.Server))))
			reader := mustValue(w.Nodes[0].Store().Get(w.T.Context(), schema.RemoteReader(post, idOf(fan))))
			w.Equal("1", len(reader.Births))
		}
	})
}

func TestAReaderIsListedOnceHoweverOftenItReacts(t *testing.T) {
	simulateWindows(t, func(w windows) {
		ada := w.member()
		fan, post := w.stranger(), w.Post(0, ada, "a grape")
		for _, kind := range slices.Concat(reactions, reactions) {
			w.deliver(fan, reaction(fan, kind, w.note(post)), 0)
			w.idle()
		}
		w.Counts(0, nil, post, social.PostCounts{Likes: 1, Reposts: 1, Replies: 2})
		reader := mustValue(w.Nodes[0].Store().Get(w.T.Context(), schema.RemoteReader(post, idOf(fan))))
		w.Equal("1", len(reader.Births))
		w.wantGot("", fan.Server)
	})
}

func TestAReplyThatGoesToNoOtherServerNeedsNoSecondWrite(t *testing.T) {
	simulateWindows(t, func(w windows) {
		fan, post := w.stranger(), w.Post(0, w.member(), "a grape")
		before := w.count(schema.FamilyReceived, idOf(fan))
		w.deliver(fan, reaction(fan, "Create", w.note(post)), 0)
		w.idle()
		w.Equal("1", w.count(schema.FamilyReceived, idOf(fan))-before) // the row that lists it as a reader
	})
}

func TestAServerHearsThatAnAccountIsDeletedJustAfterItsLike(t *testing.T) {
	simulateWindows(t, func(w windows) {
		ada := w.member()
		fan, post := w.stranger(schema.User(ada.ID).Slot), w.Post(0, ada, "a grape")
		w.held.Store(int32(w.leaderOf(fan)))
		w.deliver(fan, reaction(fan, "Like", w.note(post)), 0)
		w.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/me", textFields{"password": simcluster.Password}, nil)
		time.Sleep(time.Second)
		w.held.Store(0)
		w.Settle()
		w.wantGot("Delete", fan.Server)
		for _, d := range fan.Inbox() {
			w.Equal(w.actor(ada), d.Activity.Object.Ref())
		}
	})
}

func TestAnUndoEndsALikeWhicheverOfThemReachesALeaderThatIsCutOff(t *testing.T) {
	simulateWindows(t, func(w windows) {
		w.AllowOneCopy()
		ada := w.member()
		for _, noticed := range []time.Duration{0, 10 * time.Second} {
			for first := range 2 {
				fan, post := w.stranger(), w.Post(0, ada, "a grape")
				leader, like := w.leaderOf(fan), fan.Activity("Like", w.note(post))
				both := []fediverse.Doc{like, fan.Activity("Undo", like)}
				w.fetch(leader, fan, w.note(post)) // so that it has the post in its cache
				for i, n := range w.Nodes {
					if i != leader {
						w.Net.Cut(w.Nodes[leader].Name, n.Name)
					}
				}
				time.Sleep(noticed)
				w.deliver(fan, both[first], leader)
				w.deliver(fan, both[1-first], 0)
				time.Sleep(30 * time.Second)
				w.Net.Heal()
				time.Sleep(time.Minute)
				w.idle()
				w.Counts(0, nil, post, social.PostCounts{})
			}
		}
	})
}

func TestAReplyThatAnEarlierReleaseListedIsJoinedWithItsParent(t *testing.T) {
	simulateWindows(t, func(w windows) {
		ctx, zoe, fan := w.T.Context(), w.stranger(), w.stranger()
		uri := zoe.NewStatusID()
		w.deliver(fan, reaction(fan, "Create", uri), 0)
		w.idle()
		then := schema.AwaitedByHash(idOf(fan), uri)
		for _, m := range []store.Mutation{
			{Key: schema.Awaited(idOf(fan), uri), Op: store.Remove},
			schema.AddBirth(then, []byte(w.postsOf(0, fan)[0].ID)),
		} {
			w.Succeeds(w.Nodes[0].Store().Write(ctx, store.Write{Mutations: []store.Mutation{m}}))
		}
		w.Settle()
		w.Equal("1", w.indexed("replies to "+uri))

		parent := inboundWith(zoe.Note("late"), "id", uri)
		beforeUpgrade := time.Now().Add(-24 * time.Hour).UTC().Format(time.RFC3339)
		w.deliver(zoe, zoe.Activity("Create", inboundWith(parent, "published", beforeUpgrade)), 0)
		w.idle()
		w.Counts(0, nil, w.postsOf(0, zoe)[0].ID, social.PostCounts{Replies: 1})
	})
}

func TestNoNodeAcceptsAReplacedKeyFromItsCache(t *testing.T) {
	simulateWindows(t, func(w windows) {
		old := w.stranger()
		for i := range w.Nodes {
			w.deliver(old, old.Activity("Create", old.Note("with the first key")), i)
		}
		w.deaf.Store(true)
		next := withNewKey(old)
		w.deliver(next, next.Activity("Create", next.Note("with the second key")), w.leaderOf(old))
		for i, n := range w.Nodes {
			w.web.Serve(noMasterDomain, n.Handler())
			status, _ := old.Send(w.T.Context(), noMasterBase+"/ap/inbox", old.Activity("Create", old.Note("stolen")))
			w.Equal(fmt.Sprint(i, http.StatusUnauthorized), i, status)
		}
	})
}
