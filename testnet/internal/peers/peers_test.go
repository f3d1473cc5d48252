package peers_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"grapevine/testnet/internal/peers"
	"grapevine/testnet/testenv"
)

func TestEtcdAcceptsPutsFromAllClients(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "etcd")
	e, err := peers.StartEtcd(t.Context(), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	for client := range 4 {
		if err := e.Put(t.Context(), client, 1, "hello"); err != nil {
			t.Error(err)
		}
	}
	if err := e.Close(); err != nil {
		t.Error(err)
	}
}

func TestPostReachesOnlyItsReadersTimelines(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if _, err := exec.LookPath("redis-server"); err != nil || len(found) == 0 {
		t.Skip("there is no PostgreSQL or no Redis")
	}
	h, err := peers.StartHomes(t.Context(), 4)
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
