package s3

import (
	"cmp"
	"context"
	"encoding/xml"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/integrations/objects"
)

// maxDeleted is the maximum number of keys that one request deletes.
const maxDeleted = 1000

// DeleteObject implements backend.Backend.
func (g *Gateway) DeleteObject(request context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	may, err := writeCondition(request)
	if err == nil {
		err = onlyVersion(*in.Key, value(in.VersionId))
	}
	if err != nil {
		return nil, err
	}
	d := &objects.Deletion{Key: *in.Key, May: may}
	if err := g.delete(request, *in.Bucket, d); err != nil {
		return nil, err
	}
	return &s3.DeleteObjectOutput{}, g.s3Error(d.Refused, *in.Bucket, "")
}

func (g *Gateway) delete(request context.Context, name string, all ...*objects.Deletion) error {
	b, err := g.bucket(request, name)
	if err != nil {
		return err
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.Delete(ctx, b, all...), name, "")
}

// deleteObjects answers DeleteObjects. The library's handler cannot read the conditions on the objects.
func (g *Gateway) deleteObjects(ctx fiber.Ctx) (*controllers.Response, error) {
	var in struct {
		Quiet  bool
		Object []struct {
			Key                          string
			Version                      *string `xml:"VersionId"`
			ETag, LastModifiedTime, Size string
		}
	}
	if xml.Unmarshal(ctx.BodyRaw(), &in) != nil || len(in.Object) > maxDeleted {
		return reply(nil), s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	named := make([]types.ObjectIdentifier, len(in.Object))
	for i, o := range in.Object {
		named[i] = types.ObjectIdentifier{Key: &o.Key, VersionId: o.Version}
	}
	denied, err := auth.VerifyObjectsAccess(ctx, g, g.access(ctx, auth.PermissionWrite), named, auth.BypassModeForRequest(false))
	if err != nil {
		return reply(nil), err
	}
	all, allowed := make([]objects.Deletion, len(named)), []*objects.Deletion{}
	for i, o := range in.Object {
		members := map[string]string{ifMatch: o.ETag, ifModified: o.LastModifiedTime, ifSize: o.Size}
		c, err := parseConditions("", func(name string) string { return members[name] })
		all[i] = objects.Deletion{Key: o.Key, May: c.toWrite(), Refused: cmp.Or(denied[i], err, onlyVersion(o.Key, value(o.Version)))}
		if all[i].Refused == nil {
			allowed = append(allowed, &all[i])
		}
	}
	if err := g.delete(ctx.RequestCtx(), ctx.Params("bucket"), allowed...); err != nil {
		return reply(nil), err
	}
	var out s3response.DeleteResult
	for i, o := range named {
		if err := g.s3Error(all[i].Refused, ctx.Params("bucket"), ""); err != nil {
			out.Error = append(out.Error, s3err.ObjectDeleteError(o.Key, o.VersionId, err))
		} else if !in.Quiet {
			out.Deleted = append(out.Deleted, types.DeletedObject{Key: o.Key, VersionId: o.VersionId})
		}
	}
	return reply(out), nil
}
