package s3

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxObject is the maximum size of one request in bytes; larger objects are uploaded in parts.
const maxObject = 5 << 30

// object returns an object and its bucket.
func (g *Gateway) object(request context.Context, name, key, version string) (social.Bucket, social.Object, error) {
	b, err := g.bucket(request, name)
	if err == nil {
		err = onlyVersion(key, version)
	}
	if err != nil {
		return b, social.Object{}, err
	}
	read := readOf(request)
	if o := read.object; o != nil {
		read.object = nil
		return b, *o, nil
	}
	ctx, cancel := g.begin()
	defer cancel()
	o, err := g.cfg.Objects.Get(ctx, b, key)
	if err == nil && read.public && !o.Public { // the public object was replaced meanwhile
		return b, social.Object{}, s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	return b, o, g.s3Error(err, name, "")
}

// onlyVersion rejects every version except the single one that each object has.
func onlyVersion(key, version string) error {
	if version != "" && version != noVersion {
		return s3err.GetNoSuchVersionErr(key, version)
	}
	return nil
}

// The headers that are stored with an object and returned to its readers.
const (
	contentType        = "Content-Type"
	contentEncoding    = "Content-Encoding"
	contentDisposition = "Content-Disposition"
	contentLanguage    = "Content-Language"
	cacheControl       = "Cache-Control"
	expires            = "Expires"
	redirect           = "X-Amz-Website-Redirect-Location"
)

// headers returns the headers that are set.
func headers(of map[string]*string) map[string]string {
	set := map[string]string{}
	for name, v := range of {
		text := value(v)
		if name == contentEncoding { // aws-chunked applies only to the upload, and readers could not decode it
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
	may, err := writeCondition(request)
	if err != nil {
		return out, err
	}
	o := social.Object{Key: *in.Key, Public: asksPublic(request), Metadata: in.Metadata, Headers: headers(map[string]*string{
		contentType: in.ContentType, contentEncoding: in.ContentEncoding, contentDisposition: in.ContentDisposition,
		contentLanguage: in.ContentLanguage, cacheControl: in.CacheControl, expires: in.Expires, redirect: in.WebsiteRedirectLocation,
	})}
	if o.Tags, err = backend.ParseObjectTags(value(in.Tagging)); err != nil {
		return out, err
	}
	body, sum, err := checksumReader(in.Body, &in, string(in.ChecksumAlgorithm))
	if err != nil {
		return out, err
	}
	o, err = g.cfg.Objects.Put(g.writing(request), b, o, body, maxObject, sum, may)
	if err != nil {
		return out, g.s3Error(err, *in.Bucket, "")
	}
	out.ETag, out.Size = *quoted(o.ETag), &o.Size
	setChecksum(&out, o.Checksum)
	return out, nil
}

// HeadObject implements backend.Backend.
func (g *Gateway) HeadObject(request context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	got, err := g.describe(request, &s3.GetObjectInput{
		Bucket: in.Bucket, Key: in.Key, VersionId: in.VersionId, Range: in.Range, PartNumber: in.PartNumber, ChecksumMode: in.ChecksumMode,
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
	setChecksum(out, got.sum)
	return out, nil
}

// GetObject implements backend.Backend.
func (g *Gateway) GetObject(request context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	for {
		got, err := g.describe(request, in)
		if err != nil {
			return nil, err
		}
		setChecksum(&got.GetObjectOutput, got.sum)
		r, err := g.cfg.Objects.Open(store.WithRequest(g.ctx, &store.Request{}), got.object)
		if errors.Is(err, objects.ErrNoObject) && g.replaced(request, in, got.object) {
			continue
		}
		if err != nil {
			return nil, g.s3Error(err, *in.Bucket, "")
		}
		if _, err = r.Seek(got.from, io.SeekStart); err == nil {
			err = r.Preload()
		}
		if err != nil {
			_ = r.Close() // it only frees memory
			if errors.Is(err, store.ErrNotFound) && g.replaced(request, in, got.object) {
				continue
			}
			return nil, g.s3Error(err, *in.Bucket, "")
		}
		got.Body = payload{io.LimitReader(r, *got.ContentLength), r, *got.ContentLength}
		return &got.GetObjectOutput, nil
	}
}

// replaced reports whether the object has been replaced meanwhile.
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

// WriteTo implements io.WriterTo, which the HTTP server prefers: writes are fewer and larger. It
// hides the ReadFrom method of w, which would copy files through a small buffer.
func (p payload) WriteTo(w io.Writer) (int64, error) {
	return p.file.Send(struct{ io.Writer }{w}, p.length)
}

func (p payload) Close() error { return p.file.Close() }

// objectInfo describes an object, or a range of it, before its content is opened.
type objectInfo struct {
	s3.GetObjectOutput
	object social.Object
	from   int64
	sum    social.Checksum
}

func (g *Gateway) describe(request context.Context, in *s3.GetObjectInput) (objectInfo, error) {
	_, o, err := g.object(request, *in.Bucket, *in.Key, value(in.VersionId))
	if err != nil {
		return objectInfo{}, err
	}
	if err := checkRead(request, o); err != nil {
		return objectInfo{}, err
	}
	if !rangeHolds(request, o) {
		in.Range = nil
	}
	from, length, part, err := extent(o, in)
	if err != nil {
		return objectInfo{}, err
	}
	unit := "bytes"
	d := objectInfo{object: o, from: from, GetObjectOutput: s3.GetObjectOutput{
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

// extent returns the requested byte range of an object, and whether only a part is requested.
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
	return g.setObject(request, name, key, version, store.FieldValue{ID: schema.FieldObjectTags, Value: schema.EncodeTags(tags)})
}

// setObject changes a field of an object's row.
func (g *Gateway) setObject(request context.Context, name, key, version string, field store.FieldValue) error {
	b, _, err := g.object(request, name, key, version)
	if err != nil {
		return err
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.SetObject(ctx, b, key, field), name, "")
}

// DeleteObjectTagging implements backend.Backend.
func (g *Gateway) DeleteObjectTagging(request context.Context, name, key, version string) error {
	return g.PutObjectTagging(request, name, key, version, nil)
}

// GetObjectAttributes implements backend.Backend.
func (g *Gateway) GetObjectAttributes(request context.Context, in *s3.GetObjectAttributesInput) (s3response.GetObjectAttributesResponse, error) {
	_, o, err := g.object(request, *in.Bucket, *in.Key, value(in.VersionId))
	if err == nil {
		err = checkRead(request, o)
	}
	if err != nil {
		return s3response.GetObjectAttributesResponse{}, err
	}
	out := s3response.GetObjectAttributesResponse{ETag: &o.ETag, ObjectSize: &o.Size, StorageClass: types.StorageClassStandard, LastModified: &o.Modified}
	if o.Checksum.Value != "" {
		out.Checksum = &types.Checksum{}
		setChecksum(out.Checksum, o.Checksum)
	}
	if len(o.Parts) == 0 {
		return out, nil
	}
	after, err := strconv.Atoi(cmp.Or(value(in.PartNumberMarker), "0"))
	if err != nil || after < 0 || in.MaxParts == nil {
		return out, invalid("x-amz-part-number-marker and x-amz-max-parts must be non-negative numbers.")
	}
	page := &s3response.ObjectParts{PartNumberMarker: after, MaxParts: int(*in.MaxParts)}
	for i := after; i < len(o.Parts) && len(page.Parts) < page.MaxParts; i++ {
		part := types.ObjectPart{PartNumber: new(int32(i + 1)), Size: &o.Parts[i]}
		if i < len(o.PartSums) {
			setChecksum(&part, social.Checksum{Algorithm: o.Checksum.Algorithm, Value: o.PartSums[i]})
		}
		page.Parts, page.NextPartNumberMarker = append(page.Parts, part), i+1
	}
	page.IsTruncated, out.ObjectParts = after+len(page.Parts) < len(o.Parts), page
	request.(*fasthttp.RequestCtx).SetUserValue(partsCount{}, len(o.Parts))
	return out, nil
}

// partsCount is the key under which a request keeps the number of its object's parts.
type partsCount struct{}

// withPartsCount adds the number of parts to the library's reply to GetObjectAttributes, and the members
// that it omits if they are 0 or false.
func withPartsCount(attributes controllers.Controller) controllers.Controller {
	type parts struct {
		PartNumberMarker, NextPartNumberMarker, MaxParts int
		IsTruncated                                      bool
		Part                                             []types.ObjectPart
		PartsCount                                       any
	}
	type counted struct {
		XMLName xml.Name `xml:"GetObjectAttributesResponse"`
		s3response.GetObjectAttributesResponse
		ObjectParts parts
	}
	return func(ctx fiber.Ctx) (*controllers.Response, error) {
		r, err := attributes(ctx)
		if out, ok := r.Data.(s3response.GetObjectAttributesResponse); ok && out.ObjectParts != nil {
			p := out.ObjectParts
			count := ctx.Locals(partsCount{})
			whole := parts{p.PartNumberMarker, p.NextPartNumberMarker, p.MaxParts, p.IsTruncated, p.Parts, count}
			r.Data = counted{GetObjectAttributesResponse: out, ObjectParts: whole}
		}
		return r, err
	}
}
