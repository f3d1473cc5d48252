package routing_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

// roster is a fixed list of members.
type roster struct {
	members
	list []p2p.Member
}

type members = p2p.Members // the interface has a method with the same name

func (r roster) Members() []p2p.Member { return r.list }

func TestAccountsSpreadOverLivingOwnersAndUnsettleOnlyWhenTheseChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(simnet.Options{})
		defer net.Close()
		view := ring.NewView(ring.Cluster{ID: "test", PartitionBits: 8, Copies: 3})
		var all roster
		for i := range 7 {
			id := p2p.NodeID(fmt.Sprint("n", i))
			all.list = append(all.list, p2p.Member{ID: id, Alive: i != 5})
			view.Set(ring.Member{Node: id, Replica: causal.Replica(i + 1), State: ring.Active, Weight: 100, Epoch: 1})
		}
		before := ring.New(view)
		view.Set(ring.Member{Node: "n6", Replica: 7, State: ring.Gone, Epoch: 1})
		current, after := before, ring.New(view)
		homes := routing.NewHomes(routing.HomesConfig{Transport: net.Join("n0", p2p.Addrs{}).Transport(), Members: all, Ring: func() *ring.Ring { return current }})
		time.Sleep(routing.SettleTime)

		const accounts = 5000
		current = after
		served := map[p2p.NodeID]int{}
		for i := range accounts {
			slot := uint16(i * 13)
			order, _, settled := homes.Of(social.NewID(slot, time.Now()))
			p := after.PartitionOf(store.Slot(slot))
			if !after.Owns(order[0], p) || slices.Contains(order, "n5") || settled == before.Owns("n6", p) {
				t.Fatalf("partition %d of %v, formerly %v: %v, settled %v", p, after.Owners(p), before.Owners(p), order, settled)
			}
			served[order[0]]++
		}
		for node, n := range served {
			if len(served) != 5 || n < accounts/5*3/4 || n > accounts/5*5/4 {
				t.Errorf("%s is the home of %d of %d accounts", node, n, accounts)
			}
		}
	})
}
