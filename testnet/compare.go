package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/model"
	"grapevine/testnet/internal/progress"
	"grapevine/testnet/internal/sample"
)

func compareFlags(f *flag.FlagSet, o *options) {
	f.IntVar(&o.nodes, "n", 3, "number of nodes")
	f.Var(&o.loads, "load", "begin with the dataset in `DIR`; may be repeated")
	f.IntVar(&o.limit, "limit", 0, "load at most this many posts of a dataset; 0 loads all")
	f.IntVar(&o.acts, "acts", 2000, "number of random actions after that")
	f.Uint64Var(&o.seed, "seed", 1, "random seed for the actions and the sample")
	f.IntVar(&o.sample, "sample", 100, "number of users and posts to sample")
	f.DurationVar(&o.timeout, "timeout", time.Minute, "how long to wait for all answers to become correct")
	f.StringVar(&o.bin, "bin", "", "run this grapevine `program` instead of building one")
}

// extraUsers is the number of users who sign up in addition to those of datasets.
const extraUsers = 30

// runCompare applies the same actions to a new cluster and to an in-memory model, kills a node
// halfway, and compares the answers of all nodes with the model's.
func runCompare(ctx context.Context, o *options) (err error) {
	c, err := startTemporary(ctx, o, "compare")
	if c != nil {
		defer func() { err = errors.Join(err, end(o, c)) }()
	}
	if err != nil {
		return err
	}
	s, err := c.State()
	if err != nil {
		return err
	}
	nodes := connect(s.Nodes)
	defer nodes.Close()
	p := model.NewPlayer(nodes, rand.New(rand.NewPCG(o.seed, 1)))
	token, err := c.OperatorToken()
	if err != nil {
		return err
	}
	p.Moderate(token)
	if err := o.play(ctx, c, p); err != nil {
		return err
	}
	return o.compare(ctx, p, nodes.All())
}

func (o *options) play(ctx context.Context, c *cluster.Cluster, p *model.Player) error {
	for _, path := range o.loads {
		sets, err := sample.Open(path, o.limit)
		if err != nil {
			return err
		}
		for _, d := range sets {
			if err := o.playSet(ctx, p, d); err != nil {
				return err
			}
		}
	}
	if err := p.SignUp(ctx, extraUsers); err != nil {
		return err
	}
	if err := p.Play(ctx, o.acts/2); err != nil {
		return err
	}
	if o.nodes > 1 {
		s, err := c.State()
		if err != nil {
			return err
		}
		fmt.Fprintln(o.stderr, "killing node 2")
		if err := c.Kill(s.Nodes[1]); err != nil {
			return err
		}
	}
	if err := p.Play(ctx, o.acts/4); err != nil {
		return err
	}
	if o.nodes > 1 {
		if _, err := c.Restart(ctx, 2); err != nil {
			return err
		}
	}
	if err := p.DeleteUsers(ctx, extraUsers/10); err != nil {
		return err
	}
	return p.Play(ctx, o.acts-o.acts/2-o.acts/4)
}

func (o *options) playSet(ctx context.Context, p *model.Player, d *dataset.Dataset) error {
	meter := progress.New(o.stderr, d.Kind, len(d.Users)+len(d.Follows)+len(d.Posts))
	defer meter.Done()
	return p.Load(ctx, d, func() { meter.Add(1) })
}

// compare queries every node until all its answers are right. It returns an error if a
// node still answers wrongly after o.timeout.
func (o *options) compare(ctx context.Context, p *model.Player, nodes []*loadgen.Node) error {
	total := 0
	for _, node := range nodes {
		deadline := time.Now().Add(o.timeout)
		for {
			answers, err := p.Compare(ctx, node, model.Sample{Viewers: o.sample / 10, Users: o.sample, Posts: o.sample})
			if err == nil {
				total += answers
				break
			}
			if time.Now().After(deadline) {
				return err
			}
			if err := loadgen.Pause(ctx, time.Second); err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(o.stdout, "OK: after %d actions, %d of them rejected on both sides, all %d answers of %d nodes match the in-memory model.\n",
		p.Actions, p.Refused, total, len(nodes))
	return nil
}
