// Command testnet runs a Grapevine cluster of real node processes on loopback, with
// sample data in it. Its verbs load, break, check and measure the cluster:
//
//	go run ./testnet                    four nodes with sample data, until Ctrl-C
//	go run ./testnet load DIR           more data into the running testnet
//	go run ./testnet kill 2             and restart 2, partition '1,2|3,4', heal, status
//	go run ./testnet check              wait for convergence and verify all answers
//	go run ./testnet bench              measure it, or compare builds and sizes of clusters
//	go run ./testnet traffic            count messages between nodes in a simulation
//	go run ./testnet zones              count round trips between distant zones in a simulation
//	go run ./testnet torture -netns     inject faults under load and verify the guarantees
//	go run ./testnet upgrade            upgrade from an earlier build under load, go back, and upgrade again
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"grapevine/testnet/internal/cluster"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes the verb in args and returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr *os.File) int {
	if len(args) > 0 {
		if v, ok := findVerb(args[0]); ok && v.program != "" {
			return runProgram(ctx, v.program, args, stdout, stderr)
		}
	}
	v, opts, err := parse(args, stderr)
	if errors.Is(err, flag.ErrHelp) {
		return exitOK
	}
	if err != nil {
		fmt.Fprintf(stderr, "testnet: %v\nSee go run ./testnet -help.\n", err)
		return exitUsage
	}
	opts.stdout, opts.stderr = stdout, stderr
	if err := v.run(ctx, opts); err != nil {
		fmt.Fprintf(stderr, "testnet: %v\n", err)
		return exitFailed
	}
	return exitOK
}

// runProgram builds a command in internal/cmd, runs it, and returns its exit code. The program stays in the user's
// cache directory, so that it is linked only when it has changed.
func runProgram(ctx context.Context, name string, args []string, stdout, stderr *os.File) int {
	cache, err := os.UserCacheDir()
	program := filepath.Join(cache, "grapevine-testnet", name)
	if err == nil {
		err = cluster.Build(ctx, "testnet/internal/cmd/"+name, program, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "testnet: %v\n", err)
		return exitFailed
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
	err = cmd.Run()
	if cmd.ProcessState != nil && cmd.ProcessState.Exited() {
		return cmd.ProcessState.ExitCode()
	}
	fmt.Fprintf(stderr, "testnet: %s: %v\n", name, err)
	return exitFailed
}

// parse returns the verb and its options. Flags may come before or after positional arguments, and
// begin with one dash or two.
func parse(args []string, help io.Writer) (verb, *options, error) {
	v := verbs[0]
	if len(args) > 0 && args[0] != "" && args[0][0] != '-' {
		found, ok := findVerb(args[0])
		if !ok {
			return v, nil, fmt.Errorf("there is no command %q", args[0])
		}
		v, args = found, args[1:]
	}
	opts := &options{}
	flags := flag.NewFlagSet("testnet "+v.name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	opts.common(flags)
	if v.flags != nil {
		v.flags(flags, opts)
	}
	for len(args) > 0 {
		if err := flags.Parse(args); err != nil {
			if errors.Is(err, flag.ErrHelp) {
				usage(help, v, flags)
			}
			return v, nil, err
		}
		args = flags.Args()
		if len(args) > 0 {
			opts.args = append(opts.args, args[0])
			args = args[1:]
		}
	}
	if len(opts.args) < v.least || (v.most >= 0 && len(opts.args) > v.most) {
		return v, nil, fmt.Errorf("usage: testnet %s %s", v.name, v.args)
	}
	return v, opts, opts.verify()
}

func usage(w io.Writer, v verb, flags *flag.FlagSet) {
	fmt.Fprintln(w, "usage: go run ./testnet [COMMAND] [flags]")
	fmt.Fprintln(w)
	for _, v := range verbs {
		if v.about != "" {
			fmt.Fprintf(w, "  %-9s %-12s %s\n", v.name, v.args, v.about)
		}
	}
	fmt.Fprintf(w, "\nflags of %s (for another command: go run ./testnet COMMAND -help):\n", v.name)
	flags.SetOutput(w)
	flags.PrintDefaults()
}
