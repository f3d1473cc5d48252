package rotation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
	"grapevine/testnet/testenv"
)

// machine is what survives the crash of a node.
type machine struct {
	id       p2p.NodeID
	file     secrets.Secret // its secret file
	readOnly bool           // that file cannot be replaced
	full     bool           // the disk
	saved    []byte
	access   Access // as it is, or would be after a restart

	keeper *Keeper // nil while it is down
	stop   func()
}

// world is a cluster of keepers on a simulated network.
type world struct {
	*testing.T
	rng      *rand.Rand
	net      *simnet.Network
	rows     store.Rows
	view     *ring.View
	machines []*machine
	mu       sync.Mutex // guards the disks and the access of the machines
}

var first = secrets.Secret{1}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		T: t, rng: rand.New(rand.NewPCG(seed, 0)), rows: servicetest.New(time.Now), view: ring.NewView(ring.Cluster{ID: "one", Copies: 3}),
		net: simnet.New(simnet.Options{Seed: seed, MinDelay: time.Millisecond, MaxDelay: 200 * time.Millisecond}),
	}
	for i := range 2 + w.rng.IntN(5) {
		m := &machine{id: p2p.NodeID(fmt.Sprint("node-", i)), file: first, readOnly: w.rng.IntN(3) == 0, access: Access{Secrets: [][32]byte{first}}}
		w.view.Set(ring.Member{Node: m.id, State: ring.Active, Weight: 100})
		w.machines = append(w.machines, m)
	}
	for _, m := range w.machines {
		w.start(m)
	}
	return w
}

func (w *world) open(m *machine) *Keeper {
	k, err := Open(Config{
		Secret: m.file, Saved: m.saved,
		Save: func(b []byte) error { return w.write(m.isFull, func() { m.saved = b }) },
		Install: func(s secrets.Secret) error {
			return w.write(func() bool { return m.readOnly || m.full }, func() { m.file = s })
		},
	})
	if err != nil {
		w.Fatalf("%s does not start: %v", m.id, err)
	}
	return k
}

func (m *machine) isFull() bool { return m.full }

func (w *world) write(fails func() bool, write func()) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if fails() {
		return errors.New("cannot write")
	}
	write()
	return nil
}

func (w *world) start(m *machine) {
	if m.keeper != nil {
		return
	}
	k, node := w.open(m), w.net.Join(m.id, p2p.Addrs{})
	k.Watch(func(a Access) { w.uses(m, a) })
	k.Attach(Cluster{
		Transport: node.Transport(), Members: node.Members(), Now: time.Now,
		Rows: func() store.Rows { return w.rows }, View: w.view.Clone,
	})
	k.Joined()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { k.Run(ctx) })
	m.keeper, m.stop = k, func() {
		cancel()
		running.Wait()
	}
}

func (w *world) crash(m *machine) {
	if m.keeper == nil {
		return
	}
	w.net.Crash(m.id)
	m.stop()
	synctest.Wait()
	m.keeper = nil
	w.uses(m, w.open(m).Access())
}

// uses checks the invariant that keeps a cluster serving: every node accepts the secret that any other uses.
func (w *world) uses(m *machine, a Access) {
	w.mu.Lock()
	defer w.mu.Unlock()
	m.access = a
	if !slices.Contains(w.machines, m) {
		return
	}
	for _, other := range w.machines {
		if !slices.Contains(other.access.Secrets, a.Secrets[0]) || !slices.Contains(a.Secrets, other.access.Secrets[0]) {
			w.Errorf("%s and %s are cut off from each other", m.id, other.id)
		}
	}
}

func (w *world) any() *machine { return w.machines[w.rng.IntN(len(w.machines))] }

// rotate has an operator ask a node for a rotation, which it may refuse.
func (w *world) rotate(m *machine, secret secrets.Secret) bool {
	if m.keeper == nil {
		return false
	}
	_, err := m.keeper.Rotate(w.Context(), secret, nil)
	return err == nil
}

// disturb injects a fault or ends one.
func (w *world) disturb() {
	switch m := w.any(); w.rng.IntN(10) {
	case 0:
		w.crash(m)
	case 1:
		var sides [2][]p2p.NodeID
		for _, m := range w.machines {
			side := w.rng.IntN(2)
			sides[side] = append(sides[side], m.id)
		}
		w.net.Partition(sides[:]...)
	case 2:
		w.net.CutOneWay(m.id, w.any().id)
	case 3:
		_ = w.write(func() bool { return false }, func() { m.full = true })
	case 4, 5, 6:
		w.repair()
	default:
		w.start(m)
	}
}

func (w *world) repair() {
	w.net.ClearFaults()
	for _, m := range w.machines {
		_ = w.write(func() bool { return false }, func() { m.full = false })
		w.start(m)
	}
}

