package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"grapevine/testnet/internal/bench"
)

// maxSimulated is the maximum number of nodes in a simulated cluster.
const maxSimulated = 128

func trafficFlags(f *flag.FlagSet, o *options) {
	t := &o.traffic
	t.Sizes = []int{3, 12, 48}
	f.Func("n", "numbers of `nodes` (default 3,12,48)", func(list string) (err error) {
		t.Sizes, err = parseSizes(list, maxSimulated)
		return err
	})
	f.IntVar(&t.Rate, "rate", 200, "requests a second, per node")
	f.IntVar(&t.Requests, "requests", 2000, "requests of the mixture per node, after the caches are warm; each kind alone gets a tenth")
	f.DurationVar(&t.WarmUp, "warm-up", bench.LeastWarmUp,
		"how long the mixture runs before it is counted; 0 counts from idle nodes until they are idle again")
	f.BoolVar(&t.Mastodon, "mastodon", false, "send the requests to the Mastodon API instead of /v1")
	f.BoolVar(&t.Kinds, "kinds", true, "also count each kind of request alone")
	f.IntVar(&t.Accounts, "accounts", 20, "accounts per node")
	f.IntVar(&t.Follows, "follows", 45, "accounts that each follows")
}

func runTraffic(ctx context.Context, o *options) error {
	t := o.traffic
	switch {
	case t.Rate < 1 || t.Rate > 10_000:
		return errors.New("-rate must be 1 to 10000")
	case t.Requests < 10:
		return errors.New("-requests must be at least 10")
	case t.WarmUp != 0 && t.WarmUp < bench.LeastWarmUp:
		return fmt.Errorf("-warm-up must be 0 or at least %s, for which a write causes messages", bench.LeastWarmUp)
	case t.Follows < 1 || t.Follows >= t.Accounts*slices.Min(t.Sizes):
		return errors.New("-follows must be at least 1, and less than the accounts of the smallest cluster")
	}
	fmt.Fprintf(o.stdout, "Per request, with %d requests a second and %d accounts per node, which follow %d each:\n", t.Rate, t.Accounts, t.Follows)
	if t.WarmUp > 0 {
		fmt.Fprintf(o.stdout, "The mixture runs for %s uncounted. Then all messages count while it goes on, "+
			"less those of idle nodes.\n", t.WarmUp)
	}
	return inVirtualTime(ctx, o, "TestTrafficTable", bench.TrafficVariable, t)
}

// inVirtualTime runs a test of package bench, since only tests have virtual time. The test finds
// its configuration in an environment variable.
func inVirtualTime(ctx context.Context, o *options, test, variable string, config any) (err error) {
	job, err := json.Marshal(config)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "grapevine-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	program := filepath.Join(dir, "bench.exe")
	if out, err := exec.CommandContext(ctx, "go", "test", "-c", "-o", program, "grapevine/testnet/internal/bench").CombinedOutput(); err != nil {
		return fmt.Errorf("building the simulation, from within the repository: %w\n%s", err, out)
	}
	cmd := exec.CommandContext(ctx, program, "-test.run=^"+test+"$")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), variable+"="+string(job)), o.stdout, o.stderr
	return cmd.Run()
}
