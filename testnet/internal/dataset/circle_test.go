package dataset

import (
	"reflect"
	"slices"
	"testing"
)

func TestACircleHasTheSameShapeWithAndWithoutAGraph(t *testing.T) {
	t.Parallel()
	ring := &Dataset{Users: make([]User, 100)} // of the last 20 users
	for i := range 20 {
		ring.Follows = append(ring.Follows, Follow{80 + i, 80 + (i+1)%20})
	}
	for _, graph := range []*Dataset{ring, {}} {
		d := Circle(graph, "c", 20, 3)
		distinct, each := map[Follow]bool{}, make([]int, 20)
		for _, f := range d.Follows {
			if f.From != f.To && !distinct[f] {
				distinct[f] = true
				each[f.From]++
			}
		}
		if len(d.Users) != 20 || len(d.Follows) != 60 || slices.Min(each) != 3 || !reflect.DeepEqual(d, Circle(graph, "c", 20, 3)) {
			t.Errorf("%d users with these many follows: %v", len(d.Users), each)
		}
		for _, f := range graph.Follows {
			if !distinct[Follow{f.From - 80, f.To - 80}] {
				t.Errorf("%v of the graph is missing", f)
			}
		}
	}
}
