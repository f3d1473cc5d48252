package swim

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Values of the over and reason labels.
const (
	overPackets = "packets"
	overStreams = "streams"

	refusedStranger  = "stranger"  // without the cluster's secret
	refusedMalformed = "malformed" // with the secret, but not valid
	refusedOverLimit = "crowd"     // too many unauthenticated streams
)

type metrics struct {
	claims         prometheus.Counter
	refused        *prometheus.CounterVec
	sent, received *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer, count func(alive bool) float64) metrics {
	f := promauto.With(reg)
	for _, alive := range []bool{true, false} {
		f.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "grapevine_members",
			Help:        "Members known, this node included, by whether they are alive.",
			ConstLabels: prometheus.Labels{"alive": fmt.Sprint(alive)},
		}, func() float64 { return count(alive) })
	}
	return metrics{
		claims: f.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_members_refused_total",
			Help: "Membership claims rejected because the member had not signed them.",
		}),
		refused: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_swim_refused_total",
			Help: "Failure detector packets and streams dropped, by reason: stranger (no cluster secret), malformed, crowd (too many concurrent streams).",
		}, []string{"reason"}),
		sent: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_swim_sent_bytes_total",
			Help: "Encrypted bytes sent for failure detection and membership, by transport (over: packets or streams).",
		}, []string{"over"}),
		received: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_swim_received_bytes_total",
			Help: "Encrypted bytes received for failure detection and membership, by transport (over: packets or streams).",
		}, []string{"over"}),
	}
}
