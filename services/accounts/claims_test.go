package accounts_test

import (
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAClaimWithoutAnAccountCostsNobodyTheirName(t *testing.T) {
	for name, away := range map[string]time.Duration{"back at once": 0, "back later": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
				ctx := w.T.Context()
				// Node 0 crashes during a sign-up, when only its own disk has the claim.
				w.Split()
				unborn := social.NewID(1, time.Now())
				claim := store.Mutation{Key: schema.Name("eve"), Op: store.Put, Value: []byte(unborn)}
				alone := store.WithRequest(ctx, &store.Request{Durability: 1})
				w.Succeeds(w.Nodes[0].Store().Write(alone, store.Write{Mutations: []store.Mutation{claim}}))
				w.Crash(0)
				w.Net.Heal()
				eve := w.SignUp(1, "eve")
				time.Sleep(away)
				w.Start(0)

				for range 8 {
					w.Settle()
					for node := range w.Nodes {
						w.Equal(eve.ID, testenv.Must(w.As(simcluster.Visitor, node).Account(ctx, "@eve")).ID)
					}
				}
				w.Equal("1", len(testenv.Must(w.Nodes[0].Store().Get(ctx, claim.Key)).Births))
			})
		})
	}
}
