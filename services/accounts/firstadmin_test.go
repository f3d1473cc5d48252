package accounts_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func signUpInvited(s *simcluster.Simulation, at int, name, code string) (client.SignedUp, error) {
	return s.As(simcluster.Visitor, at).SignUp(s.T.Context(), client.SignUp{Username: name, Password: simcluster.Password, Invite: code})
}

func TestTheLinksOfANewCommunityMakeExactlyOneAdmin(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ctx := s.T.Context()
		var codes []string
		for _, n := range s.Nodes {
			time.Sleep(time.Second)
			codes = append(codes, n.FirstAdminCode(ctx))
		}
		s.Join("stranger")
		s.Equal("", s.Nodes[0].FirstAdminCode(ctx))
		s.Refused(http.StatusConflict, "")(signUpInvited(s, 0, "stranger", codes[0]))
		s.Refused(http.StatusForbidden, "invalid")(signUpInvited(s, 0, "forger", codes[0][:19]+codes[1][19:]))
		s.Succeeds(s.Operator().ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpClosed)}))

		admins := make(chan string, len(codes))
		var all sync.WaitGroup
		for i, code := range codes {
			all.Go(func() {
				if made, err := signUpInvited(s, i, fmt.Sprint("ada", i), code); err == nil {
					admins <- made.Session.Token
				}
			})
		}
		if all.Wait(); len(admins) != 1 {
			s.T.Fatalf("%d have signed up", len(admins))
		}
		s.Tokens["ada"] = <-admins
		s.Succeeds(s.As("ada", 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpOpen)}))
	})
}

func TestTheFirstAdminsLinkEnds(t *testing.T) {
	t.Parallel()
	for when, end := range map[string]func(*simcluster.Simulation){
		"after a week": func(s *simcluster.Simulation) { s.SkipTime(8 * 24 * time.Hour) },
		"with a restore": func(s *simcluster.Simulation) {
			s.Transfer(http.StatusOK, 0, simcluster.TheOperator(), "POST", "/v1/cluster/restore?only=finished", []byte{0})
		},
		"with another admin": func(s *simcluster.Simulation) {
			s.Succeeds(s.Operator().SetRole(s.T.Context(), s.SignUp(0, "bob").ID, social.RoleAdmin))
		},
	} {
		t.Run(when, func(t *testing.T) {
			simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
				code := s.Nodes[0].FirstAdminCode(s.T.Context())
				end(s)
				s.Refused(http.StatusForbidden, "used up or expired")(signUpInvited(s, 0, "ada", code))
			})
		})
	}
}
