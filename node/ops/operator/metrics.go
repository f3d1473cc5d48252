package operator

import (
	"runtime"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/store/ring"
)

// nodeMetrics exports the local state on which Health is based. It queries peers only while the
// node is catching up.
type nodeMetrics struct{ *Service }

var (
	buildDesc = prometheus.NewDesc("grapevine_build_info",
		"Always 1, with the version of the build.", []string{"version", "goversion"}, nil)
	readyDesc = prometheus.NewDesc("grapevine_ready",
		"1 while the node can serve requests, itself or through others.", nil, nil)
	ringDesc = prometheus.NewDesc("grapevine_ring_members",
		"Members of the ring, without those that have left or were forgotten, by whether they are alive.", []string{"alive"}, nil)
	partitionsDesc = prometheus.NewDesc("grapevine_partitions",
		"Partitions of this node, by state: owned, and of those caught_up, under_replicated (an owner is down) and held_back (log cleanup is waiting for a "+
			"member); coming (about to be owned); hinted (held for unreachable owners); "+
			"moved (kept until the new owners confirm); lost (owned, and no reachable node has a complete copy).",
		[]string{"state"}, nil)
	transfersDesc = prometheus.NewDesc("grapevine_transfers_running",
		"Partitions being transferred to this node.", nil, nil)
)

// Describe implements prometheus.Collector.
func (nodeMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- buildDesc
	out <- readyDesc
	out <- ringDesc
	out <- partitionsDesc
	out <- transfersDesc
}

// Collect implements prometheus.Collector.
func (m nodeMetrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(desc *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, v, labels...)
	}
	gauge(buildDesc, 1, m.cfg.Version, runtime.Version())
	ready := 0.0
	if ok, _ := m.ready(); ok {
		ready = 1
	}
	gauge(readyDesc, ready)
	alive, down := m.present()
	gauge(ringDesc, float64(alive), "true")
	gauge(ringDesc, float64(down), "false")
	var h apitypes.Health
	held := 0
	for _, p := range m.cfg.Store.Status() {
		m.count(&h, p)
		if slices.Contains(p.Owners, m.self()) && len(p.HeldBack) > 0 {
			held++
		}
	}
	for state, n := range map[string]int{
		"owned": h.Partitions.Owned, "caught_up": h.Partitions.CaughtUp,
		"under_replicated": h.Partitions.UnderReplicated, "held_back": held,
		"coming": h.Partitions.Coming, "hinted": h.Kept.Hints, "moved": h.Kept.Moved, "lost": h.Partitions.Lost,
	} {
		gauge(partitionsDesc, float64(n), state)
	}
	gauge(transfersDesc, float64(len(h.Transfers)))
}

// present counts the members of the ring.
func (m nodeMetrics) present() (alive, down int) {
	view := m.cfg.Store.RingView()
	if view == nil {
		return 0, 0
	}
	for _, member := range view.Members() {
		switch {
		case member.State == ring.Gone:
		case member.Node != m.self() && m.isDown(member.Node):
			down++
		default:
			alive++
		}
	}
	return alive, down
}

// loadMetrics exports the latest estimate of the headroom. Throughput, response time and
// queue latency follow from histograms that are exported anyway.
type loadMetrics struct{ *Service }

var headRoomDesc = prometheus.NewDesc("grapevine_head_room_ratio",
	"Remaining share of the node's capacity, by resource: cpu, requests (concurrency) and disk.", []string{"resource"}, nil)

// Describe implements prometheus.Collector.
func (loadMetrics) Describe(out chan<- *prometheus.Desc) { out <- headRoomDesc }

// Collect implements prometheus.Collector.
func (m loadMetrics) Collect(out chan<- prometheus.Metric) {
	e := m.load.Load()
	if e == nil {
		return
	}
	for resource, v := range map[string]float64{"cpu": e.HeadRoom.CPU, "requests": e.HeadRoom.Requests, "disk": e.HeadRoom.Disk} {
		out <- prometheus.MustNewConstMetric(headRoomDesc, prometheus.GaugeValue, v, resource)
	}
}
