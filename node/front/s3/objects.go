package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/objects"
	"grapevine/services/platform/files"
	"grapevine/services/social"
	"grapevine/store"
)

// maxObject bounds the bytes of one request; larger objects arrive in parts.
const maxObject = 5 << 30

// maxDeleted bounds the keys that one request deletes.
const maxDeleted = 1000

// object returns an object and its bucket.
func (g *Gateway) object(request context.Context, name, key, version string) (social.Bucket, social.Object, error) {
	b, err := g.bucket(request, name)
	if err != nil {
		return b, social.Object{}, err
	}
	if version != "" && version != noVersion {
		return b, social.Object{}, s3err.GetNoSuchVersionErr(key, version)
	}
	ctx, cancel := g.begin()
	defer cancel()
	o, err := g.cfg.Objects.Get(ctx, b, key)
	return b, o, g.answer(err, name, "")
}

// condition returns what has to hold of the present object for another to be put in its place.
func condition(match, noneMatch *string) objects.Condition {
	if match == nil && noneMatch == nil {
		return nil
	}
	return func(present *social.Object) error {
		etag := ""
		if present != nil {
			etag = present.ETag
		}
		return backend.EvaluateObjectPutPreconditions(etag, match, noneMatch, present != nil)
	}
}

// The headers that readers of an object get as its writer set them.
const (
	contentType        = "Content-Type"
	contentEncoding    = "Content-Encoding"
	contentDisposition = "Content-Disposition"
	contentLanguage    = "Content-Language"
	cacheControl       = "Cache-Control"
	expires            = "Expires"
	redirect           = "X-Amz-Website-Redirect-Location"
)

// headers returns those that are set.
func headers(of map[string]*string) map[string]string {
	set := map[string]string{}
	for name, v := range of {
		text := value(v)
		if name == contentEncoding { // aws-chunked was how the request came, and readers could not decode it
			codings := slices.DeleteFunc(strings.Split(text, ","), func(c string) bool { return strings.TrimSpace(c) == "aws-chunked" })
			text = strings.TrimSpace(strings.Join(codings, ","))
		}
		if text != "" {
			set[name] = text
		}
	}
	return set
}

func header(o social.Object, name string) *string {
	if v, ok := o.Headers[name]; ok {
		return &v
	}
	return nil
}

// PutObject implements backend.Backend.
func (g *Gateway) PutObject(request context.Context, in s3response.PutObjectInput) (s3response.PutObjectOutput, error) {
	var out s3response.PutObjectOutput
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, err
	}
	o := social.Object{Key: *in.Key, Metadata: in.Metadata, Headers: headers(map[string]*string{
		contentType: in.ContentType, contentEncoding: in.ContentEncoding, contentDisposition: in.ContentDisposition,
		contentLanguage: in.ContentLanguage, cacheControl: in.CacheControl, expires: in.Expires, redirect: in.WebsiteRedirectLocation,
	})}
	if o.Tags, err = backend.ParseObjectTags(value(in.Tagging)); err != nil {
		return out, err
	}
	body, sum, err := summed(in.Body, &in, string(in.ChecksumAlgorithm))
	if err != nil {
		return out, err
	}
	o, err = g.cfg.Objects.Put(store.WithRequest(g.ctx, &store.Request{}), b, o, body, maxObject, sum, condition(in.IfMatch, in.IfNoneMatch))
	if err != nil {
		return out, g.answer(err, *in.Bucket, "")
	}
	out.ETag, out.Size = *quoted(o.ETag), &o.Size
	show(&out, o.Checksum)
	return out, nil
}

// HeadObject implements backend.Backend.
func (g *Gateway) HeadObject(request context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	got, err := g.describe(request, &s3.GetObjectInput{
		Bucket: in.Bucket, Key: in.Key, VersionId: in.VersionId, Range: in.Range, PartNumber: in.PartNumber, ChecksumMode: in.ChecksumMode,
		IfMatch: in.IfMatch, IfNoneMatch: in.IfNoneMatch, IfModifiedSince: in.IfModifiedSince, IfUnmodifiedSince: in.IfUnmodifiedSince,
	})
	if err != nil {
		return nil, err
	}
	out := &s3.HeadObjectOutput{
		AcceptRanges: got.AcceptRanges, ContentRange: got.ContentRange, ContentLength: got.ContentLength, ETag: got.ETag, LastModified: got.LastModified,
		ContentType: got.ContentType, ContentEncoding: got.ContentEncoding, ContentDisposition: got.ContentDisposition, ContentLanguage: got.ContentLanguage,
		CacheControl: got.CacheControl, ExpiresString: got.ExpiresString, WebsiteRedirectLocation: got.WebsiteRedirectLocation,
		Metadata: got.Metadata, PartsCount: got.PartsCount, TagCount: got.TagCount, StorageClass: got.StorageClass,
	}
	show(out, got.sum)
	return out, nil
}

