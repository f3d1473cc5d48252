package s3

import (
	"cmp"
	"crypto/hmac"
	"errors"
	"io"
	"math"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/gofiber/fiber/v3"
	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api/controllers"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/net/http/httpguts"

	"grapevine/services/social"
)

// maxFields is the maximum number of bytes in a form before its file, and also after it.
const maxFields = 64 << 10

// form is an upload from a browser, read up to its file. The library evaluates the policy. Its own
// handler is not used: it does not limit fields, supports only one kind of signature, expires every
// form after an hour, and treats fields after the file as content.
type form struct {
	bucket string
	fields map[string]string // by their names in lower case
	body   io.LimitedReader
	parts  *multipart.Reader
	file   io.Reader
	size   int64 // bytes of the file read so far
	least  int64 // the minimum size that the policy allows
	most   int64 // the maximum size that the policy allows
	ended  error
}

type formKey struct{}

var errMalformedForm = s3err.GetAPIError(s3err.ErrMalformedPOSTRequest)

// readForm reads the fields of a form and checks its signature and policy. Afterwards the request
// looks like a PutObject, with the form's options as its headers.
func (g *Gateway) readForm(ctx fiber.Ctx) error {
	boundary := string(ctx.Request().Header.MultipartFormBoundary())
	if boundary == "" || ctx.Request().BodyStream() == nil {
		return s3err.GetPreconditionFailedErr(s3err.ConditionPostBucket)
	}
	f := &form{bucket: ctx.Params("bucket"), fields: map[string]string{}, most: math.MaxInt64}
	f.body = io.LimitedReader{R: ctx.Request().BodyStream(), N: maxFields}
	f.parts = multipart.NewReader(&f.body, boundary)
	if err := f.readFields(); err != nil {
		return err
	}
	if err := g.verifyForm(ctx, f); err != nil {
		return err
	}
	header := &ctx.Request().Header
	header.Del(aclHeader) // the policy does not cover headers
	for name, value := range f.fields {
		if name == "acl" {
			name = "x-amz-acl"
		}
		if !isOption(name) {
			continue
		}
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return invalid("The field %q must be a valid HTTP header value: one line, without control characters.", name)
		}
		header.Add(name, value)
	}
	ctx.Path("/" + f.bucket + "/" + f.fields["key"])
	ctx.Locals(formKey{}, f)
	return nil
}

func (f *form) readFields() error {
	for {
		part, err := f.parts.NextRawPart()
		if err == io.EOF { //nolint:errorlint // a form that breaks off has a wrapped io.EOF
			return invalid("The form must have a field named file.")
		}
		if err != nil {
			return f.malformed(err)
		}
		name := strings.ToLower(part.FormName())
		if name == "file" {
			filename := part.FileName()
			key := strings.ReplaceAll(f.fields["key"], "${filename}", filename[strings.LastIndexByte(filename, '\\')+1:])
			if key == "" || !utf8.ValidString(key) || strings.ContainsRune(key, 0) {
				return invalid("The form must have a field named key before its file, in UTF-8 and without NUL.")
			}
			f.fields["key"], f.file, f.body.N = key, part, maxObject+maxFields
			return nil
		}
		value, err := io.ReadAll(part)
		if err != nil {
			return f.malformed(err)
		}
		if _, repeated := f.fields[name]; repeated {
			return invalid("The form must have the field %q only once.", name)
		}
		f.fields[name] = string(value)
	}
}

func (f *form) malformed(err error) error {
	var known s3err.S3Error
	switch {
	case errors.As(err, &known):
		return known
	case f.body.N == 0:
		return invalid("The fields of a form may have at most %d bytes.", maxFields)
	}
	return errMalformedForm
}

// verifyForm checks the signature of a form, in either version, and its fields against its policy.
// A form without a signature is anonymous.
func (g *Gateway) verifyForm(ctx fiber.Ctx, f *form) error {
	document, access, signature := f.fields["policy"], f.fields["awsaccesskeyid"], f.fields["signature"]
	delete(f.fields, "awsaccesskeyid") // no policy has to cover these
	delete(f.fields, "signature")
	sign := signer.PostPresignSignatureV2
	if credential, ok := f.fields["x-amz-credential"]; ok {
		scope, err := utils.ParseCredentials(credential, s3err.PostAuth)
		if err != nil {
			return err
		}
		day, err := time.Parse("20060102", scope.Date)
		if err != nil || f.fields["x-amz-algorithm"] != "AWS4-HMAC-SHA256" {
			return invalid("x-amz-algorithm must be AWS4-HMAC-SHA256, and x-amz-credential must have a date.")
		}
		access, signature = scope.Access, f.fields["x-amz-signature"]
		sign = func(policy, secret string) string {
			return signer.PostPresignSignatureV4(policy, day, secret, scope.Region)
		}
	}
	if document+access+signature == "" {
		utils.ContextKeyPublicBucket.Set(ctx, true)
		return g.admitVisitor()
	}
	if document == "" || access == "" || signature == "" {
		return invalid("A signed form must have policy, and x-amz-credential and x-amz-signature or AWSAccessKeyId and signature.")
	}
	account, err := g.signer(access)
	if err != nil {
		return err
	}
	if !hmac.Equal([]byte(sign(document, account.Secret)), []byte(signature)) {
		return s3err.GetSignatureDoesNotMatchErr(access, document, signature, "", "", "")
	}
	utils.ContextKeyAccount.Set(ctx, account)
	policy, err := auth.ParsePOSTPolicyBase64(document)
	if err != nil {
		return err
	}
	f.least, f.most = policy.ContentLengthRange()
	sent := auth.PostPolicyEvalInput{Bucket: f.bucket, Key: f.fields["key"], Fields: f.fields}
	return cmp.Or(policy.Evaluate(sent), f.allows(f.least))
}

