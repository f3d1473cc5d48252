// Command comparisons runs etcd, PostgreSQL and Redis for `testnet bench -peers`, and measures them as
// peers.Databases asks. Its tests also compare the ranking of search with that of bleve.
//
// It is a module of its own, so that the libraries of other systems stay out of the product's go.mod.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/peers"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := serve(ctx, os.Stdin, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "comparisons:", err)
		os.Exit(1)
	}
}

// serve starts the databases, and measures workloads until its input ends.
func serve(ctx context.Context, in io.Reader, out io.Writer) (err error) {
	requests := json.NewDecoder(in)
	reply := func(o loadgen.Outcome, failure error) error {
		r := peers.Result{Outcome: o}
		if failure != nil {
			r.Error = failure.Error()
		}
		return json.NewEncoder(out).Encode(r)
	}
	var cfg peers.DatabasesConfig
	if err := requests.Decode(&cfg); err != nil {
		return err
	}
	var d databases
	defer func() { err = errors.Join(err, d.close()) }()
	failure := d.start(ctx, cfg)
	if err := reply(loadgen.Outcome{}, failure); err != nil || failure != nil {
		return err
	}
	for requests.More() {
		var w peers.Workload
		if err := requests.Decode(&w); err != nil {
			return err
		}
		act := func(ctx context.Context, client, n int) error { return d.do(ctx, w, client, n) }
		if err := reply(loadgen.Loop(ctx, w.Clients, w.Duration, act)); err != nil {
			return err
		}
	}
	return nil
}

// databases are those that have started.
type databases struct {
	etcd  *Etcd
	homes *Homes
	jobs  *Jobs
}

func (d *databases) start(ctx context.Context, cfg peers.DatabasesConfig) (err error) {
	if d.etcd, err = StartEtcd(ctx, cfg.Dir, cfg.Members); err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	if d.homes, err = StartHomes(ctx, cfg.Clients); err != nil {
		return fmt.Errorf("PostgreSQL and Redis: %w", err)
	}
	d.jobs, err = d.homes.Jobs(ctx)
	return err
}

func (d *databases) close() (err error) {
	if d.etcd != nil {
		err = d.etcd.Close()
	}
	if d.homes != nil {
		err = errors.Join(err, d.homes.Close())
	}
	return err
}

// do performs the n-th operation of a client.
func (d *databases) do(ctx context.Context, w peers.Workload, client, n int) error {
	switch w.Operation {
	case peers.Put:
		return d.etcd.Put(ctx, client, n, w.Text)
	case peers.Post:
		readers := make([]int, w.Readers)
		for i := range readers {
			readers[i] = (client + i + 1) % w.People
		}
		return d.homes.Post(ctx, client, w.Text, readers)
	case peers.Home:
		_, err := d.homes.Home(ctx, client, w.Page)
		return err
	case peers.Job:
		return d.doJob(ctx, w.Text)
	}
	return fmt.Errorf("there is no operation %q", w.Operation)
}

func (d *databases) doJob(ctx context.Context, payload string) error {
	if err := d.jobs.Add(ctx, payload); err != nil {
		return err
	}
	id, _, err := d.jobs.Lease(ctx)
	if err != nil {
		return err
	}
	return d.jobs.Complete(ctx, id)
}
