package s3

import (
	"strings"
	"unicode/utf8"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/metrics"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
)

// level is what a request is about.
type level uint8

const (
	service level = iota
	bucket
	object
)

// body is what a request may carry.
type body uint8

const (
	short   body = iota // at most maxShort bytes
	checked             // the same, but not without a checksum
	content             // of any size
)

const maxShort = 4 << 20

// route is a request that is offered.
type route struct {
	method string
	at     level
	part   string // of the thing, as named in the query, such as policy; "" for the thing itself
	copies bool   // it has the header X-Amz-Copy-Source
	do     controllers.Controller
	name   string // in the library
	needs  auth.Action
	level  auth.Permission
	body   body
}

func (g *Gateway) offered(c controllers.S3ApiController) []route {
	const read, write, readACP = auth.PermissionRead, auth.PermissionWrite, auth.PermissionReadAcp
	return []route{
		{"GET", service, "", false, c.ListBuckets, metrics.ActionListAllMyBuckets, "", read, short},

		{"PUT", bucket, "", false, c.CreateBucket, metrics.ActionCreateBucket, auth.CreateBucketAction, write, short},
		{"HEAD", bucket, "", false, c.HeadBucket, metrics.ActionHeadBucket, auth.ListBucketAction, read, short},
		{"DELETE", bucket, "", false, c.DeleteBucket, metrics.ActionDeleteBucket, auth.DeleteBucketAction, write, short},
		{"GET", bucket, "", false, c.ListObjects, metrics.ActionListObjects, auth.ListBucketAction, read, short},
		{"GET", bucket, "list-type", false, c.ListObjectsV2, metrics.ActionListObjectsV2, auth.ListBucketAction, read, short},
		{"GET", bucket, "versions", false, c.ListObjectVersions, metrics.ActionListObjectVersions, auth.ListBucketVersionsAction, read, short},
		{"GET", bucket, "uploads", false, c.ListMultipartUploads, metrics.ActionListMultipartUploads, auth.ListBucketMultipartUploadsAction, read, short},
		{"GET", bucket, "location", false, c.GetBucketLocation, metrics.ActionGetBucketLocation, auth.GetBucketLocationAction, read, short},
		{"GET", bucket, "versioning", false, c.GetBucketVersioning, metrics.ActionGetBucketVersioning, auth.GetBucketVersioningAction, read, short},
		{"GET", bucket, "acl", false, c.GetBucketAcl, metrics.ActionGetBucketAcl, auth.GetBucketAclAction, readACP, short},
		{"GET", bucket, "policy", false, c.GetBucketPolicy, metrics.ActionGetBucketPolicy, auth.GetBucketPolicyAction, read, short},
		{"PUT", bucket, "policy", false, c.PutBucketPolicy, metrics.ActionPutBucketPolicy, auth.PutBucketPolicyAction, write, short},
		{"DELETE", bucket, "policy", false, c.DeleteBucketPolicy, metrics.ActionDeleteBucketPolicy, auth.PutBucketPolicyAction, write, short},
		{"GET", bucket, "policyStatus", false, c.GetBucketPolicyStatus, metrics.ActionGetBucketPolicyStatus, auth.GetBucketPolicyStatusAction, read, short},
		{"GET", bucket, "cors", false, c.GetBucketCors, metrics.ActionGetBucketCors, auth.GetBucketCorsAction, read, short},
		{"PUT", bucket, "cors", false, c.PutBucketCors, metrics.ActionPutBucketCors, auth.PutBucketCorsAction, write, checked},
		{"DELETE", bucket, "cors", false, c.DeleteBucketCors, metrics.ActionDeleteBucketCors, auth.PutBucketCorsAction, write, short},
		{"GET", bucket, "tagging", false, c.GetBucketTagging, metrics.ActionGetBucketTagging, auth.GetBucketTaggingAction, read, short},
		{"PUT", bucket, "tagging", false, c.PutBucketTagging, metrics.ActionPutBucketTagging, auth.PutBucketTaggingAction, write, checked},
		{"DELETE", bucket, "tagging", false, c.DeleteBucketTagging, metrics.ActionDeleteBucketTagging, auth.PutBucketTaggingAction, write, short},
		{"POST", bucket, "delete", false, c.DeleteObjects, metrics.ActionDeleteObjects, auth.DeleteObjectAction, write, checked},

		{"PUT", object, "", false, c.PutObject, metrics.ActionPutObject, auth.PutObjectAction, write, content},
		{"PUT", object, "", true, c.CopyObject, metrics.ActionCopyObject, auth.PutObjectAction, write, short},
		{"HEAD", object, "", false, c.HeadObject, metrics.ActionHeadObject, auth.GetObjectAction, read, short},
		{"GET", object, "", false, c.GetObject, metrics.ActionGetObject, auth.GetObjectAction, read, short},
		{"DELETE", object, "", false, c.DeleteObject, metrics.ActionDeleteObject, auth.DeleteObjectAction, write, short},
		{"GET", object, "attributes", false, c.GetObjectAttributes, metrics.ActionGetObjectAttributes, auth.GetObjectAttributesAction, read, short},
		{"GET", object, "acl", false, g.objectACL(c.GetBucketAcl), metrics.ActionGetObjectAcl, auth.GetObjectAclAction, readACP, short},
		{"GET", object, "tagging", false, c.GetObjectTagging, metrics.ActionGetObjectTagging, auth.GetObjectTaggingAction, read, short},
		{"PUT", object, "tagging", false, c.PutObjectTagging, metrics.ActionPutObjectTagging, auth.PutObjectTaggingAction, write, short},
		{"DELETE", object, "tagging", false, c.DeleteObjectTagging, metrics.ActionDeleteObjectTagging, auth.DeleteObjectTaggingAction, write, short},

		{"POST", object, "uploads", false, c.CreateMultipartUpload, metrics.ActionCreateMultipartUpload, auth.PutObjectAction, write, short},
		{"PUT", object, "uploadId", false, c.UploadPart, metrics.ActionUploadPart, auth.PutObjectAction, write, content},
		{"PUT", object, "uploadId", true, c.UploadPartCopy, metrics.ActionUploadPartCopy, auth.PutObjectAction, write, short},
		{"GET", object, "uploadId", false, c.ListParts, metrics.ActionListParts, auth.ListMultipartUploadPartsAction, read, short},
		{"POST", object, "uploadId", false, c.CompleteMultipartUpload, metrics.ActionCompleteMultipartUpload, auth.PutObjectAction, write, short},
		{"DELETE", object, "uploadId", false, c.AbortMultipartUpload, metrics.ActionAbortMultipartUpload, auth.AbortMultipartUploadAction, write, short},
	}
}

