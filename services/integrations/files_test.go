package integrations_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	blockstore "grapevine/store/blocks"
	"grapevine/testnet/simcluster"
)

// A node loses its disk and is then forgotten. The file is only deleted when it is explicitly
// removed.
func TestFilesSurviveDiskLossUntilRemoved(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simnet.Options{}, func(s *simcluster.Simulation) {
		data := make([]byte, 5*store.MaxBlock+7)
		rand.NewChaCha8([32]byte{1}).Read(data)
		id := s.Upload(1, data)
		same := func(when string) {
			s.T.Helper()
			s.Eventually(when+" every node serves the file", func() error {
				for i, n := range s.Nodes {
					if !n.Up {
						continue
					}
					if got, err := s.Download(i, id); err != nil || !bytes.Equal(got, data) {
						return fmt.Errorf("node %d has %d bytes, %w", i, len(got), err)
					}
				}
				return nil
			})
		}
		copies := func(want int) {
			s.T.Helper()
			s.Eventually("all owners have their blocks", func() error {
				sum := 0
				for i, n := range s.Nodes {
					if n.Up {
						sum += s.BlockCount(i)
					}
				}
				if sum != want {
					return fmt.Errorf("there are %d, want %d", sum, want)
				}
				return nil
			})
		}
		same("at first")
		copies(3 * 6)
		s.Crash(2)
		s.Nodes[2].Blocks = new(blockstore.Memory)
		same("without a node")
		s.Start(2)
		s.Converge()
		copies(3 * 6)
		s.Crash(3)
		time.Sleep(time.Minute)
		if err := s.Nodes[0].Store().Forget(s.Nodes[3].Name); err != nil {
			s.T.Fatal(err)
		}
		copies(3 * 6)
		same("without a node that was given up")

		if _, err := s.Nodes[0].Store().Write(s.T.Context(), store.Write{Mutations: []store.Mutation{files.Remove(id)}}); err != nil {
			s.T.Fatal(err)
		}
		s.Eventually("no row uses its blocks, so that they go after a day", func() error {
			used, _, err := files.Used(s.Nodes[0].Store().ScanIndexHeld, store.BlockID{}, 10)
			if err == nil && len(used) > 0 {
				err = fmt.Errorf("%d are used", len(used))
			}
			return err
		})
		if _, err := s.Download(1, id); !errors.Is(err, store.ErrNotFound) {
			s.T.Errorf("the removed file: %v", err)
		}
	})
}

func TestNodeLeavesOnlyAfterHandingOverItsBlocks(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simnet.Options{}, func(s *simcluster.Simulation) {
		data := make([]byte, 20*store.MaxBlock)
		rand.NewChaCha8([32]byte{2}).Read(data)
		id := s.Upload(0, data)
		for _, leaver := range []int{0, 1, 2} {
			if err := s.Nodes[leaver].Store().Leave(); err != nil {
				s.T.Fatal(err)
			}
			<-s.Nodes[leaver].Store().Left()
			if left := s.BlockCount(leaver); left > 0 {
				s.T.Errorf("node %d has left with %d blocks", leaver, left)
			}
			s.Crash(leaver)
			time.Sleep(time.Minute)
			if got, err := s.Download(3, id); err != nil || !bytes.Equal(got, data) {
				s.T.Errorf("when node %d has left, the file has %d bytes, %v", leaver, len(got), err)
			}
		}
	})
}

func TestANodeShortOfSpaceRefusesUploadsBeforePosts(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 1, simnet.Options{}, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		sound := string(sound(100))
		s.Nodes[0].Blocks.Fill(true) // files must leave free space for rows
		if got := s.Send(0, ada, "POST", "/v1/media", sound); got.Code != 507 {
			s.T.Errorf("an upload: %d %s", got.Code, got.Body)
		}
		s.Expect(201, 0, ada, "POST", "/v1/posts", map[string]string{"text": "hello"}, nil)
		s.Nodes[0].Blocks.Fill(false)
		if got := s.Send(0, ada, "POST", "/v1/media", sound); got.Code != 201 {
			s.T.Errorf("an upload once there is space: %d %s", got.Code, got.Body)
		}
	})
}

func TestRevokedPolicyAppliesOnNoNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simnet.Options{Seed: 7, MinDelay: time.Millisecond, MaxDelay: 100 * time.Millisecond}, func(s *simcluster.Simulation) {
		b := social.Bucket{Owner: s.SignUp(0, "ada").ID, Name: "photos"}
		if err := s.Nodes[0].Objects().CreateBucket(s.T.Context(), b.Owner, b.Name, nil); err != nil {
			s.T.Fatal(err)
		}
		for round := range 60 {
			policy := []string{"everybody may read", ""}[round%2]
			if err := s.Nodes[round%3].Objects().SetBucket(s.T.Context(), b, schema.FieldBucketPolicy, []byte(policy)); err != nil {
				s.T.Fatal(err)
			}
			for i, n := range s.Nodes {
				if got, err := n.Objects().Bucket(s.T.Context(), b.Name); err != nil || string(got.Policy) != policy {
					s.T.Fatalf("node %d has the policy %q, %v, want %q", i, got.Policy, err, policy)
				}
			}
		}
	})
}
