package live_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/services/live"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// message is a request of the previous release, by the numbers of its fields.
type message = map[int]any

// updates is what such a node reads of an answer.
type updates []struct {
	List    int                   `cbor:"1,keyasint"`
	Entries []struct{ ID string } `cbor:"2,keyasint"`
	Changes []struct {
		Post string `cbor:"2,keyasint"`
	} `cbor:"5,keyasint"`
}

// ask sends a request in session 1, and reports whether that exists.
func (w *world) ask(m message) (all updates, known bool) {
	w.t.Helper()
	m[1] = 1
	request, _ := cbor.Marshal(m)
	reply, err := w.nodes[0].Answer(w.t.Context(), "old", request)
	var a struct {
		Unknown bool    `cbor:"1,keyasint"`
		Updates updates `cbor:"2,keyasint"`
	}
	if err != nil || len(reply) > p2p.MaxMessage || cbor.Unmarshal(reply, &a) != nil {
		w.t.Fatalf("%d bytes, %v", len(reply), err)
	}
	return a.Updates, !a.Unknown
}

// withSession runs a test in which an old node follows bob's stored home as list 1, and the posts of ann's partition as list 2.
func withSession(t *testing.T, test func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, func(c *live.Config) { c.Upgrading = func() bool { return true } })
		defer w.close()
		w.ask(message{2: true, 4: []message{
			{1: 1, 2: message{1: schema.User(bob.User).Slot, 2: schema.FamilyHome, 3: bob.User}},
			{1: 2, 2: message{1: servicetest.PartitionOf(schema.User(ann).Slot), 2: schema.FamilyPost}},
		}})
		synctest.Wait()
		test(t, w)
	})
}

func TestThePreviousReleaseFollowsStoredHomesAndNewPosts(t *testing.T) {
	withSession(t, func(t *testing.T, w *world) {
		post := w.post()
		w.put(schema.Home(bob.User, post))
		synctest.Wait()
		all, _ := w.ask(message{3: true})
		got := map[int]string{}
		for _, u := range all {
			for _, e := range u.Entries {
				got[u.List] = e.ID
			}
		}
		if got[1] != post || got[2] != post {
			t.Errorf("%+v, want %s in both lists", all, post)
		}
		time.Sleep(2 * time.Minute)
		if _, known := w.ask(message{3: true}); known {
			t.Error("a session outlasts its node")
		}
	})
}

func TestDeletionsOfPostsWithTheLongestHashtagsFitInAnswers(t *testing.T) {
	withSession(t, func(t *testing.T, w *world) {
		var tags []string
		for n := range social.MaxTags {
			tags = append(tags, fmt.Sprintf("%s%02d", strings.Repeat("𠀀", social.MaxTag-2), n))
		}
		missing := map[string]bool{}
		for range 150 {
			p := social.Post{ID: social.NewID(7, time.Now()), Author: ann, Tags: tags, Visibility: social.Public}
			w.write(schema.NewAuthorPost(p, ""), store.Mutation{Key: schema.Post(p.ID), Op: store.Put})
			w.write(schema.PostRemoval(ann, p.ID)...)
			missing[p.ID] = true
		}
		for range 20 {
			all, _ := w.ask(message{3: true})
			for _, u := range all {
				for _, c := range u.Changes {
					delete(missing, c.Post)
				}
			}
			if len(missing) == 0 {
				return
			}
		}
		t.Errorf("%d deletions were not sent", len(missing))
	})
}
