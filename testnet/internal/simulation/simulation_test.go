package simulation_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/testnet/internal/simulation"
	"grapevine/testnet/testenv"
)

// TestSchedule is the entry point for runs that package host starts in a process of their
// own: it reads a job from standard input and writes the result to standard output.
// Without a job it does nothing.
func TestSchedule(t *testing.T) {
	if os.Getenv(simulation.JobVariable) == "" {
		t.Skip("no job")
	}
	var job simulation.Job
	if err := json.NewDecoder(os.Stdin).Decode(&job); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(*testing.T) { job.Run(os.Stdout) })
}

func TestInvariantsHoldUnderAnySchedule(t *testing.T) {
	for seed := range testenv.Seeds(uint64(16)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if r := simulation.Run(simulation.NewSchedule(seed), nil, false); r.Failure != nil {
					t.Errorf("%s: %s\nsee it: go run ./testnet simulate -seed %d -trace", r.Failure.Invariant, r.Failure.Detail, seed)
				}
			})
		})
	}
}

// ringChanges returns schedules that change the ring while nodes are down.
func ringChanges() map[string]simulation.Schedule {
	type act = simulation.Action
	wait := act{Kind: "quiet", N: 30}
	var writes []act
	for row := 1; row <= 9; row++ {
		writes = append(writes, act{Kind: "put", Node: 1, Session: 1, Row: row, N: 2})
		writes = append(writes, act{Kind: "upload", Node: 1, Session: 2, Row: row, N: 2})
	}
	schedule := func(nodes int, parts ...[]act) simulation.Schedule {
		return simulation.Schedule{Seed: 1, Nodes: nodes, MaxDelay: 5 * time.Millisecond, Acts: slices.Concat(parts...)}
	}
	check := []act{{Kind: "check"}}
	readAll := func(node int) (reads []act) {
		for i := range 60 { // by sessions that have written nothing
			reads = append(reads, act{After: 200 * time.Millisecond, Kind: "read", Node: node, Session: 3 + i%2, Row: 1 + i%3})
		}
		return reads
	}
	var forgetThree []act
	for node := 3; node <= 5; node++ { // all owners of some rows
		forgetThree = slices.Insert(forgetThree, 0, act{Kind: "crash", Node: node})
		forgetThree = append(forgetThree, act{After: 5 * time.Second, Kind: "forget", Node: 1, Peer: node})
	}
	var giveUp []act
	for _, owner := range []int{3, 4, 6} { // the same in a ring of six
		giveUp = append(giveUp, act{Kind: "reweigh", Node: owner})
		for _, other := range []int{1, 2, 5} {
			giveUp = slices.Insert(giveUp, 0,
				act{Kind: "slow-link", Node: owner, Peer: other, N: 400}, act{Kind: "slow-link", Node: other, Peer: owner, N: 400})
		}
	}
	return map[string]simulation.Schedule{
		"a node leaves while another is down, and the third loses its disk": schedule(3,
			[]act{{Kind: "crash", Node: 3}, wait}, writes,
			[]act{wait, {Kind: "leave", Node: 2}, wait, {Kind: "lose-disk", Node: 1}}),
		"three of five nodes are forgotten, and return": schedule(5, check, writes, check, forgetThree,
			[]act{wait, {Kind: "crash", Node: 2}, {Kind: "restart", Node: 2}, wait}, readAll(1)),
		"the owners give up their weight together, on slow links": schedule(6, check, writes, check,
			giveUp, readAll(1), writes),
		"a node is replaced, and the others lose their disks one by one": replacing(schedule(4, writes,
			[]act{{Kind: "crash", Node: 4}, wait, {Kind: "lose-disk", Node: 2}, {Kind: "lose-disk", Node: 3}})),
		"both sides of a split change the ring while a like is undone": recorded(61071),
		"home is read as the owners are paused":                        recorded(61063),
		"a node leaves while another is down":                          recorded(40577),
		"the only owner that a departure has left loses its disk":      recorded(61013),
		"an object survives the loss of its partition":                 recorded(151587),
		"a job survives the disks that had its queue":                  recorded(160512),
		"a forgotten node returns with the only copy of an object":     recorded(820257),
		"a node joins on each side of a split of two":                  recorded(850576),
		"a repost is undone while its leader is cut off":               recorded(910507),
	}
}

// recorded returns a random schedule that once failed. It is in a file, since a seed gives another schedule
// whenever the kinds of actions change.
func recorded(seed int) simulation.Schedule {
	return testenv.Must(simulation.ReadSchedule(fmt.Sprintf("testdata/seed-%d.json", seed)))
}

func replacing(s simulation.Schedule) simulation.Schedule {
	s.ReplaceAfter = 5 * time.Second
	return s
}

func TestInvariantsHoldWhenTheRingChangesDuringAFailure(t *testing.T) {
	for name, schedule := range ringChanges() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if r := simulation.Run(schedule, nil, false); r.Failure != nil {
					t.Errorf("%s: %s", r.Failure.Invariant, r.Failure.Detail)
				}
			})
		})
	}
}
