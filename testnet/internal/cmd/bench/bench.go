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
	"grapevine/testnet/internal/sample"
)

// defaultWords is the default location of real posts.
const defaultWords = "../shared/data/posts-irc"

// minKeys is the minimum number of objects for which a listing has several pages.
const minKeys = 2000

func benchFlags(f *flag.FlagSet, o *options) {
	f.StringVar(&o.data, "data", cluster.DefaultDir(), "run directory `DIR` of a running testnet to measure")
	o.sizes = []int{3}
	f.Func("n", "number of `nodes`, or several to compare, as in 3,6,12 (default 3)", func(list string) (err error) {
		o.sizes, err = parseSizes(list, cluster.MaxNodes)
		return err
	})
	const against = "compare with this `build`: a grapevine program, or a commit, " +
		"after any variables for its nodes, as in 'GOGC=200 main'; may be repeated"
	f.Func("against", against, func(build string) error {
		o.against = append(o.against, build)
		return nil
	})
	f.BoolVar(&o.control, "control", false,
		"with -n 1,N -only visits, also measure N separate nodes, to tell the cost of sharding from that of crowding")
	f.StringVar(&o.words, "words", "", "`DIR` with a posts.ndjson whose word frequencies the community uses (default: "+defaultWords+" if it is there, else invented words)")
	f.StringVar(&o.reuse, "reuse", "", "keep the clusters in `DIR`, so that a run with the same flags but other programs need not load the community again")
	f.StringVar(&o.profiles, "profile", "", "write CPU profiles of all nodes to `DIR`, from an extra round of each mixture and of the posts")
	f.DurationVar(&o.duration, "duration", 5*time.Second, "length of each measurement in each round")
	f.IntVar(&o.rounds, "rounds", 3, "number of rounds; the median is reported")
	f.IntVar(&o.clients, "clients", 64, "number of clients, each with its own connection")
	f.IntVar(&o.accounts, "accounts", bench.DefaultAccounts, "number of accounts in the community; loading the default takes minutes")
	f.IntVar(&o.history, "history", dataset.PostsPerAccount, "posts of earlier years for each account, on average, with as many likes; 0 gives a young community without replies")
	f.IntVar(&o.readers, "readers", 0, "accounts that send the requests (default: one in 5, or in 25 without -history, but at least 400)")
	f.Func("only", "measure only these `parts`, of "+strings.Join(bench.Parts(false), ",")+"; rates is posts,reads", func(list string) error {
		o.only = strings.Split(strings.ReplaceAll(list, "rates", "posts,reads"), ",")
		return nil
	})
	f.BoolVar(&o.peers, "peers", false, "also measure etcd, and PostgreSQL with Redis (Debian: etcd-server, postgresql, redis-server), and gotosocial if it is in PATH; with -files, nginx and versitygw")
	f.BoolVar(&o.files, "files", false, "measure files instead, through S3 too")
	f.BoolVar(&o.federation, "federation", false, "measure federation instead, with a mock network; -peers adds gotosocial")
	f.IntVar(&o.servers, "servers", 1000, "with -federation, number of other servers, each with ten followers")
	f.IntVar(&o.large, "large", 512, "with -files, `MiB` of the large file; 5120 needs 15 GB of disk")
	f.IntVar(&o.keys, "keys", 10_000, "with -files, number of objects in the listed bucket; 100000 takes minutes")
	f.StringVar(&o.bin, "bin", "", "run this grapevine `program` instead of building one; it may follow variables, as in -against")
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

// verifyBench reports all invalid options at once.
func verifyBench(o *options) error {
	errs := []error{o.verifyCombination()}
	check := func(ok bool, what string) {
		if !ok {
			errs = append(errs, errors.New(what))
		}
	}
	check(o.duration >= 100*time.Millisecond, "-duration must be at least 100ms")
	check(o.rounds >= 1, "-rounds must be at least 1")
	check(o.clients >= 1 && o.clients <= 1024, "-clients must be 1 to 1024")
	check(o.large >= 1 && o.large <= 5120, "-large must be 1 to 5120")
	check(o.keys >= minKeys, fmt.Sprintf("-keys must be at least %d", minKeys))
	check(o.output == "table" || o.output == "json", "-o must be table or json")
	return errors.Join(errs...)
}

func (o *options) verifyCombination() error {
	if o.comparing() && o.files {
		return errors.New("-files measures one cluster: omit -against, and give -n one number")
	}
	if o.federation && (o.files || o.reuse != "" || len(o.only) > 0 || o.servers < 10 || o.servers > 10_000) {
		return errors.New("-federation needs -servers from 10 to 10000, and excludes -files, -only and -reuse")
	}
	isOneAndMany := len(o.sizes) == 2 && o.sizes[0] == 1 && o.sizes[1] > 1
	if o.control && (!isOneAndMany || len(o.against) > 0 || !slices.Equal(o.only, []string{"visits"})) {
		return errors.New("-control needs -only visits and two sizes, as in -n 1,6, and excludes -against")
	}
	if o.accounts < 10 {
		return errors.New("-accounts must be at least 10, to fill the lists that are read")
	}
	if o.readers != 0 && (o.readers < 10 || o.readers > o.accounts) {
		return errors.New("-readers must be at least 10, and at most -accounts")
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
		Shape: dataset.ShapeOf(o.accounts), Profiles: o.profiles, Clients: o.clients, Rounds: o.rounds, Duration: o.duration, Baseline: []string{"baseline"}, Gateway: []string{"gateway"},
		Only: o.only, Peers: o.peers, Federation: o.federation, Files: o.files, Large: o.large, Keys: o.keys,
		Say: func(what string) { fmt.Fprintln(o.stderr, what) },
	}
	if o.federation {
		return benchNew(ctx, o, cfg)
	}
	if o.history > 0 {
		cfg.Shape = dataset.OldShapeOf(o.accounts, o.history*o.accounts)
	}
	cfg.Shape.Readers = cmp.Or(o.readers, cfg.Shape.Readers)
	if cfg.Words, err = openWords(o); err != nil {
		return err
	}
	c, err := cluster.Open(o.data)
	if o.comparing() || o.reuse != "" || errors.Is(err, cluster.ErrNotRunning) {
		return benchNew(ctx, o, cfg)
	}
	if err != nil {
		return err
	}
	if err := include(&cfg, "the running testnet", c); err != nil {
		return err
	}
	cfg.Dir, cfg.Clusters[0].Borrowed = c.Dir(), true
	return measure(ctx, o, cfg)
}

// openWords returns the vocabulary of the posts in -words or in the default directory, or an
// invented one if the latter is missing.
func openWords(o *options) (*dataset.Vocabulary, error) {
	sets, err := sample.Open(cmp.Or(o.words, defaultWords), 0)
	if o.words == "" && errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(o.stderr, "there is no %s, so posts have invented words\n", defaultWords)
		return dataset.InventedVocabulary(), nil
	}
	if err != nil {
		return nil, fmt.Errorf("-words: %w", err)
	}
	return dataset.VocabularyOf(sets[len(sets)-1].Posts)
}

