package main

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/progress"
	"grapevine/testnet/internal/sample"
)

// loadMore loads datasets into a running testnet.
func loadMore(ctx context.Context, o *options) error {
	paths := o.args
	o.args = nil
	c, _, err := named(o)
	if err != nil {
		return err
	}
	return loadPaths(ctx, o, c, paths)
}

func loadPaths(ctx context.Context, o *options, c *cluster.Cluster, paths []string) error {
	for _, path := range paths {
		sets, err := sample.Open(path, o.limit)
		if err != nil {
			return err
		}
		for _, d := range sets {
			if err := loadInto(ctx, o, c, d); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadInto loads one dataset, or the rest of it after an interrupted load.
func loadInto(ctx context.Context, o *options, c *cluster.Cluster, d *dataset.Dataset) error {
	s, err := c.State()
	if err != nil {
		return err
	}
	journal, err := load.OpenJournal(c.Dir(), d)
	if err != nil {
		return err
	}
	defer journal.Close()
	nodes := connect(s.RunningNodes())
	defer nodes.Close()
	cfg := load.Config{
		Nodes: nodes, Journal: journal, Data: d, Workers: o.workers,
		Meter: func(what string, total int) load.Meter { return progress.New(o.stderr, what, total) },
	}
	var phases []load.Phase
	if len(d.Users)+len(d.Follows)+len(d.Posts) < load.BulkThreshold {
		phases, err = load.Run(ctx, cfg)
	} else if operator, unknown := c.OperatorToken(); unknown == nil {
		phases, err = load.InBulk(ctx, cfg, operator)
	} else {
		err = unknown
	}
	printPhases(o, d, phases)
	if err != nil {
		return fmt.Errorf("%w\nRun the same command again to resume", err)
	}
	return nil
}

func printPhases(o *options, d *dataset.Dataset, phases []load.Phase) {
	t := tabwriter.NewWriter(o.stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintf(t, "%s\tdone\tbefore\trefused\ttook\tper second\tp50\tp90\tp99\tmax\n", d.Kind)
	for _, p := range phases {
		l := p.Latency
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%s\t%.0f\t%s\t%s\t%s\t%s\n", p.What, p.Done, p.Before, p.Refused,
			p.Took.Round(time.Millisecond), p.PerSecond(),
			loadgen.Short(l.P50), loadgen.Short(l.P90), loadgen.Short(l.P99), loadgen.Short(l.Max))
	}
	// An error here could only be reported to the same output.
	_ = t.Flush()
}

// connect returns clients for nodes. A reply may take long while many users sign up.
func connect(nodes []cluster.Node) *loadgen.Nodes {
	out := loadgen.Connect(20 * time.Second)
	for _, n := range nodes {
		out.Set(n.Index, client.New(n.URL()))
	}
	return out
}
