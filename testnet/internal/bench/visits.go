package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// activitiesPerWrite is how many activities other servers send for each write of a member.
const activitiesPerWrite = 10

// A script is the requests that one client sends in order. The members' are timed.
type script struct {
	members, inbox [][]byte
	community      int // the index in target.communities of the one that gets them
}

// A scriptWriter returns the function that writes the scripts for a community.
type scriptWriter func(community *target) func(*requestSource) script

// visits measures what readers cost for whom nothing was cached: a first page, the same page later, and a whole visit.
func (b *bench) visits(ctx context.Context) error {
	home := func(kinds []kind) scriptWriter {
		page := kindNamed(kinds, "home")
		return everywhere(func(v *requestSource) script { return script{members: [][]byte{page.request(v)}} })
	}
	// A quarter of the readers comes before the measurement, and one for each kind of first request.
	each := max(b.Shape.Readers/4/(b.Rounds+1), 1)
	for _, t := range b.targets {
		b.Say(t.Name + ": earlier readers")
		if _, err := b.play(ctx, t, t.nextVisitors(b.Shape.Readers/4, home(throughMastodon()))); err != nil {
			return err
		}
	}
	first := b.visited
	err := b.compareVisits(ctx, "first page of home, Mastodon's API", each, home(throughMastodon()))
	if err == nil {
		err = b.compareVisits(ctx, "first page of home, /v1", each, home(ordinary()))
	}
	if err == nil {
		err = b.wholeVisits(ctx, each)
	}
	if err != nil {
		return err
	}
	for _, t := range b.targets {
		t.visited = first
	}
	return b.compareVisits(ctx, "the first readers return", each, home(throughMastodon()))
}

// everywhere writes the scripts of all communities in the same way.
func everywhere(write func(*requestSource) script) scriptWriter {
	return func(*target) func(*requestSource) script { return write }
}

// wholeVisits measures visits while the community federates, if there is a network.
func (b *bench) wholeVisits(ctx context.Context, each int) (err error) {
	if b.Network == nil {
		return b.compareVisits(ctx, "visits", each, everywhere(visit))
	}
	members := map[*target]*federated{}
	for _, t := range b.communities() {
		if members[t], err = b.federate(ctx, t); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, t.setFederation(ctx, social.FederationOff)) }()
		if err := b.befriend(ctx, members[t]); err != nil {
			return err
		}
	}
	return b.compareVisits(ctx, "visits, with the inbox", each, func(t *target) func(*requestSource) script {
		return func(v *requestSource) script {
			s := visit(v)
			for _, request := range s.members {
				if request[0] == 'P' {
					s.inbox = append(s.inbox, members[t].activities(b.Network, v)...)
				}
			}
			return s
		}
	})
}

// visit returns the ten requests of a Mastodon app. The last is a post in one of five visits, and a search in another.
func visit(v *requestSource) script {
	kinds, limit, author := throughMastodon(), "?limit="+strconv.Itoa(pageSize), "/api/v1/accounts/"+v.author()
	ask := func(name string) []byte { return kindNamed(kinds, name).request(v) }
	get := func(path string) []byte { return v.asApp("GET", path, nil) }
	return script{members: [][]byte{
		ask("home"), ask("notifications"),
		get("/api/v1/timelines/home" + limit + "&max_id=" + v.feed[max(len(v.feed)-pageSize, 0)].id),
		ask("a post"), get("/api/v1/statuses/" + v.post() + "/context"), ask("liking"),
		get(author), get(author + "/statuses" + limit + "&exclude_replies=true"), ask("home"),
		ask([]string{"posting", "search", "a post", "a post", "notifications"}[v.random.IntN(5)]),
	}}
}

// activities returns what other servers send for one write of a member: posts, and two likes and a boost of members' posts.
func (f *federated) activities(n *Network, v *requestSource) (requests [][]byte) {
	for i := range activitiesPerWrite {
		from := n.servers[v.random.IntN(len(n.servers))].accounts[v.random.IntN(accountsEach)]
		if reactions := []string{"Like", "Like", "Announce"}; i < len(reactions) {
			requests = append(requests, f.signed(from, reactions[i], "https://"+ownDomain+social.ObjectsPath+v.post()))
		} else {
			requests = append(requests, f.signed(from, "Create", from.Note("<p>"+v.words.Text(v.random, "")+"</p>")))
		}
	}
	return requests
}

