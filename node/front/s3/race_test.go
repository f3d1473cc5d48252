package s3_test

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// errChanged is how a condition of the tests refuses a write.
var errChanged = social.Errorf(social.Conflict, "the object has changed")

// In each round, all nodes concurrently put, copy over or delete an object, on condition that it is
// still the one that they saw.
func TestOnlyOneConcurrentConditionalChangeSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, simnet.Options{Seed: 1, MinDelay: 100 * time.Microsecond, MaxDelay: 20 * time.Millisecond})
		ada, _ := signUp(t, nodes[0], "ada")
		b := social.Bucket{Owner: ada, Name: "races"}
		if err := nodes[0].Objects().CreateBucket(t.Context(), ada, b.Name, nil); err != nil {
			t.Fatal(err)
		}
		source, err := nodes[0].Objects().Put(t.Context(), b, social.Object{Key: "source"}, strings.NewReader("source"), 100, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		for round := range 60 {
			seen, err := nodes[round%5].Objects().Get(t.Context(), b, "k")
			if err != nil && !errors.Is(err, objects.ErrNoObject) {
				t.Fatal(err)
			}
			unchanged := func(present *social.Object) error {
				if present == nil && seen.File == "" || present != nil && present.File == seen.File {
					return nil
				}
				return errChanged
			}
			var won atomic.Int32
			var all sync.WaitGroup
			for i := range 2 * len(nodes) {
				all.Go(func() {
					ctx, at, o := store.WithRequest(t.Context(), &store.Request{}), nodes[i%5].Objects(), social.Object{Key: "k"}
					var err error
					switch d := (&objects.Deletion{Key: "k", May: unchanged}); {
					case round%2 == 0 && i%3 == 0 && seen.File != "":
						if err = at.Delete(ctx, b, d); err == nil {
							err = d.Refused
						}
					case i%3 == 1:
						_, err = at.Copy(ctx, source, b, o, unchanged)
					default:
						_, err = at.Put(ctx, b, o, strings.NewReader(""), 100, nil, unchanged)
					}
					if err == nil {
						won.Add(1)
					} else if !errors.Is(err, errChanged) {
						t.Error(err)
					}
				})
			}
			all.Wait()
			if won.Load() != 1 {
				t.Errorf("round %d: %d changes succeeded, want 1", round, won.Load())
			}
		}
	})
}

func TestAnyNodeScansWithBoundsThatAreNotUTF8(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := cluster(t, simnet.Options{})
		ada, _ := signUp(t, nodes[0], "ada")
		r := schema.Objects(ada, "bucket", "\xfe", "\xfe\xff", 1)
		for _, n := range nodes {
			_, scanned := n.Store().Scan(t.Context(), r)
			_, counted := n.Store().CountMany(t.Context(), []store.Range{r})
			_, coverage, indexed := n.Store().ScanIndex(t.Context(), store.IndexRange{Family: schema.FamilyUpload, After: "\xff", Limit: 1})
			if err := errors.Join(scanned, counted, indexed); err != nil || coverage.Answered != coverage.Asked {
				t.Errorf("%s: %v, %+v", n.ID(), err, coverage)
			}
		}
	})
}
