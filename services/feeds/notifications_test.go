package feeds_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// inboxOf returns a user's notifications on a node, newest first, as "KIND COUNT", with *
// if unread.
func inboxOf(s *simcluster.Simulation, i int, who *simcluster.Account, query string) (items []string, p client.NotificationPage) {
	s.T.Helper()
	s.Expect(http.StatusOK, i, who, "GET", "/v1/notifications"+query, nil, &p)
	for _, n := range p.Items {
		item := fmt.Sprintf("%s %d", n.Kind, n.Count)
		if !n.Read {
			item += "*"
		}
		items = append(items, item)
	}
	return items, p
}

// expectNotifications waits until a user has exactly these notifications, newest first, on all
// running nodes.
func expectNotifications(s *simcluster.Simulation, who *simcluster.Account, want ...string) client.NotificationPage {
	s.T.Helper()
	var page client.NotificationPage
	for i, n := range s.Nodes {
		if !n.Up {
			continue
		}
		s.Eventually(fmt.Sprintf("node %d tells", i), func() error {
			items, p := inboxOf(s, i, who, "")
			if page = p; !slices.Equal(items, want) {
				return fmt.Errorf("%q, want %q", items, want)
			}
			return nil
		})
	}
	return page
}

// TestAnInboxIsTheSameOnEveryNode checks that likes are grouped, that read marks apply on
// all nodes, and that notifications disappear at once if they are undone, muted, blocked
// or turned off. One node dies in between.
func TestAnInboxIsTheSameOnEveryNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, cyd, dan := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd"), s.SignUp(0, "dan")
		root := s.Publish(0, ada, "hello", "", social.Public)
		for i, who := range []*simcluster.Account{bob, cyd, dan} {
			time.Sleep(10 * time.Millisecond)
			s.Expect(http.StatusNoContent, i, who, "PUT", "/v1/posts/"+root+"/like", nil, nil)
		}
		time.Sleep(10 * time.Millisecond)
		s.Publish(1, bob, "@ada well said", root, social.Public)
		page := expectNotifications(s, ada, "reply 1*", "like 3*")
		if page.Items[1].Post == nil || page.Items[1].Post.ID != root || page.Items[1].Actors[0].Username != "dan" || page.Unread != 4 {
			t.Errorf("told %+v", page)
		}

		s.Expect(http.StatusNoContent, 2, ada, "POST", "/v1/notifications/read", client.ReadUpTo{UpTo: page.Items[1].ID}, nil)
		page = expectNotifications(s, ada, "reply 1*", "like 3")
		var unread client.Unread
		s.Expect(http.StatusOK, 1, ada, "GET", "/v1/notifications/unread", nil, &unread)
		if unread.Count != 1 || page.Unread != 1 {
			t.Errorf("unread %d and %d, want 1", unread.Count, page.Unread)
		}

		s.Crash(2)
		s.Expect(http.StatusNoContent, 0, cyd, "DELETE", "/v1/posts/"+root+"/like", nil, nil)
		expectNotifications(s, ada, "reply 1*", "like 2")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/mutes/@dan", nil, nil)
		expectNotifications(s, ada, "reply 1*", "like 1")
		s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/notifications/preferences", map[string]string{"like": "following"}, nil)
		expectNotifications(s, ada, "reply 1*")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		expectNotifications(s, ada, "reply 1*", "like 1")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		expectNotifications(s, ada)
	})
}

// TestLikeFromOtherSideOfSplitStaysUnread marks notifications as read on both sides of a split.
// Those that only the other side has seen must stay unread.
func TestLikeFromOtherSideOfSplitStaysUnread(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, bob, cyd := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd")
		one := s.Publish(0, ada, "one", "", social.Public)
		two := s.Publish(0, ada, "two", "", social.Public)
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		ada.Seen, bob.Seen, cyd.Seen = "", "", ""
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/posts/"+one+"/like", nil, nil)
		time.Sleep(time.Minute)
		s.Expect(http.StatusNoContent, 1, cyd, "PUT", "/v1/posts/"+two+"/like", nil, nil)
		var newest string
		s.Eventually("the right side tells of its like", func() error {
			ada.Seen = ""
			items, p := inboxOf(s, 1, ada, "")
			if !slices.Equal(items, []string{"like 1*"}) {
				return fmt.Errorf("%q", items)
			}
			newest = p.Items[0].ID
			return nil
		})
		s.Expect(http.StatusNoContent, 1, ada, "POST", "/v1/notifications/read", client.ReadUpTo{UpTo: newest}, nil)
		s.Net.Heal()
		s.Converge()
		ada.Seen = ""
		expectNotifications(s, ada, "like 1", "like 1*")
		s.Converge()
	})
}

