package bench

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
)

// posting is a series of posts, and what they cost. A round lasts until the nodes are calm
// again, so that work which they put off is counted, and does not slow down what is measured next.
type posting struct {
	*series
	cpu       []float64 // ms for a post, on all nodes together, by round
	sustained []float64 // posts a second, until they were in the homes and in the search index
}

func (b *bench) posts(name string, clients int, people []person) *series {
	return overMany(name, clients, b.addrs(), by(people, writePost), b.copied)
}

func (b *bench) posting(s *series) *posting {
	p, accept := &posting{series: s}, s.run
	p.run = func(ctx context.Context, d time.Duration) (o loadgen.Outcome, err error) {
		before, err := b.calm(ctx, 0)
		if err != nil {
			return o, err
		}
		begun := time.Now()
		if o, err = accept(ctx, d); err != nil {
			return o, err
		}
		if err := b.settled(ctx); err != nil {
			return o, err
		}
		posts, took := float64(max(o.Latency.Count, 1)), time.Since(begun)
		after, err := b.quiet(ctx, min(d, tidyTime))
		p.cpu, p.sustained = append(p.cpu, 1000*(after-before)/posts), append(p.sustained, posts/took.Seconds())
		return o, err
	}
	return p
}

func (p *posting) cost(goal float64) Line {
	ms := loadgen.Median(p.cpu)
	return Line{What: "  CPU time of a post, all nodes", Value: ms, Unit: "ms", Goal: fmt.Sprintf("<= %g", goal), Met: ms <= goal}
}

// extremes measures the posts of a lone client, and of more clients than a node serves at
// once.
func (b *bench) extremes(ctx context.Context) error {
	lone := b.posting(b.posts("posts of one client", 1, b.people))
	floor := b.engine("a round trip, and a synced write on two disks", b.twice)
	floor.goal = goalLone
	reads := overMany("  reads of home by one more client", 1, b.addrs(), by(b.people, readHome), nil)
	many, most := b.posting(b.posts("posts of 256 clients", 256, b.people)), b.posting(b.posts("posts of 1000 clients", 1000, b.people).with(reads))
	if err := b.interleave(ctx, lone.series, floor, many.series, most.series); err != nil {
		return err
	}
	b.report.rates(lone.series, floor)
	b.report.add(lone.cost(goalLoneCPU))
	refused := 0
	for _, s := range []*series{many.series, most.series, reads} {
		b.report.rates(s)
		refused += s.median().Refused
	}
	b.report.add(Line{What: "  refused", Value: float64(refused), Unit: "requests", Goal: "<= 0", Met: refused == 0})
	return nil
}

// flood measures one node that is asked more than it can do.
func (b *bench) flood(ctx context.Context) error {
	one := b.addrs()[:1]
	posts := func(clients int) *series {
		return overMany(fmt.Sprintf("posts of %d clients, to one node", clients), clients, one, by(b.people, writePost), b.copied)
	}
	reads := overMany("  reads of a post by one more client", 1, one, by(b.people, readPost), nil)
	few, many := b.posting(posts(b.Clients)), b.posting(posts(tooMany).with(reads))
	if err := b.interleave(ctx, few.series, many.series); err != nil {
		return err
	}
	for _, s := range []*series{few.series, many.series, reads} {
		b.report.rates(s)
	}
	kept := loadgen.Median(many.sustained) / loadgen.Median(few.sustained)
	b.report.add(Line{What: "  posts in the flood", Value: kept, Unit: "times as many", Goal: atLeast(goalFlood), Met: kept >= goalFlood,
		Note: "until they could be searched"})
	return nil
}

// with makes each round of a series measure another at the same time.
func (s *series) with(other *series) *series {
	alone := s.run
	s.run = func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		var aside errgroup.Group
		aside.Go(func() error {
			o, err := other.run(ctx, d)
			other.got = append(other.got, o)
			return err
		})
		o, err := alone(ctx, d)
		return o, errors.Join(err, aside.Wait())
	}
	return s
}

// twice measures one client that asks a bare handler, and then commits to two Badgers at
// once.
func (b *bench) twice(ctx context.Context, dir string, d time.Duration, _ int) (o loadgen.Outcome, err error) {
	var disks [2]*badger.DB
	for i := range disks {
		if disks[i], err = openBadger(filepath.Join(dir, strconv.Itoa(i))); err != nil {
			return o, err
		}
		defer func() { err = errors.Join(err, disks[i].Close()) }()
	}
	c, request := &conn{addr: b.floors[0].addr}, render("GET", "/stored", "", nil)
	defer c.close()
	return commits(ctx, d, 1, func(post rows) error {
		_, err := c.call(request)
		var both errgroup.Group
		for _, db := range disks {
			both.Go(func() error { return commit(db, post) })
		}
		return errors.Join(err, both.Wait())
	})
}

// settled waits until no node has changes left to fan out or to index.
func (b *bench) settled(ctx context.Context) error {
	for _, n := range b.Nodes {
		for {
			left, err := pending(ctx, n.URL())
			if err != nil {
				return fmt.Errorf("what node %d has to do: %w", n.Index, err)
			}
			if left == 0 {
				break
			}
			if err := loadgen.Pause(ctx, 200*time.Millisecond); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	// tidyTime is how long after a write nodes prune their logs, and reviewTime how long after a
	// follow they compare it with its mirror.
	tidyTime, reviewTime = 3 * time.Second, 10 * time.Second
	// calmShare is the part of a core that a calm node uses at most, over calmStep.
	calmShare, calmStep = 0.1, 500 * time.Millisecond
	// calmPatience bounds the wait for nodes that have other work.
	calmPatience = 30 * time.Second
)

// calm waits until the nodes have settled, and then been calm for a time. It returns the seconds
// of CPU time that they had used when they became so.
func (b *bench) calm(ctx context.Context, lasting time.Duration) (cpu float64, err error) {
	if err := b.settled(ctx); err != nil {
		return 0, err
	}
	return b.quiet(ctx, lasting)
}

// quiet is calm for nodes that have settled. Asking them again would cost as much as dozens of posts.
func (b *bench) quiet(ctx context.Context, lasting time.Duration) (cpu float64, err error) {
	begun := time.Now()
	for since, last := begun, math.Inf(-1); err == nil; err = loadgen.Pause(ctx, calmStep) {
		var now float64
		for _, n := range b.Nodes {
			used, err := usageOf(n.PID)
			if err != nil {
				return 0, err
			}
			now += used.cpu
		}
		if now-last > calmShare*calmStep.Seconds()*float64(len(b.Nodes)) {
			cpu, since = now, time.Now()
		}
		if last = now; time.Since(since) >= lasting || time.Since(begun) > calmPatience {
			break
		}
	}
	return cpu, err
}

// backlogs are the metrics that count changes which a node has not processed yet.
var backlogs = []string{"grapevine_fanout_pending_changes", "grapevine_search_lag_changes"}

// pending returns the sum of the backlogs of a node.
func pending(ctx context.Context, url string) (sum float64, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Accept-Encoding", "identity") // what it costs the node is counted with the posts
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer reply.Body.Close()
	lines, found := bufio.NewScanner(io.LimitReader(reply.Body, 8<<20)), 0
	for lines.Scan() {
		if name, value, _ := strings.Cut(lines.Text(), " "); slices.Contains(backlogs, name) {
			n, err := strconv.ParseFloat(value, 64)
			if sum, found = sum+n, found+1; err != nil || found == len(backlogs) {
				return sum, err
			}
		}
	}
	return 0, fmt.Errorf("%s: not all of %s (%w)", reply.Status, backlogs, lines.Err())
}
