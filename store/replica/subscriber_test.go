package replica_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/memo"
)

// cacheReader reads a node's rows as requests do.
type cacheReader struct {
	cluster *cluster
	node    p2p.NodeID
}

// read returns a row's value in a new request of a session.
func (k cacheReader) read(token string, of store.Key) (value string, err error) {
	rows, err := k.cluster.on(k.node).GetMany(brief(token), []store.Key{of})
	if err != nil {
		return "", err
	}
	birth, _ := rows[0].Last()
	return string(birth.Value), nil
}

func brief(token string) context.Context {
	ctx, request := session(store.Default, token)
	request.Brief = true
	return ctx
}

// fetches returns how many requests for rows the node sends to each peer during a call.
func (k cacheReader) fetches(during func()) map[p2p.NodeID]int64 {
	reads := k.cluster.readsBy(k.node, during)
	for flow, volume := range k.cluster.net.Traffic() {
		if flow.From == k.node && flow.Protocol == "replica/renew/6" {
			reads[flow.To] -= volume.Messages
		}
	}
	maps.DeleteFunc(reads, func(_ p2p.NodeID, n int64) bool { return n == 0 })
	return reads
}

// shows checks that a row is read as want, and reports whether it came from the cache.
func (k cacheReader) shows(token string, of store.Key, want string) (cached bool) {
	k.cluster.t.Helper()
	var got string
	var err error
	cached = len(k.fetches(func() { got, err = k.read(token, of) })) == 0
	if err != nil || got != want {
		k.cluster.t.Errorf("%s reads %v as %q (cached: %v), %v; want %q", k.node, of, got, cached, err, want)
	}
	return cached
}

// keeps checks that a row is read as want, and soon from the cache.
func (k cacheReader) keeps(token string, of store.Key, want string) {
	k.cluster.t.Helper()
	for range 50 {
		if k.shows(token, of, want) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	k.cluster.t.Errorf("%v is never cached", of)
}

func everywhere() context.Context {
	ctx, _ := session(store.All, "")
	return ctx
}

// lease is the maximum time that a node uses cached rows without contact with their source.
const lease = time.Second

// subscribing runs a test in which the first of five nodes has cached a row as "first", with a new lease.
// Its source is the first of the owners.
func subscribing(t *testing.T, options simnet.Options, test func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID)) {
	t.Helper()
	simulate(t, 5, options, func(c *cluster) {
		k, owners, _ := c.away()
		c.write(everywhere(), owners[0], put(k, "first"))
		cache := cacheReader{c, id(0)}
		cache.keeps("", k, "first")
		time.Sleep(lease)
		reads := c.readsBy(id(0), func() { _, _ = cache.read("", k) })
		owners = slices.SortedFunc(slices.Values(owners), func(a, b p2p.NodeID) int { return int(reads[b] - reads[a]) })
		if len(reads) != 1 || reads[owners[0]] != 1 {
			t.Fatalf("a cached row whose lease had ended took the requests %v", reads)
		}
		test(c, cache, k, owners)
	})
}

func TestChangedAndNewRowsReachCachesByGossip(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		later := key(int(k.Slot), k.Sort+"-later")
		for i, step := range []struct {
			write store.Write
			want  string
		}{{put(k, "second"), "second"}, {put(later, "new"), "new"}, {remove(k), ""}, {put(k, "again"), "again"}} {
			c.write(c.t.Context(), owners[i%3], step.write)
			time.Sleep(50 * time.Millisecond)
			if !cache.shows("", step.write.Mutations[0].Key, step.want) {
				t.Errorf("change %d had to be fetched", i)
			}
		}
	})
}

