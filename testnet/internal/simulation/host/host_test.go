package host

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/testnet/internal/simulation"
	"grapevine/testnet/testenv"
)

func newHost(t *testing.T, cfg Config) *Host {
	t.Helper()
	cfg.Dir = t.TempDir()
	h, err := New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
	return h
}

// The subtests share one build, which takes longer than they do.
func TestTheDeterministicBuild(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	h := newHost(t, Config{Mutations: true})
	t.Run("repeats a short run", func(t *testing.T) {
		t.Parallel()
		checkRepeats(t, h, knownSchedules["skip-late-posts"])
	})
	t.Run("repeats random runs", func(t *testing.T) {
		testenv.RequireLong(t)
		t.Parallel()
		checkRepeats(t, h, simulation.NewSchedule(5))
		checkRepeats(t, h, simulation.NewSchedule(6))
	})
	for name, schedule := range fixedSchedules() {
		t.Run("detects "+name, func(t *testing.T) {
			t.Parallel()
			result, _, err := h.Run(t.Context(), simulation.Job{Schedule: schedule}, mutationOf(name))
			if err != nil || result.Failure == nil || result.Failure.Invariant == simulation.NoPanic {
				t.Errorf("got %+v, %v; want a checker to notice the fault", result.Failure, err)
			}
		})
	}
}

// checkRepeats requires two runs of a schedule to pass, with the same trace to the byte.
func checkRepeats(t *testing.T, h *Host, schedule simulation.Schedule) {
	t.Helper()
	job := simulation.Job{Schedule: schedule, Trace: true, Verbose: true}
	result, first, err := h.Run(t.Context(), job, "")
	if err != nil || result.Failure != nil {
		t.Fatalf("%+v, %v", result.Failure, err)
	}
	if _, again, err := h.Run(t.Context(), job, ""); err != nil || first != again {
		t.Errorf("two traces of one schedule, of %d and %d bytes, %v", len(first), len(again), err)
	}
	if lines := strings.Count(first, "\n"); lines < len(schedule.Acts) {
		t.Errorf("a trace of only %d lines", lines)
	}
}

func TestKnownSchedulesPassWithoutTheirFaults(t *testing.T) {
	testenv.TakesLong(t)
	t.Parallel()
	for name, schedule := range fixedSchedules() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if failure := simulation.Run(schedule, nil, false).Failure; failure != nil {
					t.Errorf("%s: %s", failure.Invariant, failure.Detail)
				}
			})
		})
	}
}

// mutations are the deliberate faults of store/replica, store/blocks and services/integrations/objects, with the
// number of seeds within which each must be detected. That is ten times what is needed on average,
// because native runs leave interleavings to chance.
var mutations = []struct {
	name  string
	seeds uint64
}{
	{"reuse-dot", 20},
	{"skip-validation", 20},
	{"ack-without-block", 30},
	{"pass-change", 30},
	{"skip-block-copies", 30},
	{"leave-former-content", 30},
	{"skip-watermark", 50},
	{"trust-system-clock", 50},
	{"fail-partial-pages", 300},
	{"skip-missed-changes", 600},
	{"keep-attempts", 600},
	{"drop-hint", 300},
	{"ack-before-fsync", 300},
	{"skip-stability", 300},
	{"snapshot-keeps-absent", 600},
}

func TestRandomSchedulesDetectMutations(t *testing.T) {
	testenv.RequireLong(t)
	t.Parallel()
	h := newHost(t, Config{Mutations: true, Native: true})
	for _, m := range mutations {
		t.Run(m.name, func(t *testing.T) {
			for o := range h.Seeds(t.Context(), 0, m.seeds, 2, m.name) {
				if o.Err != nil {
					t.Fatal(o.Err)
				}
				if o.Result.Failure != nil && !fails(t, h, simulation.NewSchedule(o.Seed), "") {
					t.Logf("seed %d: %s: %s", o.Seed, o.Result.Failure.Invariant, o.Result.Failure.Detail)
					return
				}
			}
			t.Errorf("%d seeds did not notice", m.seeds)
		})
	}
	t.Run(ignoreLease, func(t *testing.T) {
		const seeds = 60
		for seed := range uint64(seeds) {
			if schedule := pausesDuringChat(seed); fails(t, h, schedule, ignoreLease) && !fails(t, h, schedule, "") {
				t.Logf("seed %d", seed)
				return
			}
		}
		t.Errorf("%d seeds did not notice", seeds)
	})
}

// ignoreLease shows only if a node is paused while the first of two edits is on its way to it. That is so for one
// pause in about fifty, and ordinary schedules have too few.
const ignoreLease = "ignore-lease"

