package feeds_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
	"grapevine/testnet/simcluster"
)

// These tests are about what readers are shown during faults. The simulation tries many more orders.

// signUpWhere returns an account whose owners satisfy a condition.
func signUpWhere(s *simcluster.Simulation, name string, suits func(owns func(node int) bool) bool) *simcluster.Account {
	for i := range 200 {
		if a := s.SignUp(0, fmt.Sprint(name, i)); suits(func(node int) bool { return s.OwnsSlot(node, schema.User(a.ID).Slot) }) {
			return a
		}
	}
	s.T.Fatal("no partition has such owners")
	return nil
}

// splitScene has a reader on node 0, who follows an account that this node owns, and one that it does not.
func splitScene(s *simcluster.Simulation) (reader, near, far *simcluster.Account, split func()) {
	here := func(owns func(int) bool) bool { return owns(0) }
	reader, near = signUpWhere(s, "reader", here), signUpWhere(s, "near", here)
	far = signUpWhere(s, "far", func(owns func(int) bool) bool { return !owns(0) })
	for _, a := range []*simcluster.Account{near, far} {
		s.Expect(http.StatusOK, 0, reader, "POST", "/api/v1/accounts/"+a.ID+"/follow", nil, nil)
		s.Expect(http.StatusOK, 0, a, "POST", "/api/v1/accounts/"+reader.ID+"/follow", nil, nil)
	}
	time.Sleep(time.Minute) // until their sessions have ended
	return reader, near, far, func() {
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name, s.Nodes[3].Name, s.Nodes[4].Name})
		s.Settle()
	}
}

func TestAnAppThatPollsMissesNoPost(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		reader, near, far, _ := splitScene(s)
		newest, shown := "", 0
		for i := range 350 {
			if i < 300 {
				s.Post(i%5, []*simcluster.Account{near, far}[i%2], "hello")
			}
			time.Sleep(20 * time.Millisecond)
			var page struct {
				Items []any
				Prev  string
			}
			s.Expect(http.StatusOK, 0, reader, "GET", "/v1/timelines/home?cursor="+newest, nil, &page)
			newest, shown = page.Prev, shown+len(page.Items)
		}
		s.Equal("300", shown)
	})
}

// The write stands for one on a stalled disk, whose mention would come long after a later one.
func TestAnAppThatHasWrittenMissesNoNotificationBehindASlowWrite(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Post(0, ada, "now there is a session")
		s.Expect(http.StatusOK, 0, ada, "GET", "/v1/timelines/home", nil, nil)
		slow := s.Nodes[2].Store().Watermarks().Begin(watermark.Writing)
		s.Post(1, bob, "@ada hello")
		time.Sleep(time.Second)
		began := time.Now()
		if shown, _ := inboxOf(s, 0, ada, ""); len(shown) > 0 || time.Since(began) > 300*time.Millisecond {
			s.T.Errorf("after %s, the page has %q although an earlier write has not ended", time.Since(began), shown)
		}
		slow.End()
		expectNotifications(s, ada, "mention 1*")
	})
}

// signUpNeighbours returns two accounts in different slots of one partition.
func signUpNeighbours(s *simcluster.Simulation) (_, _ *simcluster.Account) {
	first := map[store.Partition]*simcluster.Account{}
	for i := 0; ; i++ {
		a := s.SignUp(0, fmt.Sprint("member", i))
		slot := schema.User(a.ID).Slot
		p := s.Nodes[0].Store().Ring().PartitionOf(slot)
		if first[p] != nil && schema.User(first[p].ID).Slot != slot {
			return first[p], a
		}
		first[p] = a
	}
}

func TestAnAppThatHasWrittenMissesNoPostBehindASlowWrite(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := signUpNeighbours(s)
		s.Expect(http.StatusOK, 0, ada, "POST", "/api/v1/accounts/"+bob.ID+"/follow", nil, nil)
		home := func() int {
			var page []any
			ada.Seen = "" // Mastodon's apps send no session token
			s.Expect(http.StatusOK, 0, ada, "GET", "/api/v1/timelines/home", nil, &page)
			return len(page)
		}
		slow := s.Nodes[2].Store().Watermarks().Begin(watermark.Writing)
		s.Post(1, bob, "hello")
		s.Equal("0", home())
		slow.End()
		s.Equal("1", home())
	})
}

