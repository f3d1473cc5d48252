//go:build !wasip1

package node

import (
	"context"

	"grapevine/node/config"
	"grapevine/node/front/s3"
)

// serveS3 serves the object store if an address for it is configured.
func (m *Machine) serveS3(cfg config.Config) error {
	if m.s3 == nil {
		return nil
	}
	gateway := s3.New(s3.Config{Objects: m.objects, Visitors: m.policy, Log: m.log, MaxConnections: cfg.MaxInFlight})
	served := until(func(context.Context) {
		if err := gateway.Serve(m.s3); err != nil {
			m.log.Error("the S3 server stopped", "error", err)
		}
	})
	m.parts.add("S3", served)
	m.parts.add("S3", gateway.Close)
	var err error
	m.ready.S3, err = advertised(cfg, cfg.S3, m.s3)
	return err
}
