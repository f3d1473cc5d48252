package model_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/model"
	"grapevine/testnet/internal/nodetest"
	"grapevine/testnet/testenv"
)

// play runs a test with a player on n nodes in virtual time.
func play(t *testing.T, n int, seed uint64, test func(t *testing.T, c *nodetest.Cluster, p *model.Player, nodes *loadgen.Nodes)) {
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.New(t, seed)
		defer c.Close()
		nodes := c.Connect(n)
		p := model.NewPlayer(nodes, rand.New(rand.NewPCG(seed, 1)))
		p.Moderate(config.Secret{1}.OperatorToken())
		test(t, c, p, nodes)
		t.Logf("%d acts, %d of them refused", p.Actions, p.Refused)
	})
}

// agree waits until every node gives every answer of the model.
func agree(t *testing.T, p *model.Player, nodes *loadgen.Nodes) {
	t.Helper()
	for _, n := range nodes.All() {
		var err error
		for range 60 {
			if _, err = p.Compare(t.Context(), n, model.Sample{Viewers: 3}); err == nil {
				break
			}
			time.Sleep(time.Second)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestClusterMatchesModel(t *testing.T) {
	for _, n := range []int{1, 3, 5} {
		for seed := range testenv.Seeds(uint64(6)) { // at least one for each push limit
			t.Run(fmt.Sprintf("%d-nodes-seed-%d", n, seed), func(t *testing.T) {
				t.Parallel()
				play(t, n, seed, func(t *testing.T, _ *nodetest.Cluster, p *model.Player, nodes *loadgen.Nodes) {
					ctx := t.Context()
					must(t, p.SignUp(ctx, 8))
					must(t, p.Play(ctx, 250))
					agree(t, p, nodes)
					must(t, p.DeleteUsers(ctx, 2))
					must(t, p.Play(ctx, 50))
					agree(t, p, nodes)
				})
			})
		}
	}
}

func TestClusterMatchesModelAfterNodeIsKilled(t *testing.T) {
	for seed := range testenv.Seeds(uint64(8)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			play(t, 3, seed, func(t *testing.T, c *nodetest.Cluster, p *model.Player, nodes *loadgen.Nodes) {
				ctx := t.Context()
				must(t, p.SignUp(ctx, 8))
				must(t, p.Play(ctx, 100))
				c.Crash(3)
				must(t, p.Play(ctx, 100))
				c.Start(3)
				must(t, p.Play(ctx, 50))
				agree(t, p, nodes)
			})
		})
	}
}
