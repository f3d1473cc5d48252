package objects_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// cluster has a bucket with the object "old", on nodes that all own it.
type cluster struct {
	*simcluster.Simulation
	bucket social.Bucket
	order  []int // the nodes, beginning with the bucket's coordinator
}

func withCluster(t *testing.T, nodes int, test func(cluster)) {
	t.Parallel()
	simcluster.Simulate(t, nodes, simcluster.LAN, func(s *simcluster.Simulation) {
		c := cluster{Simulation: s, bucket: social.Bucket{Owner: s.SignUp(0, "ada").ID, Name: "photos"}}
		ring := s.Nodes[0].Store().Ring()
		for _, id := range ring.Owners(ring.PartitionOf(schema.User(c.bucket.Owner).Slot)) {
			c.order = append(c.order, slices.IndexFunc(s.Nodes, func(n *simcluster.Node) bool { return n.Name == id }))
		}
		s.Succeeds(c.at(0).CreateBucket(s.T.Context(), c.bucket.Owner, c.bucket.Name, nil))
		s.Succeeds(c.put(0, "old", "first", nil))
		s.Settle()
		test(c)
	})
}

func (c cluster) name(i int) p2p.NodeID     { return c.Nodes[c.order[i]].Name }
func (c cluster) at(i int) *objects.Service { return c.Nodes[c.order[i]].Objects() }

func (c cluster) put(i int, key, content string, may objects.Condition) error {
	_, err := c.at(i).Put(c.T.Context(), c.bucket, social.Object{Key: key}, strings.NewReader(content), 100, nil, may)
	return err
}

func (c cluster) delete(i int, key string) error {
	return c.at(i).Delete(c.T.Context(), c.bucket, &objects.Deletion{Key: key})
}

// has checks the content of an object on all nodes. It is "" for none.
func (c cluster) has(key, want string) {
	c.T.Helper()
	for i := range c.order {
		var content []byte
		o, err := c.at(i).Get(c.T.Context(), c.bucket, key)
		if err == nil {
			r := testenv.Must(c.at(i).Open(c.T.Context(), o))
			content, err = io.ReadAll(r)
			r.Close()
		}
		if string(content) != want || err != nil && !errors.Is(err, objects.ErrNoObject) {
			c.T.Errorf("node %d: %s is %q, %v, want %q", i, key, content, err, want)
		}
	}
}

func (c cluster) cutOffCoordinator() {
	c.Net.Partition([]p2p.NodeID{c.name(0)}, []p2p.NodeID{c.name(1), c.name(2)})
}

func (c cluster) heal() {
	c.Net.ClearFaults()
	c.Converge()
	c.Settle()
}

// strand cuts the coordinator off as soon as it has stored the first write of a request, and checks that the
// request fails.
func (c cluster) strand(watched store.Key, request func() error) {
	c.T.Helper()
	c.Net.SetAll(simnet.Conditions{MinDelay: 20 * time.Millisecond, MaxDelay: 20 * time.Millisecond})
	rows, ctx := c.Nodes[c.order[0]].Store(), c.T.Context()
	before := testenv.Must(rows.GetMany(ctx, []store.Key{watched}))[0].Time()
	failed := make(chan error, 1)
	go func() { failed <- request() }()
	for testenv.Must(rows.GetMany(ctx, []store.Key{watched}))[0].Time() == before && len(failed) == 0 {
		time.Sleep(time.Millisecond)
	}
	c.cutOffCoordinator()
	if err := <-failed; err == nil {
		c.T.Fatal("a write on one owner of three was confirmed")
	}
	c.Settle()
}

func ifAbsent(present *social.Object) error {
	if present != nil {
		return errChanged
	}
	return nil
}

func TestAMinorityNeitherReadsNorWrites(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		ctx, b, alone := c.T.Context(), c.bucket, c.at(0)
		id := testenv.Must(alone.Begin(ctx, b, social.Object{Key: "parts"}))
		c.cutOffCoordinator()
		c.Settle()
		c.Succeeds(c.put(1, "new", "majority", ifAbsent))
		c.Succeeds(c.put(2, "old", "second", nil))
		for what, err := range map[string]error{
			"conditional put": c.put(0, "new", "minority", ifAbsent),
			"put":             c.put(0, "old", "minority", nil),
			"delete":          c.delete(0, "old"),
			"get":             simcluster.ErrorOf(alone.Get(ctx, b, "old")),
			"get of a new":    simcluster.ErrorOf(alone.Get(ctx, b, "new")),
			"list":            simcluster.ErrorOf(alone.List(ctx, b, objects.Query{Limit: 10})),
			"bucket":          simcluster.ErrorOf(alone.Bucket(ctx, "unknown")),
			"buckets":         simcluster.ErrorOf(alone.Buckets(ctx, b.Owner)),
			"create bucket":   alone.CreateBucket(ctx, b.Owner, "other", nil),
			"delete bucket":   alone.DeleteBucket(ctx, b),
			"set bucket":      alone.SetBucket(ctx, b, schema.FieldBucketCORS, []byte("x")),
			"begin":           simcluster.ErrorOf(alone.Begin(ctx, b, social.Object{Key: "k"})),
			"uploads":         simcluster.ErrorOf(alone.Uploads(ctx, b)),
			"abort":           alone.Abort(ctx, b, social.Upload{ID: id}),
			"access key":      simcluster.ErrorOf(alone.Authenticate(ctx, b.Owner+"AAAAAAAAAA")),
		} {
			if !errors.Is(err, store.ErrUnavailable) {
				c.T.Errorf("%s: %v, want it unavailable", what, err)
			}
		}
		c.heal()
		c.has("new", "majority")
		c.has("old", "second")
		c.Equal("1 1", len(testenv.Must(alone.Uploads(ctx, b))), len(testenv.Must(alone.Buckets(ctx, b.Owner))))
	})
}

