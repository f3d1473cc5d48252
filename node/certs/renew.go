package certs

import (
	"context"

	"grapevine/node/apitypes"
)

// Renew makes the current certificate due, so that it is replaced by one with a new key, and returns
// its status. The wait after a failed order still applies. The first order records the request, and
// from then on any node can complete it.
func (m *Manager) Renew(ctx context.Context) apitypes.Certificate {
	m.fresh(ctx) // another node may have a newer one, which is to be replaced too
	if c := m.current.Load(); c != nil {
		m.unwanted.Store(c)
		m.cfg.Log.Info("renewing the certificate at the operator's request", "host", m.cfg.Host, "serial", c.serial())
	}
	status := m.Status()
	m.wakeRun()
	return status
}

// followRenewal makes the current certificate due if an order is to replace it.
func (m *Manager) followRenewal(o order) {
	if c := m.current.Load(); c != nil && c.serial() == o.Replaces {
		m.unwanted.Store(c)
	}
}
