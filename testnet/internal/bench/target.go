package bench

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// target is a cluster that is being measured, with the accounts that were made on it.
type target struct {
	Cluster
	nodes       *loadgen.Nodes
	people      []person        // one for each client; nobody follows them
	population  *population     // nil until the mixture needs it
	importCPU   float64         // seconds that importing the population took; 0 if an earlier run did it
	warm        map[string]bool // the kinds of request that the caches were warmed with
	foreign     bool            // it is not Grapevine, so only its CPU time shows whether it has work left
	visited     int             // readers whose turn to visit has passed
	independent []*target       // of a control
}

func newTarget(c Cluster) *target {
	t := &target{Cluster: c, nodes: loadgen.Connect(callTimeout), warm: map[string]bool{}}
	for _, n := range c.Nodes {
		t.nodes.Set(n.Index, client.New(n.URL()))
	}
	for _, one := range c.Independent {
		t.independent = append(t.independent, newTarget(one))
	}
	return t
}

func (t *target) close() {
	t.nodes.Close()
	for _, one := range t.independent {
		one.close()
	}
}

func (t *target) addrs() (out []string) {
	for _, n := range t.Nodes {
		out = append(out, n.Addr)
	}
	return out
}

// start starts a stopped node, or a new one.
func (t *target) start(ctx context.Context, index int) error {
	n, err := t.Start(ctx, index)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(t.Nodes, func(n Node) bool { return n.Index == index }); i >= 0 {
		t.Nodes[i] = n
	} else {
		t.Nodes = append(t.Nodes, n)
	}
	t.nodes.Set(index, client.New(n.URL()))
	return nil
}

// costSeries is a series of requests to a cluster, with their cost. A round lasts until the nodes
// are idle again, so that deferred work such as fan-out is counted, and does not slow down the next
// measurement.
type costSeries struct {
	*series
	cpu       []float64 // ms per request, summed over all nodes, by round
	sustained []float64 // requests per second, timed until their posts were listed and in the search index
}

func (t *target) costSeries(s *series) *costSeries {
	c, send := &costSeries{series: s}, s.run
	c.run = func(ctx context.Context, d time.Duration) (o loadgen.Outcome, err error) {
		before, err := t.awaitIdle(ctx, 0)
		if err != nil {
			return o, err
		}
		begun := time.Now()
		if o, err = send(ctx, d); err != nil {
			return o, err
		}
		if err := t.settled(ctx); err != nil {
			return o, err
		}
		requests, took := float64(max(o.Latency.Count, 1)), time.Since(begun)
		after, err := t.quiet(ctx, min(d, tidyTime), idleTimeout)
		c.cpu, c.sustained = append(c.cpu, 1000*(after.cpu-before.cpu)/requests), append(c.sustained, requests/took.Seconds())
		return o, err
	}
	return c
}

func (c *costSeries) cost() Line {
	return Line{What: "  CPU time of a request, all nodes", Value: loadgen.Median(c.cpu), Unit: "ms"}
}

// settled waits until no node has changes left to fan out or to index.
func (t *target) settled(ctx context.Context) error {
	if t.foreign {
		_, err := t.quiet(ctx, idleStep, drainTimeout)
		return err
	}
	return t.awaitAtMost(ctx, 0, backlogs)
}

