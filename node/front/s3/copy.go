package s3

import (
	"context"
	"errors"
	"io"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"grapevine/services/integrations/objects"
	"grapevine/services/social"
)

// source returns the source object of a copy and its bucket, if they meet the request's conditions.
func (g *Gateway) source(request context.Context, copySource string) (social.Bucket, social.Object, error) {
	name, key, version, err := backend.ParseCopySource(copySource)
	if err != nil {
		return social.Bucket{}, social.Object{}, err
	}
	b, o, err := g.object(request, name, key, version)
	if err != nil {
		return b, o, err
	}
	if owner := requestHeader(request, "x-amz-source-expected-bucket-owner"); owner != "" && owner != b.Owner {
		return b, o, s3err.GetAPIError(s3err.ErrAccessDenied)
	}
	c, err := conditionsOf(request, ofSource)
	if err == nil {
		_, err = c.check(o)
	}
	return b, o, err
}

// copyAttempts is the maximum number of attempts at a copy whose source keeps being replaced.
const copyAttempts = 20

// CopyObject implements backend.Backend.
func (g *Gateway) CopyObject(request context.Context, in s3response.CopyObjectInput) (s3response.CopyObjectOutput, error) {
	for range copyAttempts {
		o, err := g.copy(request, in)
		if errors.Is(err, objects.ErrNoObject) {
			continue
		}
		if err != nil {
			return s3response.CopyObjectOutput{}, g.s3Error(err, *in.Bucket, "")
		}
		result := &s3response.CopyObjectResult{ETag: quoted(o.ETag), LastModified: &o.Modified}
		setChecksum(result, o.Checksum)
		return s3response.CopyObjectOutput{CopyObjectResult: result}, nil
	}
	return s3response.CopyObjectOutput{}, s3err.GetAPIError(s3err.ErrSlowDown)
}

// copy returns objects.ErrNoObject if the source is replaced meanwhile.
func (g *Gateway) copy(request context.Context, in s3response.CopyObjectInput) (o social.Object, _ error) {
	from, original, err := g.source(request, *in.CopySource)
	if err != nil {
		return o, err
	}
	b, err := g.bucket(request, *in.Bucket)
	if err != nil {
		return o, err
	}
	c, err := conditionsOf(request, "")
	if err != nil {
		return o, err
	}
	itself := from.Owner == b.Owner && from.Name == b.Name && original.Key == *in.Key
	o = social.Object{Key: *in.Key, Public: asksPublic(request), Headers: original.Headers, Metadata: original.Metadata, Tags: original.Tags}
	if in.MetadataDirective == types.MetadataDirectiveReplace {
		o.Metadata, o.Headers = in.Metadata, headers(map[string]*string{
			contentType: in.ContentType, contentEncoding: in.ContentEncoding, contentDisposition: in.ContentDisposition,
			contentLanguage: in.ContentLanguage, cacheControl: in.CacheControl, expires: in.Expires, redirect: in.WebsiteRedirectLocation,
		})
	} else if itself {
		return o, s3err.GetAPIError(s3err.ErrInvalidCopyDest)
	}
	if in.TaggingDirective == types.TaggingDirectiveReplace {
		if o.Tags, err = backend.ParseObjectTags(value(in.Tagging)); err != nil {
			return o, err
		}
	}
	ctx := g.writing(request)
	if algorithm := string(in.ChecksumAlgorithm); algorithm != "" && algorithm != original.Checksum.Algorithm {
		if o.Checksum, err = g.checksumOf(ctx, original, algorithm); err != nil {
			return o, err
		}
	}
	return g.cfg.Objects.Copy(ctx, original, b, o, func(present *social.Object) error {
		if itself && (present == nil || present.File != original.File) {
			return objects.ErrNoObject // otherwise a metadata change would restore the previous content
		}
		return c.checkWrite(present)
	})
}

// checksumOf reads an object to compute another kind of checksum.
func (g *Gateway) checksumOf(ctx context.Context, o social.Object, algorithm string) (social.Checksum, error) {
	r, err := g.cfg.Objects.Open(ctx, o)
	if err != nil {
		return social.Checksum{}, err
	}
	defer r.Close()
	body, sum, err := checksumReader(r, struct{}{}, algorithm)
	if err != nil {
		return social.Checksum{}, err
	}
	_, err = io.Copy(io.Discard, body)
	return sum(), err
}
