package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/torture"
	"grapevine/testnet/internal/torture/lab"
)

// tortureOptions are the flags of the verb torture.
type tortureOptions struct {
	netns   bool
	evil    time.Duration
	without list
	rate    float64
	keepDir string
}

func tortureFlags(f *flag.FlagSet, o *options) {
	f.IntVar(&o.nodes, "n", 5, "number of nodes to begin with")
	f.DurationVar(&o.torture.evil, "for", 10*time.Minute, "how long faults are injected")
	f.Uint64Var(&o.seed, "seed", 1, "random seed for the schedule of faults")
	f.BoolVar(&o.torture.netns, "netns", false, "give each node a network of its own: adds one-way cuts, loss, delay and a full disk")
	f.Float64Var(&o.torture.rate, "rate", 60, "user actions per second")
	f.Var(&o.torture.without, "without", "leave out a `kind` of fault; may be repeated: "+strings.Join(torture.Kinds, ", "))
	f.StringVar(&o.torture.keepDir, "keep", "", "run in `DIR` and keep data, logs, journal and report there")
	f.StringVar(&o.bin, "bin", "", "run this grapevine `program` instead of building one")
}

var errBroken = errors.New("a guarantee was violated")

// runTorture builds the program and runs the torture test. With -netns the test runs in a
// child process that has its own network and mount namespaces.
func runTorture(ctx context.Context, o *options) error {
	if err := o.torture.verify(o); err != nil {
		return err
	}
	return o.inDir(ctx, func(dir, binary string) error {
		if o.torture.netns {
			return runInNamespaces(ctx, o, dir, binary)
		}
		return tortureIn(ctx, o, dir, binary)
	})
}

// inDir calls run with the run directory and the program to test. It removes a temporary directory
// unless that is needed to diagnose a failed run.
func (o *options) inDir(ctx context.Context, run func(dir, binary string) error) error {
	dir, temporary, err := o.torture.dir()
	if err != nil {
		return err
	}
	binary, err := o.torture.binary(ctx, o, dir)
	if err == nil {
		err = run(dir, binary)
	}
	if temporary && (err == nil || ctx.Err() != nil || errors.Is(err, cluster.ErrNotHere)) {
		return errors.Join(err, os.RemoveAll(dir))
	}
	if temporary {
		fmt.Fprintf(o.stderr, "data, logs, journal and report are kept in %s\n", dir)
	}
	return err
}

func (t tortureOptions) verify(o *options) error {
	for _, kind := range t.without {
		if !slices.Contains(torture.Kinds, kind) {
			return fmt.Errorf("-without %q: there are %s", kind, strings.Join(torture.Kinds, ", "))
		}
	}
	if t.evil <= 0 || t.rate <= 0 || o.nodes < 2 {
		return errors.New("-for and -rate must be positive and -n at least 2")
	}
	return nil
}

// dir returns the run directory and whether it is temporary. A directory given with -keep
// must be empty.
func (t tortureOptions) dir() (dir string, temporary bool, err error) {
	if t.keepDir != "" {
		if there, err := os.ReadDir(t.keepDir); err == nil && len(there) > 0 {
			return "", false, fmt.Errorf("-keep %s: it is not empty, and a run needs empty disks; choose another directory", t.keepDir)
		}
		dir, err = filepath.Abs(t.keepDir)
		return dir, false, err
	}
	dir, err = os.MkdirTemp("", "grapevine-torture-")
	return dir, true, err
}

func (t tortureOptions) binary(ctx context.Context, o *options, dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	if o.bin != "" {
		return filepath.Abs(o.bin)
	}
	binary := filepath.Join(dir, "grapevine")
	return binary, cluster.Build(ctx, cluster.Program, binary, o.stderr)
}

// runInNamespaces runs this program again in its own namespaces. A Ctrl-C at the terminal reaches
// the child too, which then gets a minute to exit by itself.
func runInNamespaces(ctx context.Context, o *options, dir, binary string) error {
	args := []string{
		"torture-apart", "-n", strconv.Itoa(o.nodes), "-for", o.torture.evil.String(), "-seed", strconv.FormatUint(o.seed, 10),
		"-rate", strconv.FormatFloat(o.torture.rate, 'g', -1, 64), "-keep", dir, "-bin", binary,
	}
	for _, kind := range o.torture.without {
		args = append(args, "-without", kind)
	}
	cmd, err := lab.Command(ctx, args...)
	if err != nil {
		return err
	}
	cmd.Stdout, cmd.Stderr = o.stdout, o.stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("torture in namespaces of its own: %w", err)
	}
	return nil
}

// tortureChild runs in the child process that runInNamespaces starts.
func tortureChild(ctx context.Context, o *options) error {
	if err := lab.MountProc(); err != nil {
		return err
	}
	o.torture.netns = true
	return tortureIn(ctx, o, o.torture.keepDir, o.bin)
}

func tortureIn(ctx context.Context, o *options, dir, binary string) error {
	return conclude(o, dir)(torture.Run(ctx, torture.Config{
		Seed: o.seed, Nodes: o.nodes, For: o.torture.evil, Without: o.torture.without, Rate: o.torture.rate,
		Dir: dir, Binary: binary, Lab: o.torture.netns, Out: o.stdout,
	}))
}

// conclude prints the report of a run, if there is one, saves it in dir, and returns its verdict.
func conclude(o *options, dir string) func(*torture.Report, error) error {
	return func(report *torture.Report, err error) error {
		if report == nil {
			return err
		}
		var text bytes.Buffer
		err = errors.Join(err, report.Print(io.MultiWriter(&text, o.stdout)), os.WriteFile(filepath.Join(dir, "report.txt"), text.Bytes(), 0o600))
		if !report.OK() {
			err = errors.Join(err, errBroken)
		}
		return err
	}
}