func TestListsOnASideOfASplitArePartialOrUnavailable(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		reader, near, far, split := splitScene(s)
		root := s.Post(0, reader, "root")
		for _, a := range []*simcluster.Account{near, far} {
			id := s.Publish(0, a, "a reply", root, social.Public)
			s.Expect(http.StatusCreated, 0, a, "POST", "/v1/posts", simcluster.DirectPost("psst", reader.ID), nil)
			s.Expect(http.StatusNoContent, 0, a, "PUT", "/v1/posts/"+root+"/like", nil, nil)
			for _, mark := range []string{"like", "bookmark", "repost"} {
				s.Expect(http.StatusNoContent, 0, reader, "PUT", "/v1/posts/"+id+"/"+mark, nil, nil)
			}
		}
		paths := strings.Fields(strings.NewReplacer("ROOT", root, "ME", reader.ID).Replace(`
			/v1/timelines/home /v1/timelines/public /v1/notifications /v1/bookmarks /v1/conversations /v1/users/me/posts /v1/users/me/followers
			/v1/posts/ROOT/thread /v1/posts/ROOT/likes /api/v1/timelines/home /api/v1/notifications /api/v2/notifications
			/api/v1/bookmarks /api/v1/favourites /api/v1/conversations /api/v1/accounts/ME/statuses /api/v1/accounts/ME/followers
			/api/v1/statuses/ROOT/context /api/v1/statuses/ROOT/favourited_by`))
		check := func(isSplit bool) {
			for _, path := range paths {
				began := time.Now()
				w := s.Send(0, reader, "GET", path, "")
				has := func(text string) bool { return strings.Contains(w.Body.String(), text) }
				isRight := w.Code == http.StatusOK && has(near.ID) && has(far.ID) != isSplit && has(`"partial":true`) == isSplit
				if isSplit && strings.HasPrefix(path, "/api/") {
					isRight = w.Code == http.StatusServiceUnavailable
				}
				if !isRight || time.Since(began) > 100*time.Millisecond {
					s.T.Errorf("%s, split %v: %d after %s: %.300s", path, isSplit, w.Code, time.Since(began), w.Body)
				}
			}
		}
		s.Settle()
		check(false)
		split()
		check(true)
		s.Net.Heal()
		s.Settle()
		check(false)
	})
}

func TestAStreamSendsTheDeletionsOfTheOtherSide(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		reader, near, far, split := splitScene(s)
		posts := map[*simcluster.Account]string{near: s.Post(0, near, "near"), far: s.Post(0, far, "far")}
		s.Settle()
		l := s.Listen(0, reader, "home&types=post,post.deleted", "")
		defer l.Stop()
		split()
		for a, id := range posts {
			s.Expect(http.StatusNoContent, 1, a, "DELETE", "/v1/posts/"+id, nil, nil)
		}
		s.Settle()
		s.Net.Heal()
		s.Settle()
		if body := l.Body(); !strings.Contains(body, posts[near]) || !strings.Contains(body, posts[far]) || strings.Contains(body, "event: gap") {
			s.T.Errorf("the stream has sent %s", body)
		}
	})
}

func TestAPostThatArrivesAfterManyNewerOnesIsAGap(t *testing.T) {
	t.Parallel()
	for _, isOwned := range []bool{true, false} {
		simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
			s.AllowOneCopy()
			reader, near, late, split := splitScene(s)
			if isOwned {
				late = near
			}
			l := s.Listen(0, reader, "home", "")
			defer l.Stop()
			ctx, cancel := context.WithCancel(s.T.Context())
			defer cancel()
			go func() {
				defer cancel()
				s.Nodes[0].Handler().ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, "GET", "/api/v1/streaming/user?access_token="+reader.Session.Token, nil))
			}()
			s.Settle()
			split()
			s.Post(1, late, "late")
			for range 205 {
				time.Sleep(10 * time.Millisecond)
				s.Post(0, reader, "newer")
			}
			s.Equal("0 context canceled", strings.Count(l.Body(), "event: gap"), ctx.Err()) // the app's stream is closed
			hasGap := func(after string) bool {
				resumed := s.Listen(1, reader, "home", after)
				defer resumed.Stop()
				s.Settle()
				return strings.Contains(resumed.Body(), "event: gap")
			}
			s.Settle()
			during := l.Last()
			s.Net.Heal()
			s.Settle()
			s.Equal("true", strings.Contains(l.Body(), "event: gap"))
			s.Post(0, reader, "afterwards")
			s.Settle()
			s.Equal("true false", hasGap(during), hasGap(l.Last()))
		})
	}
}

func TestANameOnTheOtherSideOfASplitIsMentionedAfterTheHeal(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, _, _, split := splitScene(s)
		names := map[bool]string{}
		for i := 0; len(names) < 2; i++ {
			names[s.OwnsSlot(0, schema.Name(fmt.Sprint("name", i)).Slot)] = fmt.Sprint("name", i)
		}
		near, far := s.SignUp(1, names[true]), s.SignUp(1, names[false])
		both := fmt.Sprintf("@%s @%s@example.com", names[true], names[false])
		edit := func(id, text string) {
			s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/posts/"+id, map[string]string{"text": text}, nil)
		}
		mentions := func(id string) []string {
			var p social.Post
			s.Expect(http.StatusOK, 0, ada, "GET", "/v1/posts/"+id, nil, &p)
			return p.Mentions
		}
		s.Settle()
		split()
		kept, added, removed := s.Post(0, ada, both), s.Post(0, ada, "nobody"), s.Post(0, ada, both)
		edit(added, both)
		edit(removed, "nobody")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+s.Post(0, ada, both), nil, nil)
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", simcluster.DirectPost(both, ada.ID), nil)
		s.Equal("["+near.ID+"]", mentions(kept))
		time.Sleep(time.Minute)
		s.Net.Heal()
		s.Settle()
		s.Equal(fmt.Sprintf("[%s %s] [%[1]s %[2]s] []", near.ID, far.ID), mentions(kept), mentions(added), mentions(removed))
		s.Equal("2 2", len(s.AppSees(1, near, "/api/v1/notifications")), len(s.AppSees(1, far, "/api/v1/notifications")))
		edit(kept, "nobody")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+added, nil, nil)
		holds(s, 1, far, schema.FamilyMentioned, 0)
		pending, err := s.Nodes[0].Store().ScanIndexHeld(store.IndexRange{Family: schema.FamilyPendingMention, Limit: 1})
		s.Equal("[] <nil>", pending, err)
	})
}
