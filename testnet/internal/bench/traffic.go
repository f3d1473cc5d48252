package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p/simnet"
	"grapevine/testnet/internal/dataset"
)

// TrafficVariable is the environment variable that passes a TrafficConfig, as JSON, to the test
// binary of this package. Virtual time exists only in tests.
const TrafficVariable = "GRAPEVINE_TRAFFIC"

// TrafficConfig configures a count of the messages that requests cause between the nodes of a
// simulated cluster. The load and the community grow with the cluster, as they do in practice.
type TrafficConfig struct {
	Sizes    []int  // of the clusters
	Rate     int    // requests per second and node
	Requests int    // of the mixture, per node; each kind alone gets a tenth
	Mastodon bool   // use that API instead of /v1
	Kinds    bool   // also count each kind alone
	Accounts int    // per node; all are readers
	Follows  int    // of each account
	Dir      string // for temporary files
	// WarmUp is how long the mixture runs before it is counted, without a pause, so that the count is of the steady
	// state. If it is 0, the count begins with idle nodes and ends when they are idle again, like that of each kind.
	WarmUp time.Duration
}

// Traffic is what one request causes on average, including all work that follows its reply and
// excluding what idle nodes send. A call and its reply are two messages.
type Traffic struct {
	What       string
	Nodes      int
	Messages   float64
	Bytes      float64            // without framing and encryption
	ByProtocol map[string]float64 // messages
	// RoundTrips is the time to the reply, in round trips between nodes. Nothing else takes time in
	// the simulation, so this is the number of sequential round trips plus any wait for a timer.
	RoundTrips, MostRoundTrips float64
}

// The rows of the table besides the kinds of request.
const (
	idleRow     = "idle (a node, a second)"
	mixtureRow  = "ordinary mixture"
	steadyRow   = "ordinary mixture, steady"
	warmHomeRow = "home, warm"
)

// aftermath is how long a write keeps causing messages.
const aftermath = reviewTime + 2*time.Second

// LeastWarmUp is the shortest TrafficConfig.WarmUp after which all the work that follows a write is in the count.
const LeastWarmUp = aftermath

// CountTraffic counts on a new cluster of one size. It must be called in a testing/synctest bubble.
func CountTraffic(ctx context.Context, cfg TrafficConfig, nodes int) (all []Traffic, err error) {
	c, err := startSimulated(nodes, 0)
	defer func() { err = errors.Join(err, c.close()) }()
	if err != nil {
		return nil, err
	}
	cfg.Rate, cfg.Requests, cfg.Accounts = cfg.Rate*nodes, cfg.Requests*nodes, cfg.Accounts*nodes
	m := &meter{TrafficConfig: cfg, cluster: c, random: rand.New(rand.NewPCG(1, 1))}
	if err := m.populate(ctx); err != nil {
		return nil, fmt.Errorf("load %d nodes: %w", nodes, err)
	}
	idle := m.idle()
	all = append(all, m.traffic(idleRow, idle, nil, float64(nodes)*aftermath.Seconds(), nil))

	kinds := m.kinds()
	pages := m.draw(cfg.Requests/20, kinds[0])
	type run struct {
		what          string
		warm, counted []plannedRequest
	}
	runs := []run{{mixtureRow, m.draw(cfg.Requests/4, kinds...), m.draw(cfg.Requests, kinds...)}, {warmHomeRow, slices.Concat(pages, pages), pages}}
	if cfg.WarmUp > 0 {
		runs[0].what, runs[0].warm = steadyRow, m.draw(int(cfg.WarmUp.Seconds()*float64(cfg.Rate)), kinds...)
	}
	for _, k := range kinds {
		if cfg.Kinds {
			runs = append(runs, run{k.name, nil, m.draw(cfg.Requests/10, k)})
		}
	}
	for _, r := range runs {
		if _, err := m.send(r.warm); err != nil {
			return nil, fmt.Errorf("%s: %w", r.what, err)
		}
		if r.what == mixtureRow { // so that the fan-out of the warm-up is not counted
			time.Sleep(aftermath)
		}
		c.net.ResetTraffic()
		began := time.Now()
		trips, err := m.send(r.counted)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.what, err)
		}
		sent, anyway := c.volumes(), during(time.Since(began), idle)
		time.Sleep(aftermath)
		switch r.what {
		case steadyRow: // the work that the warm-up left behind stands for that of the last requests
		case warmHomeRow: // reads leave no work behind
			anyway = nil
		default:
			sent, anyway = c.volumes(), idle
		}
		all = append(all, m.traffic(r.what, sent, anyway, float64(len(trips)), trips))
	}
	return all, nil
}

// during scales what idle nodes send in the period aftermath to another period.
func during(period time.Duration, idle map[string]simnet.Volume) map[string]simnet.Volume {
	scaled := map[string]simnet.Volume{}
	for protocol, v := range idle {
		share := period.Seconds() / aftermath.Seconds()
		scaled[protocol] = simnet.Volume{Messages: int64(share * float64(v.Messages)), Bytes: int64(share * float64(v.Bytes))}
	}
	return scaled
}

// meter sends requests to a simulated cluster.
type meter struct {
	TrafficConfig // for the whole cluster
	cluster       *simulated
	population    *population
	random        *rand.Rand
}

// kinds returns the mixture in the chosen API.
func (m *meter) kinds() []kind {
	if m.Mastodon {
		return throughMastodon()
	}
	return ordinary()
}

