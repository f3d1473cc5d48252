package ops_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

const replaceAfter = time.Minute

// withReplacement runs a test on a cluster whose nodes are replaced after a minute.
func withReplacement(t *testing.T, nodes int, test func(*simcluster.Simulation)) {
	t.Helper()
	simcluster.Layout{Nodes: nodes, Copies: 3}.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.ReplaceAfter = replaceAfter }
		for i := range s.Nodes {
			s.Crash(i)
			s.Start(i)
			s.Converge()
		}
		test(s)
	})
}

// fewestCopies returns the lowest number of running owners that serve a partition.
func fewestCopies(s *simcluster.Simulation) int {
	serving := make([]int, s.Nodes[0].Store().Ring().Partitions())
	for _, n := range s.Nodes {
		for _, p := range n.Store().Status() {
			if n.Up && p.CaughtUp && slices.Contains(p.Owners, n.Name) {
				serving[p.ID]++
			}
		}
	}
	return slices.Min(serving)
}

// weightOf returns the weight that a node has or is about to get, as another sees it.
func weightOf(s *simcluster.Simulation, of, seenBy int) uint32 {
	m, _ := s.Nodes[seenBy].Store().RingView().Member(s.Nodes[of].Name)
	return m.Target().Weight
}

func statusSays(s *simcluster.Simulation, want string) {
	s.T.Helper()
	status := s.Send(0, simcluster.TheOperator(), "GET", "/v1/cluster/overview", "").Body.String()
	if !strings.Contains(status, want) {
		s.T.Errorf("the status does not say %q: %s", want, status[strings.Index(status, `"verdict"`):])
	}
}

func TestAnAccountIsServedWhileAllItsOwnersGiveUpTheirWeight(t *testing.T) {
	t.Parallel()
	sixOwners.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		post := "/v1/posts/" + s.Post(0, ada, "hello")
		s.Settle()
		slot := schema.User(ada.ID).Slot
		var owners []int
		for i := range s.Nodes {
			if s.OwnsSlot(i, slot) {
				owners = append(owners, i)
			}
		}
		fillOthers := func(full bool) {
			for i, n := range s.Nodes {
				n.DB.FillToReserve(full && i > 0 && !slices.Contains(owners, i))
			}
		}
		isServedFor := func(d time.Duration) {
			for over := time.Now().Add(d); time.Now().Before(over); time.Sleep(100 * time.Millisecond) {
				s.Expect(http.StatusOK, 0, ada, "GET", "/v1/users/me?consistency=quorum", nil, nil)
				s.Expect(http.StatusOK, 0, nil, "GET", post, nil, nil)
			}
		}
		fillOthers(true) // so that copying takes a while
		s.Configure = func(cfg *config.Config, _ *node.Deps) { cfg.Weight = 0 }
		for _, i := range owners {
			s.Crash(i)
			s.Start(i)
		}
		isServedFor(15 * time.Second)
		statusSays(s, "gets weight 0")
		fillOthers(false)
		isServedFor(15 * time.Second)
		s.Equal("false 3", slices.ContainsFunc(owners, func(i int) bool { return s.OwnsSlot(i, slot) }), fewestCopies(s))
	})
}

func TestTheCopiesOfNodesThatStayDownAreMadeUp(t *testing.T) {
	t.Parallel()
	withReplacement(t, 5, func(s *simcluster.Simulation) {
		ada, data := s.SignUp(0, "ada"), []byte(strings.Repeat("a file ", 1000))
		kept, deleted := s.Post(0, ada, "kept"), s.Post(0, ada, "deleted")
		file := s.Upload(0, data)
		s.Settle()
		s.Crash(3)
		s.Crash(4)
		time.Sleep(replaceAfter - time.Second)
		s.Equal("100 100", weightOf(s, 3, 0), weightOf(s, 4, 0))
		time.Sleep(replaceAfter)
		s.Equal("3", fewestCopies(s))
		for i := range 3 {
			s.Equal("1", s.BlockCount(i))
		}
		statusSays(s, "owns no partitions")
		statusSays(s, "S3 and federated sign-ups wait for them, since confirmed writes may be on no other node")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/posts/"+deleted, nil, nil)

		time.Sleep(time.Minute) // nothing is kept of the deletion
		s.Start(3)
		s.Start(4)
		s.Converge()
		time.Sleep(time.Minute)
		s.Equal("100 100 3", weightOf(s, 3, 0), weightOf(s, 4, 0), fewestCopies(s))
		for i := range s.Nodes {
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/posts/"+kept, nil, nil)
			s.Expect(http.StatusNotFound, i, nil, "GET", "/v1/posts/"+deleted, nil, nil)
			s.Succeeds(s.Download(i, file))
		}
	})
}

