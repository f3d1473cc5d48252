package backups_test

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/ops/backups"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/servicetest"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
	"grapevine/testnet/testenv"
)

const simulatedInterval = 10 * time.Minute

// simulation has two clusters that back up to one directory, while nodes crash, the network splits,
// and the storage is slow and fails.
type simulation struct {
	*testing.T
	seed       uint64
	dir        string
	keep       int
	recipients archive.Recipients
	key        archive.Identities
	calm       atomic.Bool // there are no more faults

	mu      sync.Mutex      // makes a change and the check after it one step
	counted map[string]bool // by cluster: it has had a backup
}

type simulatedNode struct {
	id    p2p.NodeID
	net   *simnet.Network
	files *files
	crash func()
}

func (s *simulation) start(n *simulatedNode) {
	storage, err := backupstore.Open(archive.Location{Dir: s.dir})
	if err != nil {
		s.Fatal(err)
	}
	peer := n.net.Join(n.id, p2p.Addrs{})
	w := backups.New(backups.Config{
		Storage: intercepted{storage, func(ctx context.Context, op, name string, do func() error) error {
			return s.operate(ctx, n, op, name, do)
		}},
		Every: simulatedInterval, Keep: s.keep, Recipients: s.recipients, Take: n.files.take, Block: n.files.block,
		Cluster: func() string { return n.files.cluster }, Able: func() bool { return true },
		Transport: peer.Transport(), Members: peer.Members(), Now: time.Now,
		Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	})
	stop := servicetest.Host{}.Run(s, w.Task())
	n.crash = func() {
		var stopping sync.WaitGroup
		stopping.Go(stop)
		synctest.Wait()
		n.net.Crash(n.id)
		stopping.Wait()
	}
}

var errInjected = errors.New("the storage fails")

// operate applies the faults to an operation. They follow from the seed and the operation, and not
// from the order in which goroutines run. After a crash a node changes nothing, not even to clean up.
func (s *simulation) operate(ctx context.Context, n *simulatedNode, op, name string, do func() error) error {
	h := fnv.New64a()
	fmt.Fprint(h, n.id, op, time.Now().UnixNano(), name[:min(len(name), 50)]) // the checksum in a block's name is random
	random := rand.New(rand.NewPCG(s.seed, h.Sum64()))
	delay, fate := time.Duration(random.Int64N(int64(5*time.Second))), random.IntN(100)
	// Races are likeliest between a decision and its effect.
	decided := op == "remove" && strings.HasPrefix(name, "blocks-") || op == "write" && strings.HasSuffix(name, ".verified")
	switch {
	case s.calm.Load():
		fate = 99
	case random.IntN(100) == 0:
		delay = time.Duration(random.Int64N(int64(3 * simulatedInterval)))
	case decided && random.IntN(2) == 0:
		delay = time.Duration(random.Int64N(int64(simulatedInterval)))
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
	if ctx.Err() != nil || fate == 0 {
		return errInjected
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err := do()
	if op == "remove" || op == "write" && !strings.HasPrefix(name, "blocks-") {
		s.check(n.files.cluster, fmt.Sprint(n.id, " did ", op, " ", name))
	}
	if fate == 1 { // the reply is lost
		return errInjected
	}
	return err
}

func (s *simulation) check(cluster, after string) {
	if s.Failed() {
		return
	}
	names := counting(s.dir, cluster)
	if len(names) == 0 && s.counted[cluster] {
		s.Errorf("no backup is left after %s", after)
	}
	for _, name := range names {
		s.counted[cluster] = true
		if _, err := restore(s.dir, name, s.key); err != nil {
			s.Errorf("%s counts but cannot be restored after %s: %v", name, after, err)
		}
	}
}

func (s *simulation) run() {
	random := rand.New(rand.NewPCG(s.seed, 0))
	ours, theirs := &files{cluster: "ours"}, &files{cluster: "theirs"}
	net, other := simnet.New(simnet.Options{Seed: s.seed}), simnet.New(simnet.Options{Seed: s.seed})
	defer net.Close()
	defer other.Close()
	nodes := []*simulatedNode{{id: "a", net: net, files: ours}, {id: "b", net: net, files: ours}, {id: "c", net: net, files: ours}, {id: "a", net: other, files: theirs}}
	theirs.set("0")
	for _, n := range nodes {
		s.start(n)
		defer func() { n.crash() }()
	}
	for range 60 {
		var contents []string // few, so that deleted blocks come back
		for _, i := range random.Perm(6)[:3] {
			contents = append(contents, fmt.Sprint(i))
		}
		ours.set(contents...)
		switch n := nodes[random.IntN(len(nodes))]; random.IntN(10) {
		case 0, 1:
			n.crash()
			time.Sleep(time.Duration(random.Int64N(int64(simulatedInterval))))
			s.start(n)
		case 2, 3:
			net.Partition([]p2p.NodeID{"a"}, []p2p.NodeID{"b"}, []p2p.NodeID{"c"})
		case 4:
			net.Partition([]p2p.NodeID{"a", "c"}, []p2p.NodeID{"b"})
		case 5:
			net.Heal()
		}
		time.Sleep(time.Duration(random.Int64N(int64(simulatedInterval / 2))))
	}
	net.Heal()
	s.calm.Store(true)
	ours.set("0", "last")
	time.Sleep(8 * simulatedInterval)
	for waited := time.Duration(0); !s.tidy("ours", 2) || !s.tidy("theirs", 1); waited += time.Minute { // until no backup is under way
		if waited > simulatedInterval {
			s.Fatalf("without faults, there remain %q and %q", glob(s.dir, "*/*/*"), glob(s.dir, "catalog-*/*"))
		}
		time.Sleep(time.Minute)
	}
	if got, err := restore(s.dir, counting(s.dir, "ours")[0], s.key); !slices.Equal(got, []string{"0", "last"}) {
		s.Errorf("the oldest backup holds %q, %v", got, err)
	}
}

// tidy reports whether a cluster has the backups that it keeps, their blocks, and nothing else.
func (s *simulation) tidy(cluster string, blocks int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(counting(s.dir, cluster)) == s.keep && len(glob(s.dir, "grapevine-"+cluster+"-*")) == s.keep &&
		len(glob(s.dir, "catalog-"+cluster+"/*")) == 3*s.keep && len(glob(s.dir, filepath.Join("blocks-"+cluster, "*", "*"))) == blocks
}

func TestEveryBackupThatCountsRestoresWholeAndUnneededBlocksGo(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(uint64(20)) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := &simulation{T: t, seed: seed, dir: t.TempDir(), keep: 1 + int(seed%2), counted: map[string]bool{}}
				if seed%4 == 3 {
					s.recipients, s.key = keyPair(t)
				}
				s.run()
			})
		})
	}
}

func TestTheSimulationCatchesTheDeliberateFaults(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "mutated")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags", "mutation", "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, fault := range []string{"sweep-during-backup", "reuse-any-block"} {
		cmd := exec.CommandContext(t.Context(), program, "-test.failfast", "-test.parallel=1", "-test.run=^TestEveryBackupThatCounts")
		cmd.Env = append(os.Environ(), "GRAPEVINE_MUTATION="+fault)
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "counts but cannot be restored") {
			t.Errorf("%s goes unnoticed:\n%s", fault, out)
		}
	}
}
