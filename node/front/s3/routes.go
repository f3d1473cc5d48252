package s3

import (
	"cmp"
	"errors"
	"io"
	"slices"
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

// level is the kind of resource that a request targets.
type level uint8

const (
	service level = iota
	bucket
	object
)

// body is the kind of body that a request may have.
type body uint8

const (
	short   body = iota // at most maxShort bytes
	checked             // like short, but a checksum is required
	content             // of any size
)

const maxShort = 4 << 20

// route is a supported request.
type route struct {
	method string
	at     level
	part   string // the subresource in the query, such as policy; "" for the resource itself
	copies bool   // it has the header X-Amz-Copy-Source
	do     controllers.Controller
	name   string // in the library
	needs  auth.Action
	level  auth.Permission
	body   body
}

func (g *Gateway) offered(c controllers.S3ApiController) []route {
	const read, write, readACP, writeACP = auth.PermissionRead, auth.PermissionWrite, auth.PermissionReadAcp, auth.PermissionWriteAcp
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
		{"GET", bucket, "acl", false, g.getACL(auth.GetBucketAclAction), metrics.ActionGetBucketAcl, auth.GetBucketAclAction, readACP, short},
		{"PUT", bucket, "acl", false, g.putACL(auth.PutBucketAclAction), metrics.ActionPutBucketAcl, auth.PutBucketAclAction, writeACP, short},
		{"GET", bucket, "policy", false, c.GetBucketPolicy, metrics.ActionGetBucketPolicy, auth.GetBucketPolicyAction, read, short},
		{"PUT", bucket, "policy", false, c.PutBucketPolicy, metrics.ActionPutBucketPolicy, auth.PutBucketPolicyAction, write, short},
		{"DELETE", bucket, "policy", false, c.DeleteBucketPolicy, metrics.ActionDeleteBucketPolicy, auth.PutBucketPolicyAction, write, short},
		{"GET", bucket, "policyStatus", false, c.GetBucketPolicyStatus, metrics.ActionGetBucketPolicyStatus, auth.GetBucketPolicyStatusAction, read, short},
		{"GET", bucket, "cors", false, c.GetBucketCors, metrics.ActionGetBucketCors, auth.GetBucketCorsAction, read, short},
		{"PUT", bucket, "cors", false, g.putCORS, metrics.ActionPutBucketCors, auth.PutBucketCorsAction, write, checked},
		{"DELETE", bucket, "cors", false, c.DeleteBucketCors, metrics.ActionDeleteBucketCors, auth.PutBucketCorsAction, write, short},
		{"GET", bucket, "tagging", false, c.GetBucketTagging, metrics.ActionGetBucketTagging, auth.GetBucketTaggingAction, read, short},
		{"PUT", bucket, "tagging", false, c.PutBucketTagging, metrics.ActionPutBucketTagging, auth.PutBucketTaggingAction, write, checked},
		{"DELETE", bucket, "tagging", false, c.DeleteBucketTagging, metrics.ActionDeleteBucketTagging, auth.PutBucketTaggingAction, write, short},
		{"POST", bucket, "delete", false, g.deleteObjects, metrics.ActionDeleteObjects, auth.DeleteObjectAction, write, checked},
		{"POST", bucket, "", false, g.postObject, metrics.ActionPostObject, auth.PutObjectAction, write, content},

		{"PUT", object, "", false, c.PutObject, metrics.ActionPutObject, auth.PutObjectAction, write, content},
		{"PUT", object, "", true, c.CopyObject, metrics.ActionCopyObject, auth.PutObjectAction, write, short},
		{"HEAD", object, "", false, c.HeadObject, metrics.ActionHeadObject, auth.GetObjectAction, read, short},
		{"GET", object, "", false, c.GetObject, metrics.ActionGetObject, auth.GetObjectAction, read, short},
		{"DELETE", object, "", false, c.DeleteObject, metrics.ActionDeleteObject, auth.DeleteObjectAction, write, short},
		{"GET", object, "attributes", false, withPartsCount(c.GetObjectAttributes), metrics.ActionGetObjectAttributes, auth.GetObjectAttributesAction, read, short},
		{"GET", object, "acl", false, g.getACL(auth.GetObjectAclAction), metrics.ActionGetObjectAcl, auth.GetObjectAclAction, readACP, short},
		{"PUT", object, "acl", false, g.putACL(auth.PutObjectAclAction), metrics.ActionPutObjectAcl, auth.PutObjectAclAction, writeACP, short},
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

// target returns the bucket and the key that a request targets.
func target(ctx fiber.Ctx) (name, key string) {
	name, key, _ = strings.Cut(strings.TrimPrefix(ctx.Path(), "/"), "/")
	return name, key
}

// copySource returns the copy source in a request's query or headers, or "" if there is none.
func copySource(ctx fiber.Ctx) string {
	const name = "X-Amz-Copy-Source"
	source := ctx.Get(name)
	for key, value := range ctx.Request().URI().QueryArgs().All() {
		if strings.EqualFold(string(key), name) {
			source = string(value) // the last, as in queryAsHeaders
		}
	}
	return source
}

// reply is a reply with data as its XML body, or without a body for nil.
func reply(data any) *controllers.Response { return &controllers.Response{Data: data} }

// router returns the handler of all requests.
func (g *Gateway) router() fiber.Handler {
	c := controllers.New(g, iamService{g}, nil, nil, nil, false, false, "", 0, auth.ListBucketsScopeOwned)
	type place struct {
		method, part string
		at           level
		copies       bool
	}
	// Parts are the query parameters that select a subresource. Those of unsupported features must
	// not be mistaken for requests for the resource itself, so they come first.
	var parts []string
	for _, f := range missing {
		parts = append(parts, strings.Fields(f.parts)...)
	}
	routes := map[place]fiber.Handler{}
	for _, r := range g.offered(c) {
		routes[place{r.method, r.part, r.at, r.copies}] = g.handler(r)
		if r.part != "" && !slices.Contains(parts, r.part) {
			parts = append(parts, r.part)
		}
	}
	refuse := func(err error) fiber.Handler {
		return controllers.ProcessHandlers(c.HandleErrorRoute(err), metrics.ActionUndetected, &controllers.Services{})
	}
	options := controllers.ProcessHandlers(c.CORSOptions, metrics.ActionOptions, &controllers.Services{}, middlewares.ParseAcl(g))
	return func(ctx fiber.Ctx) error {
		name, key := target(ctx)
		p := place{method: ctx.Method(), at: service}
		switch {
		case key != "":
			p.at, p.copies = object, copySource(ctx) != ""
		case name != "":
			p.at = bucket
		}
		if !utf8.ValidString(ctx.Path()) || strings.ContainsRune(ctx.Path(), 0) {
			return refuse(s3err.GetAPIError(s3err.ErrBadRequest))(ctx)
		}
		if i := slices.IndexFunc(parts, ctx.Request().URI().QueryArgs().Has); i >= 0 {
			p.part = parts[i]
		}
		if p.method == fiber.MethodOptions && name != "" {
			return options(ctx)
		}
		if serve, ok := routes[p]; ok {
			return serve(ctx)
		}
		return refuse(cmp.Or(missingPart(p.part), notOffered("the operation", strings.TrimSuffix(p.method+" "+ctx.Path()+"?"+p.part, "?"))))(ctx)
	}
}

// handler returns the handler of a route.
func (g *Gateway) handler(r route) fiber.Handler {
	stream, form := r.body == content, r.name == metrics.ActionPostObject
	steps := []fiber.Handler{limitBody(stream), recordRead(r)}
	if r.at != service { // first, so that pages can read error replies too
		steps = append(steps, middlewares.ApplyBucketCORS(g, middlewares.BucketFromPath, ""))
	}
	if form {
		r.at = object // once it is read
		steps = append(steps, queryAsHeaders, g.readForm)
	} else {
		steps = append(steps,
			g.admitUnsigned,
			g.authorizeUnsigned(r, stream),
			g.verifyLink(stream),
			unless(utils.ContextKeyAuthenticated, middlewares.VerifyPresignedV4Signature(g.root, iamService{g}, Region, stream)),
			middlewares.VerifyV4Signature(g.root, iamService{g}, Region, stream, r.method != fiber.MethodHead, true),
			queryAsHeaders,
		)
	}
	if !stream {
		steps = append(steps, readBody)
	}
	steps = append(steps, onlyOffered(r))
	switch {
	case r.name == metrics.ActionCompleteMultipartUpload:
		steps = append(steps, verifyMD5)
	case !form && (r.method == fiber.MethodPut || r.method == fiber.MethodPost):
		steps = append(steps, middlewares.VerifyChecksums(stream, r.body == checked, r.body == checked))
	}
	if r.at != service && r.name != metrics.ActionCreateBucket {
		steps = append(steps, middlewares.ParseAcl(g), g.allowOwner(r))
	}
	if r.name == metrics.ActionPutBucketPolicy {
		steps = append(steps, func(ctx fiber.Ctx) error { return checkPolicy(ctx.BodyRaw()) })
	}
	steps = append(steps, g.checkACL(r), hideConditions(r), dropDeclined)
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

// limitBody rejects long bodies where the library would read them into memory.
func limitBody(stream bool) fiber.Handler {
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

// readBody reads a short body into memory. The library compares a body with its signed hash only as it is read.
func readBody(ctx fiber.Ctx) error {
	verified, ok := utils.ContextKeyBodyReader.Get(ctx).(io.Reader)
	if !ok { // the body is not signed
		return nil
	}
	all, err := io.ReadAll(verified)
	if _, refused := errors.AsType[s3err.S3Error](err); refused {
		return err
	}
	if err != nil {
		return s3err.GetAPIError(s3err.ErrIncompleteBody)
	}
	ctx.Request().SetBodyRaw(all)
	return nil
}