// awaitAtMost waits for each node in turn until the sum of some of its metrics is at most limit. It
// asks less often as the wait grows, since the answers cost the nodes CPU time.
func (t *target) awaitAtMost(ctx context.Context, limit float64, metrics []string) error {
	began := time.Now()
	for _, n := range t.Nodes {
		for {
			left, err := t.sumOf(ctx, n.URL(), metrics)
			if err != nil {
				return fmt.Errorf("backlog of node %d: %w", n.Index, err)
			}
			if left <= limit {
				break
			}
			if err := loadgen.Pause(ctx, max(200*time.Millisecond, time.Since(began)/50)); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	// tidyTime is how long after a write nodes prune their logs, and reviewTime how long after a
	// follow they compare it with its reverse index.
	tidyTime, reviewTime = 3 * time.Second, 10 * time.Second
	// idleShare is the largest share of a core that an idle node uses, measured over idleStep.
	idleShare, idleStep = 0.05, 500 * time.Millisecond
	// idleTimeout limits the wait for nodes that have other work, and drainTimeout that for work
	// which grows with the community.
	idleTimeout, drainTimeout = 30 * time.Second, time.Hour
)

// moment is a time, with the seconds of CPU time that all nodes had used until then.
type moment struct {
	at  time.Time
	cpu float64
}

func (t *target) now() (moment, error) {
	m := moment{at: time.Now()}
	for _, n := range t.Nodes {
		used, err := usageOf(n.PID)
		if err != nil {
			return m, err
		}
		m.cpu += used.cpu
	}
	return m, nil
}

// awaitIdle waits until the nodes have settled, and then been idle for a time. It returns the
// moment at which they became idle.
func (t *target) awaitIdle(ctx context.Context, lasting time.Duration) (moment, error) {
	if err := t.settled(ctx); err != nil {
		return moment{}, err
	}
	return t.quiet(ctx, lasting, idleTimeout)
}

// drain is awaitIdle after work that may take the nodes minutes to finish and to review.
func (t *target) drain(ctx context.Context) (moment, error) {
	if err := t.settled(ctx); err != nil {
		return moment{}, err
	}
	return t.quiet(ctx, reviewTime, drainTimeout)
}

// quiet is awaitIdle for nodes that have already settled. Querying them again would cost as much as
// dozens of posts.
func (t *target) quiet(ctx context.Context, lasting, timeout time.Duration) (moment, error) {
	first, err := t.now()
	idle, last := first, first
	for err == nil && time.Since(idle.at) < lasting && time.Since(first.at) <= timeout {
		if err := loadgen.Pause(ctx, idleStep); err != nil {
			return idle, err
		}
		before := last
		if last, err = t.now(); last.cpu-before.cpu > idleShare*idleStep.Seconds()*float64(len(t.Nodes)) {
			idle = last
		}
	}
	return idle, err
}

// backlogs are the metrics that count changes which a node has not processed yet.
var backlogs = []string{"grapevine_fanout_pending_changes", "grapevine_search_lag_changes"}

// addMessages adds the messages that the nodes have sent to each other to a tally by protocol, a number of times.
func (t *target) addMessages(ctx context.Context, tally map[string]float64, times float64) error {
	for _, n := range t.Nodes {
		err := t.eachSeries(ctx, n.URL(), func(series string, value float64) {
			if protocol, ok := strings.CutPrefix(series, `grapevine_p2p_sent_messages_total{protocol="`); ok {
				tally[strings.TrimSuffix(protocol, `"}`)] += times * value
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sumOf returns the sum of some metrics of a node.
func (t *target) sumOf(ctx context.Context, url string, metrics []string) (sum float64, err error) {
	found := 0
	err = t.eachSeries(ctx, url, func(series string, value float64) {
		if slices.Contains(metrics, series) {
			sum, found = sum+value, found+1
		}
	})
	if err == nil && found < len(metrics) {
		err = fmt.Errorf("not all of %s", metrics)
	}
	return sum, err
}

func (t *target) eachSeries(ctx context.Context, url string, visit func(series string, value float64)) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+t.Operator)
	request.Header.Set("Accept-Encoding", "identity") // the node's cost of this request is counted with the posts
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	lines := bufio.NewScanner(io.LimitReader(reply.Body, 8<<20))
	for lines.Scan() {
		series, value, _ := strings.Cut(lines.Text(), " ")
		if n, err := strconv.ParseFloat(value, 64); err == nil {
			visit(series, n)
		}
	}
	return lines.Err()
}
