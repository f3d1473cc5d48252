package node_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// remains returns the rows and index entries on running nodes that contain one of the ids
// in their key or value.
func (s *simulation) remains(ids []string, spared ...store.Key) (found []string) {
	s.t.Helper()
	in := func(b []byte) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return bytes.Contains(b, []byte(id)) })
	}
	spares := map[string]bool{}
	for _, k := range spared {
		spares[engineKey(k)] = true
	}
	for i, n := range s.nodes {
		if !n.up {
			continue
		}
		err := n.db.View(func(snap store.Snapshot) error {
			visit := func(key, value []byte) bool {
				if (in(key) || in(value)) && !spares[string(key)] {
					found = append(found, fmt.Sprintf("node %d: %q", i, key))
				}
				return true
			}
			return errors.Join(snap.Scan([]byte{'d'}, nil, false, visit), snap.Scan([]byte{'i'}, nil, false, visit))
		})
		if err != nil {
			s.t.Fatal(err)
		}
	}
	return found
}

// engineKey returns the key under which a replica stores a row.
func engineKey(k store.Key) string {
	b := binary.BigEndian.AppendUint16([]byte{'d'}, uint16(k.Slot))
	return string(append(b, byte(k.Family))) + k.Sort
}

// nothingRemains waits until no node has a row that mentions a deleted account or what it
// created, except the record of the deletion and the spared rows.
func (s *simulation) nothingRemains(who *account, made []string, spared ...store.Key) {
	s.t.Helper()
	s.eventually("nothing remains", func() error {
		if found := s.remains(append(made, who.ID), append(spared, schema.Departed(who.ID))...); len(found) > 0 {
			return fmt.Errorf("%d rows:\n%s", len(found), strings.Join(found, "\n"))
		}
		return nil
	})
}

// interact makes two accounts interact in every way, each through its own node, and returns the ids
// of the first one's posts, lists and webhooks.
func (s *simulation) interact(i int, who *account, j int, other *account, tag string) (made []string) {
	s.t.Helper()
	me, you := "/v1/users/"+who.ID, "/v1/users/"+other.ID
	theirs := s.publish(j, other, "by the other", "", social.Public)
	s.expect(http.StatusNoContent, i, who, "PUT", me+"/following/"+other.ID, nil, nil)
	s.expect(http.StatusNoContent, j, other, "PUT", you+"/following/"+who.ID, nil, nil)
	first := s.publish(i, who, "first #"+tag+" for @bob", "", social.Public)
	made = append(made, first, s.publish(i, who, "an answer", theirs, social.Public), s.publish(i, who, "for @bob alone", "", social.Direct))
	s.expect(http.StatusOK, i, who, "PATCH", "/v1/posts/"+first, map[string]string{"text": "edited #" + tag + "2"}, nil)
	s.do(i, who, "PUT", "/v1/posts/"+theirs+"/like", nil, nil)
	s.do(i, who, "PUT", "/v1/posts/"+theirs+"/repost", nil, nil)
	s.do(i, who, "POST", me+"/friends", map[string]string{"friend": other.ID}, nil)
	s.expect(http.StatusAccepted, i, who, "POST", "/v1/notifications", map[string]string{"channel": "news", "message": "of " + tag}, nil)
	var list, hook struct{ ID string }
	s.expect(http.StatusCreated, i, who, "POST", "/v1/lists", map[string]string{"title": "a list"}, &list)
	s.expect(http.StatusNoContent, i, who, "PUT", "/v1/lists/"+list.ID+"/members/"+other.ID, nil, nil)
	s.expect(http.StatusCreated, i, who, "POST", "/v1/webhooks", map[string]any{"url": "https://example.com/" + tag, "events": []string{"*", "message:news"}}, &hook)
	s.expect(http.StatusCreated, i, who, "POST", "/v1/queues/"+tag+"/jobs", map[string]string{"payload": tag, "key": "one"}, nil)
	s.do(i, who, "PATCH", "/v1/notifications/preferences", map[string]string{"like": "following"}, nil)
	s.do(i, who, "POST", "/v1/notifications/read", map[string]string{"up_to": first}, nil)
	return append(made, list.ID, hook.ID)
}

// react makes another account react to an account and its post in every way.
func (s *simulation) react(j int, other *account, id, post string) (answer string) {
	s.t.Helper()
	s.expect(http.StatusNoContent, j, other, "PUT", "/v1/posts/"+post+"/like", nil, nil)
	s.do(j, other, "PUT", "/v1/posts/"+post+"/repost", nil, nil)
	answer = s.publish(j, other, "answering", post, social.Public)
	var list struct{ ID string }
	s.expect(http.StatusCreated, j, other, "POST", "/v1/lists", map[string]string{"title": "of others"}, &list)
	s.expect(http.StatusNoContent, j, other, "PUT", "/v1/lists/"+list.ID+"/members/"+id, nil, nil)
	s.do(j, other, "PUT", "/v1/users/"+other.ID+"/mutes/"+id, nil, nil)
	return answer
}