// parts are the words in queries that make a request one about a part of a thing. S3 has more of
// them than this gateway; the others must not be taken for requests about the thing itself.
var parts = []string{
	"accelerate", "acl", "analytics", "attributes", "cors", "delete", "encryption", "intelligent-tiering", "inventory",
	"legal-hold", "lifecycle", "list-type", "location", "logging", "metadataConfiguration", "metadataTable", "metrics", "notification", "object-lock",
	"ownershipControls", "policy", "policyStatus", "publicAccessBlock", "renameObject", "replication", "requestPayment",
	"restore", "retention", "select", "session", "tagging", "torrent", "uploadId", "uploads", "versioning", "versions", "website",
}

// customerKey asks that only those who have a key can read an object. To ignore it would be to deceive.
const customerKey = "X-Amz-Server-Side-Encryption-Customer-Algorithm"

// router returns the handler of all requests.
func (g *Gateway) router() fiber.Handler {
	c := controllers.New(g, keys{g}, nil, nil, nil, false, false, "", 0)
	type place struct {
		method, part string
		at           level
		copies       bool
	}
	routes := map[place]fiber.Handler{}
	for _, r := range g.offered(c) {
		routes[place{r.method, r.part, r.at, r.copies}] = g.handler(r)
	}
	refuse := func(err error) fiber.Handler {
		return controllers.ProcessHandlers(c.HandleErrorRoute(err), metrics.ActionUndetected, &controllers.Services{})
	}
	missing := refuse(s3err.GetAPIError(s3err.ErrNotImplemented))
	options := controllers.ProcessHandlers(c.CORSOptions, metrics.ActionOptions, &controllers.Services{}, middlewares.ParseAcl(g))
	return func(ctx fiber.Ctx) error {
		name, key, _ := strings.Cut(strings.TrimPrefix(ctx.Path(), "/"), "/")
		p := place{method: ctx.Method(), at: service}
		switch {
		case key != "":
			p.at, p.copies = object, ctx.Get("X-Amz-Copy-Source") != ""
		case name != "":
			p.at = bucket
		}
		if !utf8.ValidString(key) || strings.ContainsRune(key, 0) {
			return refuse(s3err.GetAPIError(s3err.ErrBadRequest))(ctx)
		}
		query := ctx.Request().URI().QueryArgs()
		for _, part := range parts {
			if query.Has(part) {
				p.part = part
				break
			}
		}
		if p.method == fiber.MethodOptions && name != "" {
			return options(ctx)
		}
		if serve, ok := routes[p]; ok && ctx.Get(customerKey) == "" {
			return serve(ctx)
		}
		return missing(ctx)
	}
}

