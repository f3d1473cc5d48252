package accounts_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// interact makes two accounts interact in every way, each through its own node, and returns the ids
// of the first one's posts, lists and webhooks.
func interact(s *simcluster.Simulation, i int, who *simcluster.Account, j int, other *simcluster.Account, tag string) (made []string) {
	s.T.Helper()
	me, you := "/v1/users/"+who.ID, "/v1/users/"+other.ID
	theirs := s.Publish(j, other, "by the other", "", social.Public)
	s.Expect(http.StatusNoContent, i, who, "PUT", me+"/following/"+other.ID, nil, nil)
	s.Expect(http.StatusNoContent, j, other, "PUT", you+"/following/"+who.ID, nil, nil)
	first := s.Publish(i, who, "first #"+tag+" for @bob", "", social.Public)
	made = append(made, first, s.Publish(i, who, "an answer", theirs, social.Public), s.Publish(i, who, "for @bob alone", "", social.Direct))
	s.Expect(http.StatusOK, i, who, "PATCH", "/v1/posts/"+first, map[string]string{"text": "edited #" + tag + "2"}, nil)
	s.Do(i, who, "PUT", "/v1/posts/"+theirs+"/like", nil, nil)
	s.Do(i, who, "PUT", "/v1/posts/"+theirs+"/repost", nil, nil)
	s.Do(i, who, "POST", me+"/friends", map[string]string{"friend": other.ID}, nil)
	s.Expect(http.StatusAccepted, i, who, "POST", "/v1/notifications", map[string]string{"channel": "news", "message": "of " + tag}, nil)
	var list, hook struct{ ID string }
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/lists", map[string]string{"title": "a list"}, &list)
	s.Expect(http.StatusNoContent, i, who, "PUT", "/v1/lists/"+list.ID+"/members/"+other.ID, nil, nil)
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/webhooks", map[string]any{"url": "https://example.com/" + tag, "events": []string{"*", "message:news"}}, &hook)
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/queues/"+tag+"/jobs", map[string]string{"payload": tag, "key": "one"}, nil)
	s.Do(i, who, "PATCH", "/v1/notifications/preferences", map[string]string{"like": "following"}, nil)
	s.Do(i, who, "POST", "/v1/notifications/read", map[string]string{"up_to": first}, nil)
	return append(made, list.ID, hook.ID)
}

// react makes another account react to an account and its post in every way.
func react(s *simcluster.Simulation, j int, other *simcluster.Account, id, post string) (answer string) {
	s.T.Helper()
	s.Expect(http.StatusNoContent, j, other, "PUT", "/v1/posts/"+post+"/like", nil, nil)
	s.Do(j, other, "PUT", "/v1/posts/"+post+"/repost", nil, nil)
	answer = s.Publish(j, other, "answering", post, social.Public)
	var list struct{ ID string }
	s.Expect(http.StatusCreated, j, other, "POST", "/v1/lists", map[string]string{"title": "of others"}, &list)
	s.Expect(http.StatusNoContent, j, other, "PUT", "/v1/lists/"+list.ID+"/members/"+id, nil, nil)
	s.Do(j, other, "PUT", "/v1/users/"+other.ID+"/mutes/"+id, nil, nil)
	return answer
}

// replyRows returns the rows of a reply that refer to its parent post.
func replyRows(who *simcluster.Account, answer string) []store.Key {
	return []store.Key{schema.Post(answer), schema.AuthorPost(who.ID, answer)}
}

func TestDeletedAccountLeavesNoRowsOnAnyNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		made := interact(s, 0, ada, 1, bob, "grapes")
		time.Sleep(time.Second)
		answer := react(s, 1, bob, ada.ID, made[0])
		time.Sleep(time.Second)
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@ada", simcluster.Proof, nil)
		s.NothingRemains(ada, made, replyRows(bob, answer)...)
		s.Converge()
	})
}

func TestDeletedAccountsWritesAreRemovedAfterSplitHeals(t *testing.T) {
	for lone := range 3 {
		t.Run(fmt.Sprint("node ", lone, " is cut off"), func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) { deleteDuringSplit(s, lone) })
		})
	}
}