// pausesDuringChat returns a schedule in which each of five nodes is paused twice while people post and edit.
func pausesDuringChat(seed uint64) simulation.Schedule {
	schedule := onNodes(5)
	schedule.Seed = seed
	for i := range 10 {
		node, soon := 1+i%5, time.Duration(20+17*i)*time.Millisecond
		schedule.Acts = append(schedule.Acts, []simulation.Action{
			{Kind: "chat", N: 4},
			{Kind: "pause", Node: node, After: soon}, {Kind: "resume", Node: node, After: 6 * time.Second},
			{Kind: "check", After: time.Second}, {Kind: "quiet", N: 4},
		}...)
	}
	return schedule
}

func TestEveryDeliberateFaultIsTried(t *testing.T) {
	t.Parallel()
	// These have simulations of their own, in node/ops/backups and node/rotation.
	tried := []string{"sweep-during-backup", "reuse-any-block", "switch-early"}
	tried = append(tried, ignoreLease)
	for name := range fixedSchedules() {
		tried = append(tried, mutationOf(name))
	}
	for _, m := range mutations {
		tried = append(tried, m.name)
	}
	declared := testenv.Must(Mutations(t.Context()))
	slices.Sort(tried)
	if tried = slices.Compact(tried); !slices.Equal(tried, declared) {
		t.Errorf("the tests try %v, but store/fault declares %v", tried, declared)
	}
}

// fixedSchedules returns the schedules that each expose a deliberate fault. Their names begin with that of the fault.
func fixedSchedules() map[string]simulation.Schedule {
	all := maps.Clone(knownSchedules)
	maps.Copy(all, brokenPromises)
	return all
}

func mutationOf(name string) string {
	mutation, _, _ := strings.Cut(name, ":")
	return mutation
}

