package s3

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/metrics"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Buckets and objects have one of two ACLs: private, or public-read.
const (
	aclHeader       = "X-Amz-Acl"
	ownershipHeader = "X-Amz-Object-Ownership"
	publicRead      = "public-read"
	allUsers        = "http://acs.amazonaws.com/groups/global/AllUsers"
)

func asksPublic(request context.Context) bool { return requestHeader(request, aclHeader) == publicRead }

func aclNotOffered(what string) error {
	return s3err.APIError{
		Code: "AccessControlListNotSupported", HTTPStatusCode: http.StatusBadRequest,
		Description: fmt.Sprintf("Grapevine does not support %s. Use the ACL private or public-read, or a bucket policy.", what),
	}
}

// checkACL rejects a canned ACL that is unsupported, or that the caller may not set.
func (g *Gateway) checkACL(r route) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		if r.name == metrics.ActionCreateBucket && ctx.Get(ownershipHeader) == "" { // the library's default forbids ACLs
			ctx.Request().Header.Set(ownershipHeader, string(types.ObjectOwnershipBucketOwnerPreferred))
		}
		switch acl := requestHeader(ctx.RequestCtx(), aclHeader); acl {
		case "", "private", "bucket-owner-full-control", "bucket-owner-read": // all objects are the bucket owner's
			return nil
		case publicRead:
			if r.at == object {
				return g.authorizePublish(ctx, auth.PutObjectAclAction)
			}
			return nil
		default:
			return aclNotOffered(fmt.Sprintf("the ACL %q (x-amz-acl)", acl))
		}
	}
}

// authorizePublish checks that the caller may make the request's target public.
func (g *Gateway) authorizePublish(ctx fiber.Ctx, action auth.Action) error {
	if err := g.authorize(ctx, action, auth.PermissionWriteAcp); err != nil {
		return err
	}
	b, err := g.bucket(ctx.RequestCtx(), ctx.Params("bucket"))
	if err == nil && b.NoACLs {
		return aclNotOffered("public-read in a bucket that was created with BucketOwnerEnforced")
	}
	return err
}

// read is the target of a read request that an ACL may make public: an object, or the listing of a
// bucket.
type read struct {
	bucket, key string
	action      auth.Action
	public      bool           // the ACL was looked up, and is public-read
	object      *social.Object // the result of that lookup, until the request uses it
}

type readKey struct{}

// readOf returns the zero read for a request of any other kind.
func readOf(request context.Context) *read {
	if r, ok := request.Value(readKey{}).(*read); ok {
		return r
	}
	return &read{}
}

// recordRead records the read target of a route's requests.
func recordRead(r route) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		name, key := target(ctx)
		switch r.needs {
		case auth.GetObjectAction, auth.GetObjectAttributesAction, auth.ListBucketAction, auth.ListBucketVersionsAction, auth.ListBucketMultipartUploadsAction:
			ctx.Locals(readKey{}, &read{bucket: name, key: key, action: r.needs})
		default:
			if name, key, _, err := backend.ParseCopySource(copySource(ctx)); r.copies && err == nil && key != "" {
				ctx.Locals(readKey{}, &read{bucket: name, key: key, action: auth.GetObjectAction})
			}
		}
		return nil
	}
}

// readsPublic reports whether a request reads something public in the named bucket.
func (g *Gateway) readsPublic(request context.Context, name string, b social.Bucket) (bool, error) {
	r := readOf(request)
	switch {
	case r.bucket != name || b.NoACLs:
		return false, nil
	case r.key == "":
		return b.Public, nil
	case r.object == nil:
		ctx, cancel := g.begin()
		defer cancel()
		o, err := g.cfg.Objects.Get(ctx, b, r.key)
		if errors.Is(err, objects.ErrNoObject) {
			return false, nil
		}
		if err != nil {
			return false, g.s3Error(err, name, "")
		}
		r.object, r.public = &o, o.Public
	}
	return r.public, nil
}

// accessControlPolicy is an ACL in requests and replies. The library's type has no groups.
type accessControlPolicy struct {
	XMLName xml.Name `xml:"AccessControlPolicy"`
	XMLNS   string   `xml:"xmlns,attr"`
	Owner   struct{ ID string }
	Grants  []grant `xml:"AccessControlList>Grant"`
}

