package ops_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// rowOf returns the row with a name in an explanation.
func rowOf(t *testing.T, e client.Explanation, name string) client.ExplainedRow {
	t.Helper()
	for _, r := range e.Rows {
		if r.Name == name {
			return r
		}
	}
	t.Fatalf("no row %q in %+v", name, e)
	return client.ExplainedRow{}
}

func verdict(e client.Explanation) string { return strings.Join(e.Verdict, "\n") }

func TestExplainShowsLocationAndWhyItemIsHidden(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		id := s.Post(0, ada, "to be explained")
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.HomeShows(2, bob, "to be explained")
		s.Converge()

		for asked, kind := range map[string]string{
			id: "post", ada.ID: "user", "@ADA": "name", "@bob:@ada": "follow", id + ":@bob": "home entry",
		} {
			e := s.Explained(2, asked)
			if e.Kind != kind || len(e.Rows) == 0 || len(e.Places) == 0 || len(e.Places[0].Holders) != 3 {
				t.Errorf("%s: %+v", asked, e)
			}
			for _, r := range e.Rows {
				if !r.Exists || !r.Agreed || len(r.Writes) == 0 || len(r.Writes[0].Has) != 3 {
					t.Errorf("%s: %+v", asked, r)
				}
			}
			if strings.Contains(verdict(e), "not yet up to date") || strings.Contains(verdict(e), "does not answer") {
				t.Errorf("%s: %s", asked, verdict(e))
			}
		}
		if e := s.Explained(2, "@ada:@bob"); len(e.Rows) != 0 || !strings.Contains(verdict(e), "following: no reachable node has it") {
			t.Errorf("ada follows nobody: %+v", e)
		}
	})
}

func TestExplainShowsWhetherHomeHasPost(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		id := s.Post(0, ada, "to be explained")
		var direct social.Post
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "for @eve", "visibility": "direct"}, &direct)
		s.HomeShows(2, bob, "to be explained")
		s.HomeShows(2, eve) // she does not follow ada
		s.Converge()
		for asked, want := range map[string]string{
			id + ":@bob":        "the home timeline shows it, unless",
			id + ":@ada":        "the home timeline shows it: it is the reader's own post",
			id + ":@eve":        "the home timeline does not show it: the reader does not follow the author",
			direct.ID + ":@eve": "the home timeline does not show it: the reader does not follow the author",
			direct.ID + ":@bob": "the home timeline does not show it: it is a direct post to others",
		} {
			if err := simcluster.CheckVerdict(s.Explained(2, asked), want); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestExplainShowsViewersOnlyWhatTheyMaySee(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		var direct social.Post
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "for @bob", "visibility": "direct"}, &direct)
		public := s.Post(0, ada, "for all")
		s.HomeShows(2, bob, "for all", "for @bob")
		s.Converge()
		for _, c := range []struct {
			who  *simcluster.Account
			id   string
			kind string
			rows int
		}{
			{eve, public, "post", 2}, {eve, "@ada", "name", 2}, {eve, "@bob:@ada", "follow", 2},
			{eve, direct.ID, "unknown", 0}, {bob, direct.ID, "post", 2}, {ada, direct.ID, "post", 2},
			{eve, direct.ID + ":@bob", "follow", 0}, {bob, direct.ID + ":@bob", "home entry", 4},
			{eve, public + ":@bob", "home entry", 1}, {bob, public + ":@bob", "home entry", 4},
			{eve, ada.ID, "user", 1}, {ada, ada.ID, "user", 2},
		} {
			e := s.ExplainedTo(c.who, 2, c.id)
			if e.Kind != c.kind || len(e.Rows) != c.rows || len(e.Replicas) != 0 {
				t.Errorf("%s: %+v", c.id, e)
			}
			for _, r := range e.Rows {
				if !r.Exists || !r.Agreed || len(r.Writes) == 0 || len(r.Writes[0].Has) != 3 {
					t.Errorf("%s: %+v", c.id, r)
				}
				for _, w := range r.Writes {
					if w.Dot != "" || w.Digest != "" || w.Bytes != 0 || !w.Time.IsZero() {
						t.Errorf("%s: tells %+v", c.id, w)
					}
				}
			}
			for _, h := range e.Places[0].Holders {
				if h.Writes != 0 {
					t.Errorf("%s: tells how much is written to the partition: %+v", c.id, h)
				}
			}
		}
	})
}

// TestPartitionDetailsShownToAMonitorDoNotRevealWrites matters because it could otherwise
// work out who wrote to whom, and when.
func TestPartitionDetailsShownToAMonitorDoNotRevealWrites(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		s.Converge()
		look := func(who *simcluster.Account) (all string) {
			var raw json.RawMessage
			s.Expect(http.StatusOK, 0, who, "GET", "/v1/cluster/partitions?digest=true", nil, &raw)
			return string(raw)
		}
		monitor, operator := look(simcluster.TheMonitor()), look(simcluster.TheOperator())
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "to myself", "visibility": "direct"}, nil)
		s.Converge()
		if now := look(simcluster.TheMonitor()); now != monitor {
			t.Errorf("a monitor saw\n%s\nand then\n%s", monitor, now)
		}
		if look(simcluster.TheOperator()) == operator {
			t.Error("the operator sees no difference")
		}
	})
}