// allows checks the size of a file against the policy.
func (f *form) allows(size int64) error {
	switch {
	case size > f.most:
		return s3err.GetEntityTooLargeErr(size, f.most)
	case size < f.least:
		return s3err.GetEntityTooSmallErr(size, f.least)
	}
	return nil
}

// Read reads the file. It fails as soon as the size is beyond what the policy allows.
func (f *form) Read(p []byte) (int, error) {
	if f.ended != nil {
		return 0, f.ended
	}
	n, err := f.file.Read(p)
	f.size += int64(n)
	switch {
	case errors.Is(err, io.EOF):
		f.ended = cmp.Or(f.allows(f.size), f.readRest(), io.EOF)
	case err != nil:
		f.ended = f.malformed(err)
	default:
		f.ended = f.allows(max(f.size, f.least))
	}
	return n, f.ended
}

// readRest reads the fields after the file, such as a submit button. Options there come too late to
// apply.
func (f *form) readRest() error {
	for f.body.N = maxFields; ; {
		part, err := f.parts.NextRawPart()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return f.malformed(err)
		}
		if name := strings.ToLower(part.FormName()); isOption(name) || name == "acl" || name == "file" {
			return invalid("The field %q must come before the form's one file.", name)
		}
	}
}

// postObject stores the file of the form that readForm has read.
func (g *Gateway) postObject(ctx fiber.Ctx) (*controllers.Response, error) {
	f := ctx.Locals(formKey{}).(*form)
	in, err := f.input()
	if err == nil {
		err = g.authorize(ctx, auth.PutObjectAction, auth.PermissionWrite)
	}
	if err == nil && in.Tagging != nil {
		err = g.authorize(ctx, auth.PutObjectTaggingAction, auth.PermissionWrite)
	}
	if err != nil {
		return reply(nil), err
	}
	out, err := g.PutObject(ctx.RequestCtx(), in)
	if err != nil {
		return reply(nil), err
	}
	location := (&url.URL{Scheme: ctx.Scheme(), Host: ctx.Host(), Path: "/" + f.bucket + "/" + *in.Key}).String()
	r := &controllers.Response{
		Headers:  map[string]*string{"ETag": &out.ETag, "Location": &location},
		MetaOpts: &controllers.MetaOptions{Status: http.StatusNoContent},
	}
	next, err := url.Parse(cmp.Or(f.fields["success_action_redirect"], f.fields["redirect"]))
	switch status := f.fields["success_action_status"]; {
	case err == nil && next.IsAbs():
		result := "bucket=" + f.bucket + "&key=" + url.QueryEscape(*in.Key) + "&etag=" + url.QueryEscape(out.ETag)
		next.RawQuery = strings.TrimPrefix(next.RawQuery+"&"+result, "&")
		location, r.MetaOpts.Status = next.String(), http.StatusSeeOther
	case status == "200":
		r.MetaOpts.Status = http.StatusOK
	case status == "201":
		r.MetaOpts.Status, r.Data = http.StatusCreated, s3response.PostResponse{Location: location, Bucket: f.bucket, Key: *in.Key, ETag: out.ETag}
	}
	return r, nil
}

// input returns the request that puts the form's file.
func (f *form) input() (in s3response.PutObjectInput, err error) {
	field := func(name string) *string { return new(f.fields[strings.ToLower(name)]) }
	in = s3response.PutObjectInput{
		Bucket: &f.bucket, Key: field("key"), ContentType: new(cmp.Or(*field(contentType), "binary/octet-stream")),
		ContentEncoding: field(contentEncoding), ContentDisposition: field(contentDisposition), ContentLanguage: field(contentLanguage),
		CacheControl: field(cacheControl), Expires: field(expires), WebsiteRedirectLocation: field(redirect),
		ChecksumAlgorithm: types.ChecksumAlgorithm(strings.ToUpper(f.fields["x-amz-checksum-algorithm"])),
	}
	if err := cmp.Or(utils.ValidateWebsiteRedirectLocation(*in.WebsiteRedirectLocation), utils.IsChecksumAlgorithmValid(in.ChecksumAlgorithm)); err != nil {
		return in, err
	}
	if tags, ok := f.fields["tagging"]; ok {
		query, err := utils.ConvertTaggingXMLToQueryString([]byte(tags))
		if err != nil {
			return in, err
		}
		in.Tagging = &query
	} else if query, ok := f.fields["x-amz-tagging"]; ok {
		in.Tagging = &query
	}
	sums, err := utils.ParseCalculatedChecksumFields(f.fields)
	if err != nil {
		return in, err
	}
	for algorithm, sum := range sums {
		setChecksum(&in, social.Checksum{Algorithm: string(algorithm), Value: sum})
	}
	if in.Metadata, err = utils.ExtractMetadataFromFields(f.fields); err != nil {
		return in, err
	}
	if in.Body = f; f.fields["content-md5"] != "" {
		in.Body, err = utils.NewHashReader(f, f.fields["content-md5"], utils.HashTypeContentMD5)
	}
	return in, err
}
