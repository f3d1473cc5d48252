package front_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// outage is a cluster of five in which cut separates two nodes from the three owners of a reader.
type outage struct {
	*simcluster.Simulation
	node           int // one of the two; it owns the author
	reader, author *simcluster.Account
}

func withOutage(t *testing.T, test func(o outage, cut func())) {
	simcluster.Simulate(t, 5, simcluster.LAN, func(w *simcluster.Simulation) {
		o := outage{Simulation: w, reader: w.SignUp(0, "reader")}
		var owners, others []p2p.NodeID
		for i, n := range w.Nodes {
			if w.OwnsSlot(i, schema.User(o.reader.ID).Slot) {
				owners = append(owners, n.Name)
			} else {
				others, o.node = append(others, n.Name), i
			}
		}
		o.author = w.SignUpOwnedBy(o.node, "author")
		w.Expect(http.StatusNoContent, 0, o.reader, "PUT", "/v1/users/me/following/"+o.author.ID, nil, nil)
		w.Settle()
		o.reader.Seen = ""
		test(o, func() {
			w.Net.Partition(owners, others)
			w.Settle()
		})
	})
}

func TestATokenWhoseAccountIsUnreachableChangesNothing(t *testing.T) {
	withOutage(t, func(o outage, cut func()) {
		post := o.Post(o.node, o.author, "hello")
		o.Expect(http.StatusOK, o.node, o.reader, "GET", "/v1/users/me", nil, nil) // the node has the account in its cache
		cut()
		for request, body := range map[string]any{
			"POST /v1/posts":                               client.NewPost{Text: "unchecked", Visibility: social.Public},
			"POST /api/v1/statuses":                        map[string]string{"status": "unchecked"},
			"PUT /v1/posts/" + post + "/like":              nil,
			"POST /api/v1/statuses/" + post + "/favourite": nil,
			"POST /v1/sessions/current/renew":              map[string]string{},
		} {
			method, path, _ := strings.Cut(request, " ")
			if status := o.Do(o.node, o.reader, method, path, body, nil); status != http.StatusServiceUnavailable {
				t.Errorf("%s: %d, want 503", request, status)
			}
		}
		o.Net.Heal()
		o.Converge()
		o.Settle()
		o.Shows(o.node, o.reader, "/v1/users/me/posts")
		o.Counts(o.node, o.author, post, social.PostCounts{})
	})
}

func TestATokenWhoseAccountIsUnreachableReadsWhatAVisitorMayAndIsToldSo(t *testing.T) {
	withOutage(t, func(o outage, cut func()) {
		public := o.Publish(o.node, o.author, "for all", "", social.Public)
		private := o.Publish(o.node, o.author, "for followers", "", social.Followers)
		o.Settle()
		o.Expect(http.StatusOK, o.node, o.reader, "GET", "/v1/posts/"+private, nil, nil)
		cut()
		for status, paths := range map[int][]string{
			http.StatusOK: {"/v1/posts/" + public, "/v1/posts?ids=" + public, "/api/v1/statuses/" + public},
			http.StatusServiceUnavailable: {
				"/v1/posts/" + private, "/v1/posts?ids=" + private, "/v1/users/me", "/v1/timelines/home",
				"/v1/posts/" + public + "?consistency=quorum", "/v1/stream?channels=home", "/api/v1/statuses/" + private,
				"/api/v1/statuses/" + public + "/context", "/api/v1/accounts/" + o.author.ID + "/statuses",
				"/api/v1/accounts/verify_credentials", "/api/v1/streaming/user",
			},
		} {
			for _, path := range paths {
				if reply := o.Send(o.node, o.reader, "GET", path, ""); reply.Code != status {
					t.Errorf("GET %s: %d %.200s, want %d", path, reply.Code, reply.Body, status)
				}
			}
		}
		var page social.Page[social.Post]
		o.Expect(http.StatusOK, o.node, o.reader, "GET", "/v1/users/"+o.author.ID+"/posts", nil, &page)
		if len(page.Items) != 1 || page.Items[0].ID != public || !page.Partial {
			t.Errorf("the profile is %+v, want the public post on a partial page", page)
		}
	})
}

func TestAStreamEndsWhenItsTokenCannotBeCheckedAndWhenItCanAgain(t *testing.T) {
	withOutage(t, func(o outage, cut func()) {
		ends := func(l *simcluster.Listener) {
			t.Helper()
			select {
			case <-l.Ended:
			case <-time.After(time.Minute):
				t.Error("the stream has not ended")
				l.Stop()
			}
			if !strings.Contains(l.Body(), `"reason":"unavailable"`) {
				t.Errorf("the stream has sent %s", l.Body())
			}
		}
		members := o.Listen(o.node, o.reader, "home,public", "")
		cut()
		o.Post(o.node, o.author, "after the cut")
		ends(members)
		if slices.ContainsFunc(members.Received(), func(item string) bool { return strings.Contains(item, "the cut") }) {
			t.Errorf("the stream has sent %s", members.Body())
		}
		visitors := o.Listen(o.node, o.reader, "public", "")
		o.Net.Heal()
		ends(visitors)
	})
}
