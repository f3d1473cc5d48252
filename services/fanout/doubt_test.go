package fanout_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestALikeOutlastsASplitThatLeavesItsPostOnHintHolders(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Join("ann")
		ctx, owners := s.T.Context(), s.OwnersOf("ann")
		ann := testenv.Must(s.As("ann", 0).Account(ctx, "me")).ID
		template := schema.Post(s.PostText("ann", owners[0], "hello"))
		var owning, holding []p2p.NodeID
		var holder int
		for i, n := range s.Nodes {
			if slices.Contains(owners, i) {
				owning = append(owning, n.Name)
			} else {
				holding, holder = append(holding, n.Name), i
			}
		}
		s.Net.Partition(owning, holding)
		s.Settle()

		rows, post := s.Nodes[owners[0]].Store(), social.NewID(uint16(template.Slot), time.Now())
		put := func(k store.Key, value []byte) store.Write {
			return store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Put, Value: value}}}
		}
		text := testenv.Must(rows.Get(ctx, template)).Births[0].Value
		s.Succeeds(s.Nodes[holder].Store().Write(ctx, put(schema.Post(post), text)))
		s.Succeeds(rows.Write(ctx, put(schema.Liked(ann, post), nil)))
		time.Sleep(rules.MaxPostponement + time.Minute)
		s.Equal("0", s.Nodes[owners[0]].Fanout().Pending())

		s.Net.Heal()
		s.Eventually("fan-out has ended", func() error {
			if slices.ContainsFunc(s.Nodes, func(n *simcluster.Node) bool { return !n.Fanout().Idle() }) {
				return errors.New("a node has work left")
			}
			return nil
		})
		s.Counts(holder, nil, post, social.PostCounts{Likes: 1})
	})
}
