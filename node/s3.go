//go:build !wasip1

package node

import (
	"context"

	"grapevine/node/config"
	"grapevine/node/front/s3"
	"grapevine/services/platform/schema"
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

// publishedObject implements moderation.Service.Object.
func (n *Node) publishedObject(ctx context.Context, bucket, key string) (found schema.BucketObject, isPublic bool, _ error) {
	b, err := n.objects.Bucket(ctx, bucket)
	if found.Owner, found.Bucket = b.Owner, b.Name; err == nil {
		found.Object, err = n.objects.Get(ctx, b, key)
	}
	return found, err == nil && s3.IsPublic(b, found.Object), err
}
