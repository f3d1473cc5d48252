package accounts_test

import (
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestFeaturedHashtagsAndPrivacySettingsOfBothSidesOfASplitAreKept(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada := s.SignUp(0, "ada")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/featured-tags/old", nil, nil)
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		device := &simcluster.Account{Session: ada.Session}
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/featured-tags/Tea", nil, nil)
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/featured-tags/old", nil, nil)
		s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", social.UserPatch{PrivateFollows: new(true)}, nil)
		s.Expect(http.StatusNoContent, 2, device, "PUT", "/v1/featured-tags/art", nil, nil)
		s.Expect(http.StatusOK, 2, device, "PATCH", "/v1/users/me", social.UserPatch{Unindexed: new(true)}, nil)
		s.Post(2, device, "more #tea")
		s.Net.Heal()
		s.Converge()
		for i := range 3 {
			var u social.User
			var featured social.Page[social.FeaturedTag]
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@ada", nil, &u)
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@ada/featured-tags", nil, &featured)
			if tags := featured.Items; !u.PrivateFollows || !u.Unindexed || len(tags) != 2 || tags[0].Name != "Tea" || tags[0].Posts != 1 || tags[1].Name != "art" {
				t.Errorf("node %d: %+v features %+v", i, u, tags)
			}
		}
	})
}
