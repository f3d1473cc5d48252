package replica

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	applied    prometheus.Counter
	published  prometheus.Counter
	pushed     prometheus.Counter
	rounds     prometheus.Counter
	fetched    prometheus.Counter
	malformed  prometheus.Counter
	clockAhead prometheus.Counter

	fetchedBytes prometheus.Counter
	snapshots    prometheus.Counter
	hints        prometheus.Counter
	dropped      prometheus.Counter
	incarnations prometheus.Counter
	banned       prometheus.Counter
	repairs      prometheus.Counter
	conflicts    prometheus.Counter
	waited       prometheus.Histogram
}

func newMetrics(r prometheus.Registerer, s *Store) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "replica", Name: name, Help: help})
	}
	m := &metrics{
		applied:    counter("applied_writes_total", "Writes applied on this node, whoever coordinated them."),
		published:  counter("published_bytes_total", "Bytes of batches published to owners."),
		pushed:     counter("pushed_batches_total", "Batches resent because they were not acknowledged in time."),
		rounds:     counter("sync_rounds_total", "Anti-entropy rounds started by this node."),
		fetched:    counter("fetched_writes_total", "Writes received through anti-entropy."),
		malformed:  counter("malformed_messages_total", "Malformed messages from peers that were rejected."),
		clockAhead: counter("clock_ahead_total", "Stored writes whose timestamp is more than 60 s ahead of this node's clock."),
	}
	m.fetchedBytes = counter("fetched_bytes_total", "Bytes of rows and dots received through anti-entropy.")
	m.snapshots = counter("snapshots_total", "Snapshots started because the missing writes are no longer in any peer's log.")
	m.hints = counter("hints_total", "Writes stored as hints because no owner was reachable.")
	m.dropped = counter("dropped_copies_total", "Partition copies dropped after all owners confirmed theirs.")
	m.incarnations = counter("incarnations_total", "New incarnations of this node, started because its disk may have been out of date.")
	m.banned = counter("shunned_messages_total", "Messages ignored because their sender sent too many malformed ones.")
	m.repairs = counter("repaired_partitions_total", "Partitions whose rows differed from another owner's despite equal version vectors.")
	m.conflicts = counter("conflicts_total", "Transactions that this node refused as their coordinator, because what they read had changed.")
	m.waited = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "grapevine", Subsystem: "replica", Name: "queue_seconds",
		Help:    "Time that writes from clients and peers waited to be applied.",
		Buckets: prometheus.ExponentialBuckets(0.0001, 2.5, 13),
	})
	if r == nil {
		return m
	}
	unacked := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "grapevine", Subsystem: "replica", Name: "unacknowledged_bytes",
		Help: "Bytes of batches that some reachable owner has not acknowledged.",
	}, func() float64 {
		s.replicator.outbox.mu.Lock()
		defer s.replicator.outbox.mu.Unlock()
		return float64(s.replicator.outbox.bytes)
	})
	failing := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "grapevine", Subsystem: "replica", Name: "failed_links",
		Help: "Running members that this node cannot reach directly.",
	}, func() float64 { return float64(s.network.links.Failing()) })
	r.MustRegister(failing, m.applied, m.published, m.pushed, m.rounds, m.fetched, m.malformed, m.clockAhead, unacked,
		m.fetchedBytes, m.snapshots, m.hints, m.dropped, m.incarnations, m.banned, m.repairs, m.conflicts, m.waited)
	total := func(name, help string, of func(Totals) int64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "grapevine", Subsystem: "replica", Name: name, Help: help},
			func() float64 { return float64(of(s.Totals())) }))
	}
	total("cached_row_bytes", "Estimated memory of the cache of rows.", func(Totals) int64 { return int64(s.CacheStats().Bytes) })
	total("log_entries", "Writes logged until every owner is known to have them.", func(t Totals) int64 { return t.LogEntries })
	total("marked_rows", "Tombstones waiting for the write that they remove.", func(t Totals) int64 { return t.Marks })
	total("hint_bytes", "Bytes of hints held for unreachable owners.", func(t Totals) int64 { return t.HintBytes })
	total("moved_bytes", "Bytes of moved partitions, kept until all owners confirm their copies.", func(t Totals) int64 { return t.MovedBytes })
	return m
}