// nextVisitors returns a script for each of the n readers whose turn it is. In a control, a reader
// always visits the same community.
func (t *target) nextVisitors(n int, scriptOf scriptWriter) []script {
	communities := t.communities()
	scripts, v := make([]script, n), communities[0].population.nextTurn(1)[0]
	for i := range scripts {
		reader := t.visited % v.readers
		at := reader % len(communities)
		v.population = communities[at].population
		scripts[i] = scriptOf(communities[at])(v.as(reader))
		scripts[i].community = at
		t.visited++
	}
	return scripts
}

// compareVisits measures on every cluster, with a number of other readers in each round.
func (b *bench) compareVisits(ctx context.Context, name string, readers int, scriptOf scriptWriter) error {
	all, messages := make([]*costSeries, len(b.targets)), make([]map[string]float64, len(b.targets))
	for i, t := range b.targets {
		var scripts []script // written before a round, since signing takes CPU time
		prepare := func() { scripts = t.nextVisitors(readers, scriptOf) }
		s := &series{name: b.label(name, t), run: func(ctx context.Context, _ time.Duration) (loadgen.Outcome, error) { return b.play(ctx, t, scripts) }}
		if b.Profiles != "" {
			prepare()
			if err := b.profile(ctx, t, s); err != nil {
				return err
			}
		}
		all[i], messages[i] = t.costSeries(s), map[string]float64{}
		measure := s.run
		s.run = func(ctx context.Context, d time.Duration) (o loadgen.Outcome, _ error) {
			prepare()
			share := 1 / float64(b.Rounds*readers*len(scripts[0].members))
			err := t.addMessages(ctx, messages[i], -share)
			if err == nil {
				o, err = measure(ctx, d)
			}
			return o, cmp.Or(err, t.addMessages(ctx, messages[i], share))
		}
	}
	if err := b.compare(ctx, all); err != nil {
		return err
	}
	if b.hasControl() {
		b.report.control(all[0], all[1], all[2])
	}
	for i, t := range b.targets {
		b.report.add(messagesLine(b.label("  messages of a request", t), messages[i]))
	}
	b.show()
	return nil
}

// messagesLine adds up messages, and names the protocols with the most.
func messagesLine(what string, byProtocol map[string]float64) Line {
	l := Line{What: what}
	for i, protocol := range slices.SortedFunc(maps.Keys(byProtocol), func(a, b string) int { return cmp.Compare(byProtocol[b], byProtocol[a]) }) {
		if l.Value += byProtocol[protocol]; i < 8 {
			l.Note += fmt.Sprintf("%s %.1f  ", strings.TrimPrefix(protocol, "replica/"), byProtocol[protocol])
		}
	}
	return l
}

// play has the clients take turns at the scripts. A request that is refused for now is repeated.
func (b *bench) play(ctx context.Context, t *target, scripts []script) (loadgen.Outcome, error) {
	var conns [][]*conn // by community and client
	for _, community := range t.communities() {
		clients := connect(b.Clients, community.addrs())
		defer clients.close()
		conns = append(conns, clients)
	}
	took, begun := make([][]time.Duration, len(scripts)), time.Now()
	var next, refused atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for client := range b.Clients {
		group.Go(func() error {
			for i := next.Add(1) - 1; i < int64(len(scripts)); i = next.Add(1) - 1 {
				for n, request := range slices.Concat(scripts[i].members, scripts[i].inbox) {
					sent := time.Now()
					refusals, err := conns[scripts[i].community][client].insist(ctx, request)
					if refused.Add(int64(refusals)); err != nil {
						return fmt.Errorf("%.60q: %w", request, err)
					}
					if n < len(scripts[i].members) {
						took[i] = append(took[i], time.Since(sent))
					}
				}
			}
			return nil
		})
	}
	err := group.Wait()
	latency := loadgen.Summarise(slices.Concat(took...))
	return loadgen.Outcome{PerSecond: float64(latency.Count) / time.Since(begun).Seconds(), Latency: latency, Refused: int(refused.Load())}, err
}