func TestAnExplanationNamesTheOwnersThatDoNotAnswer(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		id := s.Post(0, ada, "to be explained")
		s.Converge()
		s.Crash(2)
		s.Eventually("the dead owner is named", func() error {
			e := s.Explained(1, id)
			if !strings.Contains(verdict(e), "owner node node-c does not answer: it is down") {
				return fmt.Errorf("%s", verdict(e))
			}
			if told := verdict(s.ExplainedTo(ada, 1, id)); !strings.Contains(told, "answer: only the operator sees why") {
				return fmt.Errorf("a member is told %s", told)
			}
			if r := rowOf(t, e, "post"); !r.Exists || len(r.Writes[0].Has) != 2 {
				return fmt.Errorf("%+v", r)
			}
			return nil
		})
	})
}

func TestExplainRejectsInvalidIDs(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		for id, want := range map[string]int{
			"nonsense": http.StatusUnprocessableEntity, "@": http.StatusUnprocessableEntity, ":": http.StatusUnprocessableEntity,
			"@nobody:@noone": http.StatusNotFound, "@" + strings.Repeat("x", 127): http.StatusOK,
		} {
			s.Expect(want, 0, simcluster.TheOperator(), "GET", "/v1/cluster/explain/"+url.PathEscape(id), nil, nil)
		}
		if e := s.Explained(0, "01JCQ0M3E7ZK6V8B2N5Y4T9XWD"); e.Kind != "unknown" || len(e.Rows) != 0 || len(e.Verdict) == 0 {
			t.Errorf("%+v", e)
		}
	})
}

func TestNodesMeasureTheirLinksAndClocks(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		var l client.Links
		s.Expect(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/cluster/links", nil, &l)
		if l.Node != "node-a" || len(l.Links) != 2 {
			t.Fatalf("%+v", l)
		}
		for _, link := range l.Links {
			// One direction takes 0.2 to 2 ms, and all nodes of a simulation share a clock.
			if !link.Answers || link.RTTMillis < 0.4 || link.RTTMillis > 4 || link.OffsetMillis < -1 || link.OffsetMillis > 1 || link.Version == "" {
				t.Errorf("%+v", link)
			}
		}
		s.Net.CutOneWay("node-b", "node-a")
		s.Eventually("the cut link is told", func() error {
			s.Expect(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/cluster/links", nil, &l)
			if at := slices.IndexFunc(l.Links, func(l client.Link) bool { return l.To == "node-b" }); l.Links[at].Answers || l.Links[at].Error == "" {
				return fmt.Errorf("%+v", l.Links[at])
			}
			return nil
		})
	})
}

func TestLoadReportsHotKeysWithoutRevealingBlocks(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		for range 5 {
			s.Post(0, ada, "hot")
		}
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/@bob/blocks/@ada", nil, nil)
		var l client.Load
		s.Expect(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/cluster/load", nil, &l)
		if l.Requests.Served < 8 || l.Requests.Failed != 0 || len(l.Requests.Buckets) == 0 || l.Writes < 5 {
			t.Errorf("%+v", l)
		}
		if len(l.Hot.Partitions) == 0 || l.Hot.Partitions[0].Writes < 5 {
			t.Errorf("%+v", l.Hot)
		}
		if !slices.ContainsFunc(l.Hot.Keys, func(k client.HotKey) bool {
			return k.Kind == "posts of the author" && k.Owner == ada.ID && k.Writes == 5
		}) {
			t.Errorf("%+v", l.Hot.Keys)
		}
		for _, k := range l.Hot.Keys {
			if strings.HasPrefix(k.Kind, "family") {
				t.Errorf("tells %+v", k)
			}
		}
	})
}

func TestExplainDoesNotShowThatAFollowWasRemoved(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Converge()
		never := s.ExplainedTo(bob, 2, "@bob:@ada")
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.Expect(http.StatusNoContent, 1, bob, "DELETE", "/v1/users/@bob/following/@ada", nil, nil)
		s.Settle()
		s.Converge()
		rows, err := s.Nodes[2].Store().GetMany(s.T.Context(), []store.Key{schema.Following(bob.ID, ada.ID)})
		if err != nil || rows[0].RemovedAt == 0 {
			s.T.Fatalf("the removal has left no time: %v", err)
		}
		for _, e := range []client.Explanation{s.Explained(2, "@bob:@ada"), s.ExplainedTo(bob, 2, "@bob:@ada")} {
			if len(e.Rows) > 0 || verdict(e) != verdict(never) {
				t.Errorf("%+v, but without any follow it says %q", e, verdict(never))
			}
		}
	})
}
