package replica_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/replica"
)

// keeper is a cache of remote rows, as store.Subscriptions describes it.
type keeper struct {
	store *replica.Store

	mu   sync.Mutex
	rows map[store.Key]kept
}

type kept struct {
	value   string
	version uint64
}

func newKeeper(s *replica.Store) *keeper { return &keeper{store: s, rows: map[store.Key]kept{}} }

// read returns a row's value in a new request of a session, and whether it was cached.
func (k *keeper) read(token string, of store.Key) (value string, cached bool, err error) {
	ctx, request := session(store.Default, token)
	request.Brief = true
	cacheable := k.store.Subscribed(ctx, of.Slot)
	version := k.store.Version(of.Slot, of.Family)
	k.mu.Lock()
	had := k.rows[of]
	k.mu.Unlock()
	if cacheable && had.version == version && version != 0 {
		return had.value, true, nil
	}
	rows, err := k.store.GetMany(ctx, []store.Key{of})
	if err != nil {
		return "", false, err
	}
	birth, _ := rows[0].Last()
	k.mu.Lock()
	defer k.mu.Unlock()
	if cacheable {
		k.rows[of] = kept{string(birth.Value), version}
	}
	return string(birth.Value), false, nil
}

// shows checks that a row is read as want.
func (k *keeper) shows(t *testing.T, token string, of store.Key, want string) (cached bool) {
	t.Helper()
	got, cached, err := k.read(token, of)
	if err != nil || got != want {
		t.Errorf("%v is read as %q (cached: %v), %v; want %q", of, got, cached, err, want)
	}
	return cached
}

// keeps checks that a row is read as want, and soon from the cache.
func (k *keeper) keeps(t *testing.T, token string, of store.Key, want string) {
	t.Helper()
	for range 50 {
		if k.shows(t, token, of, want) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	t.Errorf("%v is never cached", of)
}

func everywhere() context.Context {
	ctx, _ := session(store.All, "")
	return ctx
}

// subscribing runs a test in which the first of five nodes has cached a row as "first". Its source is
// the first of the owners.
func subscribing(t *testing.T, options simnet.Options, test func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID)) {
	t.Helper()
	simulate(t, 5, options, func(c *cluster) {
		k, owners, _ := c.away()
		c.write(everywhere(), owners[0], put(k, "first"))
		cache := newKeeper(c.on(id(0)))
		cache.keeps(t, "", k, "first")
		reads := c.readsBy(id(0), func() { cache.shows(t, "", k, "first") })
		owners = slices.SortedFunc(slices.Values(owners), func(a, b p2p.NodeID) int { return int(reads[b] - reads[a]) })
		if len(reads) != 1 || reads[owners[0]] != 1 {
			t.Fatalf("a cached row took the requests %v", reads)
		}
		test(c, cache, k, owners)
	})
}

func TestACachedRowIsInvalidatedBeforeItsChangeIsAcknowledged(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		for i := range 20 {
			value := strconv.Itoa(i)
			c.write(everywhere(), owners[i%3], put(k, value))
			cache.keeps(t, "", k, value)
		}
		c.write(everywhere(), owners[1], remove(k))
		cache.keeps(t, "", k, "")
		c.write(everywhere(), owners[1], put(store.Key{Slot: k.Slot, Family: recent, Sort: k.Sort}, "of another family"))
		c.write(everywhere(), owners[1], put(key(int(k.Slot)+1, k.Sort), "of another slot"))
		if !cache.shows(t, "", k, "") {
			t.Error("the row was recalled for others")
		}
	})
}

func TestSubscriptionsCostNothingWithoutReadersAndOneRequestForMany(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		if reads := c.readsBy(id(0), func() { time.Sleep(time.Minute) }); len(reads) > 0 {
			t.Errorf("an idle node asks %v", reads)
		}
		reads := c.readsBy(id(0), func() {
			var readers sync.WaitGroup
			for range 100 {
				readers.Go(func() { cache.shows(t, "", k, "first") })
			}
			readers.Wait()
		})
		if len(reads) != 1 || reads[owners[0]] > 2 {
			t.Errorf("100 readers ask %v", reads)
		}
	})
}

func TestOnlyBriefReadsOfOneOwnerUseSubscriptions(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, _ *keeper, k store.Key, owners []p2p.NodeID) {
		for _, r := range []*store.Request{nil, {}, {Brief: true, Consistency: store.Quorum}} {
			if c.on(id(0)).Subscribed(store.WithRequest(c.t.Context(), r), k.Slot) {
				t.Errorf("%+v uses a subscription", r)
			}
		}
		if c.on(owners[0]).Version(k.Slot, k.Family) != 0 || c.on(id(0)).Version(k.Slot, k.Family) == 0 {
			t.Error("the version is not 0 exactly for owners")
		}
	})
}

func TestASessionUsesACacheOnlyIfItsSourceHasTheSessionsWrites(t *testing.T) {
	t.Parallel()
	subscribing(t, trusting, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		c.net.Partition(owners[:1], owners[1:])
		ctx, request := session(store.Default, "")
		c.write(ctx, owners[1], put(k, "second"))
		for range 5 {
			cache.shows(t, request.Token(), k, "second")
		}
		c.net.Heal()
		cache.keeps(t, request.Token(), k, "second")
	})
}

