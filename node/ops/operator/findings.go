package operator

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
)

// Findings returns the collector of what this node finds by itself, without asking others. It reads Config.Metrics, so
// it belongs in another registry.
func (s *Service) Findings() prometheus.Collector { return findingMetrics{s} }

type findingMetrics struct{ *Service }

var findingsDesc = prometheus.NewDesc("grapevine_findings",
	"Findings of this node, by their code and severity.",
	[]string{"code", "severity"}, nil)

// Describe implements prometheus.Collector.
func (findingMetrics) Describe(out chan<- *prometheus.Desc) { out <- findingsDesc }

// Collect implements prometheus.Collector.
func (m findingMetrics) Collect(out chan<- prometheus.Metric) {
	ctx := context.Background()
	var readiness apitypes.Readiness
	readiness.Ready, readiness.Reason = m.ready()
	own := apitypes.NodeReport{Health: new(m.health(ctx, readiness)), Certificate: m.certificate()}
	for _, member := range m.Members(ctx) {
		if member.Self {
			own.Member = member
		}
	}
	if load, err := m.Load(ctx); err == nil {
		own.Load = &load
	}
	own.Settings = m.settings()

	type labels struct{ code, severity string }
	counts := map[labels]int{}
	for _, p := range own.Health.Problems {
		counts[labels{p.Code, p.Severity}]++
	}
	for _, f := range health.Review(apitypes.Overview{At: m.cfg.Now(), Nodes: []apitypes.NodeReport{own}}) {
		counts[labels{f.Code, f.Severity}]++
	}
	for l, n := range counts {
		out <- prometheus.MustNewConstMetric(findingsDesc, prometheus.GaugeValue, float64(n), l.code, l.severity)
	}
}