func TestScansAndCountsAreCachedAndFollowChanges(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		r := store.Range{Slot: k.Slot, Family: k.Family, Prefix: "a/", Limit: 100}
		c.on(id(0)).Prefetch(brief(""), store.CountRead(r))
		for n := 1; n <= 5; n++ {
			c.write(everywhere(), owners[1], put(key(int(k.Slot), fmt.Sprint("a/", n)), "v"))
			reads := cache.fetches(func() {
				count, err := c.on(id(0)).Count(brief(""), r)
				entries, failed := c.on(id(0)).Scan(brief(""), r)
				if count != n || len(entries) != n || err != nil || failed != nil {
					t.Errorf("%d rows: counted %d, %v; scanned %d, %v", n, count, err, len(entries), failed)
				}
			})
			if len(reads) > 0 {
				t.Errorf("%d rows took %v", n, reads)
			}
		}
	})
}

func TestAWriteToAllOwnersWaitsUntilNoCacheServesTheOldRow(t *testing.T) {
	t.Parallel()
	subscribing(t, noFailureDetection, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		for i := range 40 { // more than are published at once
			c.write(everywhere(), owners[i%3], put(k, strconv.Itoa(i)))
			cache.shows("", k, strconv.Itoa(i))
		}
		c.net.Cut(id(0), owners[0])
		c.write(everywhere(), owners[1], remove(k))
		cache.shows("", k, "")
	})
}

func TestAWriteToAllOwnersFlushesCachesInTheSameRoundTrip(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		const roundTrip = 100 * time.Millisecond
		for _, from := range owners {
			for _, to := range owners {
				c.net.SetLink(from, to, simnet.Conditions{MinDelay: roundTrip / 2})
			}
		}
		ring := c.on(id(0)).Ring()
		began := time.Now()
		c.write(everywhere(), ring.Owners(ring.PartitionOf(k.Slot))[0], remove(k))
		if took := time.Since(began); took > roundTrip*3/2 {
			t.Errorf("it took %s", took)
		}
		cache.shows("", k, "")
	})
}

func TestOwnersThatCannotFlushBesideAWriteDoSoAfterIt(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		c.lacking = map[p2p.NodeID]string{}
		for _, o := range owners {
			c.lacking[o] = "replica/flush/6"
			c.crash(o)
			c.start(o)
			c.settle()
		}
		cache.keeps("", k, "first")
		for i := range 40 { // more than are published at once
			c.write(everywhere(), owners[i%3], put(k, strconv.Itoa(i)))
			cache.shows("", k, strconv.Itoa(i))
		}
	})
}

func TestNodeReadsItsForwardedWritesWithoutSession(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, _ []p2p.NodeID) {
		for i := range 40 {
			c.write(brief(""), id(0), put(k, strconv.Itoa(i)))
			time.Sleep(25 * time.Millisecond) // for the third copy
			cache.shows("", k, strconv.Itoa(i))
		}
	})
}

func TestWritingRequestReadsLatestRowsFromSource(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, _ cacheReader, k store.Key, owners []p2p.NodeID) {
		for i := range 40 { // more than are published at once
			c.write(c.t.Context(), owners[0], put(k, strconv.Itoa(i)))
			ctx := brief("")
			store.RequestOf(ctx).Writes = true
			if got := c.value(ctx, id(0), k); got != strconv.Itoa(i) {
				t.Fatalf("after write %d it reads %q", i, got)
			}
		}
	})
}

func TestManyChangesAreBatched(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		c.net.ResetTraffic()
		began := time.Now()
		for i := range 500 {
			c.write(c.t.Context(), owners[0], put(k, strconv.Itoa(i)))
			_, _ = cache.read("", k)
		}
		var messages int64
		for flow, volume := range c.net.Traffic() {
			if flow.From == id(0) || flow.To == id(0) {
				messages += volume.Messages
			}
		}
		if took := time.Since(began); messages > 25+int64(12*took.Seconds()) {
			t.Errorf("%d messages for 500 changes and reads in %v", messages, took)
		}
		time.Sleep(250 * time.Millisecond)
		cache.shows("", k, "499")
	})
}