type grant struct {
	Grantee    grantee
	Permission auth.Permission
}

type grantee struct {
	XSI  string     `xml:"xmlns:xsi,attr"`
	Type types.Type `xml:"xsi:type,attr"`
	ID   string     `xml:",omitempty"`
	URI  string     `xml:",omitempty"`
}

// getACL answers GetBucketAcl and GetObjectAcl.
func (g *Gateway) getACL(action auth.Action) controllers.Controller {
	return func(ctx fiber.Ctx) (*controllers.Response, error) {
		if err := g.authorize(ctx, action, auth.PermissionReadAcp); err != nil {
			return reply(nil), err
		}
		name, key := target(ctx)
		b, err := g.bucket(ctx.RequestCtx(), name)
		public := b.Public
		if key != "" {
			var o social.Object
			_, o, err = g.object(ctx.RequestCtx(), name, key, ctx.Query("versionId"))
			public = o.Public
		}
		const xsi = "http://www.w3.org/2001/XMLSchema-instance"
		acl := accessControlPolicy{XMLNS: "http://s3.amazonaws.com/doc/2006-03-01/", Owner: struct{ ID string }{b.Owner}}
		if public {
			acl.Grants = []grant{{grantee{XSI: xsi, Type: types.TypeGroup, URI: allUsers}, auth.PermissionRead}}
		}
		acl.Grants = append(acl.Grants, grant{grantee{XSI: xsi, Type: types.TypeCanonicalUser, ID: b.Owner}, auth.PermissionFullControl})
		return reply(acl), err
	}
}

// putACL answers PutBucketAcl and PutObjectAcl.
func (g *Gateway) putACL(action auth.Action) controllers.Controller {
	return func(ctx fiber.Ctx) (*controllers.Response, error) {
		public, err := g.wantedACL(ctx)
		if err == nil && public {
			ctx.Request().Header.Set(aclHeader, publicRead) // for the conditions of policies
			err = g.authorizePublish(ctx, action)
		} else if err == nil {
			err = g.authorize(ctx, action, auth.PermissionWriteAcp)
		}
		if err != nil {
			return reply(nil), err
		}
		name, key := target(ctx)
		if key == "" {
			flag := schema.Flag(schema.FieldBucketPublic, public)
			return reply(nil), g.set(ctx.RequestCtx(), name, flag.ID, flag.Value)
		}
		return reply(nil), g.setObject(ctx.RequestCtx(), name, key, ctx.Query("versionId"), schema.Flag(schema.FieldObjectPublic, public))
	}
}

// wantedACL reads the ACL of a request: a canned one, or grants that are equivalent to one.
func (g *Gateway) wantedACL(ctx fiber.Ctx) (public bool, _ error) {
	if canned := ctx.Get(aclHeader) != ""; canned == (len(ctx.BodyRaw()) > 0) {
		return false, invalid("Send the ACL either in x-amz-acl or in the body.")
	} else if canned {
		return asksPublic(ctx.RequestCtx()), nil
	}
	var acl accessControlPolicy
	if xml.Unmarshal(ctx.BodyRaw(), &acl) != nil {
		return false, s3err.GetAPIError(s3err.ErrMalformedACL)
	}
	b, err := g.bucket(ctx.RequestCtx(), ctx.Params("bucket"))
	if err != nil {
		return false, err
	}
	for _, to := range acl.Grants {
		if to.Grantee.URI == allUsers && to.Permission == auth.PermissionRead {
			public = true
		} else if to.Grantee.ID != b.Owner {
			return false, aclNotOffered("ACL grants, other than READ to AllUsers")
		}
	}
	return public, nil
}

// IsPublic reports whether its ACL or its bucket's policy lets anyone read an object.
func (Front) IsPublic(b social.Bucket, o social.Object) bool {
	return o.Public || b.Policy != nil && auth.VerifyPublicBucketPolicy(b.Policy, b.Name, o.Key, nil, nil, auth.GetObjectAction) == nil
}
