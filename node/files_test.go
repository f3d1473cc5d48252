package node_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	blockstore "grapevine/store/blocks"
)

// upload stores a file through a node, as a file that is referenced.
func (s *simulation) upload(at int, data []byte) string {
	s.t.Helper()
	f, err := s.nodes[at].Files().Create(s.t.Context(), social.NewID(social.RandomSlot(), time.Now()), bytes.NewReader(data), math.MaxInt64)
	if err != nil {
		s.t.Fatal(err)
	}
	// As another request does, on another node.
	other := s.nodes[(at+1)%len(s.nodes)]
	ctx := store.WithRequest(s.t.Context(), &store.Request{})
	if _, err = other.Files().Open(ctx, f.ID); err == nil {
		_, err = other.Store().Write(ctx, store.Write{Mutations: []store.Mutation{files.Keep(f.ID)}})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return f.ID
}

func (s *simulation) download(at int, id string) ([]byte, error) {
	r, err := s.nodes[at].Files().Open(s.t.Context(), id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// blocks returns how many blocks are on a node's disk.
func (s *simulation) blocks(at int) (n int) {
	for first := range 256 {
		held, _ := s.nodes[at].blocks.List(byte(first))
		n += len(held)
	}
	return n
}

// A node loses its disk and is then forgotten. The file is only deleted when it is explicitly
// removed.
func TestFilesSurviveDiskLossUntilRemoved(t *testing.T) {
	t.Parallel()
	simulate(t, 4, simnet.Options{}, func(s *simulation) {
		data := make([]byte, 5*store.MaxBlock+7)
		rand.NewChaCha8([32]byte{1}).Read(data)
		id := s.upload(1, data)
		same := func(when string) {
			s.t.Helper()
			s.eventually(when+" every node serves the file", func() error {
				for i, n := range s.nodes {
					if !n.up {
						continue
					}
					if got, err := s.download(i, id); err != nil || !bytes.Equal(got, data) {
						return fmt.Errorf("node %d has %d bytes, %w", i, len(got), err)
					}
				}
				return nil
			})
		}
		copies := func(want int) {
			s.t.Helper()
			s.eventually("all owners have their blocks", func() error {
				sum := 0
				for i, n := range s.nodes {
					if n.up {
						sum += s.blocks(i)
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
		s.crash(2)
		s.nodes[2].blocks = new(blockstore.Memory)
		same("without a node")
		s.start(2)
		s.converge()
		copies(3 * 6)
		s.crash(3)
		time.Sleep(time.Minute)
		if err := s.nodes[0].Store().Forget(s.nodes[3].id); err != nil {
			s.t.Fatal(err)
		}
		copies(3 * 6)
		same("without a node that was given up")

		if _, err := s.nodes[0].Store().Write(s.t.Context(), store.Write{Mutations: []store.Mutation{files.Remove(id)}}); err != nil {
			s.t.Fatal(err)
		}
		s.eventually("no row uses its blocks, so that they go after a day", func() error {
			used, _, err := files.Used(s.nodes[0].Store().ScanIndexHeld, store.BlockID{}, 10)
			if err == nil && len(used) > 0 {
				err = fmt.Errorf("%d are used", len(used))
			}
			return err
		})
		if _, err := s.download(1, id); !errors.Is(err, store.ErrNotFound) {
			s.t.Errorf("the removed file: %v", err)
		}
	})
}

func TestNodeLeavesOnlyAfterHandingOverItsBlocks(t *testing.T) {
	t.Parallel()
	simulate(t, 4, simnet.Options{}, func(s *simulation) {
		data := make([]byte, 20*store.MaxBlock)
		rand.NewChaCha8([32]byte{2}).Read(data)
		id := s.upload(0, data)
		for _, leaver := range []int{0, 1, 2} {
			if err := s.nodes[leaver].Store().Leave(); err != nil {
				s.t.Fatal(err)
			}
			<-s.nodes[leaver].Store().Left()
			if left := s.blocks(leaver); left > 0 {
				s.t.Errorf("node %d has left with %d blocks", leaver, left)
			}
			s.crash(leaver)
			time.Sleep(time.Minute)
			if got, err := s.download(3, id); err != nil || !bytes.Equal(got, data) {
				s.t.Errorf("when node %d has left, the file has %d bytes, %v", leaver, len(got), err)
			}
		}
	})
}

func TestANodeShortOfSpaceRefusesUploadsBeforePosts(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(s *simulation) {
		ada := s.signUp(0, "ada")
		sound := "ID3\x04\x00\x00\x00\x00\x00\x00la"
		s.nodes[0].blocks.Fill(true) // files must leave free space for rows
		if got := s.send(0, ada, "POST", "/v1/media", sound); got.Code != 507 {
			s.t.Errorf("an upload: %d %s", got.Code, got.Body)
		}
		s.expect(201, 0, ada, "POST", "/v1/posts", map[string]string{"text": "hello"}, nil)
		s.nodes[0].blocks.Fill(false)
		if got := s.send(0, ada, "POST", "/v1/media", sound); got.Code != 201 {
			s.t.Errorf("an upload once there is space: %d %s", got.Code, got.Body)
		}
	})
}

func TestRevokedPolicyAppliesOnNoNode(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, simnet.Options{Seed: 7, MinDelay: time.Millisecond, MaxDelay: 100 * time.Millisecond}, func(s *simulation) {
		b := social.Bucket{Owner: s.signUp(0, "ada").ID, Name: "photos"}
		if err := s.nodes[0].Objects().CreateBucket(s.t.Context(), b.Owner, b.Name, nil); err != nil {
			s.t.Fatal(err)
		}
		for round := range 60 {
			policy := []string{"everybody may read", ""}[round%2]
			if err := s.nodes[round%3].Objects().SetBucket(s.t.Context(), b, schema.FieldBucketPolicy, []byte(policy)); err != nil {
				s.t.Fatal(err)
			}
			for i, n := range s.nodes {
				if got, err := n.Objects().Bucket(s.t.Context(), b.Name); err != nil || string(got.Policy) != policy {
					s.t.Fatalf("node %d has the policy %q, %v, want %q", i, got.Policy, err, policy)
				}
			}
		}
	})
}
