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

func TestASubscriberIsNotifiedOnceOfAPostFromTheOtherSideOfASplit(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		s.Post(1, bob, "before")
		time.Sleep(time.Second)
		s.Expect(http.StatusNoContent, 0, ada, "PATCH", "/v1/users/me/following/@bob/options", social.FollowPatch{Notify: new(true)}, nil)
		time.Sleep(time.Second)
		s.Post(1, bob, "after")
		time.Sleep(time.Second)
		s.Net.Heal()
		s.Converge()
		for i := range s.Nodes {
			s.Eventually("the notification arrives", func() error {
				var inbox social.Page[social.Notification[*social.Post]]
				s.Expect(http.StatusOK, i, ada, "GET", "/v1/notifications", nil, &inbox)
				if len(inbox.Items) != 1 || inbox.Items[0].Kind != social.NotifyNewPost || inbox.Items[0].Post.Text != "after" {
					return fmt.Errorf("node %d has %+v", i, inbox.Items)
				}
				return nil
			})
		}
	})
}
