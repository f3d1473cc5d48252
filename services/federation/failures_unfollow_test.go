package federation_test

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/fediverse"
)

// sentFollow is a member's Follow that the other server has received, but not answered.
type sentFollow struct {
	noMaster
	ada    *account
	zoe    *fediverse.Account
	record store.Mutation // puts the record of the Follow again
	accept store.Mutation // is what an Accept writes
}

func (m noMaster) sendFollow() sentFollow {
	m.T.Helper()
	f := sentFollow{noMaster: m}
	f.ada, f.zoe = m.memberAndRemote()
	f.request("PUT")
	m.wantGot("Follow", f.zoe.Server)
	followed := social.RemoteID(f.zoe.URI)
	sent := schema.Sent(f.ada.ID, schema.SendFollow, followed)
	record, _ := mustValue(m.Nodes[1].Store().GetMany(m.T.Context(), []store.Key{sent}))[0].Last()
	f.record = store.Mutation{Key: sent, Op: store.Put, Value: record.Value}
	f.accept = store.Mutation{Key: schema.Following(f.ada.ID, followed), Op: store.Put}
	return f
}

// request follows or unfollows through node 0.
func (f sentFollow) request(method string) {
	f.T.Helper()
	f.Expect(http.StatusNoContent, 0, f.ada, method, "/v1/users/me/following/"+social.RemoteID(f.zoe.URI), nil, nil)
}

// wantNewFollow waits until no work is left, and returns the ID of the new Follow that the server must have got last.
func (f sentFollow) wantNewFollow() string {
	f.T.Helper()
	f.idle()
	got := f.zoe.Inbox()
	last := got[len(got)-1].Activity
	if last.Type != "Follow" || last.ID == got[0].Activity.ID {
		f.T.Fatalf("got %s, want a new Follow after the Undo", f.got(f.zoe.Server))
	}
	return last.ID
}

func TestAFollowThatOutlivesItsUndoInASplitIsSentAgain(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		f := m.sendFollow()
		m.split()
		f.request("DELETE")
		m.within(time.Minute, f.zoe.Server, "Follow Undo")
		// What the other side's leader writes if it has not seen that the Follow was sent, and then gets the Accept.
		m.write(4, f.record, f.accept)
		m.Net.Heal()
		f.wantNewFollow()
	})
}

func TestAFollowThatOutlivesItsUndoIsSentAgainIfABanOutlastsTheSplit(t *testing.T) {
	t.Parallel()
	layout{Nodes: 2, Copies: 2}.simulateNoMaster(t, func(m noMaster) {
		f := m.sendFollow()
		ring, leader, other := m.Nodes[0].Store().Ring(), 0, 1
		if !m.Nodes[leader].Store().Leads(ring.PartitionOf(f.record.Key.Slot)) {
			leader, other = other, leader
		}
		m.Converge()
		m.Net.Partition([]p2p.NodeID{m.Nodes[leader].Name}, []p2p.NodeID{m.Nodes[other].Name})
		time.Sleep(10 * time.Second)
		following := "/v1/users/me/following/" + social.RemoteID(f.zoe.URI)
		m.Expect(http.StatusNoContent, leader, f.ada, "DELETE", following, nil, nil)
		m.within(time.Minute, f.zoe.Server, "Follow Undo")
		m.write(other, f.record, f.accept)
		m.Net.Heal()
		read := p2p.InCluster("replica/read", ring.Cluster().ID)
		for range 100 { // so that the leader cannot fetch from the other node
			m.Net.Inject(m.Nodes[leader].Name, m.Nodes[other].Name, read, []byte("garbage"))
		}
		time.Sleep(time.Minute) // the ban ends
		f.wantNewFollow()
	})
}

func TestANewRequestCanBeAcceptedAfterTheUndoneOneWasRecordedAgain(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		f := m.sendFollow()
		m.cutOffBystander(f.record.Key.Slot)
		f.request("DELETE")
		m.within(time.Minute, f.zoe.Server, "Follow Undo")
		f.request("PUT")
		m.within(time.Minute, f.zoe.Server, "Follow Undo Follow")
		m.write(0, f.record) // as a former leader does that lacks the unfollow
		m.Net.Heal()

		m.deliver(f.zoe, f.zoe.Activity("Accept", f.wantNewFollow()), 0)
		m.idle()
		if m.count(schema.FamilyFollowing, f.ada.ID) != 1 {
			t.Error("the Accept was ignored")
		}
	})
}

// failingEngine refuses to write anything that contains a text, while one is set.
type failingEngine struct {
	store.Engine
	text *atomic.Pointer[string]
}

func (e failingEngine) Commit(ctx context.Context, b *store.Batch) error {
	text := e.text.Load()
	isRefused := func(op store.BatchOp) bool { return bytes.Contains(slices.Concat(op.Key, op.Value), []byte(*text)) }
	if text != nil && slices.ContainsFunc(b.Ops, isRefused) {
		return store.ErrNoSpace
	}
	return e.Engine.Commit(ctx, b)
}

// withFailingEngines restarts the nodes on engines that refuse the returned text.
func (m noMaster) withFailingEngines() *atomic.Pointer[string] {
	refused, configure := new(atomic.Pointer[string]), m.Configure
	m.Configure = func(cfg *config.Config, deps *node.Deps) {
		configure(cfg, deps)
		deps.Engine = failingEngine{deps.Engine, refused}
	}
	for i := range m.Nodes {
		m.Crash(i)
		m.Start(i)
		m.Converge()
	}
	return refused
}

func TestAFollowThatOutlivesAnInterruptedUndoIsSentAgain(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		refused := m.withFailingEngines()
		f := m.sendFollow()
		refused.Store(&f.record.Key.Sort) // so the job fails after it has sent the Undo
		f.request("DELETE")
		m.within(time.Minute, f.zoe.Server, "Follow Undo")
		m.write(4, f.accept) // as an owner does that lacks the unfollow
		m.Settle()
		refused.Store(nil)
		f.wantNewFollow()
	})
}

func TestAFollowThatWasRecordedButNotQueuedIsSent(t *testing.T) {
	t.Parallel()
	sharded.simulateNoMaster(t, func(m noMaster) {
		refused := m.withFailingEngines()
		f := m.sendFollow()
		f.request("DELETE")
		m.wantGot("Follow Undo", f.zoe.Server)
		refused.Store(new(`{"inbox":"https://near.example/inbox"`)) // the delivery
		m.write(4, f.accept)
		m.Settle()
		refused.Store(nil)
		f.wantNewFollow()
	})
}
