package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"grapevine/node/ops/loadgen"
)

func (b *bench) posts(name string, clients int, people []person) *series {
	return httpSeriesWithClients(name, clients, b.addrs(), perPerson(people, writePost), b.recordCopies)
}

// durable measures, on every cluster, posts by accounts without followers. A single cluster is
// compared with Badger alone.
func (b *bench) durable(ctx context.Context) error {
	var all []*costSeries
	for _, t := range b.targets {
		s := b.httpSeries(b.label("posts", t), t.addrs(), perPerson(t.people, writePost), b.recordCopies)
		if b.Profiles != "" {
			if err := b.profile(ctx, t, s); err != nil {
				return err
			}
		}
		all = append(all, t.costSeries(s))
	}
	var others []*series
	if len(all) == 1 {
		others = append(others, b.engine("Badger, one group-committed post a commit", grouped), b.engine("Badger, one synced transaction a post", bare))
	}
	if err := b.compare(ctx, all, append(others, b.puts()...)...); err != nil {
		return err
	}
	fewest := float64(b.fewest.Load())
	b.report.add(Line{What: "durable copies, fewest", Value: fewest, Unit: "copies",
		Goal: fmt.Sprintf(">= %d", goalCopies), Met: fewest >= goalCopies})
	return nil
}

// extremes measures the posts of a lone client, and of more clients than a node serves at
// once.
func (b *bench) extremes(ctx context.Context) error {
	lone := b.costSeries(b.posts("posts of one client", 1, b.people))
	baseline := b.engine("a round trip, and a synced write on two disks", b.twoDisks)
	reads := httpSeriesWithClients("  reads of home by one more client", 1, b.addrs(), perPerson(b.people, readHome), nil)
	many, most := b.costSeries(b.posts("posts of 256 clients", 256, b.people)), b.costSeries(b.posts("posts of 1000 clients", 1000, b.people).with(reads))
	if err := b.interleave(ctx, lone.series, baseline, many.series, most.series); err != nil {
		return err
	}
	b.report.rates(lone.series, baseline)
	b.report.add(lone.cost())
	refused := 0
	for _, s := range []*series{many.series, most.series, reads} {
		b.report.rates(s)
		refused += s.median().Refused
	}
	b.report.add(Line{What: "  refused", Value: float64(refused), Unit: "requests", Goal: "<= 0", Met: refused == 0})
	return nil
}

// flood measures one overloaded node.
func (b *bench) flood(ctx context.Context) error {
	one := b.addrs()[:1]
	posts := func(clients int) *series {
		return httpSeriesWithClients(fmt.Sprintf("posts of %d clients, to one node", clients), clients, one, perPerson(b.people, writePost), b.recordCopies)
	}
	reads := httpSeriesWithClients("  reads of a post by one more client", 1, one, perPerson(b.people, readPost), nil)
	few, many := b.costSeries(posts(b.Clients)), b.costSeries(posts(tooMany).with(reads))
	if err := b.interleave(ctx, few.series, many.series); err != nil {
		return err
	}
	for _, s := range []*series{few.series, many.series, reads} {
		b.report.rates(s)
	}
	kept := loadgen.Median(many.sustained) / loadgen.Median(few.sustained)
	b.report.add(Line{What: "  posts in the flood", Value: kept, Unit: "times as many", Note: "until they could be searched"})
	return nil
}

// with makes each round of a series run another series at the same time.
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

// twoDisks measures one client that calls a bare handler, and then commits to two Badger databases
// at once.
func (b *bench) twoDisks(ctx context.Context, dir string, d time.Duration, _ int) (o loadgen.Outcome, err error) {
	var disks [2]*badger.DB
	for i := range disks {
		if disks[i], err = openBadger(filepath.Join(dir, strconv.Itoa(i))); err != nil {
			return o, err
		}
		defer func() { err = errors.Join(err, disks[i].Close()) }()
	}
	c, request := &conn{addr: b.baselines[0].addr}, render("GET", "/stored", "", nil)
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
