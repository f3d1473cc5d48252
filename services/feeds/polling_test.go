package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/testnet/simcluster"
)

// poller is a Mastodon app that asks a list for what is newer than all that it has seen.
type poller struct {
	reader       *simcluster.Account
	path, newest string
	shown        int
}

func (p *poller) poll(s *simcluster.Simulation) {
	var page []struct{ ID string }
	p.reader.Seen = "" // Mastodon's apps send no session token
	s.Expect(http.StatusOK, 0, p.reader, "GET", p.path+"?limit=40&min_id="+p.newest, nil, &page)
	if p.shown += len(page); len(page) > 0 {
		p.newest = page[0].ID
	}
}

// followingPollers returns pollers of every kind of list, whose readers follow the authors, and a text that reaches
// them all. There are several home timelines, so that some are on nodes that do not store an author's posts.
func followingPollers(s *simcluster.Simulation, authors []*simcluster.Account) (pollers []*poller, text string) {
	text = "#news"
	for i := range 6 {
		name := fmt.Sprint("reader", i)
		reader := s.SignUp(0, name)
		for _, a := range authors {
			s.Expect(http.StatusOK, 0, reader, "POST", "/api/v1/accounts/"+a.ID+"/follow", nil, nil)
		}
		pollers = append(pollers, &poller{reader: reader, path: "/api/v1/timelines/home"})
		text += " @" + name
	}
	for _, path := range []string{"/api/v1/timelines/tag/news", "/api/v1/notifications"} {
		pollers = append(pollers, &poller{reader: pollers[0].reader, path: path})
	}
	return pollers, text
}

// Such a node is still reachable, and still reports its work. But it publishes no changes, and if it is full, it
// derives nothing from them.
func TestPollingMissesNothingWhenANodeStopsServingItsPartitions(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*simcluster.Node){
		"it drains":        func(n *simcluster.Node) { n.Store().Drain() },
		"its disk is full": func(n *simcluster.Node) { n.DB.Fill(true) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
				const busyRounds, quietRounds = 20, 20
				far := signUpWhere(s, "far", func(owns func(int) bool) bool { return !owns(0) })
				authors := []*simcluster.Account{far, s.SignUp(0, "ada"), s.SignUp(0, "bob")}
				pollers, text := followingPollers(s, authors)
				s.Settle()
				posts := 0
				for i := range busyRounds + quietRounds {
					if i == busyRounds/2 {
						stop(leaderOf(s, far))
					}
					for _, a := range authors {
						if i < busyRounds {
							s.Post(0, a, text)
							posts++
						}
					}
					time.Sleep(100 * time.Millisecond)
					for _, p := range pollers {
						p.poll(s)
					}
				}
				for _, p := range pollers {
					if p.shown != posts {
						s.T.Errorf("%s has shown %d of %d items", p.path, p.shown, posts)
					}
				}
			})
		})
	}
}

// leaderOf returns the first owner of an account's partition.
func leaderOf(s *simcluster.Simulation, a *simcluster.Account) *simcluster.Node {
	p := s.Nodes[0].Store().Ring().PartitionOf(schema.User(a.ID).Slot)
	return s.Nodes[slices.IndexFunc(s.Nodes, func(n *simcluster.Node) bool { return n.Store().Leads(p) })]
}
