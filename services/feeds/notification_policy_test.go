package feeds_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestChangesToAPolicyOnBothSidesOfASplitAreKept(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		const path = "/v1/notifications/policy"
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		for i, change := range []social.NotificationPolicy{{NewAccounts: social.PolicyFilter}, {PrivateMentions: social.PolicyDrop}} {
			ada.Seen = ""
			s.Expect(http.StatusOK, i, ada, "PATCH", path, change, nil)
		}
		s.Net.Heal()
		s.Converge()
		var p social.NotificationPolicy
		if s.Expect(http.StatusOK, 2, ada, "GET", path, nil, &p); p.NewAccounts != social.PolicyFilter || p.PrivateMentions != social.PolicyDrop {
			t.Errorf("the policy is %+v", p)
		}

		s.Publish(1, bob, "@ada hello", "", social.Public)
		var requests social.Page[social.NotificationRequest]
		s.Eventually("there is a request", func() error {
			if s.Expect(http.StatusOK, 0, ada, "GET", "/v1/notifications/requests", nil, &requests); len(requests.Items) != 1 {
				return fmt.Errorf("%+v", requests)
			}
			return nil
		})
		expectNotifications(s, ada)
		s.Expect(http.StatusNoContent, 2, ada, "POST", "/v1/notifications/requests/"+requests.Items[0].ID+"/accept", nil, nil)
		expectNotifications(s, ada, "mention 1*")
	})
}
