// Package torture injects faults into a running cluster under load, and checks the
// cluster's guarantees against an independent record of what it acknowledged.
//
// A seed determines the schedule of faults. From time to time all faults end. Once the
// cluster has converged, all answers of all nodes are compared with the record.
package torture

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/torture/lab"
)

// Config configures a run.
type Config struct {
	Seed    uint64
	Nodes   int // at the start
	For     time.Duration
	Without []string // kinds of fault to leave out
	Rate    float64  // user actions per second
	Dir     string   // of the run; it need not exist
	Binary  string   // of the node
	Lab     bool     // lab.Command has started this process
	Out     io.Writer
}

// The people of a run.
const (
	initialUsers = 24
	clients      = 12
	signUpEvery  = 20 * time.Second
	lineEvery    = 10 * time.Second
)

// run is a run in progress.
type run struct {
	Config
	env            []string // further variables for the nodes
	cluster        *cluster.Cluster
	lab            *lab.Lab
	rig            *rig
	load           *crowd
	jobLoad        *jobLoad  // nil while nodes run builds without jobs
	audience       *audience // nil in an upgrade
	file           *os.File  // of the journal
	rng            *rand.Rand
	begun          time.Time
	paused         time.Duration // time spent in settling since begun
	mayHaveBacklog bool          // earlier builds have left background work for later ones to take over

	mu     sync.Mutex // guards Out
	report Report
}

func newRun(cfg Config) *run {
	return &run{Config: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 1<<32)), load: &crowd{
		Crowd: &people.Crowd{Tally: loadgen.NewTally(), Tries: tries},
		nodes: loadgen.Connect(requestTimeout), rate: cfg.Rate, seed: cfg.Seed,
	}}
}

// Run starts a cluster, injects faults under load and returns the results. It stops early
// when a comparison shows a fault. An error means that the run itself failed; the Report
// has the results until then. All nodes have ended when Run returns.
func Run(ctx context.Context, cfg Config) (*Report, error) {
	r := newRun(cfg)
	r.jobLoad, r.load.hasLikes = &jobLoad{crowd: r.load}, true
	r.env = []string{"GRAPEVINE_REPLACE_AFTER=" + replaceAfter.String()}
	return r.perform(ctx, r.steps)
}

// perform starts the nodes and the load, and calls script.
func (r *run) perform(ctx context.Context, script func(context.Context) error) (_ *Report, err error) {
	r.cluster, err = cluster.Create(r.Dir, r.Binary, func(index int, end error) { r.rig.exited(index, end) })
	if err != nil {
		return nil, err
	}
	r.cluster.Env = r.env
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.open(); err != nil {
		return nil, err
	}
	err = r.all(ctx, script)
	r.report.fill(r)
	return &r.report, err
}

func (r *run) open() (err error) {
	if r.file, err = os.Create(filepath.Join(r.Dir, "journal.ndjson")); err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	r.load.Journal = people.NewJournal(r.file)
	if r.Lab {
		if r.lab, err = lab.Open(); err != nil {
			return err
		}
		r.cluster.Place(r.lab)
		if err := r.smallDisk(); err != nil {
			return err
		}
	}
	r.rig = newRig(r.cluster, r.lab, r.load)
	return nil
}

// close stops the nodes and releases everything else that the run uses.
func (r *run) close() error {
	if r.rig != nil {
		r.rig.end()
	}
	err := r.cluster.Stop()
	if r.load.Journal != nil {
		err = errors.Join(err, r.load.Journal.Err(), r.file.Close())
	}
	r.load.nodes.Close()
	if r.lab != nil {
		r.lab.Close()
	}
	return err
}

func (r *run) smallDisk() error {
	dir := r.cluster.DataDir(smallDisk)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	return lab.MountSmall(dir, smallDiskBytes)
}

