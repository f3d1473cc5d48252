package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/testnet/internal/bench"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/peers"
)

// defaultGraph is the default location of SNAP's Facebook graph.
const defaultGraph = "../shared/data/graph-facebook"

func benchFlags(f *flag.FlagSet, o *options) {
	o.sizes = []int{3}
	f.Func("n", "number of `nodes`, or several to compare, as in 3,6,12 (default 3)", func(list string) (err error) {
		o.sizes, err = parseSizes(list, maxNodes)
		return err
	})
	f.Var(&o.against, "against", "compare with this `build`: a grapevine program, or a commit; may be repeated")
	f.StringVar(&o.graph, "graph", "", "`DIR` with the edges.txt of the mixture (default: "+defaultGraph+" if it is there, else a generated graph)")
	f.DurationVar(&o.duration, "duration", 5*time.Second, "length of each measurement in each round")
	f.IntVar(&o.rounds, "rounds", 3, "number of rounds; the median is reported")
	f.IntVar(&o.clients, "clients", 64, "number of clients, each with its own connection")
	f.IntVar(&o.accounts, "accounts", bench.DefaultAccounts, "number of accounts in the mixture")
	f.Func("only", "measure only these `parts`, of "+strings.Join(bench.Parts(false), ",")+"; rates is posts,reads", func(list string) error {
		o.only = strings.Split(strings.ReplaceAll(list, "rates", "posts,reads"), ",")
		return nil
	})
	f.BoolVar(&o.peers, "peers", false, "also measure etcd, and PostgreSQL with Redis (Debian: etcd-server, postgresql, redis-server), and gotosocial if it is in PATH; with -files, nginx and versitygw")
	f.BoolVar(&o.files, "files", false, "measure files instead, through S3 too")
	f.IntVar(&o.large, "large", 512, "with -files, `MiB` of the large file; 5120 needs 15 GB of disk")
	f.IntVar(&o.keys, "keys", 10_000, "with -files, number of objects in the listed bucket; 100000 takes minutes")
	f.StringVar(&o.bin, "bin", "", "run this grapevine `program` instead of building one")
	f.StringVar(&o.output, "o", "table", "table or json")
}

// parseSizes reads a list of cluster sizes, such as 3,6,12.
func parseSizes(list string, most int) (sizes []int, err error) {
	for size := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(size)
		if err != nil || n < 1 || n > most {
			return nil, fmt.Errorf("%q is not a number from 1 to %d", size, most)
		}
		sizes = append(sizes, n)
	}
	return sizes, nil
}

// comparing reports whether the benchmark has more than one cluster.
func (o *options) comparing() bool { return len(o.sizes) > 1 || len(o.against) > 0 }

func (o *options) verifyBench() error {
	if o.comparing() && o.files {
		return errors.New("-files measures one cluster: omit -against, and give -n one number")
	}
	if o.accounts < 10 {
		return errors.New("-accounts must be at least 10, to fill the lists that are read")
	}
	parts := bench.Parts(o.comparing())
	for _, name := range o.only {
		if !slices.Contains(parts, name) {
			return fmt.Errorf("-only: %q is not one of the parts that this run can measure: %s", name, strings.Join(parts, ", "))
		}
	}
	return nil
}

var errGoals = errors.New("not every goal was met")

// runBench measures the running testnet, or starts a cluster for each build and size.
func runBench(ctx context.Context, o *options) (err error) {
	cfg := bench.Config{
		Accounts: o.accounts, Clients: o.clients, Rounds: o.rounds, Duration: o.duration, Baseline: []string{"baseline"}, Gateway: []string{"gateway"},
		Only: o.only, Peers: o.peers, Files: o.files, Large: o.large, Keys: o.keys,
		Say: func(what string) { fmt.Fprintln(o.stderr, what) },
	}
	if cfg.Graph, err = openGraph(o.graph); err != nil {
		return err
	}
	c, err := cluster.Open(o.dir())
	if o.comparing() || errors.Is(err, cluster.ErrNotRunning) {
		return benchNew(ctx, o, cfg)
	}
	if err != nil {
		return err
	}
	cfg.Dir, cfg.Revive = c.Dir(), func(ctx context.Context, index int) error {
		_, err := c.Restart(ctx, index)
		return err
	}
	if err := include(&cfg, "the running testnet", c); err != nil {
		return err
	}
	return measure(ctx, o, cfg)
}

