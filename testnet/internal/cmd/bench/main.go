// Command bench has the verbs of testnet that measure: bench, traffic and zones. Its first argument is the verb.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	_ "modernc.org/sqlite" // the driver for GoToSocial's database

	"grapevine/testnet/internal/bench"
)

// verb is a subcommand. Its flags and verify may be nil.
type verb struct {
	args   int // positional ones
	flags  func(*flag.FlagSet, *options)
	verify func(*options) error
	run    func(context.Context, *options) error
}

var verbs = map[string]verb{
	"bench":   {flags: benchFlags, verify: verifyBench, run: runBench},
	"traffic": {flags: trafficFlags, run: runTraffic},
	"zones":   {flags: zonesFlags, run: runZones},
	// The benchmark starts these itself.
	"baseline": {run: baseline},
	"gateway":  {args: 4, run: gateway},
}

// options are the flags of all verbs; each verb defines those it reads.
type options struct {
	args           []string
	stdout, stderr *os.File

	data             string
	bin              string
	duration         time.Duration
	rounds           int
	clients          int
	accounts         int
	sizes            []int
	against          []string
	readers, history int
	words            string
	profiles         string
	reuse            string
	only             []string
	peers            bool
	files            bool
	large            int
	keys             int
	output           string

	control    bool
	federation bool
	servers    int

	traffic bench.TrafficConfig
	zones   bench.ZonesConfig
}

func main() {
	v, o, err := parse(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "testnet: %v\nSee go run ./testnet COMMAND -help.\n", err)
		os.Exit(2)
	}
	o.stdout, o.stderr = os.Stdout, os.Stderr
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = v.run(ctx, o)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("interrupted: %w", err)
	}
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "testnet: %v\n", err)
		os.Exit(1)
	}
}

// parse returns the verb and its options.
func parse(args []string, help io.Writer) (verb, *options, error) {
	if len(args) == 0 || verbs[args[0]].run == nil {
		return verb{}, nil, errors.New("the command must be bench, traffic or zones")
	}
	name, v, o := args[0], verbs[args[0]], &options{}
	flags := flag.NewFlagSet(name, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	if v.flags != nil {
		v.flags(flags, o)
	}
	err := flags.Parse(args[1:])
	switch o.args = flags.Args(); {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprintf(help, "usage: go run ./testnet %s [flags]\n\n", name)
		flags.SetOutput(help)
		flags.PrintDefaults()
	case err != nil:
	case len(o.args) != v.args:
		err = fmt.Errorf("usage: testnet %s [flags]", name)
	case v.verify != nil:
		err = v.verify(o)
	}
	return v, o, err
}
