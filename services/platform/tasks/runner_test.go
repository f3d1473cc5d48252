package tasks_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

const day = 24 * time.Hour

// node is a host whose state a test changes, with a disk that outlives its runner.
type node struct {
	servicetest.Host
	*testing.T
	runner           *tasks.Runner
	saved            []byte
	joined           chan struct{}
	doubts, unsteady atomic.Bool
	ledBelow         atomic.Int32 // it leads the partitions below this one
}

func (n *node) Serving() <-chan struct{}     { return n.joined }
func (n *node) DoubtsTime() bool             { return n.doubts.Load() }
func (n *node) Steady() bool                 { return !n.unsteady.Load() }
func (n *node) Leads(p store.Partition) bool { return int32(p) < n.ledBelow.Load() }

func onNode(t *testing.T, test func(*node)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := &node{Host: servicetest.Host{Store: servicetest.New(nil)}, T: t, joined: make(chan struct{})}
		n.ledBelow.Store(servicetest.Partitions)
		close(n.joined)
		defer func() { _ = n.runner.Close() }()
		test(n)
	})
}

// start starts the node with one task, or restarts it.
func (n *node) start(task tasks.Task) {
	if n.runner != nil {
		_ = n.runner.Close()
	}
	n.runner = tasks.NewRunner(tasks.Config{
		Host: n, ClusterSlot: store.Slots - 1, Now: time.Now, Log: slog.New(slog.DiscardHandler),
		Saved: n.saved, Save: func(progress []byte) error { n.saved = progress; return nil },
	})
	task.Name = "test"
	n.runner.Start(task)
}

// after lets time pass, and checks the state of the task.
func (n *node) after(d time.Duration, want tasks.State) tasks.Status {
	n.Helper()
	time.Sleep(d)
	synctest.Wait()
	s := n.runner.Status()[0]
	if s.State != want {
		n.Errorf("the task is %s after %s, want %s (%s)", s.State, d, want, s.LastError)
	}
	return s
}

// work counts its runs, which end with the error that it is told.
type work struct {
	runs atomic.Int32
	err  atomic.Pointer[error]
}

func (w *work) endsWith(err error) { w.err.Store(&err) }

func (w *work) run(context.Context, *tasks.Pass) error {
	if w.runs.Add(1); w.err.Load() == nil {
		return nil
	}
	return *w.err.Load()
}

func (w *work) expect(t testing.TB, runs int32) {
	t.Helper()
	if got := w.runs.Load(); got != runs {
		t.Errorf("%d runs, want %d", got, runs)
	}
}

func TestATaskRunsAfterItsDelayAndThenOncePerPeriod(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		n.start(tasks.Task{Scope: tasks.Node, Period: time.Hour, Delay: time.Minute, Run: w.run})
		n.after(59*time.Second, tasks.Scheduled)
		w.expect(n.T, 0)
		if s := n.after(3*time.Hour+time.Second, tasks.Scheduled); !s.LastSuccess.Equal(time.Now()) {
			n.Errorf("its last success was at %s", s.LastSuccess)
		}
		w.expect(n.T, 4)
	})
}

func TestATaskWaitsForTheClusterUnlessItRunsBeforeJoining(t *testing.T) {
	onNode(t, func(n *node) {
		n.joined = make(chan struct{})
		var early, usual work
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Run: usual.run})
		n.runner.Start(tasks.Task{Name: "z", Scope: tasks.Node, Period: day, BeforeJoining: true, Run: early.run})
		n.after(time.Hour, tasks.Scheduled)
		early.expect(n.T, 1)
		usual.expect(n.T, 0)
		close(n.joined)
		n.after(0, tasks.Scheduled)
		usual.expect(n.T, 1)
	})
}

func TestATaskThatKeepsFailingIsFailingUntilAMinuteAfterTheCauseEnds(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		w.endsWith(errors.New("no way"))
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Run: w.run})
		n.after(29*time.Second, tasks.Retrying)
		n.after(time.Second, tasks.Failing)
		if s := n.after(time.Hour, tasks.Failing); s.Failures < 60 || s.Failures > 70 || !s.LastSuccess.IsZero() {
			n.Errorf("%d failures in an hour, and a success at %s", s.Failures, s.LastSuccess)
		}
		w.endsWith(nil)
		if s := n.after(time.Minute, tasks.Scheduled); s.LastError != "no way" {
			n.Errorf("its last error is %q", s.LastError)
		}
	})
}

