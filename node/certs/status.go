package certs

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"grapevine/node/apitypes"
)

// Status describes the certificate that this node serves and, if another is due, why that has not arrived.
func (m *Manager) Status() apitypes.Certificate {
	out := apitypes.Certificate{Source: apitypes.CertificateACME, Host: m.cfg.Host}
	if c := m.served(); c != nil {
		out.Serial, out.NotBefore, out.NotAfter = c.serial(), c.leaf().NotBefore, c.leaf().NotAfter
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.seen.last()
	if !last.running() {
		out.NextOrder = m.nextOrder.UTC()
	}
	switch {
	case m.cfg.Now().Before(m.renewAt()):
	case m.trouble != nil:
		out.Failing, out.Error, out.Do = true, oneLine(m.trouble), adviceFor(storeError{m.trouble}, m.cfg.Host)
	case last.Error != "":
		out.Failing, out.Error, out.Do = true, last.Error, last.Advice
	}
	return out
}

func (m *Manager) registerMetrics() {
	factory := promauto.With(m.cfg.Metrics)
	m.orders = factory.NewCounter(prometheus.CounterOpts{
		Name: "grapevine_acme_orders_total", Help: "Certificate orders that this node has started.",
	})
	m.failures = factory.NewCounter(prometheus.CounterOpts{
		Name: "grapevine_acme_order_failures_total", Help: "Certificate orders of this node that failed.",
	})
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_acme_renewal_timestamp_seconds", Help: "When the certificate is due for renewal, in Unix seconds; 0 if there is none.",
	}, func() float64 { return float64(max(m.renewAt().Unix(), 0)) })
}
