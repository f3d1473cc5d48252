// Package concurrency_test sends every kind of write several times at once, through different nodes of a
// healthy cluster, and checks that no change is lost and no limit is passed.
//
// specification_test.go has the cases, kinds_test.go says what each kind of case checks, and
// scene_test.go how requests are written.
package concurrency_test

import (
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // many short-lived clusters
	m.Run()
}

func TestConcurrentRequestsLoseNoChangeAndPassNoLimit(t *testing.T) {
	t.Parallel()
	for topic, checks := range specification {
		for seed := range testenv.Seeds(uint64(4)) {
			t.Run(fmt.Sprint(topic, "/seed-", seed), func(t *testing.T) {
				if topic == long {
					testenv.RequireLong(t)
				}
				t.Parallel()
				withCluster(t, seed, func(c *cluster) {
					for _, check := range checks {
						check.run(c)
					}
				})
			})
		}
	}
}

// The S3 front cannot run on simulated nodes, so this calls its service.
func TestConcurrentS3RequestsPassNoLimitOrCondition(t *testing.T) {
	t.Parallel()
	withCluster(t, 0, func(c *cluster) {
		succeeded := func(call func(i int, through *objects.Service) error) int {
			errs := make([]error, clusterSize)
			c.atOnce(clusterSize, func(i int, through *node.Node) { errs[i] = call(i, through.Objects()) })
			return len(slices.DeleteFunc(errs, func(err error) bool { return err != nil }))
		}
		ctx, service := c.t.Context(), c.nodes[0].Objects()
		c.play("buckets", func(s *scene) {
			me := s.expand("$me")
			for i := range social.MaxBuckets - room {
				if err := service.CreateBucket(ctx, me, fmt.Sprint("old-", i), nil); err != nil {
					s.fail("%v", err)
				}
			}
			n := succeeded(func(i int, through *objects.Service) error {
				return through.CreateBucket(ctx, me, fmt.Sprint("new-", i), nil)
			})
			if all := s.scan(schema.Of(schema.FamilyBucket, me, "", false, 0)); n != room || len(all) != social.MaxBuckets {
				s.fail("%d buckets with a limit of %d; %d were accepted", len(all), social.MaxBuckets, n)
			}
		})
		c.play("If-None-Match", func(s *scene) {
			bucket, err := service.Bucket(ctx, "old-0")
			if err != nil {
				s.fail("%v", err)
			}
			ifAbsent := func(present *social.Object) error {
				if present != nil {
					return errors.New("it exists")
				}
				return nil
			}
			if n := succeeded(func(_ int, through *objects.Service) error {
				_, err := through.Put(ctx, bucket, social.Object{Key: "lock"}, strings.NewReader("mine"), 4, nil, ifAbsent)
				return err
			}); n != 1 {
				s.fail("%d succeed, want 1", n)
			}
		})
	})
}