// knownSchedules has a schedule for each deliberate fault that is exposed by a few actions which
// random schedules rarely combine.
var knownSchedules = map[string]simulation.Schedule{
	"keep-lease": onNodes(3,
		simulation.Action{Kind: "add-job", Node: 1, Session: 1, Row: 1},
		simulation.Action{Kind: "work", Node: 2, Session: 2, Row: 1, After: time.Second}, // by a worker that disappears
	),
	// Nodes that own no copy have cached rows which are then removed, or which their session then changes.
	"skip-removals":        onNodes(5, slices.Concat(putAll(1), eachRow("read", 2, 2), eachRow("read", 2, 2), eachRow("remove", 1, 1))...),
	"memo-ignores-changes": onNodes(5, slices.Concat(putAll(1), eachRow("read", 2, 2), eachRow("read", 2, 2), eachRow("remove", 1, 1))...),
	"cache-ignores-session": onNodes(5, slices.Concat(
		putAll(1), eachRow("read", 2, 2), eachRow("read", 2, 2),
		[]simulation.Action{{Kind: "read", Node: 2, Session: 2, Row: 1, After: time.Second}},
		writeAndRead(),
	)...),
	// Gossip is lost, or repeated and late, while cached rows change.
	"ignore-gaps": {Seed: 1, Nodes: 5, MaxDelay: 5 * time.Millisecond, Loss: 0.4, Acts: changeCachedRows()},
	"replay-batches": {
		Seed: 1, Nodes: 5, MaxDelay: 200 * time.Millisecond, Duplicate: 0.8,
		// Delays are random, so in some rounds no edit arrives after its row's removal.
		Acts: slices.Repeat(append(changeCachedRows(), simulation.Action{Kind: "check"}), 5),
	},
	"keep-index-rows": onNodes(3,
		simulation.Action{Kind: "sign-up", Node: 1, Session: 1}, simulation.Action{Kind: "sign-up", Node: 1, Session: 2},
		simulation.Action{Kind: "follow", Node: 2, Session: 1, Row: 2, After: 2 * time.Second}, simulation.Action{Kind: "unfollow", Node: 2, Session: 1, Row: 2, After: time.Second},
	),
	"keep-views": onNodes(5, postAfterEachRestart()...),
	// A post from the other side of a split is older than the newest that a reader has seen.
	"skip-late-posts": withOneCopy(onNodes(3,
		simulation.Action{Kind: "sign-up", Node: 1, Session: 1}, simulation.Action{Kind: "sign-up", Node: 1, Session: 2},
		simulation.Action{Kind: "sign-up", Node: 1, Session: 3},
		simulation.Action{Kind: "follow", Node: 2, Session: 1, Row: 2, After: 2 * time.Second}, simulation.Action{Kind: "follow", Node: 2, Session: 1, Row: 3},
		simulation.Action{Kind: "partition", N: 1, After: 2 * time.Second}, simulation.Action{Kind: "post", Node: 1, Session: 2, After: 5 * time.Second},
		simulation.Action{Kind: "post", Node: 2, Session: 3, After: 3 * time.Second}, simulation.Action{Kind: "home", Node: 2, Session: 1, After: time.Second},
		simulation.Action{Kind: "heal", After: time.Second},
	)),
	// Moderators suspend an account that follows a member.
	"skip-rejects": {Seed: 1, Nodes: 4, Federates: true, Acts: []simulation.Action{
		{Kind: "remote-guest", Session: 1, Row: 1}, {Kind: "check"}, {Kind: "member-expel", Node: 1, Session: 1, Row: 1, N: 6},
	}},
	"skip-relay": onNodes(5, cutFromEachPair()...),
	// At its longest backoff, fan-out tries every 6 s or so, in a phase that depends on the scheduler. The two
	// departures differ by half of that, so one falls between two attempts.
	"drop-unfinished": withOneCopy(onNodes(3, slices.Concat(
		signUpAll(), leaveDuringFanOut(2, "follow", 25*time.Second),
		[]simulation.Action{{Kind: "join"}}, leaveDuringFanOut(4, "unfollow", 22*time.Second),
	)...)),
	// The home node is stuck in a write, so that it hands a post to another owner. It must still be stuck when it
	// replies, about a second later.
	"forget-session": inEveryOrder(func(home, _, _ int) []simulation.Action {
		return append(eachRow("claim", home, 1), // so that it knows other owners to be quick
			simulation.Action{Kind: "slow-disk", Node: home, N: 1500, After: 500 * time.Millisecond},
			simulation.Action{Kind: "put", Node: home, Session: 1, Row: 1},
			simulation.Action{Kind: "app-post", Node: home, Peer: home, After: 300 * time.Millisecond})
	}),
	// The home node crashes after a write, which its successor has yet to commit.
	"trust-new-home": inEveryOrder(func(home, second, third int) []simulation.Action {
		return []simulation.Action{
			{Kind: "slow-disk", Node: second, N: 400}, {Kind: "app-post", Node: home, Peer: 4}, // no such node, since a read would wait for the commit
			{Kind: "crash", Node: home, After: 100 * time.Millisecond}, {Kind: "app-read", Node: third},
		}
	}),
	// A node loses its link to the home node while that commits the write that it has forwarded.
	"forward-twice": inEveryOrder(func(home, second, _ int) []simulation.Action {
		return []simulation.Action{
			{Kind: "slow-disk", Node: home, N: 200}, {Kind: "app-post", Node: second, Peer: second},
			{Kind: "cut", Node: second, Peer: home, After: 100 * time.Millisecond},
		}
	}),
	// A node writes again after its disk was rolled back, while no peer can inform it of that.
	"trust-old-disk": onNodes(3, slices.Concat(
		putAll(1),
		[]simulation.Action{{Kind: "partition", N: 1}, {Kind: "roll-back", Node: 1, N: 3}, {Kind: "restart", Node: 1}, {Kind: "quiet", N: 3}},
		putAll(2),
		[]simulation.Action{{Kind: "heal", After: 10 * time.Second}},
	)...),
	// A node starts on an empty disk. The simulation reads from it after each action.
	"serve-before-caught-up": onNodes(3, slices.Concat(
		putAll(1),
		[]simulation.Action{{Kind: "check", After: time.Second}, {Kind: "quiet", N: 6}, {Kind: "lose-disk", Node: 3}, {Kind: "restart", Node: 3}},
		slices.Repeat([]simulation.Action{{Kind: "read", Node: 1, Session: 1, Row: 1, After: 2 * time.Millisecond}}, 100),
	)...),
	"drop-marks-early": withOneCopy(onNodes(3, slices.Concat(fetchRemovalsFirst(1, 2), fetchRemovalsFirst(2, 1))...)),
	// An isolated node has writes that no other has. Its weight is almost nothing, so a new node displaces it.
	// The owners are slow to fetch those writes.
	"drop-copy-early": onNodes(3, slices.Concat(
		[]simulation.Action{{Kind: "reweigh", Node: 1, N: 1}, {Kind: "partition", N: 1, After: 10 * time.Second}},
		putAll(2),
		[]simulation.Action{
			{Kind: "join", After: 5 * time.Second},
			{Kind: "slow-disk", Node: 2, N: 3000, After: 10 * time.Second}, {Kind: "slow-disk", Node: 3, N: 3000},
			{Kind: "slow-disk", Node: 4, N: 3000}, {Kind: "heal"}, {Kind: "quiet", N: 20},
		},
	)...),
}