func TestOnlyUnreachableNodesExcuseAFailure(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		n.unsteady.Store(true)
		w.endsWith(fmt.Errorf("read: %w", store.ErrUnavailable))
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Run: w.run})
		n.after(time.Hour, tasks.Waiting)
		n.unsteady.Store(false)
		n.after(4*time.Minute, tasks.Failing)
		n.unsteady.Store(true)
		w.endsWith(errors.New("a bad row"))
		n.after(time.Hour, tasks.Failing)
	})
}

func TestAPanicIsAFailure(t *testing.T) {
	onNode(t, func(n *node) {
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Run: func(context.Context, *tasks.Pass) error { panic("oh") }})
		if s := n.after(time.Minute, tasks.Failing); s.LastError != "panic: oh" {
			n.Errorf("its last error is %q", s.LastError)
		}
	})
}

func TestARunThatIsStuckIsOverdue(t *testing.T) {
	onNode(t, func(n *node) {
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Run: tasks.Plain(func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		})})
		n.after(15*time.Minute, tasks.Running)
		n.after(time.Second, tasks.Overdue)
	})
}

func TestNothingIsDestroyedWhileTheClockIsInDoubt(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		n.doubts.Store(true)
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Destroys: true, Run: w.run})
		n.after(time.Hour, tasks.Waiting)
		w.expect(n.T, 0)
		n.doubts.Store(false)
		n.after(time.Minute, tasks.Scheduled)
		w.expect(n.T, 1)
	})
}

func TestAClusterTaskRunsAndFailsOnlyOnItsLeader(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		w.endsWith(errors.New("no way"))
		n.ledBelow.Store(servicetest.Partitions - 1)
		n.start(tasks.Task{Scope: tasks.Cluster, Period: day, Run: w.run})
		n.after(time.Hour, tasks.Standby)
		w.expect(n.T, 0)
		n.ledBelow.Store(servicetest.Partitions)
		n.after(2*time.Minute, tasks.Failing)
		n.ledBelow.Store(0)
		n.after(time.Minute, tasks.Standby)
	})
}

func TestASignalEndsAPauseAndSuccessEndsATaskThatRunsOnce(t *testing.T) {
	onNode(t, func(n *node) {
		var w work
		signals := make(chan struct{}, 1)
		n.start(tasks.Task{Scope: tasks.Node, Period: day, Wake: tasks.On(signals), Run: w.run})
		n.after(time.Hour, tasks.Scheduled)
		w.endsWith(tasks.ErrDone)
		signals <- struct{}{}
		n.after(0, tasks.Done)
		n.after(2*day, tasks.Done)
		w.expect(n.T, 2)
	})
}

// visits records the slots of the rows that a task sees.
type visits struct {
	mu    sync.Mutex
	slots []store.Slot
}

func (v *visits) add(entries ...store.Entry) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, e := range entries {
		v.slots = append(v.slots, e.Key.Slot)
	}
}

// expect checks how many rows of each partition were seen since the last call.
func (v *visits) expect(t testing.TB, of func(store.Partition) int) {
	t.Helper()
	v.mu.Lock()
	defer v.mu.Unlock()
	got, want := make([]int, servicetest.Partitions), make([]int, servicetest.Partitions)
	for _, slot := range v.slots {
		got[servicetest.PartitionOf(slot)]++
	}
	for p := range want {
		want[p] = of(store.Partition(p))
	}
	if v.slots = nil; !slices.Equal(got, want) {
		t.Errorf("rows seen by partition: %v, want %v", got, want)
	}
}

// below returns a number for the partitions below one, and 0 for the others.
func below(limit store.Partition, number int) func(store.Partition) int {
	return func(p store.Partition) int {
		if p < limit {
			return number
		}
		return 0
	}
}

// fill gives each partition a number of indexed rows.
func (n *node) fill(rows int) {
	for i := range rows * servicetest.Partitions {
		slot := uint16(i % servicetest.Partitions * (store.Slots / servicetest.Partitions))
		n.Concurrently(schema.TiesOf(social.NewID(slot, time.Now())), schema.EncodeTies(schema.Ties{}))
	}
}

