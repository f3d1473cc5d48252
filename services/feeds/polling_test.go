package feeds_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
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

// pollThrough has authors post on node 0 while apps poll, and runs an event in the middle. No app may miss an item.
func pollThrough(s *simcluster.Simulation, authors []*simcluster.Account, event func()) {
	const busyRounds, quietRounds = 30, 20
	pollers, text := followingPollers(s, authors)
	s.Settle()
	posts := 0
	for i := range busyRounds + quietRounds {
		if i == busyRounds/3 {
			event()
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
}

// threeAuthors returns accounts of which the first is not stored on node 0.
func threeAuthors(s *simcluster.Simulation) []*simcluster.Account {
	far := signUpWhere(s, "far", func(owns func(int) bool) bool { return !owns(0) })
	return []*simcluster.Account{far, s.SignUp(0, "ada"), s.SignUp(0, "bob")}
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
				authors := threeAuthors(s)
				pollThrough(s, authors, func() { stop(s.Nodes[s.LeaderOf(authors[0])]) })
			})
		})
	}
}

// slowTransport makes a node slow in some steps of its return.
type slowTransport struct {
	p2p.Transport
	toStart, toCatchUp, toWrite time.Duration
}

func (t slowTransport) Handle(protocol string, h p2p.Handler) {
	if strings.HasPrefix(protocol, "replica/watermark") {
		time.Sleep(t.toStart)
	}
	t.Transport.Handle(protocol, h)
}

func (t slowTransport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	switch {
	case strings.HasPrefix(protocol, "replica/sync"):
		time.Sleep(t.toCatchUp)
	case strings.HasPrefix(protocol, "replica/write"):
		time.Sleep(t.toWrite)
	}
	return t.Transport.Call(ctx, to, protocol, request)
}

// It leads its partitions as soon as it is reachable, which is before it reports its work or can derive anything.
func TestPollingMissesNothingWhenANodeReturns(t *testing.T) {
	t.Parallel()
	for name, slow := range map[string]slowTransport{
		"it is slow to catch up":                 {toCatchUp: 900 * time.Millisecond},
		"it is slow to start, and then to write": {toStart: 500 * time.Millisecond, toWrite: 400 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
				authors := threeAuthors(s)
				leader := s.LeaderOf(authors[0])
				s.Crash(leader)
				s.Settle()
				s.Configure = func(_ *config.Config, deps *node.Deps) {
					slow.Transport, deps.Transport = deps.Transport, &slow
				}
				var starting sync.WaitGroup
				defer starting.Wait()
				pollThrough(s, authors, func() { starting.Go(func() { s.Start(leader) }) })
			})
		})
	}
}