func onNodes(nodes int, actions ...simulation.Action) simulation.Schedule {
	return simulation.Schedule{Seed: 1, Nodes: nodes, MaxDelay: 5 * time.Millisecond, Acts: actions}
}

// inEveryOrder repeats some actions for every order of three nodes, since the order in which an
// app's account prefers them is random.
func inEveryOrder(actions func(home, second, third int) []simulation.Action) simulation.Schedule {
	all := []simulation.Action{{Kind: "app-read", Node: 1}} // signs up
	for _, order := range [][3]int{{1, 2, 3}, {1, 3, 2}, {2, 1, 3}, {2, 3, 1}, {3, 1, 2}, {3, 2, 1}} {
		all = append(all, simulation.Action{Kind: "check", After: 3 * time.Second}, simulation.Action{Kind: "quiet", N: 5})
		all = append(all, actions(order[0], order[1], order[2])...)
	}
	return onNodes(3, append(all, simulation.Action{Kind: "quiet", N: 3})...)
}

// fetchRemovalsFirst returns actions in which node 3 fetches one page from a node that has removed
// rows, and the rest from the node that wrote them, which has missed the removals. The page has the
// removals without the births only if the remover's replica id is the lower one, which is random.
func fetchRemovalsFirst(writer, remover int) []simulation.Action {
	isolate := func(node int, after time.Duration) []simulation.Action {
		return []simulation.Action{{Kind: "partition", N: 1 << (node - 1), After: after}, {Kind: "quiet", N: 10}}
	}
	return slices.Concat(
		[]simulation.Action{{Kind: "check", After: time.Second}, {Kind: "crash", Node: 3}},
		isolate(writer, 0), eachRow("put", writer, writer)[:3], []simulation.Action{{Kind: "heal", After: time.Second}},
		isolate(writer, 5*time.Second), eachRow("remove", remover, remover)[:3], eachRow("bulk", remover, remover)[3:], // these fill the page
		[]simulation.Action{{Kind: "restart", Node: 3, After: 10 * time.Second}, {Kind: "slow-disk", Node: 3, N: 400}, {Kind: "heal", After: 400 * time.Millisecond}},
		isolate(remover, 0),
	)
}

// changeCachedRows returns actions in which five nodes cache all rows, which are then edited and removed in
// quick succession.
func changeCachedRows() []simulation.Action {
	actions := append(putAll(1), simulation.Action{Kind: "quiet", N: 3})
	for node := 1; node <= 5; node++ {
		actions = slices.Concat(actions, eachRow("read", node, 2), eachRow("read", node, 2))
	}
	actions = append(actions, simulation.Action{Kind: "quiet", N: 20})
	for row := 1; row <= 9; row++ {
		actions = append(actions, simulation.Action{Kind: "edit", Node: 1, Session: 1, Row: row, N: 1}, simulation.Action{Kind: "remove", Node: 1, Session: 1, Row: row, N: 1})
	}
	return append(actions, simulation.Action{Kind: "quiet", N: 20})
}

// signUpAll returns actions in which five people sign up.
func signUpAll() (actions []simulation.Action) {
	for person := 1; person <= 5; person++ {
		actions = append(actions, simulation.Action{Kind: "sign-up", Node: 1, Session: person})
	}
	return append(actions, simulation.Action{Kind: "quiet", N: 1})
}

// leaveDuringFanOut returns actions in which the only node with a disk runs out of space, so that follows or unfollows
// wait in fan-out. It then hands everything to nodes 1 and 3, and leaves between two attempts. Its number must be
// even: on other nodes a full disk keeps its reserve, which fan-out may use.
func leaveDuringFanOut(node int, kind string, fullFor time.Duration) []simulation.Action {
	// Every few actions, the simulation learns which nodes have become active.
	noticeMembers := slices.Repeat([]simulation.Action{{Kind: "read", Node: node, Session: 1, Row: 1}}, 10)
	return slices.Concat(
		[]simulation.Action{{Kind: "check", After: time.Second}},
		noticeMembers,
		[]simulation.Action{{Kind: "lose-disk", Node: 1}, {Kind: "lose-disk", Node: 3}, {Kind: "quiet", N: 5}},
		eachPair(kind, node),
		[]simulation.Action{
			{Kind: "full-disk", Node: node}, {Kind: "free-disk", Node: node, After: fullFor},
			{Kind: "restart", Node: 1}, {Kind: "restart", Node: 3}, {Kind: "quiet", N: 1},
		},
		noticeMembers,
		[]simulation.Action{{Kind: "leave", Node: node}, {Kind: "heal", After: 800 * time.Millisecond}},
	)
}

