package node

import (
	"context"

	"grapevine/services/platform/schema"
)

// publishedObject finds none in the deterministic simulation, for which the S3 server does not build.
func (*Node) publishedObject(context.Context, string, string) (schema.BucketObject, bool, error) {
	return schema.BucketObject{}, false, nil
}
