package federation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// labelledServers is the number of servers with the largest backlog, and of those with the most followers,
	// that have metrics of their own on a node.
	labelledServers = 10
	// surveyAge is how long the collected figures are reused.
	surveyAge = 30 * time.Second
)

var (
	serversDesc   = prometheus.NewDesc("grapevine_federation_servers", "Known servers in the partitions that this node leads, by state: up, failing or down.", []string{"state"}, nil)
	backlogDesc   = prometheus.NewDesc("grapevine_federation_backlog", "Activities that wait to be sent to those servers, by their state.", []string{"state"}, nil)
	followersDesc = perServer("followers", "Follows of members by a server's accounts.")
	waitingDesc   = perServer("backlog", "Activities that wait to be sent to a server.")
	successDesc   = perServer("last_success_timestamp_seconds", "When a server last accepted an activity.")
	failureDesc   = perServer("last_failure_timestamp_seconds", "When a delivery to a server last failed.")
)

func newOutcomeCounter(metrics prometheus.Registerer, name, help string) *prometheus.CounterVec {
	options := prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "federation", Name: name, Help: help}
	return promauto.With(metrics).NewCounterVec(options, []string{"outcome"})
}

func perServer(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("grapevine_federation_server_"+name, help+" Only for those with the most followers and the largest backlog.", []string{"server"}, nil)
}

// survey collects the metrics of the servers in the partitions that this node leads.
type survey struct {
	cfg  fullConfig
	last atomic.Pointer[surveyed]
}

type surveyed struct {
	metrics []prometheus.Metric
	until   time.Time
}

// Describe implements prometheus.Collector.
func (s *survey) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{serversDesc, backlogDesc, followersDesc, waitingDesc, successDesc, failureDesc} {
		to <- d
	}
}

// Collect implements prometheus.Collector. If the servers cannot be read, it reports none.
func (s *survey) Collect(to chan<- prometheus.Metric) {
	last := s.last.Load()
	if now := s.cfg.Now(); s.cfg.Rules.KnownFederation().Domain == "" {
		last = &surveyed{metrics: metricsOf(nil)}
	} else if last == nil || !last.until.After(now) {
		last = &surveyed{until: now.Add(surveyAge)}
		if servers, err := s.servers(); err == nil {
			last.metrics = metricsOf(servers)
		}
		s.last.Store(last)
	}
	for _, m := range last.metrics {
		to <- m
	}
}

func (s *survey) servers() (all []social.Server, _ error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	var led []store.Partition
	for p := range s.cfg.Partitions.Count() {
		if s.cfg.Partitions.Leads(store.Partition(p)) {
			led = append(led, store.Partition(p))
		}
	}
	err := s.cfg.Partitions.each(ctx, schema.FamilyServer, "", led, func(e store.Entry) error {
		all = append(all, schema.DecodeServer(e))
		return nil
	})
	err = cmp.Or(err, lookup.CountServers(ctx, s.cfg.Rows, all))
	for i, server := range all {
		if !s.cfg.Rules.KnownFederation().Allows(server.Host) {
			all[i].Backlog = 0 // what is held on purpose must raise no alert
		}
	}
	return all, err
}

func metricsOf(servers []social.Server) (all []prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value int64, label string) {
		all = append(all, prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), label))
	}
	count, backlog := map[social.ServerState]int64{}, map[social.ServerState]int64{}
	for _, s := range servers {
		count[s.State]++
		backlog[s.State] += int64(s.Backlog)
	}
	for _, state := range []social.ServerState{social.ServerUp, social.ServerFailing, social.ServerDown} {
		gauge(serversDesc, count[state], string(state))
		gauge(backlogDesc, backlog[state], string(state))
	}
	slices.SortFunc(servers, func(a, b social.Server) int { return b.Followers - a.Followers })
	slices.SortFunc(servers[min(len(servers), labelledServers):], func(a, b social.Server) int { return b.Backlog - a.Backlog })
	for _, s := range servers[:min(len(servers), 2*labelledServers)] {
		gauge(followersDesc, int64(s.Followers), s.Host)
		gauge(waitingDesc, int64(s.Backlog), s.Host)
		gauge(successDesc, max(s.LastSuccess.Unix(), 0), s.Host)
		gauge(failureDesc, max(s.LastFailure.Unix(), 0), s.Host)
	}
	return all
}

// Partitions gives access to the partitions that this node leads.
type Partitions struct {
	Count func() int
	Leads func(store.Partition) bool
	// Index scans an indexed family in some partitions of this node's data.
	Index func(store.IndexRange, []store.Partition) ([]store.Entry, error)
}

// each visits the rows of an indexed family in some partitions that follow a key. It goes on after an error of
// visit, and returns the first.
func (ps Partitions) each(
	ctx context.Context, f store.Family, after string, in []store.Partition, visit func(store.Entry) error,
) (failed error) {
	for more := len(in) > 0; more; {
		entries, err := ps.Index(store.IndexRange{Family: f, After: after, Limit: chunk}, in)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("list %s: %w", schema.KindOf(f).Name, err)
		}
		for _, e := range entries {
			failed, after = cmp.Or(failed, visit(e)), e.Key.Sort
		}
		more = len(entries) == chunk
	}
	return failed
}