// handler returns what answers the requests of a route.
func (g *Gateway) handler(r route) fiber.Handler {
	stream := r.body == content
	steps := []fiber.Handler{
		bounded(stream), private,
		middlewares.AuthorizePublicBucketAccess(g, r.name, r.needs, r.level, Region, stream),
		g.verifyLink(stream),
		unless(utils.ContextKeyAuthenticated, middlewares.VerifyPresignedV4Signature(g.root, keys{g}, Region, stream)),
		middlewares.VerifyV4Signature(g.root, keys{g}, Region, stream, r.method != fiber.MethodHead, true),
	}
	if r.method == fiber.MethodPut || r.method == fiber.MethodPost {
		steps = append(steps, middlewares.VerifyChecksums(stream, r.body == checked, r.body == checked))
	}
	if r.at != service {
		steps = append(steps, middlewares.ApplyBucketCORS(g, middlewares.BucketFromPath, ""))
	}
	if r.at != service && r.name != metrics.ActionCreateBucket {
		steps = append(steps, middlewares.ParseAcl(g), g.ownersMay(r))
	}
	return controllers.ProcessHandlers(r.do, r.name, &controllers.Services{}, steps...)
}

// unless skips a step if the request has a mark.
func unless(mark utils.ContextKey, step fiber.Handler) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		if mark.IsSet(ctx) {
			return nil
		}
		return step(ctx)
	}
}

// private refuses access control lists that let others in, rather than to keep what somebody
// wanted to publish.
func private(ctx fiber.Ctx) error {
	switch ctx.Get("X-Amz-Acl") {
	case "", "private", "bucket-owner-full-control", "bucket-owner-read":
		return nil
	}
	return s3err.APIError{Code: "AccessControlListNotSupported", Description: "There are no access control lists. Let others read with a bucket policy.", HTTPStatusCode: fiber.StatusBadRequest}
}

// bounded refuses long bodies where the library would read them into memory.
func bounded(stream bool) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		length := int64(ctx.Request().Header.ContentLength())
		if !stream && length > maxShort {
			return s3err.GetEntityTooLargeErr(length, maxShort)
		}
		if !stream && length == -1 {
			return s3err.GetAPIError(s3err.ErrMissingContentLength)
		}
		return nil
	}
}
