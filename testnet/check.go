package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/check"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/progress"
	"grapevine/testnet/internal/sample"
)

var errVerdict = errors.New("the check failed")

func runCheck(ctx context.Context, o *options) error {
	c, _, err := named(o)
	if err != nil {
		return err
	}
	nodes, err := allNodes(o, c)
	if err != nil {
		return err
	}
	defer nodes.Close()
	data, err := loaded(c.Dir())
	if err != nil {
		return err
	}
	operator, err := c.OperatorToken()
	if err != nil {
		return err
	}
	report, err := check.Run(ctx, check.Config{
		Nodes: nodes, Data: data, Operator: operator, Sample: o.sample, Seed: o.seed, Timeout: o.timeout, Workers: o.workers,
		Meter: func(total int) load.Meter { return progress.New(o.stderr, "answers", total) },
		Waiting: func(wrong int) {
			fmt.Fprintf(o.stderr, "%d answers are still wrong; retrying for up to %s\n", wrong, o.timeout)
		},
	})
	if err != nil {
		return err
	}
	if o.output == "json" {
		err = json.NewEncoder(o.stdout).Encode(report)
	} else {
		report.Print(o.stdout)
	}
	if !report.OK() {
		err = errors.Join(errVerdict, err)
	}
	return err
}

// allNodes returns all nodes, or an error if one is down, since its replicas could not be
// compared.
func allNodes(o *options, c *cluster.Cluster) (*loadgen.Nodes, error) {
	s, err := c.State()
	if err != nil {
		return nil, err
	}
	for _, n := range s.Nodes {
		if !n.Process.Alive() {
			return nil, fmt.Errorf("node %d is down, so its copies cannot be compared; "+
				"start it with: go run ./testnet restart %d%s", n.Index, n.Index, dataHint(o))
		}
	}
	return connect(s.Nodes), nil
}

// loaded returns all data that was loaded into the testnet in dir.
func loaded(dir string) (*check.Data, error) {
	kinds, err := load.Kinds(dir)
	if err != nil {
		return nil, err
	}
	var loads []check.Load
	for _, kind := range kinds {
		done, ok, err := load.ReadJournal(dir, kind)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		data, err := reopen(done.Header)
		if err != nil {
			return nil, err
		}
		loads = append(loads, check.Load{Data: data, Done: done})
	}
	return check.NewData(loads, func(kind, username string) bool {
		return kind == sample.Kind && username == sample.Visitor
	})
}

// reopen reads the dataset of a journal again.
func reopen(head load.Header) (*dataset.Dataset, error) {
	if head.Kind == sample.Kind {
		return sample.Load()
	}
	sets, err := sample.Open(head.Source, head.Limit)
	if err != nil {
		return nil, err
	}
	return sets[0], nil
}