// eachPair returns an action of one kind for each pair of the five people.
func eachPair(kind string, node int) (actions []simulation.Action) {
	for i := range 25 {
		actions = append(actions, simulation.Action{
			Kind: kind, Node: node, Session: 1 + i/5, Row: 1 + i%5, After: 10 * time.Millisecond,
		})
	}
	return actions
}

// postAfterEachRestart returns actions in which each of five nodes in turn restarts. People who follow
// each other post while it is down, and before anybody has subscribed to another owner.
func postAfterEachRestart() []simulation.Action {
	actions := slices.Concat(signUpAll(), eachPair("follow", 1))
	for node := 1; node <= 5; node++ {
		actions = append(actions, simulation.Action{Kind: "check", After: time.Second}, simulation.Action{Kind: "crash", Node: node, After: time.Second})
		for person := 1; person <= 5; person++ {
			actions = append(actions, simulation.Action{Kind: "post", Node: node%5 + 1, Session: person, After: time.Second})
		}
		actions = append(actions, simulation.Action{Kind: "restart", Node: node, After: time.Second})
	}
	return actions
}

// putAll returns actions in which a session puts all rows through node 1, which is the only one to
// have them at first.
func putAll(session int) (actions []simulation.Action) {
	for row := 1; row <= 9; row++ {
		actions = append(actions, simulation.Action{Kind: "put", Node: 1, Session: session, Row: row, N: 1, After: 10 * time.Millisecond})
	}
	return actions
}

// eachRow returns an action of one kind for each row.
func eachRow(kind string, node, session int) (actions []simulation.Action) {
	for row := 1; row <= 9; row++ {
		actions = append(actions, simulation.Action{Kind: kind, Node: node, Session: session, Row: row, After: 50 * time.Millisecond})
	}
	return actions
}

// writeAndRead returns actions in which a session writes rows through node 1 and reads each on node
// 2, faster than their changes are pushed.
func writeAndRead() (actions []simulation.Action) {
	for i := range 90 {
		actions = append(actions,
			simulation.Action{Kind: "put", Node: 1, Session: 1, Row: 1 + i%9, N: 1},
			simulation.Action{Kind: "read", Node: 2, Session: 1, Row: 1 + i%9})
	}
	return actions
}

// fails reports whether a schedule breaks an invariant, with a mutation unless that is "".
func fails(t *testing.T, h *Host, schedule simulation.Schedule, mutation string) bool {
	t.Helper()
	result, _, err := h.Run(t.Context(), simulation.Job{Schedule: schedule}, mutation)
	if err != nil {
		t.Fatal(err)
	}
	return result.Failure != nil
}

func TestAbnormalExitIsAFailure(t *testing.T) {
	t.Parallel()
	for out, want := range map[string]string{
		"panic: runtime error: index out of range":                                        simulation.NoPanic,
		"panic: simulation: terminates: the run has hung":                                 simulation.Terminates,
		"panic: deadlock: main bubble goroutine has exited but blocked goroutines remain": simulation.NoGoroutineLeft,
		"": simulation.NoPanic,
		"\nresult {}\npanic: deadlock: main bubble goroutine has exited but blocked goroutines remain": simulation.NoGoroutineLeft,
	} {
		if result, _ := read(out); result.Failure == nil || result.Failure.Invariant != want {
			t.Errorf("%q is %+v, want %s", out, result.Failure, want)
		}
	}
	if result, account := read("told\n\nresult {\"writes\":3}\nPASS\n"); result.Failure != nil || result.Writes != 3 || account != "told\n" {
		t.Errorf("%+v, account %q", result, account)
	}
}

// cutFromEachPair returns actions in which each of five nodes is cut off from each pair of others, and rows are
// then removed. So for some row it is the source of the nodes that do not own it, and lacks the removal.
func cutFromEachPair() (actions []simulation.Action) {
	for lone := 1; lone <= 5; lone++ {
		for a := 1; a <= 5; a++ {
			for b := a + 1; b <= 5 && a != lone; b++ {
				if b != lone {
					actions = slices.Concat(actions, []simulation.Action{{Kind: "heal"}}, putAll(1),
						[]simulation.Action{{Kind: "cut-from", Node: lone, N: 1<<(a-1) | 1<<(b-1), After: time.Second}}, eachRow("spread", a, 2)[:3])
				}
			}
		}
	}
	return actions
}
