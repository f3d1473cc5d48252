package s3

import (
	"context"
	"encoding/xml"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ListBuckets implements backend.Backend.
func (g *Gateway) ListBuckets(_ context.Context, in s3response.ListBucketsInput) (s3response.ListAllMyBucketsResult, error) {
	out := s3response.ListAllMyBucketsResult{Owner: s3response.CanonicalUser{ID: in.Owner}, Prefix: in.Prefix}
	ctx, cancel := g.begin()
	defer cancel()
	all, err := g.cfg.Objects.Buckets(ctx, in.Owner)
	if err != nil {
		return out, g.s3Error(err, "", "")
	}
	slices.SortFunc(all, func(a, b social.Bucket) int { return strings.Compare(a.Name, b.Name) })
	for _, b := range all {
		if !strings.HasPrefix(b.Name, in.Prefix) || b.Name <= in.ContinuationToken {
			continue
		}
		if in.MaxBuckets > 0 && len(out.Buckets.Bucket) == int(in.MaxBuckets) {
			out.ContinuationToken = out.Buckets.Bucket[len(out.Buckets.Bucket)-1].Name
			break
		}
		out.Buckets.Bucket = append(out.Buckets.Bucket, s3response.ListAllMyBucketsEntry{Name: b.Name, CreationDate: b.CreatedAt})
	}
	return out, nil
}

// CreateBucket implements backend.Backend.
func (g *Gateway) CreateBucket(request context.Context, in *s3.CreateBucketInput, _ []byte) error {
	account, ok := request.Value(string(utils.ContextKeyBucketOwner)).(auth.Account)
	if !ok || account.Access == "" {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	if owner := requestHeader(request, "x-amz-expected-bucket-owner"); owner != "" && owner != account.Access {
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	if !utils.IsValidBucketName(*in.Bucket) || len(*in.Bucket) > social.MaxBucketName {
		return s3err.GetBucketErr(s3err.ErrInvalidBucketName, *in.Bucket)
	}
	fields := []store.FieldValue{
		schema.Flag(schema.FieldBucketPublic, asksPublic(request)),
		schema.Flag(schema.FieldBucketNoACLs, in.ObjectOwnership == types.ObjectOwnershipBucketOwnerEnforced),
	}
	if in.CreateBucketConfiguration != nil && len(in.CreateBucketConfiguration.Tags) > 0 {
		tags, err := backend.ParseCreateBucketTags(in.CreateBucketConfiguration.Tags)
		if err != nil {
			return err
		}
		fields = append(fields, store.FieldValue{ID: schema.FieldBucketTags, Value: schema.EncodeTags(tags)})
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.CreateBucket(ctx, account.Access, *in.Bucket, fields), *in.Bucket, "")
}

// HeadBucket implements backend.Backend.
func (g *Gateway) HeadBucket(request context.Context, in *s3.HeadBucketInput) (*s3.HeadBucketOutput, error) {
	_, err := g.bucket(request, *in.Bucket)
	return &s3.HeadBucketOutput{}, err
}

// DeleteBucket implements backend.Backend.
func (g *Gateway) DeleteBucket(request context.Context, name string) error {
	b, err := g.bucket(request, name)
	if err != nil {
		return err
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.DeleteBucket(ctx, b), name, "")
}

// set changes a field of a bucket; an empty value removes it.
func (g *Gateway) set(request context.Context, name string, field uint8, value []byte) error {
	b, err := g.bucket(request, name)
	if err != nil {
		return err
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.SetBucket(ctx, b, field, value), name, "")
}

// GetBucketCors implements backend.Backend.
func (g *Gateway) GetBucketCors(request context.Context, name string) ([]byte, error) {
	b, err := g.bucket(request, name)
	if err == nil && b.CORS == nil {
		err = s3err.GetAPIError(s3err.ErrNoSuchCORSConfiguration)
	}
	return b.CORS, err
}

// putCORS answers PutBucketCors. The library's handler refuses wildcards in headers that browsers accept.
func (g *Gateway) putCORS(ctx fiber.Ctx) (*controllers.Response, error) {
	if err := g.authorize(ctx, auth.PutBucketCorsAction, auth.PermissionWrite); err != nil {
		return reply(nil), err
	}
	var cors auth.CORSConfiguration
	if xml.Unmarshal(ctx.BodyRaw(), &cors) != nil {
		return reply(nil), s3err.GetAPIError(s3err.ErrMalformedXML)
	}
	for _, rule := range cors.Rules {
		for _, headers := range [][]auth.CORSHeader{rule.AllowedHeaders, rule.ExposeHeaders} {
			for i, header := range headers {
				headers[i] = auth.CORSHeader(strings.ReplaceAll(header.String(), "*", "x"))
			}
		}
	}
	if err := cors.Validate(); err != nil {
		return reply(nil), err
	}
	return reply(nil), g.set(ctx.RequestCtx(), ctx.Params("bucket"), schema.FieldBucketCORS, ctx.BodyRaw())
}

// DeleteBucketCors implements backend.Backend.
func (g *Gateway) DeleteBucketCors(request context.Context, name string) error {
	return g.set(request, name, schema.FieldBucketCORS, nil)
}

// GetBucketTagging implements backend.Backend.
func (g *Gateway) GetBucketTagging(request context.Context, name string) (map[string]string, error) {
	b, err := g.bucket(request, name)
	if err != nil {
		return nil, err
	}
	if b.Tags == nil {
		return nil, s3err.GetBucketErr(s3err.ErrBucketTaggingNotFound, name)
	}
	return b.Tags, nil
}

// PutBucketTagging implements backend.Backend.
func (g *Gateway) PutBucketTagging(request context.Context, name string, tags map[string]string) error {
	return g.set(request, name, schema.FieldBucketTags, schema.EncodeTags(tags))
}

// DeleteBucketTagging implements backend.Backend.
func (g *Gateway) DeleteBucketTagging(request context.Context, name string) error {
	return g.set(request, name, schema.FieldBucketTags, nil)
}

// GetBucketVersioning implements backend.Backend: there are no versions.
func (g *Gateway) GetBucketVersioning(request context.Context, name string) (s3response.GetBucketVersioningOutput, error) {
	_, err := g.bucket(request, name)
	return s3response.GetBucketVersioningOutput{}, err
}

// GetObjectLockConfiguration implements backend.Backend: there are no locks.
func (g *Gateway) GetObjectLockConfiguration(context.Context, string) ([]byte, error) {
	return nil, s3err.GetAPIError(s3err.ErrObjectLockConfigurationNotFound)
}

// page is a listing in a form that suits all three of S3's list operations.
type page struct {
	owner    string
	objects  []social.Object
	prefixes []types.CommonPrefix
	next     string
}

// omitEmpty returns an element that a listing leaves out if it is empty.
func omitEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func (g *Gateway) list(request context.Context, name string, cut objects.Query) (page, error) {
	b, err := g.bucket(request, name)
	if err != nil {
		return page{}, err
	}
	p := page{owner: b.Owner}
	for name, text := range map[string]string{"prefix": cut.Prefix, "delimiter": cut.Delimiter, "marker, start-after or continuation-token": cut.After} {
		if !utf8.ValidString(text) {
			return p, invalid("The %s must be UTF-8, as keys are.", name)
		}
	}
	if cut.Limit == 0 {
		return p, nil
	}
	ctx, cancel := g.begin()
	defer cancel()
	listing, err := g.cfg.Objects.List(ctx, b, cut)
	if err != nil {
		return p, g.s3Error(err, name, "")
	}
	p.objects, p.next = listing.Objects, listing.Next
	for _, prefix := range listing.Prefixes {
		p.prefixes = append(p.prefixes, types.CommonPrefix{Prefix: &prefix})
	}
	return p, nil
}

func (p page) contents(owner bool) []s3response.Object {
	out := make([]s3response.Object, len(p.objects))
	for i, o := range p.objects {
		out[i] = s3response.Object{
			Key: &o.Key, Size: &o.Size, ETag: quoted(o.ETag), LastModified: &o.Modified,
			StorageClass: types.ObjectStorageClassStandard,
		}
		if o.Checksum.Value != "" {
			out[i].ChecksumAlgorithm = []types.ChecksumAlgorithm{types.ChecksumAlgorithm(o.Checksum.Algorithm)}
			out[i].ChecksumType = types.ChecksumType(o.Checksum.Type)
		}
		if owner {
			out[i].Owner = &types.Owner{ID: &p.owner, DisplayName: &p.owner}
		}
	}
	return out
}

// ListObjects implements backend.Backend.
func (g *Gateway) ListObjects(request context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	cut := objects.Query{Prefix: value(in.Prefix), Delimiter: value(in.Delimiter), After: value(in.Marker), Limit: int(value(in.MaxKeys))}
	p, err := g.list(request, *in.Bucket, cut)
	more := p.next != ""
	return s3response.ListObjectsResult{
		Name: in.Bucket, Prefix: &cut.Prefix, Delimiter: omitEmpty(cut.Delimiter), Marker: &cut.After, MaxKeys: in.MaxKeys,
		IsTruncated: &more, NextMarker: omitEmpty(p.next),
		Contents: p.contents(true), CommonPrefixes: p.prefixes,
	}, err
}

// ListObjectsV2 implements backend.Backend.
func (g *Gateway) ListObjectsV2(request context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	cut := objects.Query{Prefix: value(in.Prefix), Delimiter: value(in.Delimiter), After: value(in.StartAfter), Limit: int(value(in.MaxKeys))}
	if token := value(in.ContinuationToken); token != "" {
		after, err := url.PathUnescape(token)
		if err != nil {
			return s3response.ListObjectsV2Result{}, s3err.GetAPIError(s3err.ErrInvalidRequest)
		}
		cut.After = after
	}
	p, err := g.list(request, *in.Bucket, cut)
	more, count := p.next != "", int32(len(p.objects)+len(p.prefixes))
	out := s3response.ListObjectsV2Result{
		Name: in.Bucket, Prefix: &cut.Prefix, Delimiter: omitEmpty(cut.Delimiter),
		StartAfter: omitEmpty(value(in.StartAfter)), MaxKeys: in.MaxKeys, KeyCount: &count,
		IsTruncated: &more, ContinuationToken: in.ContinuationToken,
		Contents: p.contents(value(in.FetchOwner)), CommonPrefixes: p.prefixes,
	}
	if more {
		next := url.PathEscape(p.next)
		out.NextContinuationToken = &next
	}
	return out, err
}

// noVersion is the version of every object.
const noVersion = "null"

// ListObjectVersions implements backend.Backend: each object has one version.
func (g *Gateway) ListObjectVersions(request context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	cut := objects.Query{Prefix: value(in.Prefix), Delimiter: value(in.Delimiter), After: value(in.KeyMarker), Limit: int(value(in.MaxKeys))}
	p, err := g.list(request, *in.Bucket, cut)
	more, version, latest := p.next != "", noVersion, true
	out := s3response.ListVersionsResult{
		Name: in.Bucket, Prefix: &cut.Prefix, Delimiter: omitEmpty(cut.Delimiter),
		KeyMarker: &cut.After, VersionIdMarker: in.VersionIdMarker, MaxKeys: in.MaxKeys,
		IsTruncated: &more, CommonPrefixes: p.prefixes,
	}
	if more {
		out.NextKeyMarker, out.NextVersionIdMarker = omitEmpty(p.next), &version
	}
	for _, o := range p.contents(true) {
		out.Versions = append(out.Versions, s3response.ObjectVersion{
			Key: o.Key, VersionId: &version, IsLatest: &latest, Size: o.Size, ETag: o.ETag, LastModified: o.LastModified, Owner: o.Owner,
			StorageClass: types.ObjectVersionStorageClassStandard, ChecksumAlgorithm: o.ChecksumAlgorithm, ChecksumType: o.ChecksumType,
		})
	}
	return out, err
}

// value returns what p points to, and the zero value for nil.
func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func quoted(etag string) *string {
	etag = `"` + etag + `"`
	return &etag
}