func TestWhatAnotherOwnerAnswersIsNotCached(t *testing.T) {
	t.Parallel()
	subscribing(t, trusting, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		c.net.Partition(owners[:1], owners[1:])
		ctx, _ := session(1, "")
		c.write(ctx, owners[0], put(k, "second"))
		slow := func(_, to p2p.NodeID, protocol string) {
			if to == owners[0] && protocol != "replica/recall/2" {
				time.Sleep(200 * time.Millisecond)
			}
		}
		c.calling.Store(&slow)
		cache.shows(t, "", k, "first") // by a hedge
		c.calling.Store(nil)
		cache.keeps(t, "", k, "second")
	})
}

func TestASubscriptionSurvivesWhatBefallsItsSource(t *testing.T) {
	t.Parallel()
	for name, befall := range map[string]func(*cluster, p2p.NodeID){
		"hangs":    (*cluster).hang,
		"crashes":  (*cluster).crash,
		"drains":   func(c *cluster, source p2p.NodeID) { c.on(source).Drain() },
		"restarts": func(c *cluster, source p2p.NodeID) { c.crash(source); c.start(source); c.settle() },
		"leaves": func(c *cluster, source p2p.NodeID) {
			if err := c.on(source).Leave(); err != nil {
				c.t.Fatal(err)
			}
			<-c.on(source).Left()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			subscribing(t, lan, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
				befall(c, owners[0])
				c.write(c.t.Context(), owners[1], put(k, "second"))
				time.Sleep(100 * time.Millisecond) // for the third copy
				began := time.Now()
				if cache.shows(t, "", k, "second"); time.Since(began) > time.Second/2 {
					t.Errorf("the read took %v", time.Since(began))
				}
				if c.on(id(0)).Version(k.Slot) != 0 { // unless it is an owner now
					cache.keeps(t, "", k, "second")
				}
			})
		})
	}
}

func TestASourceThatBecomesSlowIsReplaced(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		c.serves(c.fill(50, "so that the others are known to be quick"))
		c.net.SetLink(owners[0], id(0), simnet.Conditions{MinDelay: 200 * time.Millisecond, MaxDelay: 200 * time.Millisecond})
		cache.keeps(t, "", k, "first")
		if reads := c.readsBy(id(0), func() { cache.keeps(t, "", k, "first") }); reads[owners[0]] > 0 {
			t.Errorf("it is still asked: %v", reads)
		}
	})
}

func TestWhoMissesTooManyInvalidationsStartsAfresh(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache *keeper, k store.Key, owners []p2p.NodeID) {
		c.write(everywhere(), owners[1], put(k, "second"))
		c.on(owners[0]).InvalidateMany()
		cache.keeps(t, "", k, "second")
	})
}

func TestNothingIsCachedFromEarlierBuilds(t *testing.T) {
	t.Parallel()
	amongEarlier(t, func(c *cluster, slot int, owners []p2p.NodeID, other p2p.NodeID) {
		cache, k := newKeeper(c.on(other)), key(slot, "k")
		for i := range 20 {
			c.write(everywhere(), owners[0], put(k, strconv.Itoa(i/4)))
			if cache.shows(t, "", k, strconv.Itoa(i/4)) {
				t.Error("it was cached")
			}
			time.Sleep(300 * time.Millisecond)
		}
	})
}

// TestCachesStayTrueInAStorm reads rows on all nodes while they are written and the cluster is
// shaken. A session always sees its write, and in the end every cache has what the owners have.
func TestCachesStayTrueInAStorm(t *testing.T) {
	underFaults(t, 20, func(seed int) int { return 4 + seed%3 }, func(t *testing.T, c *cluster, seed uint64) {
		s := &storm{cluster: c, rng: rand.New(rand.NewPCG(seed, 4)), next: len(c.nodes), shared: []*shared{{key: key(1, "shared")}}}
		ks := []store.Key{key(0, "a"), key(20000, "b"), key(40000, "c"), key(60000, "d")}
		caches := map[*replica.Store]*keeper{}
		all := func(do func(*keeper)) *sync.WaitGroup {
			var readers sync.WaitGroup
			for _, n := range c.running() {
				if caches[n.store] == nil {
					caches[n.store] = newKeeper(n.store)
				}
				cache := caches[n.store]
				readers.Go(func() { do(cache) })
			}
			return &readers
		}
		for step := range 100 {
			s.act(step)
			k, value, up := ks[s.rng.IntN(len(ks))], fmt.Sprint("value-", step), c.running()
			readers := all(func(cache *keeper) {
				for range 3 {
					_, _, _ = cache.read("", k) // it may be anything, and must not stay cached
				}
			})
			ctx, request := session(store.Default, "")
			receipt, err := up[s.rng.IntN(len(up))].store.Write(ctx, put(k, value))
			readers.Wait()
			all(func(cache *keeper) {
				got, cached, _ := cache.read(request.Token(), k)
				if err == nil && receipt.Copies > 0 && cached && got != value {
					t.Errorf("a session that wrote %s reads %s", value, got)
				}
			}).Wait()
		}
		s.idle()
		for _, k := range ks {
			want := c.value(c.t.Context(), c.running()[0].id, k)
			all(func(cache *keeper) {
				if cache.shows(t, "", k, want); cache.store.Version(k.Slot) != 0 {
					cache.keeps(t, "", k, want)
				}
			}).Wait()
		}
	})
}
