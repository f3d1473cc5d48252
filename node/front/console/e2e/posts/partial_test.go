//go:build full

package posts_test

import (
	"fmt"
	"testing"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/testnet/browsertest"
)

func TestHomeSaysWhatASplitHidesAndFillsItIn(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 2, func(v *browsertest.Cluster) { v.Copies = 1 })
	s, names := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: v}, 0
	joinOn := func(node p2p.NodeID) *browsertest.Account {
		for {
			names++
			a, ring := s.Join(t, fmt.Sprint("member", names)), v.Nodes[0].Store().Ring()
			if ring.Owns(node, ring.PartitionOf(schema.User(a.ID).Slot)) {
				return a
			}
		}
	}
	ada, far := joinOn("node-a"), joinOn("node-b")
	ada.Follow(far)
	ada.Post("first")
	far.Post("second")
	ada.Post("third")
	const texts = `[...document.querySelectorAll('.post .text')].map(n => n.textContent).join()`
	p := s.Page(ada, "/")
	p.Until(texts + ` === 'third,second,first'`)

	v.Net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b"})
	p.Refreshed(`!!document.querySelector('#partial')`)
	p.Until(texts + ` === 'third,second,first'`) // what is unreachable is not deleted
	p.Reload()
	p.Until(texts + ` === 'third,first'`)
	p.Shows("#partial", "cannot be reached")

	v.Net.Heal()
	p.Refreshed(`!document.querySelector('#partial') && ` + texts + `.includes('second')`)
}
