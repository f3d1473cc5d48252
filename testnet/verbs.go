package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"grapevine/testnet/internal/cluster"
)

// verb is a subcommand. It accepts least to most positional arguments; a negative most
// means no limit. A verb without about is hidden from the help.
type verb struct {
	name, args, about string
	least, most       int
	flags             func(*flag.FlagSet, *options)
	run               func(context.Context, *options) error
	// program, in place of flags and run, names a command in internal/cmd. Those link a whole node and more, which
	// the other verbs should not wait for.
	program string
}

// verbs lists all verbs. The first is the default.
var verbs = []verb{
	{name: "up", about: "start nodes with sample data, and run until Ctrl-C (the default)", flags: upFlags, run: up},
	{name: "load", args: "DIR…", least: 1, most: -1, about: "load edges.txt or posts.ndjson from DIR; continues after an interruption", flags: loadFlags, run: loadMore},
	{name: "kill", args: "NODE…", least: 1, most: -1, about: "crash nodes; NODE is 1, 2, … or the end of an id", run: kill},
	{name: "restart", args: "NODE…", least: 1, most: -1, about: "restart killed nodes with their data", run: restart},
	{name: "partition", args: "'A,B|C,D'", least: 1, most: 1, about: "split the network into groups", run: partition},
	{name: "heal", about: "reconnect all nodes", run: heal},
	{name: "status", about: "show the nodes", run: status},
	{name: "check", about: "wait until all copies match, then compare all answers with what was loaded", flags: checkFlags, run: runCheck},
	{name: "compare", about: "run the same requests on a new cluster and on a simple in-memory model, and compare every answer", flags: compareFlags, run: runCompare},
	{
		name: "bench", program: "bench",
		about: "measure an ordinary mixture of requests and more, or compare builds and sizes of clusters",
	},
	{
		name: "traffic", program: "bench",
		about: "count the messages, bytes and round trips of a request on simulated clusters of several sizes",
	},
	{
		name: "zones", program: "bench",
		about: "count the round trips that a request waits for in a simulated cluster with distant zones",
	},
	{name: "torture", about: "inject random faults into a new cluster under load, and check that nothing is lost", flags: tortureFlags, run: runTorture},
	{name: "torture-apart", flags: tortureFlags, run: tortureChild},
	{name: "upgrade", about: "upgrade a new cluster from an earlier build under load, and check that nothing is lost", flags: upgradeFlags, run: runUpgrade},
	{
		name: "simulate", program: "simulate",
		about: "simulate whole clusters under random faults in virtual time",
	},
	{name: "stop", about: "stop a running testnet", run: stop},
}

func findVerb(name string) (verb, bool) {
	for _, v := range verbs {
		if v.name == name {
			return v, true
		}
	}
	return verb{}, false
}

// options are the flags of all verbs; each verb defines those it reads.
type options struct {
	args           []string
	stdout, stderr *os.File

	data  string
	bin   string
	env   []string // of the nodes
	nodes int
	keep  bool
	loads list

	limit   int
	workers int

	timeout time.Duration
	sample  int
	seed    uint64
	acts    int

	output string

	torture tortureOptions
	upgrade upgradeOptions
}

// list is a flag that may be given more than once.
type list []string

func (l *list) String() string     { return strings.Join(*l, ",") }
func (l *list) Set(v string) error { *l = append(*l, v); return nil }

func (o *options) common(f *flag.FlagSet) {
	f.StringVar(&o.data, "data", "", "the testnet's run directory `DIR`, which up keeps (default: a temporary one)")
	// Defaults of flags that a verb does not define must pass verify as well.
	o.nodes, o.workers, o.timeout, o.output = 3, 64, time.Minute, "table"
}

func upFlags(f *flag.FlagSet, o *options) {
	f.IntVar(&o.nodes, "n", 4, "number of nodes; with four, both halves of a split accept writes")
	f.BoolVar(&o.keep, "keep", false, "keep the temporary run directory")
	f.Var(&o.loads, "load", "load a dataset from `DIR` too; may be repeated")
	f.StringVar(&o.bin, "bin", "", "run this grapevine `program` instead of building one")
	loadFlags(f, o)
}

func loadFlags(f *flag.FlagSet, o *options) {
	f.IntVar(&o.limit, "limit", 0, "load at most this many posts of a dataset; 0 loads all")
	f.IntVar(&o.workers, "workers", 64, "requests in flight")
}

func checkFlags(f *flag.FlagSet, o *options) {
	f.DurationVar(&o.timeout, "timeout", time.Minute, "longest wait for convergence")
	f.IntVar(&o.sample, "sample", 0, "number of users to sample; 0 checks all of up to 5000, else 1000")
	f.Uint64Var(&o.seed, "seed", 1, "random seed for the sample")
	f.IntVar(&o.workers, "workers", 16, "requests in flight")
	f.StringVar(&o.output, "o", "table", "table or json")
}

// verify reports all invalid options at once.
func (o *options) verify() error {
	var errs []error
	check := func(ok bool, what string) {
		if !ok {
			errs = append(errs, errors.New(what))
		}
	}
	check(o.nodes >= 1 && o.nodes <= cluster.MaxNodes, fmt.Sprintf("-n must be 1 to %d", cluster.MaxNodes))
	check(o.limit >= 0, "-limit must not be negative")
	check(o.workers >= 1 && o.workers <= 1024, "-workers must be 1 to 1024")
	check(o.timeout > 0, "-timeout must be positive")
	check(o.sample >= 0, "-sample must not be negative")
	check(o.acts >= 0, "-acts must not be negative")
	check(o.output == "table" || o.output == "json", "-o must be table or json")
	return errors.Join(errs...)
}

// dir returns the run directory.
func (o *options) dir() string {
	if o.data != "" {
		return o.data
	}
	return cluster.DefaultDir()
}

// lastFile returns the path of the file that stores the last run directory given to up.
func lastFile() string { return cluster.DefaultDir() + ".last" }

// running opens the testnet that a verb acts on. If no directory is given and the default one has
// no testnet, it opens the last one that was started in an explicit directory.
func running(o *options) (*cluster.Cluster, error) {
	c, err := cluster.Open(o.dir())
	if err == nil || o.data != "" {
		return c, err
	}
	if dir, unread := os.ReadFile(lastFile()); unread == nil {
		if last, gone := cluster.Open(string(dir)); gone == nil {
			return last, nil
		}
	}
	return nil, err
}

// remember stores an explicit run directory in lastFile, so that later verbs find its testnet.
func remember(o *options) error {
	if o.data == "" {
		return nil
	}
	dir, err := filepath.Abs(o.data)
	if err != nil {
		return err
	}
	return os.WriteFile(lastFile(), []byte(dir), 0o600)
}