// benchNew starts clusters, measures them and stops them.
func benchNew(ctx context.Context, o *options, cfg bench.Config) (err error) {
	if cfg.Dir, err = os.MkdirTemp("", "grapevine-bench-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(cfg.Dir)) }()
	var common []string // variables
	if servers := o.networkSize(); servers > 0 {
		if cfg.Network, err = bench.NewNetwork(cfg.Dir, servers); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, cfg.Network.Close()) }()
		common = cfg.Network.Env()
	}
	var started []*cluster.Cluster
	defer func() {
		for _, c := range started {
			err = errors.Join(err, c.Stop())
		}
	}()
	for i, given := range append([]string{o.bin}, o.against...) {
		env, build := cutVariables(given)
		binary, err := program(ctx, o, build, filepath.Join(cfg.Dir, "grapevine"+strconv.Itoa(i)))
		if err != nil {
			return err
		}
		name := strings.Join(append(slices.Clone(env), filepath.Base(cmp.Or(build, "this build"))), " ")
		launch := func(name, dir string, size int) error {
			c, err := cluster.Create(filepath.Join(cmp.Or(o.reuse, cfg.Dir), dir), binary, func(int, error) {})
			if err != nil {
				return err
			}
			started, c.Env = append(started, c), slices.Concat(common, env)
			serves := func(n cluster.Node) { fmt.Fprintf(o.stderr, "node %d serves on %s\n", n.Index, n.URL()) }
			if err := c.Start(ctx, size, serves); err != nil {
				return err
			}
			c.ReadyTimeout = time.Hour // a node that joins a large community is ready only when it has indexed its share
			return include(&cfg, name, c)
		}
		for _, size := range o.sizes {
			if err := launch(name, fmt.Sprintf("build%d-nodes%d", i, size), size); err != nil {
				return err
			}
		}
		for n := range o.controlSize() {
			if err := launch(fmt.Sprint("control ", n+1), fmt.Sprint("control", n+1), 1); err != nil {
				return err
			}
		}
	}
	if o.control {
		compared, separate := slices.Clip(cfg.Clusters[:len(o.sizes)]), cfg.Clusters[len(o.sizes):]
		cfg.Clusters = append(compared, bench.Control(separate))
	}
	return measure(ctx, o, cfg)
}

