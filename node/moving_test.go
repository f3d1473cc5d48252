package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/store/memdb"
)

// circle makes accounts that each follow the first and post once, and waits until fan-out is idle.
func (s *simulation) circle(name string) {
	for i := range 8 {
		who := s.signUp(0, fmt.Sprint(name, i))
		if i > 0 {
			s.expect(http.StatusNoContent, 0, who, "PUT", "/v1/users/me/following/@"+name+"0", nil, nil)
		}
		s.post(0, who, "hello @"+name+"0")
	}
	time.Sleep(30 * time.Second)
}

// fanoutWork returns how many rows the nodes' fan-out has written, plus the changes that it took over.
func (s *simulation) fanoutWork(nodes ...int) (sum float64) {
	for _, i := range nodes {
		sum += s.metric(i, "grapevine_fanout_mutations_total") + s.metric(i, "grapevine_fanout_taken_over_total")
	}
	return sum
}

func TestNewOwnersDoNotRepeatFinishedFanOut(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(s *simulation) {
		expectWork := func(after string, want float64, nodes ...int) {
			s.converge()
			time.Sleep(40 * time.Second) // longer than any owner waits before it takes over
			if got := s.fanoutWork(nodes...); got != want {
				t.Errorf("after %s, fan-out has written or taken over %g more", after, got-want)
			}
		}
		s.circle("ada")
		s.crash(1)
		time.Sleep(5 * time.Second)
		s.circle("bob") // stays in the logs of dots, since an owner lacks it
		s.nodes[1].db = memdb.New()
		s.start(1)
		expectWork("a new disk", 0, 1)

		s.nodes = append(s.nodes, &simulated{id: "node-d", db: memdb.New()})
		s.start(3)
		expectWork("a join", 0, 3)

		before := s.fanoutWork(0, 1, 3)
		if err := s.nodes[2].Store().Leave(); err != nil {
			t.Fatal(err)
		}
		<-s.nodes[2].Store().Left()
		s.crash(2)
		expectWork("a departure", before, 0, 1, 3)
	})
}
