package s3

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/integrations/objects"
	"grapevine/services/social"
	"grapevine/store"
)

// upload returns a multipart upload and its bucket.
func (g *Gateway) upload(request context.Context, name, key, id string) (social.Bucket, social.Upload, error) {
	b, err := g.bucket(request, name)
	if err != nil {
		return b, social.Upload{}, err
	}
	ctx, cancel := g.begin()
	defer cancel()
	u, err := g.cfg.Objects.Upload(ctx, b, key, id)
	return b, u, g.s3Error(err, name, id)
}

// CreateMultipartUpload implements backend.Backend.
func (g *Gateway) CreateMultipartUpload(request context.Context, in s3response.CreateMultipartUploadInput) (s3response.InitiateMultipartUploadResult, error) {
	out := s3response.InitiateMultipartUploadResult{Bucket: *in.Bucket, Key: *in.Key}
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, err
	}
	o := social.Object{
		Key: *in.Key, Public: asksPublic(request), Metadata: in.Metadata, Checksum: social.Checksum{Algorithm: string(in.ChecksumAlgorithm), Type: string(in.ChecksumType)},
		Headers: headers(map[string]*string{
			contentType: in.ContentType, contentEncoding: in.ContentEncoding, contentDisposition: in.ContentDisposition,
			contentLanguage: in.ContentLanguage, cacheControl: in.CacheControl, expires: in.Expires, redirect: in.WebsiteRedirectLocation,
		}),
	}
	if o.Tags, err = backend.ParseObjectTags(value(in.Tagging)); err != nil {
		return out, err
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	out.UploadId, err = g.cfg.Objects.Begin(ctx, b, o)
	return out, g.s3Error(err, *in.Bucket, "")
}

// UploadPart implements backend.Backend.
func (g *Gateway) UploadPart(request context.Context, in *s3.UploadPartInput) (*s3.UploadPartOutput, error) {
	p, err := g.putPart(request, *in.Bucket, *in.Key, *in.UploadId, int(value(in.PartNumber)), in.Body, in)
	if err != nil {
		return nil, err
	}
	out := &s3.UploadPartOutput{ETag: quoted(p.ETag)}
	setChecksum(out, p.Checksum)
	return out, nil
}

func (g *Gateway) putPart(request context.Context, name, key, id string, number int, r io.Reader, in any) (social.Part, error) {
	b, u, err := g.upload(request, name, key, id)
	if err != nil {
		return social.Part{}, err
	}
	if number < 1 || number > objects.MaxParts {
		return social.Part{}, s3err.GetInvalidArgumentErr(s3err.InvalidArgPartNumber, fmt.Sprint(number))
	}
	body, sum, err := checksumReader(r, in, u.Object.Checksum.Algorithm)
	if err != nil {
		return social.Part{}, err
	}
	p, err := g.cfg.Objects.PutPart(g.writing(request), b, u, number, body, maxObject, sum)
	return p, g.s3Error(err, name, id)
}

// UploadPartCopy implements backend.Backend.
func (g *Gateway) UploadPartCopy(request context.Context, in *s3.UploadPartCopyInput) (s3response.CopyPartResult, error) {
	var out s3response.CopyPartResult
	source, o, err := g.source(request, *in.CopySource)
	if err != nil {
		return out, err
	}
	from, length, err := backend.ParseCopySourceRange(o.Size, value(in.CopySourceRange))
	if err != nil {
		return out, err
	}
	r, err := g.cfg.Objects.Open(store.WithRequest(g.ctx, &store.Request{}), o)
	if err != nil {
		return out, g.s3Error(err, source.Name, "")
	}
	defer r.Close()
	if _, err := r.Seek(from, io.SeekStart); err != nil {
		return out, g.s3Error(err, source.Name, "")
	}
	p, err := g.putPart(request, *in.Bucket, *in.Key, *in.UploadId, int(value(in.PartNumber)), io.LimitReader(r, min(length, o.Size-from)), in)
	if err != nil {
		return out, err
	}
	out.ETag, out.LastModified = quoted(p.ETag), p.Modified
	setChecksum(&out, p.Checksum)
	return out, nil
}

// CompleteMultipartUpload implements backend.Backend.
func (g *Gateway) CompleteMultipartUpload(request context.Context, in *s3.CompleteMultipartUploadInput) (s3response.CompleteMultipartUploadResult, string, error) {
	var out s3response.CompleteMultipartUploadResult
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, "", err
	}
	parts := make([]social.Part, len(in.MultipartUpload.Parts))
	for i, p := range in.MultipartUpload.Parts {
		parts[i] = social.Part{Number: int(value(p.PartNumber)), ETag: strings.Trim(value(p.ETag), `"`)}
		parts[i].Checksum.Algorithm, parts[i].Checksum.Value = requestChecksum(p)
	}
	may, err := writeCondition(request)
	if err != nil {
		return out, "", err
	}
	sum := func(kind string, parts []social.Part) (social.Checksum, error) {
		var size int64
		for _, p := range parts {
			size += p.Size
		}
		if in.MpuObjectSize != nil && *in.MpuObjectSize != size {
			return social.Checksum{}, s3err.GetIncorrectMpObjectSizeErr(*in.MpuObjectSize, size)
		}
		if asked := string(in.ChecksumType); asked != "" && kind != "" && asked != kind {
			return social.Checksum{}, invalid("x-amz-checksum-type must be %s, as when the upload began.", kind)
		}
		c, err := combineChecksums(kind, parts)
		if err == nil {
			err = verifyChecksum(in, c)
		}
		return c, err
	}
	o, err := g.cfg.Objects.Complete(g.writing(request), b, *in.Key, *in.UploadId, parts, sum, may)
	if err != nil {
		return out, "", g.s3Error(err, *in.Bucket, *in.UploadId)
	}
	out.Bucket, out.Key, out.ETag = in.Bucket, in.Key, quoted(o.ETag)
	setChecksum(&out, o.Checksum)
	return out, "", nil
}

