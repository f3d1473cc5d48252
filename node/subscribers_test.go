package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
)

func TestASubscriberIsNotifiedOnceOfAPostFromTheOtherSideOfASplit(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(s *simulation) {
		ada, bob := s.signUp(0, "ada"), s.signUp(1, "bob")
		s.converge()
		s.net.Partition([]p2p.NodeID{s.nodes[0].id}, []p2p.NodeID{s.nodes[1].id, s.nodes[2].id})
		time.Sleep(5 * time.Second)
		s.post(1, bob, "before")
		time.Sleep(time.Second)
		s.expect(http.StatusNoContent, 0, ada, "PATCH", "/v1/users/me/following/@bob/options", social.FollowPatch{Notify: new(true)}, nil)
		time.Sleep(time.Second)
		s.post(1, bob, "after")
		time.Sleep(time.Second)
		s.net.Heal()
		s.converge()
		for i := range s.nodes {
			s.eventually("the notification arrives", func() error {
				var inbox social.Page[social.Notification[*social.Post]]
				s.expect(http.StatusOK, i, ada, "GET", "/v1/notifications", nil, &inbox)
				if len(inbox.Items) != 1 || inbox.Items[0].Kind != social.NotifyNewPost || inbox.Items[0].Post.Text != "after" {
					return fmt.Errorf("node %d has %+v", i, inbox.Items)
				}
				return nil
			})
		}
	})
}
