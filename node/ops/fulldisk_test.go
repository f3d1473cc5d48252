package ops_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestFullDisksRefuseNewDataButNotLogInsOrDeletions(t *testing.T) {
	for _, layout := range []simcluster.Layout{{Nodes: 1}, simcluster.Sharded} {
		t.Run(fmt.Sprint(layout.Nodes, " nodes"), func(t *testing.T) {
			layout.WithCommunity(t, func(s *simcluster.Simulation) {
				s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.PublicURL = "https://social.example.org" }
				for i := range s.Nodes {
					s.Crash(i)
					s.Start(i)
					s.Converge()
				}
				s.Succeeds(s.Operator().ChangeSettings(s.T.Context(), social.SettingsPatch{Federation: new(social.FederationOpen)}))
				eve, ian := s.SignUp(0, "eve"), s.SignUp(0, "ian")
				short, liked, spam := s.Post(0, eve, "x"), s.Post(0, eve, "#tea for @ian"), s.Post(0, ian, "y")
				s.Succeeds(s.As("ada", 0).Like(s.T.Context(), liked))
				report := testenv.Must(s.As("bob", 0).Report(s.T.Context(), social.NewReport{Post: spam, Reason: "spam"}))
				s.Settle()
				for _, n := range s.Nodes {
					n.DB.FillToReserve(true)
				}
				s.Expect(http.StatusInsufficientStorage, 0, eve, "POST", "/v1/posts", client.NewPost{Text: "more"}, nil)
				s.Expect(http.StatusInsufficientStorage, 0, eve, "PUT", "/v1/posts/"+spam+"/like", nil, nil)
				if _, status := s.LogIn(0, "eve", simcluster.Password); status >= 300 {
					t.Errorf("logging in: %d", status)
				}
				s.Expect(http.StatusNoContent, 0, eve, "DELETE", "/v1/posts/"+short, nil, nil)
				s.Moderate(0, social.NewAction{Action: social.ActRemove, Report: report.ID})
				s.Moderate(0, social.NewAction{Action: social.ActSuspend, User: ian.ID})
				s.Succeeds(s.Operator().ChangeSettings(s.T.Context(), social.SettingsPatch{RemoteDays: new(7)}))
				s.Expect(http.StatusNoContent, 0, eve, "DELETE", "/v1/users/me", simcluster.Proof, nil)
				s.NothingRemains(eve, []string{short, liked})
				s.Converge()
			})
		})
	}
}

func TestTwoFullNodesThatHaveFallenBehindBothShedDataToANewNode(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		for i := range 60 {
			if i == 30 {
				s.Settle()
				s.Nodes[1].DB.FillToReserve(true)
				s.Nodes[2].DB.FillToReserve(true)
			}
			_, row := simcluster.UserRow(i * 1103)
			s.Succeeds(s.Nodes[0].Store().Write(s.T.Context(), store.Write{Mutations: []store.Mutation{row}}))
		}
		s.Add()
		s.Eventually("the new node is active, and the full ones have dropped what moved", func() error {
			for _, i := range []int{1, 2} {
				h, err := s.As(simcluster.Operator, i).Health(s.T.Context())
				if err != nil || !s.Nodes[3].Active() || h.Partitions.Owned == 8 || h.Kept.Moved > 0 {
					return errors.Join(err, fmt.Errorf("node %d: %+v, %+v", i, h.Partitions, h.Kept))
				}
			}
			return nil
		})
	})
}