// GetObject implements backend.Backend.
func (g *Gateway) GetObject(request context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	for {
		got, err := g.describe(request, in)
		if err != nil {
			return nil, err
		}
		show(&got.GetObjectOutput, got.sum)
		r, err := g.cfg.Objects.Open(store.WithRequest(g.ctx, &store.Request{}), got.object)
		if errors.Is(err, objects.ErrNoObject) && g.replaced(request, in, got.object) {
			continue
		}
		if err != nil {
			return nil, g.answer(err, *in.Bucket, "")
		}
		if _, err := r.Seek(got.from, io.SeekStart); err != nil {
			return nil, errors.Join(err, r.Close())
		}
		got.Body = payload{io.LimitReader(r, *got.ContentLength), r, *got.ContentLength}
		return &got.GetObjectOutput, nil
	}
}

// replaced reports whether there is another object by now.
func (g *Gateway) replaced(request context.Context, in *s3.GetObjectInput, o social.Object) bool {
	_, now, err := g.object(request, *in.Bucket, *in.Key, "")
	return err == nil && now.File != o.File
}

// payload is the body of a reply.
type payload struct {
	io.Reader
	file   *files.Reader
	length int64
}

// WriteTo implements io.WriterTo, which the HTTP server prefers: writes are fewer and larger. What w
// would read from files goes through its small buffer.
func (p payload) WriteTo(w io.Writer) (int64, error) {
	return p.file.Send(struct{ io.Writer }{w}, p.length)
}

func (p payload) Close() error { return p.file.Close() }

// described is an object, or a range of it, before its content is opened.
type described struct {
	s3.GetObjectOutput
	object social.Object
	from   int64
	sum    social.Checksum
}

func (g *Gateway) describe(request context.Context, in *s3.GetObjectInput) (described, error) {
	_, o, err := g.object(request, *in.Bucket, *in.Key, value(in.VersionId))
	if err != nil {
		return described{}, err
	}
	err = backend.EvaluatePreconditions(o.ETag, o.Modified.Truncate(time.Second), backend.PreConditions{
		IfMatch: unquoted(in.IfMatch), IfNoneMatch: unquoted(in.IfNoneMatch), IfModSince: in.IfModifiedSince, IfUnmodeSince: in.IfUnmodifiedSince,
	})
	if err != nil {
		if r, ok := request.(*fasthttp.RequestCtx); ok {
			r.Response.Header.Set("ETag", *quoted(o.ETag)) // caches need it in a 304
		}
		return described{}, err
	}
	from, length, part, err := extent(o, in)
	if err != nil {
		return described{}, err
	}
	unit := "bytes"
	d := described{object: o, from: from, GetObjectOutput: s3.GetObjectOutput{
		AcceptRanges: &unit, ContentLength: &length, ETag: quoted(o.ETag), LastModified: &o.Modified, Metadata: o.Metadata,
		ContentType: header(o, contentType), ContentEncoding: header(o, contentEncoding), ContentDisposition: header(o, contentDisposition),
		ContentLanguage: header(o, contentLanguage), CacheControl: header(o, cacheControl), ExpiresString: header(o, expires),
		WebsiteRedirectLocation: header(o, redirect), StorageClass: types.StorageClassStandard,
	}}
	if n := int32(len(o.Tags)); n > 0 {
		d.TagCount = &n
	}
	if n := int32(len(o.Parts)); n > 0 && in.PartNumber != nil {
		d.PartsCount = &n
	}
	if part {
		text := fmt.Sprintf("bytes %d-%d/%d", from, from+length-1, o.Size)
		d.ContentRange = &text
	} else if in.ChecksumMode == types.ChecksumModeEnabled {
		d.sum = o.Checksum
	}
	return d, nil
}

// extent returns which bytes of an object a request is for, and whether it is for a part.
func extent(o social.Object, in *s3.GetObjectInput) (from, length int64, part bool, err error) {
	if in.PartNumber == nil {
		return backend.ParseObjectRange(o.Size, value(in.Range))
	}
	number := int(*in.PartNumber)
	if number > max(1, len(o.Parts)) {
		return 0, 0, false, s3err.GetInvalidPartNumberRangeErr(int32(max(1, len(o.Parts))), *in.PartNumber)
	}
	if len(o.Parts) == 0 {
		return 0, o.Size, o.Size > 0, nil
	}
	for _, size := range o.Parts[:number-1] {
		from += size
	}
	return from, o.Parts[number-1], true, nil
}

func unquoted(etag *string) *string { return backend.TrimEtag(etag) }