// plannedRequest is a member's request, and the node that receives it.
type plannedRequest struct {
	user, node int
	kind       kind
	request    []byte
}

// populate loads the community and warms the caches, in the same way as on real clusters.
func (m *meter) populate(ctx context.Context) error {
	nodes, words := m.cluster.clients(), dataset.InventedVocabulary()
	defer nodes.Close()
	d := dataset.Community(dataset.Shape{Accounts: m.Accounts, Readers: m.Accounts, Follows: m.Follows}, words)
	m.population = newPopulation(d, m.Accounts, words)
	if _, err := m.population.importOnce(ctx, nodes, simulatedSecret().OperatorToken(), m.Dir, d); err != nil {
		return err
	}
	time.Sleep(aftermath)
	if err := m.population.logIn(ctx, nodes, d); err != nil {
		return err
	}
	if _, err := m.send(m.draw(likesEach*m.Accounts, likedBy(kindNamed(ordinary(), "liking")))); err != nil {
		return err
	}
	time.Sleep(aftermath)
	for _, k := range m.kinds() {
		if !k.cached {
			continue
		}
		requests := make([]plannedRequest, m.Accounts*len(m.cluster.nodes))
		if m.Mastodon { // any node forwards them to the same one
			requests = requests[:m.Accounts]
		}
		for i, pair := range m.random.Perm(len(requests)) {
			requests[i] = m.plannedRequest(pair%m.Accounts, pair/m.Accounts, k)
		}
		if _, err := m.send(requests); err != nil {
			return err
		}
	}
	return nil
}

func (m *meter) plannedRequest(user, node int, k kind) plannedRequest {
	v := &requestSource{population: m.population, random: m.random}
	return plannedRequest{user, node, k, k.request(v.as(user))}
}

// draw returns n requests of random members to random nodes.
func (m *meter) draw(n int, kinds ...kind) []plannedRequest {
	requests := make([]plannedRequest, n)
	for i := range requests {
		requests[i] = m.plannedRequest(m.random.IntN(m.Accounts), m.random.IntN(len(m.cluster.nodes)), draw(kinds, m.random))
	}
	return requests
}

// send sends requests at the configured rate, and returns how many round trips each took.
func (m *meter) send(requests []plannedRequest) (trips []float64, err error) {
	trips, created := make([]float64, len(requests)), make([]struct{ ID string }, len(requests))
	var group errgroup.Group
	for i, v := range requests {
		group.Go(func() error {
			r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(v.request)))
			if err != nil {
				return err
			}
			if v.kind.creates { // its reply is decoded below, and is never forwarded
				r.Header.Del("Accept-Encoding")
			}
			began := time.Now()
			reply := m.cluster.serve(v.node, r)
			trips[i] = math.Round(10*float64(time.Since(began))/float64(2*linkDelay)) / 10
			if reply.Code >= http.StatusBadRequest {
				return fmt.Errorf("%s %s: %d %.300s", r.Method, r.URL, reply.Code, reply.Body)
			}
			if v.kind.creates {
				return json.Unmarshal(reply.Body.Bytes(), &created[i])
			}
			return nil
		})
		time.Sleep(time.Second / time.Duration(m.Rate))
	}
	err = group.Wait()
	for i, post := range created {
		if post.ID != "" {
			m.population.add(knownPost{requests[i].user, post.ID})
		}
	}
	return trips, err
}

// idle returns what the nodes send during the period aftermath without requests.
func (m *meter) idle() map[string]simnet.Volume {
	m.cluster.net.ResetTraffic()
	time.Sleep(aftermath)
	return m.cluster.volumes()
}

// traffic divides what was sent, less what idle nodes send, by n.
func (m *meter) traffic(what string, sent, idle map[string]simnet.Volume, n float64, trips []float64) Traffic {
	t := Traffic{What: what, Nodes: len(m.cluster.nodes), ByProtocol: map[string]float64{}}
	for protocol, v := range sent {
		t.ByProtocol[protocol] = float64(max(v.Messages-idle[protocol].Messages, 0)) / n
		t.Messages += t.ByProtocol[protocol]
		t.Bytes += float64(max(v.Bytes-idle[protocol].Bytes, 0)) / n
	}
	for _, one := range trips {
		t.RoundTrips += one / float64(len(trips))
		t.MostRoundTrips = max(t.MostRoundTrips, one)
	}
	return t
}

// PrintTraffic writes a human-readable table.
func PrintTraffic(w io.Writer, all []Traffic) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODES\tREQUEST\tMESSAGES\tBYTES\tROUND TRIPS\tLONGEST\tMESSAGES BY PROTOCOL")
	for _, t := range all {
		var parts []string
		for _, protocol := range slices.Sorted(maps.Keys(t.ByProtocol)) {
			if n := t.ByProtocol[protocol]; n >= 0.01 {
				parts = append(parts, fmt.Sprintf("%s %.2f", strings.TrimPrefix(protocol, "replica/"), n))
			}
		}
		longest := time.Duration(t.MostRoundTrips * float64(2*linkDelay))
		fmt.Fprintf(table, "%d\t%s\t%.2f\t%.0f\t%.2f\t%s\t%s\n",
			t.Nodes, t.What, t.Messages, t.Bytes, t.RoundTrips, longest, strings.Join(parts, ", "))
	}
	return table.Flush()
}
