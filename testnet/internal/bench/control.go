package bench

import (
	"fmt"
	"slices"
)

// Control returns the control for a cluster of several nodes: as many clusters of one node, which are
// measured as one. Each has the whole community and gets its share of the readers. So the machine is as
// crowded and has the same load, but nothing is sharded.
//
// Only visits can be measured with a control. Config.Clusters must be one node, the larger cluster, and the control.
func Control(independent []Cluster) Cluster {
	control := Cluster{Name: fmt.Sprintf("control, %d separate nodes", len(independent)), Independent: independent}
	for _, one := range independent {
		control.Nodes = append(control.Nodes, one.Nodes...)
	}
	return control
}

func (b *bench) hasControl() bool {
	return slices.ContainsFunc(b.Clusters, func(c Cluster) bool { return c.Independent != nil })
}

// communities returns the clusters of a control, or else the target itself.
func (t *target) communities() []*target {
	if t.independent != nil {
		return t.independent
	}
	return []*target{t}
}

// communities returns those of all targets.
func (b *bench) communities() (all []*target) {
	for _, t := range b.targets {
		all = append(all, t.communities()...)
	}
	return all
}

// control appends the two factors by which a request takes more CPU time on a sharded cluster than on one node.
func (r *Report) control(one, sharded, control *costSeries) {
	factor := func(what string, dearer, cheaper *costSeries) {
		l := Line{What: what, Unit: "times"}
		l.relate(cheaper.name, "CPU time", dearer.cpu, cheaper.cpu)
		l.Value = l.Ratio
		r.add(l)
	}
	factor("  what crowding costs: the control against one node", control, one)
	factor("  what sharding costs: the cluster against the control", sharded, control)
}
