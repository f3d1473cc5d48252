package libp2pnet

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/p2p"
)

// gossipProtocol is the protocol label of gossip in metrics.
const gossipProtocol = "gossip"

// Values of the reason label of refused connections and streams.
const (
	refusedStranger    = "stranger"    // the handshake was not completed
	refusedBanned      = "barred"      // the peer committed too many protocol violations
	refusedConnections = "connections" // too many in total, from the peer or from its address
	refusedStreams     = "streams"     // too many from the peer
	refusedProtocol    = "protocol"    // not served here, or not agreed in time
)

// Values of the where label of lost gossip messages.
const (
	lostOutbound    = "outbound"    // the queue to a peer is full
	lostRejected    = "rejected"    // not accepted here
	lostUndelivered = "undelivered" // the subscriber is too slow
)

type metrics struct {
	dials         *prometheus.CounterVec
	overloaded    prometheus.Counter
	panics        prometheus.Counter
	gossipDropped *prometheus.CounterVec
	gossipRenewed prometheus.Counter
	malformed     *prometheus.CounterVec
	refused       *prometheus.CounterVec
	traffic       trafficMetrics
}

func newMetrics(reg prometheus.Registerer) metrics {
	f := promauto.With(reg)
	m := metrics{
		dials: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_p2p_dials_total",
			Help: "Attempts to connect to a peer, by outcome (ok, failed).",
		}, []string{"outcome"}),
		overloaded: f.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_p2p_overloaded_total",
			Help: "Calls and messages dropped because the queue to the peer was full.",
		}),
		panics: f.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_p2p_handler_panics_total",
			Help: "Panics recovered in request and gossip handlers.",
		}),
		gossipDropped: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_gossip_dropped_total",
			Help: "Gossip messages lost, by where: outbound (queue to a peer full), rejected (not accepted), undelivered (subscriber too slow).",
		}, []string{"where"}),
		gossipRenewed: f.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_gossip_renewed_total",
			Help: "Connections re-established because gossip had lost the peer's subscriptions.",
		}),
		malformed: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_p2p_malformed_total",
			Help: "Protocol violations by peers. A peer that keeps violating the protocol is banned temporarily.",
		}, []string{"protocol"}),
		refused: f.NewCounterVec(prometheus.CounterOpts{
			Name: "grapevine_p2p_refused_total",
			Help: "Connections and streams rejected, by reason: stranger (no cluster secret), barred (too many protocol violations), connections or streams " +
				"(too many), protocol (not served here).",
		}, []string{"reason"}),
		traffic: newTrafficMetrics(f),
	}
	// Create each series with value 0: if it began with its first event, rates and alerts
	// would miss that event.
	for _, where := range []string{lostOutbound, lostRejected, lostUndelivered} {
		m.gossipDropped.WithLabelValues(where)
	}
	return m
}

type trafficMetrics struct {
	sentBytes, receivedBytes, sent, received *prometheus.CounterVec
}

func newTrafficMetrics(f promauto.Factory) trafficMetrics {
	counter := func(name, help string) *prometheus.CounterVec {
		return f.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"protocol"})
	}
	return trafficMetrics{
		sentBytes:     counter("grapevine_p2p_sent_bytes_total", "Bytes sent to peers, replies included, before encryption."),
		receivedBytes: counter("grapevine_p2p_received_bytes_total", "Bytes received from peers, replies included, after decryption."),
		sent:          counter("grapevine_p2p_sent_messages_total", "Requests, replies, one-way messages and gossip messages sent to peers."),
		received:      counter("grapevine_p2p_received_messages_total", "Requests, replies, one-way messages and gossip messages received from peers."),
	}
}

// traffic counts messages and bytes on the streams of one protocol.
type traffic struct {
	sentBytes, receivedBytes, sent, received prometheus.Counter
}

// of returns the counters of a protocol. Callers pass only protocols that this node
// itself uses or serves, so that peers cannot create labels.
func (m trafficMetrics) of(protocol string) traffic {
	protocol = p2p.PlainName(protocol)
	return traffic{
		m.sentBytes.WithLabelValues(protocol), m.receivedBytes.WithLabelValues(protocol),
		m.sent.WithLabelValues(protocol), m.received.WithLabelValues(protocol),
	}
}

func (t traffic) noteSent(messages, bytes int) {
	t.sent.Add(float64(messages))
	t.sentBytes.Add(float64(bytes))
}

func (t traffic) noteReceived(messages, bytes int) {
	t.received.Add(float64(messages))
	t.receivedBytes.Add(float64(bytes))
}

// registerConnections registers a metric for the number of open connections.
func registerConnections(reg prometheus.Registerer, count func() int) {
	promauto.With(reg).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_p2p_connections",
		Help: "Open connections to peers.",
	}, func() float64 { return float64(count()) })
}