func TestRenewalsStopWhenIdleAndAreSharedByReaders(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		if reads := c.readsBy(id(0), func() { time.Sleep(time.Minute) }); len(reads) > 0 {
			t.Errorf("an idle node asks %v", reads)
		}
		reads := c.readsBy(id(0), func() {
			var readers sync.WaitGroup
			for range 100 {
				readers.Go(func() { _, _ = cache.read("", k) })
			}
			readers.Wait()
		})
		if len(reads) != 1 || reads[owners[0]] > 2 {
			t.Errorf("100 readers ask %v", reads)
		}
		for range 100 {
			began := time.Now()
			if cache.shows("", k, "first"); time.Since(began) > 0 {
				t.Fatal("a steady reader waits for a renewal")
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestOnlyBriefReadsOfOneOwnerUseSubscriptions(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, _ cacheReader, k store.Key, owners []p2p.NodeID) {
		for _, r := range []*store.Request{nil, {}, {Brief: true, Consistency: store.Quorum}} {
			if c.on(id(0)).Versions(store.WithRequest(c.t.Context(), r), []store.Slot{k.Slot})[0] != 0 {
				t.Errorf("%+v uses a subscription", r)
			}
		}
		own, cached := c.on(owners[0]).Versions(brief(""), []store.Slot{k.Slot})[0], c.on(id(0)).Versions(brief(""), []store.Slot{k.Slot})[0]
		if own == 0 || cached == 0 || own == cached {
			t.Errorf("an owner has version %d, and a subscriber %d", own, cached)
		}
	})
}

func TestASessionUsesACacheOnlyIfItsSourceHasTheSessionsWrites(t *testing.T) {
	t.Parallel()
	subscribing(t, noFailureDetection, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		c.net.Partition(owners[:1], owners[1:])
		ctx, request := session(store.Default, "")
		c.write(ctx, owners[1], put(k, "second"))
		for range 5 {
			cache.shows(request.Token(), k, "second")
		}
		c.net.Heal()
		cache.keeps(request.Token(), k, "second")
	})
}

func TestRowsFromNonSourceOwnerAreNotCached(t *testing.T) {
	t.Parallel()
	subscribing(t, noFailureDetection, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		unread := store.Key{Slot: k.Slot, Family: recent, Sort: k.Sort}
		c.net.Partition(owners[:1], owners[1:])
		ctx, _ := session(1, "")
		c.write(ctx, owners[0], put(unread, "on the source alone"))
		slow := func(_, to p2p.NodeID, protocol string) {
			if to == owners[0] && protocol != "replica/renew/6" {
				time.Sleep(200 * time.Millisecond)
			}
		}
		c.calling.Store(&slow)
		values, err := memo.NewCache(memo.Config{
			Store: c.on(id(0)), Bytes: 1 << 20, SlotOf: func(string) (uint16, bool) { return uint16(k.Slot), true }, IDOf: func(k store.Key) string { return k.Sort },
		})
		if err != nil {
			t.Fatal(err)
		}
		exists := memo.New(values, memo.Func[bool]{Size: func(bool) int { return 1 }, Compute: memo.Each(func(ctx context.Context, _ string) (bool, error) {
			rows, err := c.on(id(0)).GetMany(ctx, []store.Key{unread})
			return err == nil && rows[0].Exists(), err
		})})
		if found, err := exists.Get(brief(""), k.Sort); found || err != nil { // answered by a hedged request
			t.Errorf("from another owner: %v, %v", found, err)
		}
		c.calling.Store(nil)
		time.Sleep(200 * time.Millisecond) // the source is avoided until the delayed call has ended
		if found, err := exists.Get(brief(""), k.Sort); !found || err != nil {
			t.Errorf("from the source: %v, %v", found, err)
		}
		cache.keeps("", unread, "on the source alone")
	})
}