// replyRows returns the rows of a reply that refer to its parent post.
func replyRows(who *account, answer string) []store.Key {
	return []store.Key{schema.Post(answer), schema.AuthorPost(who.ID, answer)}
}

func TestDeletedAccountLeavesNoRowsOnAnyNode(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob := s.signUp(0, "ada"), s.signUp(1, "bob")
		made := s.interact(0, ada, 1, bob, "grapes")
		time.Sleep(time.Second)
		answer := s.react(1, bob, ada.ID, made[0])
		time.Sleep(time.Second)
		s.expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@ada", nil, nil)
		s.nothingRemains(ada, made, replyRows(bob, answer)...)
		s.converge()
	})
}

func TestDeletedAccountsWritesAreRemovedAfterSplitHeals(t *testing.T) {
	for lone := range 3 {
		t.Run(fmt.Sprint("node ", lone, " is cut off"), func(t *testing.T) {
			t.Parallel()
			simulate(t, 3, lan, func(s *simulation) { s.deleteDuringSplit(lone) })
		})
	}
}

// deleteDuringSplit deletes an account while it is still in use on a node that is cut off.
func (s *simulation) deleteDuringSplit(lone int) {
	one, other := (lone+1)%3, (lone+2)%3
	ada, bob := s.signUp(0, "ada"), s.signUp(1, "bob")
	made := s.interact(0, ada, 1, bob, "grapes")
	s.converge()
	s.net.Partition([]p2p.NodeID{s.nodes[lone].id}, []p2p.NodeID{s.nodes[one].id, s.nodes[other].id})
	time.Sleep(5 * time.Second)
	ada.seen, bob.seen = "", "" // new sessions, since the old ones list writes on the other side of the split
	s.expect(http.StatusNoContent, one, &account{Session: ada.Session}, "DELETE", "/v1/users/@ada", nil, nil)
	late := s.interact(lone, ada, lone, bob, "wine")
	spared := replyRows(bob, s.react(lone, bob, ada.ID, made[0]))
	s.expect(http.StatusOK, lone, ada, "PATCH", "/v1/users/@ada", map[string]string{"bio": "still here"}, nil)
	for _, post := range late {
		// A hashtag's entry may outlive its post, but is then not shown.
		spared = append(spared, schema.Tagged("wine", post), schema.Tagged("wine2", post))
	}
	time.Sleep(time.Minute)
	s.net.Heal()
	s.nothingRemains(ada, append(made, late...), spared...)
	s.converge()
}

// Around a restart, one node may deliver a post while another removes its author.
func TestPendingDeliveriesAreRemovedWithTheirAccount(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			rough := lan
			rough.Seed, rough.Loss, rough.MaxDelay = seed, 0.05, 50*time.Millisecond
			simulate(t, 3, rough, func(s *simulation) {
				s.signUp(1, "bob")
				var leaving []*account
				for i := range 9 {
					leaving = append(leaving, s.signUp(i%3, fmt.Sprint("ada", i)))
				}
				s.converge()
				s.crash(2)
				time.Sleep(2 * time.Second)
				s.start(2)
				for i, ada := range leaving {
					s.publish(i%2, ada, "for @bob alone", "", social.Direct)
					time.Sleep(time.Duration(3*i*i) * time.Millisecond)
					s.expect(http.StatusNoContent, i/2%2, ada, "DELETE", "/v1/users/me", nil, nil)
				}
				for _, ada := range leaving {
					s.nothingRemains(ada, nil)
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
			rough := lan
			rough.Seed, rough.Loss, rough.MaxDelay = seed, 0.05, 50*time.Millisecond
			simulate(t, 3, rough, func(s *simulation) {
				bob := s.signUp(1, "bob")
				post := s.publish(1, bob, "hello", "", social.Public)
				var people []*account
				for i := range 9 {
					people = append(people, s.signUp(i%3, fmt.Sprint("ada", i)))
				}
				s.converge()
				s.net.Partition([]p2p.NodeID{s.nodes[2].id}, []p2p.NodeID{s.nodes[0].id, s.nodes[1].id})
				time.Sleep(5 * time.Second)
				time.AfterFunc(time.Second, s.net.Heal)
				for i, ada := range people {
					reply := s.publish(i%2, ada, "an answer", post, social.Public)
					time.Sleep(time.Duration(3*i*i) * time.Millisecond)
					s.expect(http.StatusNoContent, i/2%2, ada, "DELETE", "/v1/posts/"+reply, nil, nil)
				}
				s.converge()
				s.eventually("no reply is counted", func() error {
					var p social.Post
					if s.expect(http.StatusOK, 0, bob, "GET", "/v1/posts/"+post, nil, &p); p.Counts.Replies != 0 {
						return fmt.Errorf("%d replies", p.Counts.Replies)
					}
					return nil
				})
			})
		})
	}
}
