// Package host runs simulations deterministically, as a function of their schedule.
//
// In a native program, Go's scheduler, select and map iteration are random, so a seed
// repeats the faults of a run but not every interleaving. Compiled to WebAssembly, Go has
// one thread without preemption, and takes time and randomness from its host. With a
// clock that advances only when it is read, and a seeded random source, a run is
// reproducible to the byte. (Polar Signals, "Mostly deterministic simulation testing in
// Go", 2024.)
package host

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"grapevine/testnet/internal/simulation"
)

// tested is the package whose test binary runs the simulation.
const tested = "grapevine/testnet/internal/simulation"

// Config configures a Host.
type Config struct {
	// Dir holds the compiled program and its machine code; it is created if missing.
	Dir string
	// Mutations builds the program with the deliberate faults of store/replica, of
	// which a run may choose one.
	Mutations bool
	// Native builds for this machine instead. Runs are several times as fast, but the
	// seed does not determine them completely.
	Native bool
	// Race builds a native program with the race detector.
	Race bool
}

// Host is the built program, ready to run. It is safe for concurrent use.
type Host struct{ program program }

// program is a built simulation. run returns the output, which contains the result, or an
// error if the program could not be run.
type program interface {
	run(ctx context.Context, seed uint64, mutation string, input []byte) (output string, err error)
	close(context.Context) error
}

// New builds the program, which needs go on the PATH and a working directory in the
// repository. Compiling to WebAssembly and then to machine code takes seconds if the
// program has changed.
func New(ctx context.Context, cfg Config) (*Host, error) {
	path, err := build(ctx, cfg)
	if err != nil {
		return nil, err
	}
	if cfg.Native {
		return &Host{native(path)}, nil
	}
	p, err := compile(ctx, path, filepath.Join(cfg.Dir, "machine-code"))
	if err != nil {
		return nil, fmt.Errorf("simulation: compiling: %w", err)
	}
	return &Host{p}, nil
}

// Close releases the program's memory.
func (h *Host) Close(ctx context.Context) error { return h.program.close(ctx) }

// build builds the test binary and returns its path.
func build(ctx context.Context, cfg Config) (string, error) {
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return "", fmt.Errorf("simulation: %w", err)
	}
	name, args, env := "simulation", []string{"test", "-c"}, os.Environ()
	if cfg.Mutations {
		name, args = name+"-mutations", append(args, "-tags", "mutation")
	}
	switch {
	case !cfg.Native:
		name, env = name+".wasm", append(env, "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	case cfg.Race:
		name, args = name+"-race", append(args, "-race")
	}
	path := filepath.Join(cfg.Dir, name)
	cmd := exec.CommandContext(ctx, "go", append(args, "-o", path, tested)...)
	cmd.Env = env
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the simulation, from within the repository: %w\n%s", err, out)
	}
	return path, nil
}

// Mutations returns the names of the deliberate faults that store/fault declares. It needs what New does.
func Mutations(ctx context.Context) (names []string, _ error) {
	dir, err := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", "grapevine/store/fault").Output()
	if err != nil {
		return nil, fmt.Errorf("finding store/fault, from within the repository: %w", err)
	}
	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), "fault.go"))
	for _, match := range regexp.MustCompile(`Name = "(.+?)"`).FindAllSubmatch(source, -1) {
		names = append(names, string(match[1]))
	}
	slices.Sort(names)
	return names, err
}

// arguments returns the arguments of the test binary, which fails after timeout on its own clock,
// unless that is 0.
func arguments(timeout time.Duration) []string {
	return []string{"-test.run=^TestSchedule$", "-test.timeout=" + timeout.String()}
}

// mutationVariable is the environment variable that store/replica reads.
const mutationVariable = "GRAPEVINE_MUTATION"

// Run runs a job, with a mutation unless that is "". It returns the result and the trace,
// or an error if the job could not be run.
func (h *Host) Run(ctx context.Context, job simulation.Job, mutation string) (simulation.Result, string, error) {
	input, err := json.Marshal(job)
	if err != nil {
		return simulation.Result{}, "", fmt.Errorf("simulation: %w", err)
	}
	out, err := h.program.run(ctx, job.Schedule.Seed, mutation, input)
	if err != nil {
		return simulation.Result{}, "", fmt.Errorf("simulation: %w", err)
	}
	result, account := read(out)
	return result, account, nil
}

// read splits the output of a run into the result and the trace. A run that wrote no
// result has crashed or hung, which is a failure.
func read(out string) (simulation.Result, string) {
	if account, rest, found := strings.Cut(out, "\n"+simulation.ResultMark); found {
		var result simulation.Result
		line, _, _ := strings.Cut(rest, "\n")
		if json.Unmarshal([]byte(line), &result) == nil {
			if _, after, blocked := strings.Cut(rest, "blocked goroutines remain"); blocked && result.Failure == nil {
				result.Failure = &simulation.Failure{Invariant: simulation.NoGoroutineLeft, Detail: after}
			}
			return result, account
		}
	}
	return simulation.Result{Failure: &simulation.Failure{Invariant: cause(out), Detail: end(out)}}, out
}

// cause returns the invariant that a run without a result has broken.
func cause(out string) string {
	switch {
	case strings.Contains(out, "panic: simulation: "+simulation.Terminates):
		return simulation.Terminates
	case strings.Contains(out, "blocked goroutines remain"):
		return simulation.NoGoroutineLeft
	}
	return simulation.NoPanic
}

// end returns the part of a run's output that shows why it ended.
func end(out string) string {
	const most = 4000
	for _, sign := range []string{"panic: ", "fatal error: "} {
		if i := strings.Index(out, sign); i >= 0 {
			return out[i:min(len(out), i+most)]
		}
	}
	return out[max(0, len(out)-most):]
}