func (r *run) all(ctx context.Context, script func(context.Context) error) error {
	for i := range r.Nodes {
		if err := r.rig.start(ctx, i+1); err != nil {
			return err
		}
	}
	for i := range initialUsers {
		if name := fmt.Sprintf("person_%d", i+1); r.load.SignUp(ctx, r.load.nodes, name) == nil {
			return fmt.Errorf("torture: no node acknowledged the sign-up of %s", name)
		}
	}
	if r.jobLoad != nil {
		if err := r.jobLoad.open(ctx); err != nil {
			return fmt.Errorf("torture: %w", err)
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	r.begun = time.Now()
	r.load.Journal.Begin(r.begun)
	var wait sync.WaitGroup
	defer wait.Wait()
	defer r.rig.files.uploads.Wait()
	defer cancel()
	wait.Go(func() { r.load.run(ctx, clients) })
	if r.jobLoad != nil {
		wait.Go(func() { r.jobLoad.run(ctx) })
	}
	wait.Go(func() { r.signUpLoop(ctx) })
	wait.Go(func() { r.printProgress(ctx) })
	return script(ctx)
}

// steps performs the schedule until it ends, the time For is over, or there is a fault.
func (r *run) steps(ctx context.Context) error {
	stop, err := r.openAudience(ctx)
	if err != nil {
		return err
	}
	defer stop()
	if err := r.rig.files.open(ctx); err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	r.rig.noteSettled()
	plan := Plan(PlanConfig{Seed: r.Seed, Nodes: r.Nodes, For: r.For, Lab: r.Lab, Without: r.Without})
	for i, s := range plan {
		late := time.Since(r.begun) > r.For
		if late || i == len(plan)-1 {
			return r.settle(ctx, true)
		}
		if err := r.wait(ctx, s.At); err != nil {
			return err
		}
		if s.Do == settle {
			if err := r.settle(ctx, false); err != nil || !r.report.OK() {
				return err
			}
			r.rig.noteSettled()
			continue
		}
		r.say("%v", s)
		if err := r.rig.do(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// wait waits for a time of the schedule, whose clock stops while the cluster settles.
func (r *run) wait(ctx context.Context, at time.Duration) error {
	return loadgen.Pause(ctx, at-(time.Since(r.begun)-r.paused))
}

// readerLag is how long caches and watermarks may hide a write from readers without its session.
const readerLag = time.Second

// settle ends all faults, pauses the load, waits until the cluster has converged, and
// checks its answers.
func (r *run) settle(ctx context.Context, last bool) error {
	begun := time.Now()
	defer func() { r.paused += time.Since(begun) }()
	if err := r.rig.healAll(ctx); err != nil {
		return err
	}
	mended := time.Now()
	r.load.pause.Lock()
	defer r.load.pause.Unlock()
	r.rig.files.uploads.Wait()
	visible := time.After(readerLag)
	if err := r.rig.converge(ctx); err != nil {
		return err
	}
	took := time.Since(mended)
	r.report.Settled = append(r.report.Settled, took)
	r.say("settled: %s to end the faults, %s until all owners converged", mended.Sub(begun).Round(time.Millisecond), took.Round(time.Millisecond))
	if last && r.mayHaveBacklog {
		if err := r.rig.drain(ctx); err != nil {
			return err
		}
	}
	<-visible
	return r.judge(ctx, last)
}

func (r *run) judge(ctx context.Context, last bool) error {
	begun := time.Now()
	x, v, err := r.load.Compare(ctx, r.load.nodes.All(), last, propagateWithin)
	if err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	r.report.Verdict, r.report.Excused = v, x.Excused
	r.report.Faults = slices.Concat(r.load.Faults(), v.Faults, r.rig.referee.Faults(), r.rig.files.finish(ctx))
	r.report.Files = r.rig.files.added
	if r.jobLoad != nil {
		r.report.Faults, r.report.Jobs = append(r.report.Faults, r.jobLoad.finish(ctx)...), r.jobLoad.added
	}
	if r.audience != nil {
		r.report.Faults = append(r.report.Faults, r.audience.judge(ctx)...)
		r.report.MayMiss, r.report.Polled = r.audience.MayMiss()
	}
	r.report.Ended = r.rig.Ended()
	r.say("compared %d answers in %s: %s", v.Answers, time.Since(begun).Round(time.Millisecond), r.report.outcome())
	return nil
}

// signUpLoop signs up new users from time to time. A sign-up that no node acknowledges is not a
// fault.
func (r *run) signUpLoop(ctx context.Context) {
	for n := 1; loadgen.Pause(ctx, signUpEvery) == nil; n++ {
		r.load.pause.RLock()
		r.load.SignUp(ctx, r.load.nodes, fmt.Sprintf("newcomer_%d", n))
		r.load.pause.RUnlock()
	}
}

// printProgress prints the state of the run every lineEvery.
func (r *run) printProgress(ctx context.Context) {
	for loadgen.Pause(ctx, lineEvery) == nil {
		c := r.counts()
		r.say("%d writes acknowledged, %d uncertain, %d reads, %d errors; %s", c.Acknowledged, c.Uncertain, c.Reads, c.total(), r.rig.state())
	}
}

func (r *run) say(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := time.Duration(0)
	if !r.begun.IsZero() {
		at = time.Since(r.begun)
	}
	fmt.Fprintf(r.Out, "%8s  %s\n", at.Round(100*time.Millisecond), fmt.Sprintf(format, args...))
}