// openGraph reads the graph in dir or, if dir is empty, the default one. The result is empty if
// that is missing.
func openGraph(dir string) (*dataset.Dataset, error) {
	sets, err := openData(cmp.Or(dir, defaultGraph), 0)
	if dir == "" && errors.Is(err, fs.ErrNotExist) {
		return &dataset.Dataset{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("-graph: %w", err)
	}
	return sets[0], nil
}

// benchNew measures temporary clusters.
func benchNew(ctx context.Context, o *options, cfg bench.Config) (err error) {
	if cfg.Dir, err = os.MkdirTemp("", "grapevine-bench-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(cfg.Dir)) }()
	for i, build := range append([]string{o.bin}, o.against...) {
		one := *o
		if one.bin, err = program(ctx, o, build, filepath.Join(cfg.Dir, "grapevine"+strconv.Itoa(i))); err != nil {
			return err
		}
		for _, size := range o.sizes {
			one.nodes, one.data = size, filepath.Join(cfg.Dir, "cluster"+strconv.Itoa(len(cfg.Clusters)))
			c, failed := start(ctx, &one, func(int, error) {})
			if c != nil {
				defer func() { err = errors.Join(err, c.Stop()) }()
			}
			if failed != nil {
				return failed
			}
			if err := include(&cfg, fmt.Sprintf("%s, %d nodes", filepath.Base(cmp.Or(build, "this build")), size), c); err != nil {
				return err
			}
		}
	}
	return measure(ctx, o, cfg)
}

// program returns the path of a build. Build is an existing file, a commit, or empty for the
// working tree; the latter two are built to the path out.
func program(ctx context.Context, o *options, build, out string) (string, error) {
	if info, err := os.Stat(build); err == nil && !info.IsDir() {
		return build, nil
	}
	fmt.Fprintf(o.stderr, "building cmd/grapevine of %s\n", cmp.Or(build, "the working tree"))
	if build == "" {
		return out, cluster.Build(ctx, out)
	}
	if _, err := cluster.BuildCommit(ctx, build, out); err != nil {
		return "", fmt.Errorf("%s is neither a file nor a commit: %w", build, err)
	}
	return out, nil
}

// include adds a cluster to those that are measured.
func include(cfg *bench.Config, name string, c *cluster.Cluster) error {
	s, err := c.State()
	if err != nil {
		return err
	}
	measured := bench.Cluster{Name: name}
	for _, n := range s.RunningNodes() {
		measured.Nodes = append(measured.Nodes, bench.Node{Index: n.Index, ID: n.ID, Addr: n.HTTP, S3: n.S3, PID: n.Process.PID})
	}
	if cfg.Kill == nil {
		cfg.Kill = func(index int) error { return c.Kill(s.Nodes[index-1]) }
	}
	measured.Operator, err = c.OperatorToken()
	cfg.Clusters = append(cfg.Clusters, measured)
	return err
}

// measure runs the benchmark and prints its report.
func measure(ctx context.Context, o *options, cfg bench.Config) error {
	report, err := bench.Run(ctx, cfg)
	if len(report.Lines) == 0 {
		return err
	}
	if o.output == "json" {
		err = errors.Join(err, json.NewEncoder(o.stdout).Encode(report))
	} else {
		err = errors.Join(err, report.Print(o.stdout))
	}
	if err == nil && !report.Met() {
		err = errGoals
	}
	return err
}

// baseline serves the HTTP baseline of package bench until standard input ends.
func baseline(_ context.Context, _ *options) error { return bench.Serve(os.Stdin, os.Stdout) }

// gateway serves the object store that the nodes are compared with.
func gateway(ctx context.Context, o *options) error { return peers.ServeGateway(ctx, o.args) }
