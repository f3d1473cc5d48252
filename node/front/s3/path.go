package s3

import (
	"net/url"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3err"
)

// literalPath is a request whose path is not normalized. To S3, "b", "a/../b" and "%62" are three keys,
// which fiber would make one.
type literalPath struct {
	*fiber.DefaultCtx
}

type pathKey struct{}

func newLiteralPath(app *fiber.App) fiber.CustomCtx { return &literalPath{fiber.NewDefaultCtx(app)} }

// Path implements fiber.Ctx.
func (c *literalPath) Path(override ...string) string {
	if len(override) > 0 {
		c.Locals(pathKey{}, override[0])
		c.Request().URI().SetPath(override[0]) // signatures are checked against it
	}
	if path, ok := c.Locals(pathKey{}).(string); ok {
		return path
	}
	return c.DefaultCtx.Path()
}

// Params implements fiber.Ctx. The bucket is the only parameter.
func (c *literalPath) Params(name string, _ ...string) string {
	if name != "bucket" {
		return ""
	}
	bucket, _ := target(c)
	return bucket
}

// decodePath unescapes the path. The library's DecodeURL would refuse keys such as "../../x".
func decodePath(ctx fiber.Ctx) error {
	path, err := url.PathUnescape(string(ctx.Request().URI().PathOriginal()))
	if err != nil {
		return s3err.GetAPIError(s3err.ErrInvalidURI)
	}
	ctx.Path(path)
	return nil
}

// StoresDotSegmentKeys implements backend.Backend.
func (*Gateway) StoresDotSegmentKeys() bool { return true }
