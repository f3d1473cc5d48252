package bench

import (
	"fmt"
	"testing"
)

func TestEachReaderOfAControlKeepsToOneCommunity(t *testing.T) {
	const readers = 5
	control := newTarget(Control([]Cluster{{Name: "a"}, {Name: "b"}}))
	defer control.close()
	for _, c := range control.communities() {
		c.population = &population{readers: readers}
		for i := range readers {
			c.population.members = append(c.population.members, member{name: fmt.Sprint(c.Name, i)})
		}
	}
	ownName := everywhere(func(v *requestSource) script {
		return script{members: [][]byte{[]byte(v.members[v.user].name)}}
	})
	var got string
	for _, s := range control.nextVisitors(readers+2, ownName) {
		got += fmt.Sprintf("%s@%s ", s.members[0], control.communities()[s.community].Name)
	}
	if want := "a0@a b1@b a2@a b3@b a4@a a0@a b1@b "; got != want {
		t.Errorf("the visits are %q, want %q", got, want)
	}
}

func TestAControlSplitsTheCostIntoCrowdingAndSharding(t *testing.T) {
	taking := func(cpu float64) *costSeries { return &costSeries{series: &series{}, cpu: []float64{cpu}} }
	var r Report
	r.control(taking(2), taking(12), taking(3))
	if crowding, sharding := r.Lines[0].Value, r.Lines[1].Value; crowding != 1.5 || sharding != 4 {
		t.Errorf("crowding costs %g and sharding %g, want 1.5 and 4", crowding, sharding)
	}
}
