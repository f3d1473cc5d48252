package e2e_test

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestFiltersApplyOnANodeThatRestartsWhileTheirOwnersAreDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, dir := simcluster.Sharded.Open(t, simcluster.LAN, nil), t.TempDir()
		s.Configure = func(_ *config.Config, deps *node.Deps) {
			deps.RulesFile = filepath.Join(dir, string(deps.Transport.Self()))
		}
		s.RunTest(func(w *simcluster.Simulation) {
			filter := social.NewFilter{Phrase: "cheap pills", Action: "block"}
			testenv.Must(w.Operator().AddFilter(t.Context(), filter))
			time.Sleep(2 * time.Minute) // an idle node reads the rules every minute

			ring := w.Nodes[0].Store().Ring()
			owners := ring.Owners(ring.PartitionOf(schema.User(social.Operators).Slot))
			survives := func(n *simcluster.Node) bool { return !slices.Contains(owners, n.Name) }
			ada := w.SignUpOwnedBy(1+slices.IndexFunc(w.Nodes[1:], survives), "ada")
			w.Tokens["ada"] = ada.Session.Token
			w.Converge()
			for i, n := range w.Nodes {
				if !survives(n) {
					w.Crash(i)
				}
			}
			w.Crash(0)
			w.Start(0)
			time.Sleep(5 * time.Second)

			post := func(text string) error {
				_, err := w.As("ada", 0).Post(t.Context(), client.NewPost{Text: text, Visibility: social.Public})
				return err
			}
			w.Succeeds(post("good morning"))
			if err := post("buy cheap pills"); client.StatusOf(err) != http.StatusUnprocessableEntity {
				t.Errorf("a post with a filtered phrase got %v, want 422", err)
			}
		})
	})
}