func isTies(f store.Family) bool { return f == schema.FamilyTies }

func TestAPassSeesEachRowOfItsScopeOnceEvenIfSomeFail(t *testing.T) {
	const led, rows = 5, 70
	for name, task := range map[string]tasks.Task{
		"node": {Scope: tasks.Node}, "partition": {Scope: tasks.Partition}, "sweep": {Scope: tasks.Partition, Sweeps: true},
	} {
		t.Run(name, func(t *testing.T) {
			onNode(t, func(n *node) {
				var seen visits
				n.fill(rows)
				n.ledBelow.Store(led)
				task.Period, task.Run = day, func(ctx context.Context, pass *tasks.Pass) error {
					return pass.Each(ctx, schema.FamilyTies, func(e store.Entry) error {
						seen.add(e)
						return errors.New("a bad row")
					})
				}
				n.start(task)
				n.after(0, tasks.Retrying)
				if task.Scope == tasks.Node {
					seen.expect(n.T, below(servicetest.Partitions, rows))
				} else {
					seen.expect(n.T, below(led, rows))
				}
			})
		})
	}
}

func TestASweepEndsOnANodeThatRestartsMoreOftenThanItTakes(t *testing.T) {
	onNode(t, func(n *node) {
		var seen visits
		n.fill(1)
		sweep := tasks.Sweep("", isTies, func(ctx context.Context, page []store.Entry) error {
			select {
			case <-time.After(time.Minute):
				seen.add(page...)
			case <-ctx.Done():
			}
			return ctx.Err()
		})
		for range 23 {
			n.start(sweep)
			time.Sleep(sweep.Delay + 5*time.Minute + time.Second)
		}
		if s := n.after(0, tasks.Scheduled); s.LastSuccess.IsZero() {
			n.Error("its last success is forgotten")
		}
		seen.expect(n.T, below(servicetest.Partitions, 1))
		n.after(day, tasks.Scheduled)
		seen.expect(n.T, below(servicetest.Partitions, 1))
	})
}

func TestASweepThatIsNeededOnceIsNotRepeatedAfterADayOrARestart(t *testing.T) {
	onNode(t, func(n *node) {
		var seen visits
		n.fill(1)
		sweep := tasks.SweepOnce("", isTies, func(_ context.Context, page []store.Entry) error {
			seen.add(page...)
			return nil
		})
		for range 2 {
			n.start(sweep)
			n.after(2*day, tasks.Scheduled)
		}
		seen.expect(n.T, below(servicetest.Partitions, 1))
	})
}

func TestASweepRepeatsOnlyThePartitionThatFailsAndTakesUpThoseThatItsNodeComesToLead(t *testing.T) {
	onNode(t, func(n *node) {
		const rows, bad = 600, 2
		var seen visits
		var isMended atomic.Bool
		n.fill(rows)
		n.ledBelow.Store(bad + 2)
		n.start(tasks.Sweep("", isTies, func(_ context.Context, page []store.Entry) error {
			if servicetest.PartitionOf(page[0].Key.Slot) == bad && !isMended.Load() {
				return errors.New("a bad row")
			}
			seen.add(page...)
			return nil
		}))
		if s := n.after(time.Hour, tasks.Failing); !strings.HasPrefix(s.LastError, "partition 2: ") {
			n.Errorf("its last error is %q", s.LastError)
		}
		isMended.Store(true)
		n.ledBelow.Store(servicetest.Partitions)
		n.after(time.Minute, tasks.Scheduled)
		seen.expect(n.T, below(servicetest.Partitions, rows))
	})
}

func TestASweepRestsLongerThanItWorks(t *testing.T) {
	onNode(t, func(n *node) {
		n.fill(1)
		sweep := tasks.Sweep("", isTies, func(context.Context, []store.Entry) error {
			time.Sleep(time.Second)
			return nil
		})
		n.start(sweep)
		n.after(sweep.Delay+(4*servicetest.Partitions-1)*time.Second, tasks.Running)
		n.after(time.Second, tasks.Scheduled)
	})
}
