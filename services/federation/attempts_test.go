package federation_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

func TestTheURIOfAMergedAttemptKeepsWorking(t *testing.T) {
	t.Parallel()
	layout{Nodes: 3, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		m.followedBy(ada, zoe)
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[1].Name)
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[2].Name)
		var attempts [2]social.Post
		for node := range attempts {
			time.Sleep(10 * time.Second)
			reply := m.Transfer(http.StatusCreated, node, ada, "POST", "/v1/posts?durability=1", []byte(`{"text":"once"}`),
				"Content-Type", "application/json", "Idempotency-Key", "k")
			m.must(json.Unmarshal(reply.Body.Bytes(), &attempts[node]))
		}
		former, kept := m.note(attempts[0].ID), attempts[1].ID
		early := zoe.Activity("Like", former)
		m.deliver(zoe, early, 1)
		m.Net.Heal()
		m.idle()
		if status, document := m.fetch(2, zoe, former); status != http.StatusOK || !strings.Contains(document, m.note(kept)) {
			t.Errorf("%s is %d %s", former, status, document)
		}
		m.Counts(1, nil, kept, social.PostCounts{Likes: 1})
		m.deliver(zoe, zoe.Activity("Undo", early), 1)
		repost := zoe.Activity("Announce", former)
		repost["to"] = activitypub.Public
		m.deliver(zoe, repost, 1)
		m.idle()
		m.Counts(1, nil, kept, social.PostCounts{Reposts: 1})
	})
}

func TestADuplicateRepostIsUndoneOnOtherServers(t *testing.T) {
	t.Parallel()
	layout{Nodes: 3, Copies: 3}.simulateNoMaster(t, func(m noMaster) {
		m.federate()
		ada, zoe := m.SignUp(0, "ada"), m.remote("near.example")
		var post social.Post
		m.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "hello"}, &post)
		m.idle()
		m.followedBy(ada, zoe)
		m.idle()
		before := len(zoe.Inbox())
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[1].Name)
		m.Net.Cut(m.Nodes[0].Name, m.Nodes[2].Name)
		for node := range 2 {
			time.Sleep(10 * time.Second)
			m.Transfer(http.StatusNoContent, node, ada, "PUT", "/v1/posts/"+post.ID+"/repost?durability=1", nil)
		}
		m.Settle()
		m.Net.Heal()
		m.Converge()
		m.idle()
		undone := map[string]string{} // by ID, since two leaders can each deliver an activity as a split heals
		for _, d := range zoe.Inbox()[before:] {
			if d.Activity.Type != "Announce" {
				undone[d.Activity.ID] = d.Activity.Type + " " + d.Activity.Object.Type
			}
		}
		m.Equal("[Undo Announce]", slices.Collect(maps.Values(undone)))
	})
}
