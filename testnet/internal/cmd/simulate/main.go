// Command simulate is the verb of testnet that simulates whole clusters. Its first argument is that verb.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"grapevine/testnet/internal/simulation"
	"grapevine/testnet/internal/simulation/host"
)

func main() {
	var s options
	flags := flag.NewFlagSet("go run ./testnet simulate", flag.ExitOnError)
	s.define(flags)
	if _ = flags.Parse(os.Args[min(2, len(os.Args)):]); flags.NArg() > 0 { // Parse exits on an error
		fmt.Fprintln(os.Stderr, "testnet: simulate takes only flags; see go run ./testnet simulate -help")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := s.simulate(ctx)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("interrupted: %w", err)
	}
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "testnet: %v\n", err)
		os.Exit(1)
	}
}

// options are the flags.
type options struct {
	seeds    uint64
	from     uint64
	seed     int64 // negative for none
	trace    bool
	verbose  bool
	mutation string
	shrink   int
	schedule string
	native   bool
	race     bool
}

func (s *options) define(f *flag.FlagSet) {
	f.Uint64Var(&s.seeds, "seeds", 100, "number of seeds to run")
	f.Uint64Var(&s.from, "from", 0, "the first seed")
	f.Int64Var(&s.seed, "seed", -1, "run this seed alone")
	f.BoolVar(&s.trace, "trace", false, "print the trace of the run of -seed")
	f.BoolVar(&s.verbose, "verbose", false, "include the logs of the nodes")
	f.StringVar(&s.mutation, "mutation", "", "break the protocol on purpose: a `NAME` from store/fault")
	f.IntVar(&s.shrink, "shrink", 400, "maximum number of runs used to shrink a failure")
	f.StringVar(&s.schedule, "schedule", "", "run the schedule in `FILE`, as written for a failure")
	f.BoolVar(&s.native, "native", false, "run faster with nondeterministic scheduling: a failure may not be reproducible")
	f.BoolVar(&s.race, "race", false, "run natively with the race detector")
}

// errInvariant is returned when a seed broke an invariant.
var errInvariant = errors.New("an invariant does not hold")

func (s *options) simulate(ctx context.Context) error {
	if s.mutation != "" {
		known, err := host.Mutations(ctx)
		if err != nil {
			return err
		}
		if !slices.Contains(known, s.mutation) {
			return fmt.Errorf("-mutation %q: there are %s", s.mutation, strings.Join(known, ", "))
		}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return fmt.Errorf("where to keep the compiled simulation: %w", err)
	}
	began := time.Now()
	h, err := host.New(ctx, host.Config{
		Dir: filepath.Join(cache, "grapevine-simulation"), Mutations: s.mutation != "",
		Native: s.native || s.race, Race: s.race,
	})
	if err != nil {
		return err
	}
	defer h.Close(context.WithoutCancel(ctx))
	fmt.Fprintf(os.Stderr, "built the simulation in %v\n", time.Since(began).Round(100*time.Millisecond))
	if s.schedule != "" {
		schedule, err := simulation.ReadSchedule(s.schedule)
		if err != nil {
			return err
		}
		return s.simulateOne(ctx, h, schedule)
	}
	if s.seed >= 0 {
		return s.simulateOne(ctx, h, simulation.NewSchedule(uint64(s.seed)))
	}
	return s.simulateMany(ctx, h)
}

func (s *options) simulateOne(ctx context.Context, h *host.Host, schedule simulation.Schedule) error {
	job := simulation.Job{Schedule: schedule, Trace: s.trace, Verbose: s.verbose}
	result, account, err := h.Run(ctx, job, s.mutation)
	if err != nil {
		return err
	}
	fmt.Print(account)
	if result.Failure == nil {
		fmt.Printf("seed %d: all invariants hold; %d writes in %v\n",
			schedule.Seed, result.Writes, result.Simulated.Round(time.Second))
		return nil
	}
	if s.trace {
		return fmt.Errorf("seed %d: %w: %s: %s", schedule.Seed, errInvariant, result.Failure.Invariant, result.Failure.Detail)
	}
	return s.explain(ctx, h, schedule, result.Failure)
}

func (s *options) simulateMany(ctx context.Context, h *host.Host) error {
	began := time.Now()
	var total host.Total
	var failed *host.Outcome
	for outcome := range h.Seeds(ctx, s.from, s.seeds, runtime.GOMAXPROCS(0), s.mutation) {
		if outcome.Err != nil {
			return outcome.Err
		}
		total.Add(outcome)
		if f := outcome.Result.Failure; f != nil {
			fmt.Printf("seed %d: %s: %s\n", outcome.Seed, f.Invariant, f.Detail)
			if failed == nil {
				failed = &outcome
			}
		}
	}
	took := time.Since(began)
	fmt.Printf("%d seeds, %d failed; %.1f simulated hours, %d writes; %.0f seeds a minute\n",
		total.Seeds, total.Failed, total.Simulated.Hours(), total.Writes, float64(total.Seeds)/took.Minutes())
	if failed == nil {
		return ctx.Err()
	}
	return s.explain(ctx, h, simulation.NewSchedule(failed.Seed), failed.Result.Failure)
}

// explain shrinks a schedule that failed, prints the trace of the shrunk one and writes
// it to a file.
func (s *options) explain(
	ctx context.Context, h *host.Host, schedule simulation.Schedule, f *simulation.Failure,
) error {
	fmt.Printf("seed %d: %s: %s\n", schedule.Seed, f.Invariant, f.Detail)
	small := simulation.Shrink(schedule, s.shrink, func(c simulation.Schedule) bool {
		result, _, err := h.Run(ctx, simulation.Job{Schedule: c}, s.mutation)
		return err == nil && result.Failure != nil && result.Failure.Invariant == f.Invariant
	})
	fmt.Printf("shrunk from %d actions to %d, on %d nodes:\n", len(schedule.Acts), len(small.Acts), small.Nodes)
	_, account, err := h.Run(ctx, simulation.Job{Schedule: small, Trace: true, Verbose: s.verbose}, s.mutation)
	if err != nil {
		return err
	}
	fmt.Print(account)
	file := filepath.Join(os.TempDir(), fmt.Sprintf("grapevine-seed-%d.json", schedule.Seed))
	if err := small.Write(file); err != nil {
		return err
	}
	fmt.Printf("to reproduce: go run ./testnet simulate -trace -schedule %s\n", file)
	return fmt.Errorf("seed %d: %w: %s", schedule.Seed, errInvariant, f.Invariant)
}