func TestLeaseLimitsStalenessWhenSourceFails(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*cluster, p2p.NodeID){
		"hangs":   (*cluster).hang,
		"crashes": (*cluster).crash,
		"drains":  func(c *cluster, source p2p.NodeID) { c.on(source).Drain() },
		"skips changes": func(c *cluster, source p2p.NodeID) {
			k, _, _ := c.away()
			c.on(source).OverflowStream(k)
		},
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
			subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
				fault(c, owners[0])
				failed := time.Now()
				c.write(c.t.Context(), owners[1], put(k, "second"))
				time.Sleep(time.Until(failed.Add(lease)))
				began := time.Now()
				if cache.shows("", k, "second"); time.Since(began) > time.Second/2 {
					t.Errorf("the read took %v", time.Since(began))
				}
				cache.keeps("", k, "second")
			})
		})
	}
}

func TestRowsStayCachedWhileTheirSourceIsTheBest(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(_ *cluster, cache cacheReader, k store.Key, _ []p2p.NodeID) {
		fetched := 0
		for range 20 {
			if time.Sleep(time.Minute); !cache.shows("", k, "first") {
				fetched++
			}
		}
		if fetched > 0 {
			t.Errorf("the row was fetched again %d times", fetched)
		}
	})
}

func TestAWriteIsPublishedOnceWhoeverCachesIt(t *testing.T) {
	t.Parallel()
	simulate(t, 8, lan, func(c *cluster) {
		k, owners, _ := c.away()
		c.write(everywhere(), owners[0], put(k, "first"))
		for _, n := range c.running() {
			cacheReader{c, n.id}.keeps("", k, "first")
		}
		c.net.ResetTraffic()
		c.write(c.t.Context(), owners[1], put(k, "second"))
		time.Sleep(lease / 4)
		publishers := map[p2p.NodeID]bool{}
		for flow, volume := range c.net.Traffic() {
			if p2p.IsFloodTopic(flow.Protocol) {
				if publishers[flow.From] = true; volume.Messages > 1 {
					t.Errorf("%d messages %v", volume.Messages, flow)
				}
			}
		}
		if len(publishers) != 1 {
			t.Errorf("it was published by %v", publishers)
		}
		for _, n := range c.running() {
			if !(cacheReader{c, n.id}).shows("", k, "second") {
				t.Errorf("%s had to fetch it", n.id)
			}
		}
	})
}

func TestAnAnnouncedRowStaysOffTheTopicAndIsFetchedAgain(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		k.Family = announced
		c.write(everywhere(), owners[0], put(k, "first"))
		cache.keeps("", k, "first")
		c.net.ResetTraffic()
		secret := strings.Repeat("secret", 1000)
		c.write(c.t.Context(), owners[0], put(k, secret))
		time.Sleep(50 * time.Millisecond)
		if n := c.bytesTo(id(0), p2p.FloodTopic("changes/6/"+string(owners[0]))); n == 0 || n > 100 {
			t.Errorf("%d bytes were published", n)
		}
		if cache.shows("", k, secret) {
			t.Error("it came from the cache")
		}
	})
}

// TestAListenerGetsEveryWriteOfATerm checks the promise of store.Follower while gossip is lost, late and repeated.
func TestAListenerGetsEveryWriteOfATerm(t *testing.T) {
	underFaults(t, 8, func(int) int { return 6 }, func(_ *testing.T, c *cluster, seed uint64) {
		var mu sync.Mutex
		heard := map[store.Key]int{}
		listen := func(node p2p.NodeID, e store.Event) {
			mu.Lock()
			defer mu.Unlock()
			if node == id(0) && !e.Dot.IsZero() { // anti-entropy may bring a row again, without its write
				heard[e.Rows[0].Key]++
			}
		}
		c.listening.Store(&listen)
		follow := func() []uint64 { return c.on(id(0)).Follow(c.t.Context()) }
		terms, random := follow(), rand.New(rand.NewPCG(seed, 5))
		var written []store.Key
		for i := range 100 {
			written = append(written, key(random.IntN(store.Slots), strconv.Itoa(i)))
			c.write(c.t.Context(), id(random.IntN(6)), put(written[i], "v"))
			follow()
		}
		for range 5 {
			time.Sleep(time.Second)
			follow()
		}
		if now := follow(); !slices.Equal(now, terms) || slices.Contains(terms, 0) {
			c.t.Fatalf("the terms were %v and are %v", terms, now)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, k := range written {
			if heard[k] != 1 {
				c.t.Errorf("%v was heard %d times", k, heard[k])
			}
		}
	})
}

func TestASourceThatBecomesSlowIsReplaced(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		c.serves(c.fill(50, "so that the others are known to be quick"))
		c.net.SetLink(owners[0], id(0), simnet.Conditions{MinDelay: 200 * time.Millisecond, MaxDelay: 200 * time.Millisecond})
		read := func() {
			for range 50 {
				_, _ = cache.read("", k)
				time.Sleep(100 * time.Millisecond)
			}
		}
		read()
		if reads := c.readsBy(id(0), read); reads[owners[0]] > 0 {
			t.Errorf("it is still asked: %v", reads)
		}
	})
}

