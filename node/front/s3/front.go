package s3

import (
	"context"
	"errors"
	"log/slog"
	"net"

	"grapevine/services/integrations/objects"
	community "grapevine/services/moderation/policy"
)

// Front implements node.S3Front.
type Front struct{}

// Serve runs a Gateway until ctx ends or the listener fails.
func (Front) Serve(
	ctx context.Context, l net.Listener, maxConnections int,
	objects *objects.Service, visitors *community.Service, admit func() string, log *slog.Logger,
) error {
	g := New(Config{Objects: objects, Visitors: visitors, Log: log, MaxConnections: maxConnections, Admit: admit})
	served := make(chan error, 1)
	go func() { served <- g.Serve(l) }()
	select {
	case err := <-served:
		return errors.Join(err, g.Close())
	case <-ctx.Done():
		err := g.Close()
		return errors.Join(err, <-served)
	}
}