// controlSize returns the number of clusters in the control.
func (o *options) controlSize() int {
	if !o.control {
		return 0
	}
	return o.sizes[1]
}

// networkSize returns the number of other servers that the benchmark needs.
func (o *options) networkSize() int {
	const duringVisits = 30
	switch {
	case o.federation:
		return o.servers
	case !o.files && (len(o.only) == 0 || slices.Contains(o.only, "visits")):
		return duringVisits
	}
	return 0
}

// cutVariables splits the leading NAME=VALUE words off the name of a build.
func cutVariables(given string) (env []string, build string) {
	for {
		word, rest, _ := strings.Cut(given, " ")
		if name, _, ok := strings.Cut(word, "="); !ok || strings.Contains(name, "/") {
			return env, given
		}
		env, given = append(env, word), rest
	}
}

// program returns the path of a build. Build is an existing file, a commit, or empty for the
// working tree; the latter two are built to the path out.
func program(ctx context.Context, o *options, build, out string) (string, error) {
	if info, err := os.Stat(build); err == nil && !info.IsDir() {
		return filepath.Abs(build)
	}
	if build == "" {
		return out, cluster.Build(ctx, cluster.Program, out, o.stderr)
	}
	fmt.Fprintf(o.stderr, "building cmd/grapevine of %s\n", build)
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
	describe := func(n cluster.Node) bench.Node {
		return bench.Node{Index: n.Index, ID: n.ID, Addr: n.HTTP, S3: n.S3, PID: n.Process.PID, Dir: c.DataDir(n.Index)}
	}
	byIndex := func(stop func(cluster.Node) error) func(int) error {
		return func(index int) error {
			n, err := c.Node(index)
			if err != nil {
				return err
			}
			return stop(n)
		}
	}
	measured := bench.Cluster{
		Name: fmt.Sprintf("%s, %d nodes", name, len(s.RunningNodes())), Dir: c.Dir(), Kill: byIndex(c.Kill), End: byIndex(c.End),
		Start: func(ctx context.Context, index int) (bench.Node, error) {
			n, err := c.Restart(ctx, index)
			return describe(n), err
		},
	}
	for _, n := range s.RunningNodes() {
		measured.Nodes = append(measured.Nodes, describe(n))
	}
	measured.Operator, err = c.OperatorToken()
	cfg.Clusters = append(cfg.Clusters, measured)
	return err
}

// measure runs the benchmark, and prints results as they become known.
func measure(ctx context.Context, o *options, cfg bench.Config) error {
	tables := o.stdout
	if o.output == "json" {
		tables = o.stderr
	}
	var unprinted error
	cfg.Show = func(r bench.Report) { unprinted = cmp.Or(unprinted, r.Print(tables)) }
	report, err := bench.Run(ctx, cfg)
	if err = errors.Join(err, unprinted); o.output == "json" && len(report.Lines) > 0 {
		err = errors.Join(err, json.NewEncoder(o.stdout).Encode(report))
	}
	if err == nil && !report.Met() {
		err = errGoals
	}
	return err
}

// baseline serves the HTTP baseline of package bench until standard input ends.
func baseline(_ context.Context, _ *options) error { return bench.Serve(os.Stdin, os.Stdout) }