// deleteDuringSplit deletes an account while it is still in use on a node that is cut off.
func deleteDuringSplit(s *simcluster.Simulation, lone int) {
	s.AllowOneCopy()
	one, other := (lone+1)%3, (lone+2)%3
	ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
	made := interact(s, 0, ada, 1, bob, "grapes")
	s.Converge()
	s.Net.Partition([]p2p.NodeID{s.Nodes[lone].Name}, []p2p.NodeID{s.Nodes[one].Name, s.Nodes[other].Name})
	time.Sleep(5 * time.Second)
	ada.Seen, bob.Seen = "", "" // new sessions, since the old ones list writes on the other side of the split
	elsewhere := &simcluster.Account{Session: ada.Session}
	s.Expect(http.StatusNoContent, one, elsewhere, "DELETE", "/v1/users/@ada", simcluster.Proof, nil)
	late := interact(s, lone, ada, lone, bob, "wine")
	spared := replyRows(bob, react(s, lone, bob, ada.ID, made[0]))
	s.Expect(http.StatusOK, lone, ada, "PATCH", "/v1/users/@ada", map[string]string{"bio": "still here"}, nil)
	for _, post := range late {
		// A hashtag's entry may outlive its post, but is then not shown.
		spared = append(spared, schema.Tagged("wine", post), schema.Tagged("wine2", post))
	}
	time.Sleep(time.Minute)
	s.Net.Heal()
	s.NothingRemains(ada, append(made, late...), spared...)
	s.Converge()
}

// Around a restart, one node may deliver a post while another removes its author.
func TestPendingDeliveriesAreRemovedWithTheirAccount(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			rough := simcluster.LAN
			rough.Seed, rough.Loss, rough.MaxDelay = seed, 0.05, 50*time.Millisecond
			simcluster.Simulate(t, 3, rough, func(s *simcluster.Simulation) {
				s.SignUp(1, "bob")
				var leaving []*simcluster.Account
				for i := range 9 {
					leaving = append(leaving, s.SignUp(i%3, fmt.Sprint("ada", i)))
				}
				s.Converge()
				s.Crash(2)
				time.Sleep(2 * time.Second)
				s.Start(2)
				for i, ada := range leaving {
					s.Publish(i%2, ada, "for @bob alone", "", social.Direct)
					time.Sleep(time.Duration(3*i*i) * time.Millisecond)
					s.Expect(http.StatusNoContent, i/2%2, ada, "DELETE", "/v1/users/me", simcluster.Proof, nil)
				}
				for _, ada := range leaving {
					s.NothingRemains(ada, nil)
				}
			})
		})
	}
}

// When a split heals, one node may list a reply while another withdraws it.
func TestADeletedReplyIsNotCounted(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			rough := simcluster.LAN
			rough.Seed, rough.Loss, rough.MaxDelay = seed, 0.05, 50*time.Millisecond
			simcluster.Simulate(t, 3, rough, func(s *simcluster.Simulation) {
				bob := s.SignUp(1, "bob")
				post := s.Publish(1, bob, "hello", "", social.Public)
				var people []*simcluster.Account
				for i := range 9 {
					people = append(people, s.SignUp(i%3, fmt.Sprint("ada", i)))
				}
				s.Converge()
				s.Net.Partition([]p2p.NodeID{s.Nodes[2].Name}, []p2p.NodeID{s.Nodes[0].Name, s.Nodes[1].Name})
				time.Sleep(5 * time.Second)
				time.AfterFunc(time.Second, s.Net.Heal)
				for i, ada := range people {
					reply := s.Publish(i%2, ada, "an answer", post, social.Public)
					time.Sleep(time.Duration(3*i*i) * time.Millisecond)
					s.Expect(http.StatusNoContent, i/2%2, ada, "DELETE", "/v1/posts/"+reply, nil, nil)
				}
				s.Converge()
				s.Eventually("no reply is counted", func() error {
					var p social.Post
					if s.Expect(http.StatusOK, 0, bob, "GET", "/v1/posts/"+post, nil, &p); p.Counts.Replies != 0 {
						return fmt.Errorf("%d replies", p.Counts.Replies)
					}
					return nil
				})
			})
		})
	}
}