// expectMessages waits until a channel has exactly these messages, newest first, on all nodes.
func expectMessages(s *simcluster.Simulation, who *simcluster.Account, channel string, want ...string) {
	s.T.Helper()
	for i := range s.Nodes {
		s.Eventually(fmt.Sprintf("node %d has channel %s", i, channel), func() error {
			var p social.Page[social.ChannelMessage]
			s.Expect(http.StatusOK, i, who, "GET", "/v1/channels/"+channel, nil, &p)
			var got []string
			for _, m := range p.Items {
				got = append(got, m.Message)
			}
			if !slices.Equal(got, want) {
				return fmt.Errorf("%q, want %q", got, want)
			}
			return nil
		})
	}
}

func TestChannelMessagesAreVisibleOnEveryNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusAccepted, 0, ada, "POST", "/v1/notifications", client.NewMessage{Channel: "News", Message: "one"}, nil)
		time.Sleep(10 * time.Millisecond)
		s.Expect(http.StatusAccepted, 2, bob, "POST", "/v1/notifications", client.NewMessage{Channel: "news", Message: "two"}, nil)
		expectMessages(s, ada, "news", "two", "one")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		expectMessages(s, ada, "news", "one")
		expectMessages(s, bob, "NEWS", "two")
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@ada/blocks/@bob", nil, nil)
		expectMessages(s, ada, "news", "two", "one")
		s.Expect(http.StatusNoContent, 1, bob, "DELETE", "/v1/users/@bob", simcluster.Proof, nil)
		expectMessages(s, ada, "news", "one")
	})
}

func TestBadInputToNotificationsNamesTheField(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		long := make([]byte, social.MaxMessage+1)
		for i := range long {
			long[i] = 'x'
		}
		for _, c := range []struct {
			method, path string
			body         any
			field        string
		}{
			{"POST", "/v1/notifications", client.NewMessage{Channel: "no spaces", Message: "x"}, "channel"},
			{"POST", "/v1/notifications", client.NewMessage{Channel: "Ünlaut", Message: "x"}, "channel"},
			{"POST", "/v1/notifications", client.NewMessage{Channel: "news", Message: " "}, "message"},
			{"POST", "/v1/notifications", client.NewMessage{Channel: "news", Message: string(long)}, "message"},
			{"POST", "/v1/notifications/read", client.ReadUpTo{UpTo: "yesterday"}, "up_to"},
			{"PATCH", "/v1/notifications/preferences", map[string]string{"like": "never"}, "like"},
			{"PATCH", "/v1/notifications/preferences", map[string]string{"poke": "all"}, "poke"},
			{"GET", "/v1/notifications?cursor=x", nil, "cursor"},
			{"GET", "/v1/notifications?limit=0", nil, "limit"},
			{"GET", "/v1/notifications?grouped=maybe", nil, "grouped"},
			{"GET", "/v1/channels/a%20b", nil, "channel"},
			{"GET", "/v1/channels/news?cursor=~", nil, "cursor"},
		} {
			code, problem := refused(s, ada, c.method, c.path, c.body)
			if code != http.StatusUnprocessableEntity && code != http.StatusBadRequest || problem.Field != c.field {
				t.Errorf("%s %s %v: %d %+v", c.method, c.path, c.body, code, problem)
			}
		}
		s.Expect(http.StatusUnauthorized, 0, nil, "GET", "/v1/channels/news", nil, nil)
		s.Expect(http.StatusUnauthorized, 0, nil, "GET", "/v1/notifications", nil, nil)
	})
}

// refused returns the problem with which a request fails.
func refused(s *simcluster.Simulation, who *simcluster.Account, method, path string, body any) (code int, p client.Problem) {
	s.T.Helper()
	b, err := json.Marshal(body)
	if err != nil {
		s.T.Fatal(err)
	}
	r := httptest.NewRequest(method, path, bytes.NewReader(b))
	if body == nil {
		r = httptest.NewRequest(method, path, nil)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	w := httptest.NewRecorder()
	s.Nodes[0].Handler().ServeHTTP(w, r)
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil {
		s.T.Fatalf("%s %s: %v in %s", method, path, err, w.Body)
	}
	return w.Code, p
}