func TestASourceGetsNoFillsWhileItsRenewalIsStalled(t *testing.T) {
	t.Parallel()
	subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
		c.serves(c.fill(50, "so that the others are known to be quick"))
		time.Sleep(lease)
		cache.keeps("", k, "first") // under a new lease
		c.net.SetLink(owners[0], id(0), simnet.Conditions{MinDelay: 200 * time.Millisecond, MaxDelay: 200 * time.Millisecond})
		time.Sleep(lease * 3 / 4)
		cache.shows("", k, "first") // starts a renewal
		time.Sleep(50 * time.Millisecond)
		unread := store.Key{Slot: k.Slot, Family: recent, Sort: k.Sort}
		if fetches := cache.fetches(func() { _, _ = cache.read("", unread) }); len(fetches) == 0 || fetches[owners[0]] > 0 {
			t.Errorf("the read went to %v, and the source is %s", fetches, owners[0])
		}
	})
}

// TestCachesStayConsistentUnderChaos reads rows on all nodes while they are written and the cluster
// is under faults. A session always sees its write, and in the end every cache matches the owners.
func TestCachesStayConsistentUnderChaos(t *testing.T) {
	underFaults(t, 20, func(seed int) int { return 4 + seed%3 }, func(t *testing.T, c *cluster, seed uint64) {
		s := &chaos{cluster: c, rng: rand.New(rand.NewPCG(seed, 4)), next: len(c.nodes), shared: []*shared{{key: key(1, "shared")}}}
		ks := []store.Key{key(0, "a"), key(20000, "b"), key(40000, "c"), key(60000, "d")}
		all := func(do func(cacheReader)) *sync.WaitGroup {
			var readers sync.WaitGroup
			for _, n := range c.running() {
				readers.Go(func() { do(cacheReader{c, n.id}) })
			}
			return &readers
		}
		for step := range 100 {
			s.randomAction(step)
			k, value, up := ks[s.rng.IntN(len(ks))], fmt.Sprint("value-", step), c.running()
			readers := all(func(cache cacheReader) {
				for range 3 {
					_, _ = cache.read("", k) // any result is allowed, but it must not stay cached
				}
			})
			ctx, request := session(store.Default, "")
			receipt, err := up[s.rng.IntN(len(up))].store.Write(ctx, put(k, value))
			readers.Wait()
			all(func(cache cacheReader) {
				got, failed := cache.read(request.Token(), k)
				if err == nil && receipt.Copies > 0 && failed == nil && got != value {
					t.Errorf("a session that wrote %s reads %s", value, got)
				}
			}).Wait()
		}
		s.idle()
		time.Sleep(lease) // the owners agree, but a batch may have been lost
		for _, k := range ks {
			want := c.value(c.t.Context(), c.running()[0].id, k)
			for _, n := range c.running() {
				cacheReader{c, n.id}.keeps("", k, want)
			}
		}
	})
}