// CopyObject implements backend.Backend.
func (g *Gateway) CopyObject(request context.Context, in s3response.CopyObjectInput) (s3response.CopyObjectOutput, error) {
	var out s3response.CopyObjectOutput
	source, key, version, err := backend.ParseCopySource(*in.CopySource)
	if err != nil {
		return out, err
	}
	from, original, err := g.object(request, source, key, version)
	if err != nil {
		return out, err
	}
	err = backend.EvaluatePreconditions(original.ETag, original.Modified.Truncate(time.Second), backend.PreConditions{
		IfMatch: unquoted(in.CopySourceIfMatch), IfNoneMatch: unquoted(in.CopySourceIfNoneMatch),
		IfModSince: in.CopySourceIfModifiedSince, IfUnmodeSince: in.CopySourceIfUnmodifiedSince,
	})
	if errors.Is(err, s3err.GetAPIError(s3err.ErrNotModified)) {
		err = s3err.GetPreconditionFailedErr(s3err.ConditionIfNoneMatch)
	}
	if err != nil {
		return out, err
	}
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, err
	}
	o := social.Object{Key: *in.Key, Headers: original.Headers, Metadata: original.Metadata, Tags: original.Tags}
	if in.MetadataDirective == types.MetadataDirectiveReplace {
		o.Metadata, o.Headers = in.Metadata, headers(map[string]*string{
			contentType: in.ContentType, contentEncoding: in.ContentEncoding, contentDisposition: in.ContentDisposition,
			contentLanguage: in.ContentLanguage, cacheControl: in.CacheControl, expires: in.Expires, redirect: in.WebsiteRedirectLocation,
		})
	} else if from.Owner == b.Owner && from.Name == b.Name && key == *in.Key {
		return out, s3err.GetAPIError(s3err.ErrInvalidCopyDest)
	}
	if in.TaggingDirective == types.TaggingDirectiveReplace {
		if o.Tags, err = backend.ParseObjectTags(value(in.Tagging)); err != nil {
			return out, err
		}
	}
	o, err = g.cfg.Objects.Copy(store.WithRequest(g.ctx, &store.Request{}), original, b, o, nil)
	if err != nil {
		return out, g.answer(err, *in.Bucket, "")
	}
	out.CopyObjectResult = &s3response.CopyObjectResult{ETag: quoted(o.ETag), LastModified: &o.Modified}
	show(out.CopyObjectResult, o.Checksum)
	return out, nil
}

// DeleteObject implements backend.Backend.
func (g *Gateway) DeleteObject(request context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	out, err := g.DeleteObjects(request, &s3.DeleteObjectsInput{
		Bucket: in.Bucket, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: in.Key, VersionId: in.VersionId}}},
	})
	if err == nil && len(out.Error) > 0 {
		err = s3err.GetNoSuchVersionErr(*in.Key, value(in.VersionId))
	}
	return &s3.DeleteObjectOutput{}, err
}

// DeleteObjects implements backend.Backend.
func (g *Gateway) DeleteObjects(request context.Context, in *s3.DeleteObjectsInput) (s3response.DeleteResult, error) {
	var out s3response.DeleteResult
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, err
	}
	if len(in.Delete.Objects) > maxDeleted {
		return out, s3err.GetAPIError(s3err.ErrMalformedXML) // as S3 says it
	}
	var gone []string
	for _, o := range in.Delete.Objects {
		if version := value(o.VersionId); version != "" && version != noVersion {
			code, text := "NoSuchVersion", "The specified version does not exist."
			out.Error = append(out.Error, types.Error{Key: o.Key, VersionId: o.VersionId, Code: &code, Message: &text})
			continue
		}
		gone = append(gone, value(o.Key))
		out.Deleted = append(out.Deleted, types.DeletedObject{Key: o.Key, VersionId: o.VersionId})
	}
	ctx, cancel := g.begin()
	defer cancel()
	return out, g.answer(g.cfg.Objects.Delete(ctx, b, gone...), *in.Bucket, "")
}

// GetObjectTagging implements backend.Backend.
func (g *Gateway) GetObjectTagging(request context.Context, name, key, version string) (map[string]string, error) {
	_, o, err := g.object(request, name, key, version)
	if o.Tags == nil {
		o.Tags = map[string]string{}
	}
	return o.Tags, err
}

// PutObjectTagging implements backend.Backend.
func (g *Gateway) PutObjectTagging(request context.Context, name, key, version string, tags map[string]string) error {
	b, _, err := g.object(request, name, key, version)
	if err != nil {
		return err
	}
	ctx, cancel := g.begin()
	defer cancel()
	return g.answer(g.cfg.Objects.SetTags(ctx, b, key, tags), name, "")
}

// DeleteObjectTagging implements backend.Backend.
func (g *Gateway) DeleteObjectTagging(request context.Context, name, key, version string) error {
	return g.PutObjectTagging(request, name, key, version, nil)
}

// GetObjectAttributes implements backend.Backend.
func (g *Gateway) GetObjectAttributes(request context.Context, in *s3.GetObjectAttributesInput) (s3response.GetObjectAttributesResponse, error) {
	_, o, err := g.object(request, *in.Bucket, *in.Key, value(in.VersionId))
	if err != nil {
		return s3response.GetObjectAttributesResponse{}, err
	}
	out := s3response.GetObjectAttributesResponse{ETag: &o.ETag, ObjectSize: &o.Size, StorageClass: types.StorageClassStandard, LastModified: &o.Modified}
	if o.Checksum.Value != "" {
		out.Checksum = &types.Checksum{}
		show(out.Checksum, o.Checksum)
	}
	return out, nil
}
