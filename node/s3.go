package node

import (
	"context"
	"log/slog"
	"net"

	"grapevine/services/integrations/objects"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// S3Front is implemented by node/front/s3. The main package passes it in, because its library is a
// fifth of the program, which every test of a whole node would otherwise have to link.
type S3Front interface {
	// Serve answers S3 clients until ctx ends.
	Serve(
		ctx context.Context, l net.Listener, maxConnections int,
		objects *objects.Service, visitors *policy.Service, log *slog.Logger,
	) error
	// IsPublic reports whether its ACL or its bucket's policy lets anyone read an object.
	IsPublic(social.Bucket, social.Object) bool
}

// publishedObject implements moderation.Service.Object.
func (n *Node) publishedObject(ctx context.Context, bucket, key string) (found schema.BucketObject, isPublic bool, _ error) {
	b, err := n.objects.Bucket(ctx, bucket)
	if found.Owner, found.Bucket = b.Owner, b.Name; err == nil {
		found.Object, err = n.objects.Get(ctx, b, key)
	}
	if err != nil || n.deps.S3 == nil {
		return found, false, err
	}
	return found, n.deps.S3.IsPublic(b, found.Object), nil
}
