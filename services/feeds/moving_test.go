package feeds_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
)

// signUpCircle makes accounts that each follow the first and post once, and waits until fan-out is idle.
func signUpCircle(s *simcluster.Simulation, name string) {
	for i := range 8 {
		who := s.SignUp(0, fmt.Sprint(name, i))
		if i > 0 {
			s.Expect(http.StatusNoContent, 0, who, "PUT", "/v1/users/me/following/@"+name+"0", nil, nil)
		}
		s.Post(0, who, "hello @"+name+"0")
	}
	time.Sleep(30 * time.Second)
}

// fanoutWork returns how many rows the nodes' fan-out has written, plus the changes that it took over.
func fanoutWork(s *simcluster.Simulation, nodes ...int) (sum float64) {
	for _, i := range nodes {
		sum += s.Metric(i, "grapevine_fanout_mutations_total") + s.Metric(i, "grapevine_fanout_taken_over_total")
	}
	return sum
}

func TestNewOwnersDoNotRepeatFinishedFanOut(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		expectWork := func(after string, want float64, nodes ...int) {
			s.Converge()
			time.Sleep(40 * time.Second) // longer than any owner waits before it takes over
			if got := fanoutWork(s, nodes...); got != want {
				t.Errorf("after %s, fan-out has written or taken over %g more", after, got-want)
			}
		}
		signUpCircle(s, "ada")
		s.Crash(1)
		time.Sleep(5 * time.Second)
		signUpCircle(s, "bob") // stays in the logs of dots, since an owner lacks it
		s.Nodes[1].DB = memdb.New()
		s.Start(1)
		expectWork("a new disk", 0, 1)

		s.Nodes = append(s.Nodes, &simcluster.Node{Name: "node-d", DB: memdb.New()})
		s.Start(3)
		expectWork("a join", 0, 3)

		before := fanoutWork(s, 0, 1, 3)
		if err := s.Nodes[2].Store().Leave(); err != nil {
			t.Fatal(err)
		}
		<-s.Nodes[2].Store().Left()
		s.Crash(2)
		expectWork("a departure", before, 0, 1, 3)
	})
}
