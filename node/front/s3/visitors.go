package s3

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/metrics"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/social"
	"grapevine/store"
)

// Visitors decides whether public buckets and objects can be used without a signature.
type Visitors interface {
	// AdmitVisitor fails with social.ErrMembersOnly if they cannot, and with another error if that is unknown.
	AdmitVisitor(ctx context.Context) error
	// MembersOnly reports the last known setting.
	MembersOnly() bool
	// HasFederated reports whether other ActivityPub servers may know the community's domain.
	HasFederated(ctx context.Context) bool
}

var errMembersOnly = s3err.APIError{
	Code: "AccessDenied", HTTPStatusCode: http.StatusForbidden,
	Description: "This community is for members only. Sign the request with an access key, or use a presigned URL.",
}

// admitVisitor fails unless requests without a signature are allowed.
func (g *Gateway) admitVisitor() error {
	switch err := g.cfg.Visitors.AdmitVisitor(g.ctx); {
	case err == nil:
		return nil
	case errors.Is(err, social.ErrMembersOnly):
		return errMembersOnly
	default:
		return g.s3Error(errors.Join(store.ErrUnavailable, err), "", "")
	}
}

// admitUnsigned applies admitVisitor to a request without a signature. It comes before the steps that
// would reveal which buckets and objects exist. Those steps verify any signature.
func (g *Gateway) admitUnsigned(ctx fiber.Ctx) error {
	if isSigned(ctx) {
		return nil
	}
	return g.admitVisitor()
}

// authorizeUnsigned checks a request without a signature against the ACLs and the bucket's policy.
func (g *Gateway) authorizeUnsigned(r route, stream bool) fiber.Handler {
	needs, attributes := []auth.Action{r.needs}, r.name == metrics.ActionGetObjectAttributes
	if attributes { // the library would refuse them even for a public object
		r.name, needs = metrics.ActionGetObject, auth.ObjectAttributesActions("")
	}
	authorize := middlewares.AuthorizePublicBucketAccess(g, r.name, r.needs, r.level, Region, stream)
	return func(ctx fiber.Ctx) error {
		if isSigned(ctx) {
			return nil
		}
		// The only version is the object itself. The library would check s3:GetObjectVersion instead of
		// s3:GetObject, and so miss a Deny of the latter.
		namesVersion := ctx.Query("versionId") == noVersion
		if namesVersion || attributes {
			name, key := target(ctx)
			if err := auth.VerifyPublicAccess(ctx, g, needs, r.level, name, key); err != nil {
				return err
			}
		}
		if namesVersion {
			ctx.Request().URI().QueryArgs().Del("versionId")
		}
		return authorize(ctx)
	}
}

func isSigned(ctx fiber.Ctx) bool {
	return ctx.Get(fiber.HeaderAuthorization) != "" || utils.IsPresignedURLAuth(ctx)
}

// keepPrivate keeps shared caches from storing the replies of a members-only community, whatever an
// object's Cache-Control says. Without that header, they store only replies to requests without Authorization.
func (g *Gateway) keepPrivate(ctx fiber.Ctx) error {
	err := ctx.Next()
	asked := ctx.GetRespHeader(cacheControl)
	if !g.cfg.Visitors.MembersOnly() || asked == "" && ctx.Get(fiber.HeaderAuthorization) != "" {
		return err
	}
	directives := []string{"private"}
	for directive := range strings.SplitSeq(asked, ",") {
		directive = strings.TrimSpace(directive)
		if name, _, _ := strings.Cut(strings.ToLower(directive), "="); !slices.Contains([]string{"", "public", "private", "s-maxage"}, name) {
			directives = append(directives, directive)
		}
	}
	ctx.Set(cacheControl, strings.Join(directives, ", "))
	return err
}
