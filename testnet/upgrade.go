package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"time"

	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/torture"
)

// latestRelease is the commit from which clusters are upgraded to this build, unless -from names another.
const latestRelease = "15e1a84dd308"

// upgradeOptions are the flags of the verb upgrade.
type upgradeOptions struct {
	from     string
	fromBin  string
	between  time.Duration
	together bool
	held     bool
}

func upgradeFlags(f *flag.FlagSet, o *options) {
	f.StringVar(&o.upgrade.from, "from", latestRelease, "build the earlier program from this `commit`")
	f.StringVar(&o.upgrade.fromBin, "from-bin", "", "use this `program` as the earlier version instead of building it")
	f.BoolVar(&o.upgrade.held, "held", false, "start from a cluster that still holds the upgrade to the earlier version")
	f.BoolVar(&o.upgrade.together, "together", false, "stop all nodes and upgrade them together, which works from any release")
	f.IntVar(&o.nodes, "n", 5, "number of nodes; with more than three, some forward what they do not own")
	f.DurationVar(&o.upgrade.between, "between", 10*time.Second, "how long the load runs with each mix of builds")
	f.Float64Var(&o.torture.rate, "rate", 60, "user actions per second")
	f.Uint64Var(&o.seed, "seed", 1, "random seed for the users' actions")
	f.StringVar(&o.torture.keepDir, "keep", "", "run in `DIR` and keep data, logs, journal and report there")
	f.StringVar(&o.bin, "bin", "", "use this `program` as the new version instead of building it")
}

// runUpgrade builds both programs and upgrades a cluster from one to the other.
func runUpgrade(ctx context.Context, o *options) error {
	if o.upgrade.between <= 0 || o.torture.rate <= 0 || o.nodes < 2 {
		return errors.New("-between and -rate must be positive and -n at least 2")
	}
	return o.inDir(ctx, func(dir, to string) error { return upgradeIn(ctx, o, dir, to) })
}

// earlierProgram returns the program to upgrade from, and what to call it.
func earlierProgram(ctx context.Context, o *options, dir string) (path, name string, err error) {
	if o.upgrade.fromBin != "" {
		path, err = filepath.Abs(o.upgrade.fromBin)
		return path, path, err
	}
	fmt.Fprintf(o.stderr, "building cmd/grapevine of %s\n", o.upgrade.from)
	path = filepath.Join(dir, "grapevine-earlier")
	name, err = cluster.BuildCommit(ctx, o.upgrade.from, path)
	return path, name, err
}

func upgradeIn(ctx context.Context, o *options, dir, to string) error {
	from, name, err := earlierProgram(ctx, o, dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(o.stdout, "from %s to %s\n", name, to)
	return conclude(o, dir)(torture.Upgrade(ctx, torture.UpgradeConfig{
		Config: torture.Config{Seed: o.seed, Nodes: o.nodes, Rate: o.torture.rate, Dir: dir, Binary: from, Out: o.stdout},
		To:     to, Between: o.upgrade.between, Together: o.upgrade.together, Held: o.upgrade.held,
	}))
}