// settle ends all faults, and returns the secrets that the nodes then agree on.
func (w *world) settle() *secrets.Set {
	w.repair()
	time.Sleep(time.Minute)
	want := w.machines[0].keeper.Keyring().Load()
	for _, m := range w.machines {
		got, status := m.keeper.Keyring().Load(), m.keeper.Status()
		if !slices.Equal(got.All(), want.All()) || got.Other != nil || status.Rotation != nil {
			w.Fatalf("%s has not finished: %+v, %+v", m.id, status, status.Rotation)
		}
		if isCurrent := m.file == got.Current(); !m.readOnly && !isCurrent || isCurrent != (len(m.keeper.Problems()) == 0) {
			w.Errorf("%s has the current secret in its file: %v; problems: %v", m.id, isCurrent, m.keeper.Problems())
		}
	}
	return want
}

func (w *world) close(others ...*machine) {
	for _, m := range append(others, w.machines...) {
		w.crash(m)
	}
	w.net.Close()
}

func TestAnyScheduleOfFaultsEndsWithOneSecretAndCutsNoNodeOff(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(uint64(120)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed)
				defer w.close()
				for step := range byte(60) {
					for operator := range byte(max(w.rng.IntN(6)-3, 0)) { // sometimes two at once
						w.rotate(w.any(), secrets.Secret{2, step, operator})
					}
					w.disturb()
					time.Sleep(time.Duration(w.rng.IntN(700)) * time.Millisecond)
				}
				w.settle()
				last := secrets.Secret{3}
				if !w.rotate(w.any(), last) {
					t.Fatal("a healthy cluster refuses a rotation")
				}
				final := w.settle()
				restored := &machine{id: "restored", file: last}
				w.start(restored)
				defer w.crash(restored)
				w.net.Partition([]p2p.NodeID{restored.id})
				if err := restored.keeper.LoadRows(t.Context()); err != nil || final.Current() != last || !slices.Equal(restored.keeper.Keyring().Load().All(), final.All()) {
					t.Errorf("the rows and the last secret do not give all %d secrets: %v", len(final.History), err)
				}
			})
		})
	}
}

func TestTheSimulationDetectsARotationThatDoesNotWait(t *testing.T) {
	testenv.RequireFull(t)
	cmd := exec.CommandContext(t.Context(), "go", "test", "-tags", "mutation", "-run", "TestAnySchedule", "-failfast", ".")
	cmd.Env = append(os.Environ(), "GRAPEVINE_MUTATION="+string(fault.SwitchEarly))
	if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "are cut off from each other") {
		t.Errorf("the fault was not noticed:\n%s", out)
	}
}

func TestOnlyTheNodesThatTheOperatorSawLearnTheNewSecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1)
		stolen, intruder := &machine{id: "stolen", file: first}, &machine{id: "intruder", file: first}
		defer w.close(stolen, intruder)
		w.start(stolen)
		time.Sleep(5 * time.Second)
		asked, slow := w.machines[0], w.machines[1]
		if err := asked.keeper.Revoke(t.Context(), stolen.id); err != nil || !slow.keeper.IsRevoked(stolen.id) {
			t.Fatalf("the revocation has not reached the other nodes: %v", err)
		}
		w.net.Pause(slow.id)
		if !w.rotate(asked, secrets.Secret{2}) {
			t.Fatal("the rotation was refused")
		}
		w.start(intruder)
		time.Sleep(time.Minute)
		if problems := asked.keeper.Problems(); len(problems) != 1 || !strings.Contains(problems[0].What, "waits for node "+slow.id.Short()) {
			t.Errorf("problems: %v", problems)
		}
		w.net.Resume(slow.id)
		w.crash(slow)
		if w.settle().Current() != (secrets.Secret{2}) || !slow.keeper.IsRevoked(stolen.id) {
			t.Error("the rotation or the revocation was lost")
		}
		for _, m := range []*machine{stolen, intruder} {
			if known := m.keeper.Keyring().Load().All(); len(known) > 1 {
				t.Errorf("%s has the new secret", m.id)
			}
		}
	})
}

func TestANodeThatJoinsWithTheNewSecretDoesNotEndTheRotation(t *testing.T) {
	t.Parallel()
	next := secrets.Secret{2}
	under := state{History: []secrets.Generation{{Secret: first}, {Secret: next}}, Phase: switched}.with(announced, "slow")
	for _, got := range []state{merge(under, initial(next)), merge(initial(next), under)} {
		if !got.equal(under) {
			t.Errorf("got %+v", got)
		}
	}
}

func TestSavedSecretsOpenOnlyWithASecretOfTheirCluster(t *testing.T) {
	t.Parallel()
	var saved []byte
	k, _ := Open(Config{Secret: first, Save: func(b []byte) error {
		saved = b
		return nil
	}})
	k.Joined()
	if _, err := Open(Config{Secret: secrets.Secret{2}, Saved: saved}); !errors.Is(err, ErrOtherSecret) {
		t.Errorf("another secret: %v", err)
	}
	if _, err := Open(Config{Secret: first, Saved: saved[:len(saved)-1]}); err == nil || errors.Is(err, ErrOtherSecret) {
		t.Errorf("a damaged file: %v", err)
	}
}
