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
	f.IntVar(&t.Rate, "rate", 2000, "requests a second, to the whole cluster")
	f.IntVar(&t.Requests, "requests", 5000, "requests of the mixture, after as many that warm the caches; each kind alone gets a tenth")
	f.BoolVar(&t.Kinds, "kinds", true, "also count each kind of request alone")
	f.IntVar(&t.Accounts, "accounts", 400, "number of accounts")
	f.IntVar(&t.Follows, "follows", 45, "accounts that each follows")
}

// runTraffic counts messages in the test binary of package bench, which has virtual time.
func runTraffic(ctx context.Context, o *options) (err error) {
	t := o.traffic
	switch {
	case t.Rate < 1 || t.Rate > 1_000_000:
		return errors.New("-rate must be 1 to 1000000")
	case t.Requests < 10:
		return errors.New("-requests must be at least 10")
	case t.Follows < 1 || t.Follows >= t.Accounts:
		return errors.New("-follows must be at least 1, and less than -accounts")
	}
	job, err := json.Marshal(t)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "grapevine-traffic-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	program := filepath.Join(dir, "traffic.exe")
	if out, err := exec.CommandContext(ctx, "go", "test", "-c", "-o", program, "grapevine/testnet/internal/bench").CombinedOutput(); err != nil {
		return fmt.Errorf("building the simulation, from within the repository: %w\n%s", err, out)
	}
	fmt.Fprintf(o.stdout, "Per request, at %d requests a second from %d accounts that follow %d each:\n", t.Rate, t.Accounts, t.Follows)
	cmd := exec.CommandContext(ctx, program, "-test.run=^TestTrafficTable$")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), bench.TrafficVariable+"="+string(job)), o.stdout, o.stderr
	return cmd.Run()
}
