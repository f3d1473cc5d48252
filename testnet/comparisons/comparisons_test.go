package main

import (
	"testing"
	"time"

	"grapevine/testnet/internal/peers"
	"grapevine/testnet/testenv"
)

func TestEveryOperationIsMeasured(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "etcd")
	requireHomes(t)
	d, err := peers.StartDatabases(t.Context(), peers.DatabasesConfig{Dir: t.TempDir(), Members: 3, Clients: 4})
	if err != nil {
		t.Fatal(err)
	}
	w := peers.Workload{Clients: 4, Duration: 100 * time.Millisecond, Text: "1", Readers: 2, People: 4, Page: 40}
	for _, w.Operation = range []peers.Operation{peers.Put, peers.Post, peers.Home, peers.Job} {
		if outcome, err := d.Run(w); err != nil || outcome.Latency.Count < w.Clients {
			t.Errorf("%s: %+v, %v", w.Operation, outcome, err)
		}
	}
	w.Operation = "harvest"
	if _, err := d.Run(w); err == nil {
		t.Error("a failed operation is not reported")
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func requireHomes(t *testing.T) {
	t.Helper()
	testenv.Program(t, "redis-server")
	if _, err := postgresProgram("postgres"); err != nil {
		t.Skip(err)
	}
}

func TestPostReachesOnlyItsReadersTimelines(t *testing.T) {
	t.Parallel()
	requireHomes(t)
	h, err := StartHomes(t.Context(), 4)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"one", "two"} {
		if err := h.Post(t.Context(), 7, text, []int{1, 2}); err != nil {
			t.Fatal(err)
		}
	}
	for user, want := range map[int]int{1: 2, 2: 2, 3: 0} {
		rows, err := h.Home(t.Context(), user, 40)
		if err != nil || len(rows) != want || want > 0 && (rows[0].Text != "two" || rows[0].Author != 7) {
			t.Errorf("the home of %d: %+v, %v", user, rows, err)
		}
	}
	table, err := h.Jobs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, payload := range []string{"1", "2"} {
		if err := table.Add(t.Context(), payload); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []string{"1", "2"} {
		id, payload, err := table.Lease(t.Context())
		if err != nil || payload != want || table.Complete(t.Context(), id) != nil {
			t.Errorf("leased job %d, %s, %v, want %s", id, payload, err, want)
		}
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}
