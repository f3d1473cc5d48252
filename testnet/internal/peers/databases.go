package peers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"grapevine/node/ops/loadgen"
)

// Databases are etcd, PostgreSQL and Redis. The program in testnet/comparisons runs them and has their clients. It
// reads a DatabasesConfig and then Workloads as JSON, answers each with a Result, and ends with its input.
type Databases struct {
	cmd     *exec.Cmd
	input   io.WriteCloser
	results *json.Decoder
}

// DatabasesConfig says how the databases are started.
type DatabasesConfig struct {
	Dir     string // for the data of etcd
	Members int    // of etcd
	Clients int    // the most that a Workload has
}

// Operation is what each client of a Workload repeats.
type Operation string

// The operations.
const (
	Put  Operation = "put"  // Text, into etcd
	Post Operation = "post" // Text, into PostgreSQL and the lists of Readers in Redis
	Home Operation = "home" // a Page of a list in Redis, with its rows in PostgreSQL
	Job  Operation = "job"  // with Text as its payload: added to a table in PostgreSQL, leased and completed
)

// Workload is one measurement.
type Workload struct {
	Operation Operation
	Clients   int
	Duration  time.Duration
	Text      string
	Readers   int // of each post
	People    int // among whom they are
	Page      int
}

// Result is the outcome of a Workload, or of the start.
type Result struct {
	loadgen.Outcome
	Error string
}

// StartDatabases builds their program into cfg.Dir, which needs go on the PATH and a working directory in the
// repository, and starts them. They stop when ctx ends.
func StartDatabases(ctx context.Context, cfg DatabasesConfig) (*Databases, error) {
	testnet, err := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", "grapevine/testnet").Output()
	if err != nil {
		return nil, fmt.Errorf("find testnet/comparisons, from within the repository: %w", err)
	}
	program, err := filepath.Abs(filepath.Join(cfg.Dir, "comparisons"))
	if err != nil {
		return nil, err
	}
	build := exec.CommandContext(ctx, "go", "build", "-o", program)
	build.Dir = filepath.Join(strings.TrimSpace(string(testnet)), "comparisons")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build testnet/comparisons: %w\n%s", err, out)
	}
	d := &Databases{cmd: exec.CommandContext(ctx, program)}
	d.cmd.Stderr = os.Stderr
	d.cmd.Cancel = func() error { return d.cmd.Process.Signal(os.Interrupt) } // so that it stops the servers
	if d.input, err = d.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	output, err := d.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	d.results = json.NewDecoder(output)
	if err := d.cmd.Start(); err != nil {
		return nil, err
	}
	if _, err := d.ask(cfg); err != nil {
		return nil, joinClose(err, d)
	}
	return d, nil
}

// Run measures a workload.
func (d *Databases) Run(w Workload) (loadgen.Outcome, error) { return d.ask(w) }

func (d *Databases) ask(request any) (loadgen.Outcome, error) {
	var r Result
	err := json.NewEncoder(d.input).Encode(request)
	if err == nil {
		err = d.results.Decode(&r)
	}
	switch {
	case err != nil:
		return r.Outcome, fmt.Errorf("testnet/comparisons has ended: %w", err)
	case r.Error != "":
		return r.Outcome, errors.New(r.Error)
	}
	return r.Outcome, nil
}

// Close stops the databases.
func (d *Databases) Close() error { return errors.Join(d.input.Close(), d.cmd.Wait()) }