// AbortMultipartUpload implements backend.Backend.
func (g *Gateway) AbortMultipartUpload(request context.Context, in *s3.AbortMultipartUploadInput) error {
	b, u, err := g.upload(request, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return err
	}
	initiated, err := parseDate(ifInitiated, requestHeader(request, ifInitiated))
	if err != nil {
		return err
	}
	if !initiated.IsZero() && initiated.Unix() != u.Object.Modified.Unix() {
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatchInitiatedTime)
	}
	ctx, cancel := g.beginWrite(request)
	defer cancel()
	return g.s3Error(g.cfg.Objects.Abort(ctx, b, u), *in.Bucket, *in.UploadId)
}

// ListParts implements backend.Backend.
func (g *Gateway) ListParts(request context.Context, in *s3.ListPartsInput) (s3response.ListPartsResult, error) {
	b, u, err := g.upload(request, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return s3response.ListPartsResult{}, err
	}
	after := 0
	if marker := value(in.PartNumberMarker); marker != "" {
		if _, err := fmt.Sscan(marker, &after); err != nil {
			return s3response.ListPartsResult{}, s3err.GetAPIError(s3err.ErrInvalidRequest)
		}
	}
	limit := int(value(in.MaxParts))
	ctx, cancel := g.begin()
	defer cancel()
	parts, err := g.cfg.Objects.Parts(ctx, b, u, after, limit+1)
	out := s3response.ListPartsResult{
		Bucket: *in.Bucket, Key: *in.Key, UploadID: u.ID, StorageClass: types.StorageClassStandard, MaxParts: limit, PartNumberMarker: after,
		Owner: s3response.Owner{ID: b.Owner}, Initiator: s3response.Initiator{ID: b.Owner},
		ChecksumAlgorithm: types.ChecksumAlgorithm(u.Object.Checksum.Algorithm), ChecksumType: types.ChecksumType(u.Object.Checksum.Type),
	}
	if len(parts) > limit {
		parts, out.IsTruncated = parts[:limit], true
	}
	for _, p := range parts {
		part := s3response.Part{PartNumber: p.Number, Size: p.Size, ETag: *quoted(p.ETag), LastModified: p.Modified}
		setChecksum(&part, p.Checksum)
		out.Parts, out.NextPartNumberMarker = append(out.Parts, part), p.Number
	}
	return out, g.s3Error(err, *in.Bucket, u.ID)
}

// ListMultipartUploads implements backend.Backend.
func (g *Gateway) ListMultipartUploads(request context.Context, in *s3.ListMultipartUploadsInput) (s3response.ListMultipartUploadsResult, error) {
	out := s3response.ListMultipartUploadsResult{
		Bucket: *in.Bucket, Prefix: value(in.Prefix), Delimiter: value(in.Delimiter), KeyMarker: value(in.KeyMarker), UploadIDMarker: value(in.UploadIdMarker),
		MaxUploads: int(value(in.MaxUploads)),
	}
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return out, err
	}
	ctx, cancel := g.begin()
	defer cancel()
	all, err := g.cfg.Objects.Uploads(ctx, b)
	if err != nil {
		return out, g.s3Error(err, *in.Bucket, "")
	}
	cut := objects.Query{Prefix: out.Prefix, Delimiter: out.Delimiter}
	for _, u := range all {
		key := u.Object.Key
		if !strings.HasPrefix(key, out.Prefix) || key < out.KeyMarker || key == out.KeyMarker && u.ID <= out.UploadIDMarker {
			continue
		}
		common, grouped := cut.Common(key)
		if n := len(out.CommonPrefixes); grouped && (n > 0 && out.CommonPrefixes[n-1].Prefix == common || common == out.KeyMarker) {
			continue
		}
		if len(out.Uploads)+len(out.CommonPrefixes) == out.MaxUploads {
			out.IsTruncated = true
			break
		}
		if grouped {
			out.CommonPrefixes = append(out.CommonPrefixes, s3response.CommonPrefix{Prefix: common})
			out.NextKeyMarker, out.NextUploadIDMarker = common, ""
			continue
		}
		out.Uploads = append(out.Uploads, s3response.Upload{
			Key: key, UploadID: u.ID, Initiated: u.Object.Modified, StorageClass: types.StorageClassStandard,
			Owner: s3response.Owner{ID: b.Owner}, Initiator: s3response.Initiator{ID: b.Owner},
			ChecksumAlgorithm: types.ChecksumAlgorithm(u.Object.Checksum.Algorithm), ChecksumType: types.ChecksumType(u.Object.Checksum.Type),
		})
		out.NextKeyMarker, out.NextUploadIDMarker = key, u.ID
	}
	if !out.IsTruncated {
		out.NextKeyMarker, out.NextUploadIDMarker = "", ""
	}
	return out, nil
}