func TestTwoCoordinatorsDecideAConditionalPutOnce(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.Net.SetAll(simnet.Conditions{MinDelay: 20 * time.Millisecond, MaxDelay: 20 * time.Millisecond})
		c.Net.Cut(c.name(0), c.name(1))
		c.Net.Suspect(c.name(0), c.name(1), true)
		c.Net.Suspect(c.name(1), c.name(0), true)
		var won atomic.Int32
		var both sync.WaitGroup
		for i, content := range []string{"one", "two"} {
			both.Go(func() {
				if c.put(i, "new", content, ifAbsent) == nil {
					won.Add(int32(i + 1))
				}
			})
		}
		both.Wait()
		c.heal()
		if n := won.Load(); n != 1 && n != 2 {
			c.T.Fatalf("the sum of the winners is %d, want one winner", n)
		}
		c.has("new", []string{"one", "two"}[won.Load()-1])
	})
}

func TestAFailedPutDoesNotReplaceALaterOne(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.strand(schema.Object(c.bucket.Owner, c.bucket.Name, "old"), func() error { return c.put(0, "old", "failed", nil) })
		c.Succeeds(c.put(1, "old", "confirmed", nil))
		c.heal()
		c.has("old", "confirmed")
	})
}

func TestAFailedDeletionOfABucketSparesLaterObjects(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.Succeeds(c.delete(0, "old"))
		c.strand(schema.Bucket(c.bucket.Owner, c.bucket.Name), func() error {
			return c.at(0).DeleteBucket(c.T.Context(), c.bucket)
		})
		c.Succeeds(c.put(1, "new", "confirmed", nil))
		c.heal()
		c.Succeeds(c.at(0).Bucket(c.T.Context(), c.bucket.Name))
		c.has("new", "confirmed")
		c.Succeeds(c.delete(0, "new"))
		c.Succeeds(c.put(2, "next", "it is open again", nil))
	})
}

func TestACrashOfTheCoordinatorFailsNoLaterRequest(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.Succeeds(c.put(1, "old", "second", nil))
		c.Crash(c.order[0])
		c.Succeeds(c.put(2, "new", "during", ifAbsent))
		c.Start(c.order[0])
		c.Converge()
		c.Succeeds(c.put(0, "old", "third", nil))
		c.has("new", "during")
		c.has("old", "third")
	})
}

func TestARingOfOneNodeIsItsOwnMajority(t *testing.T) {
	withCluster(t, 1, func(c cluster) {
		c.Succeeds(c.put(0, "new", "alone", ifAbsent))
		c.has("new", "alone")
	})
}

func TestARingOfTwoNodesNeedsBoth(t *testing.T) {
	withCluster(t, 2, func(c cluster) {
		c.Net.Partition([]p2p.NodeID{c.name(0)}, []p2p.NodeID{c.name(1)})
		c.Settle()
		for i := range 2 {
			if err := c.put(i, "old", "one side", nil); !errors.Is(err, store.ErrUnavailable) {
				c.T.Errorf("node %d: %v, want it unavailable", i, err)
			}
		}
		c.heal()
		c.has("old", "first")
	})
}

func TestAFailedPutDoesNotUndoALaterDeletion(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.strand(schema.Object(c.bucket.Owner, c.bucket.Name, "new"), func() error { return c.put(0, "new", "failed", nil) })
		c.Succeeds(c.delete(1, "new"))
		c.heal()
		c.has("new", "")

		for range 2 {
			c.SkipTime(26 * time.Hour)
			time.Sleep(15 * time.Minute)
		}
		all := store.Range{Slot: schema.User(c.bucket.Owner).Slot, Family: schema.FamilyFile, Limit: 10}
		c.Equal("1", testenv.Must(c.Nodes[0].Store().Count(c.T.Context(), all)))
		c.has("old", "first")
	})
}

func TestADeletionLeavesNoRowWhileAllNodesAnswer(t *testing.T) {
	withCluster(t, 3, func(c cluster) {
		c.Succeeds(c.delete(1, "old"))
		c.Settle()
		key := schema.Object(c.bucket.Owner, c.bucket.Name, "old")
		if row := testenv.Must(c.Nodes[0].Store().GetMany(c.T.Context(), []store.Key{key}))[0]; !row.IsZero() {
			c.T.Errorf("the row is %+v", row)
		}
	})
}