func TestTheSmallerSideOfASplitReplacesNobody(t *testing.T) {
	t.Parallel()
	withReplacement(t, 7, func(s *simcluster.Simulation) {
		var names []p2p.NodeID
		for _, n := range s.Nodes {
			names = append(names, n.Name)
		}
		s.Net.Partition(names[:3], names[3:])
		time.Sleep(3 * replaceAfter)
		s.Equal("100 0", weightOf(s, 6, 0), weightOf(s, 0, 6))
		s.Net.Heal()
		s.Converge()
		time.Sleep(time.Minute)
		s.Equal("100 100 3", weightOf(s, 6, 0), weightOf(s, 0, 6), fewestCopies(s))
	})
}

func TestANodeIsNotReplacedWithoutRoomForItsCopies(t *testing.T) {
	t.Parallel()
	withReplacement(t, 4, func(s *simcluster.Simulation) {
		for _, n := range s.Nodes[1:3] {
			n.DB.FillToReserve(true)
		}
		s.Crash(3)
		time.Sleep(2 * replaceAfter)
		s.Equal("100", weightOf(s, 3, 0))
		statusSays(s, "lack the disk space to make them up")
		s.Refused(http.StatusConflict, "lacks the disk space")(
			s.Operator().ChangeRing(s.T.Context(), client.RingPatch{Copies: 4}))
		for _, n := range s.Nodes[1:3] {
			n.DB.FillToReserve(false)
		}
		time.Sleep(replaceAfter)
		s.Equal("3", fewestCopies(s))
	})
}

func TestANodeIsNotReplacedIfNoOtherCanTakeItsCopies(t *testing.T) {
	t.Parallel()
	withReplacement(t, 3, func(s *simcluster.Simulation) {
		s.Crash(2)
		time.Sleep(2 * replaceAfter)
		s.Equal("100", weightOf(s, 2, 0))
	})
}

func TestTheNumberOfCopiesChangesOnceTheOwnersHaveTheData(t *testing.T) {
	t.Parallel()
	five := simcluster.Layout{Nodes: 5, Copies: 3}
	five.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		var posts []string
		for i := range 8 {
			posts = append(posts, s.Post(0, s.SignUp(0, fmt.Sprint("user", i)), "hello"))
		}
		for _, wrong := range []int{0, -1, config.MaxCopies + 1} {
			s.Refused(http.StatusUnprocessableEntity, "copies")(
				s.Operator().ChangeRing(s.T.Context(), client.RingPatch{Copies: wrong}))
		}
		for _, n := range []int{5, 1, 2} {
			before := s.Nodes[0].Store().Ring().Copies()
			down := 1 + slices.IndexFunc(s.Nodes[1:], func(o *simcluster.Node) bool { return isNeeded(s, o.Name, n) })
			s.Crash(down)
			s.Settle()
			s.Succeeds(s.Operator().ChangeRing(s.T.Context(), client.RingPatch{Copies: n}))
			time.Sleep(time.Minute)
			s.Equal(fmt.Sprint(before), s.Nodes[0].Store().Ring().Copies())
			statusSays(s, fmt.Sprintf("changes from %d to %d", before, n))
			s.Start(down)
			s.Converge()
			time.Sleep(time.Minute)
			s.Equal(fmt.Sprint(n, n), s.Nodes[down].Store().Ring().Copies(), fewestCopies(s))
			for i, post := range posts {
				s.Expect(http.StatusOK, i%len(s.Nodes), nil, "GET", "/v1/posts/"+post, nil, nil)
			}
		}
	})
}

// isNeeded reports whether a node must confirm a change to n copies: it is the last owner of a partition then.
func isNeeded(s *simcluster.Simulation, id p2p.NodeID, n int) bool {
	r := s.Nodes[0].Store().Ring()
	for p := range store.Partition(r.Partitions()) {
		if r.Ranked(p)[n-1] == id {
			return true
		}
	}
	return false
}
