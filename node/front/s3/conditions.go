package s3

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/metrics"
	"github.com/versity/versitygw/s3err"

	"grapevine/services/integrations/objects"
	"grapevine/services/social"
)

// The conditional headers. They are parsed here, since the library drops values that it cannot
// parse, lists of ETags, and dates in the future.
const (
	ifMatch           = "if-match"
	ifNoneMatch       = "if-none-match"
	ifModifiedSince   = "if-modified-since"
	ifUnmodifiedSince = "if-unmodified-since"
	ifRange           = "if-range"
	ifSize            = "x-amz-if-match-size"
	ifModified        = "x-amz-if-match-last-modified-time"
	ifInitiated       = "x-amz-if-match-initiated-time"
	ofSource          = "x-amz-copy-source-" // a prefix for the first four
)

func isCondition(name string) bool {
	return strings.HasPrefix(name, "if-") || strings.HasPrefix(name, "x-amz-") && !strings.HasPrefix(name, "x-amz-meta-") && strings.Contains(name, "-if-")
}

var (
	onRead   = []string{ifMatch, ifNoneMatch, ifModifiedSince, ifUnmodifiedSince, ifRange}
	onWrite  = []string{ifMatch, ifNoneMatch, ifUnmodifiedSince, ifSize, ifModified}
	onSource = []string{ofSource + ifMatch, ofSource + ifNoneMatch, ofSource + ifModifiedSince, ofSource + ifUnmodifiedSince}
)

// supportedConditions lists the conditions that each operation checks. All others are rejected.
var supportedConditions = map[string][]string{
	metrics.ActionGetObject: onRead, metrics.ActionHeadObject: onRead, metrics.ActionGetObjectAttributes: onRead,
	metrics.ActionPutObject: onWrite, metrics.ActionPostObject: onWrite, metrics.ActionCompleteMultipartUpload: onWrite, metrics.ActionDeleteObject: onWrite,
	metrics.ActionCopyObject: append(onSource, onWrite...), metrics.ActionUploadPartCopy: onSource,
	metrics.ActionAbortMultipartUpload: {ifInitiated},
}

// conditions are a request's preconditions on an object. Fields that are not set require nothing.
type conditions struct {
	match, noneMatch                         string
	modifiedSince, unmodifiedSince, modified time.Time
	size                                     *int64
}

// hiddenHeader is the key under which a request keeps a header that the library must not see.
type hiddenHeader string

// hideConditions keeps a route's conditional headers from the library, which would refuse some valid ones.
func hideConditions(r route) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		for _, name := range supportedConditions[r.name] {
			ctx.Locals(hiddenHeader(name), requestHeader(ctx.RequestCtx(), name))
			ctx.Request().Header.Del(name)
		}
		return nil
	}
}

// requestHeader returns a header of the request that the library passes to the backend. The values
// of a repeated header are joined into one list.
func requestHeader(request context.Context, name string) string {
	if hidden, ok := request.Value(hiddenHeader(name)).(string); ok {
		return hidden
	}
	var values []string
	for _, v := range request.(*fasthttp.RequestCtx).Request.Header.PeekAll(name) {
		values = append(values, cmp.Or(string(v), `""`)) // an empty condition fails
	}
	return strings.Join(values, ",")
}

// conditionsOf reads the conditions in the headers whose names begin with prefix.
func conditionsOf(request context.Context, prefix string) (conditions, error) {
	return parseConditions(prefix, func(name string) string { return requestHeader(request, name) })
}

// parseConditions returns all the conditions that it can parse, and an error if there are others.
func parseConditions(prefix string, get func(name string) string) (c conditions, err error) {
	c.match, c.noneMatch = get(prefix+ifMatch), get(prefix+ifNoneMatch)
	for name, to := range map[string]*time.Time{ifModifiedSince: &c.modifiedSince, ifUnmodifiedSince: &c.unmodifiedSince, ifModified: &c.modified} {
		var bad error
		*to, bad = parseDate(prefix+name, get(prefix+name))
		err = cmp.Or(err, bad)
	}
	if text := get(prefix + ifSize); text != "" {
		size, bad := strconv.ParseInt(text, 10, 64)
		if bad != nil {
			return c, invalid("%s must be a number of bytes.", ifSize)
		}
		c.size = &size
	}
	return c, err
}

// parseDate returns the zero time for an empty string.
func parseDate(name, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{http.TimeFormat, time.RFC3339, time.RFC1123Z, time.RFC1123, time.RFC850, time.ANSIC} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.Truncate(time.Second), nil
		}
	}
	return time.Time{}, invalid("%s must be a date such as Mon, 02 Jan 2006 15:04:05 GMT.", name)
}

// etagListed reports whether a list of ETags contains that of an object. Weak ETags count only if
// weak is set.
func etagListed(list string, o social.Object, weak bool) bool {
	for etag := range strings.SplitSeq(list, ",") {
		if etag = strings.TrimSpace(etag); weak {
			etag = strings.TrimPrefix(etag, "W/")
		}
		if etag = strings.Trim(etag, `"`); etag == "*" || etag == o.ETag {
			return true
		}
	}
	return false
}

// check evaluates the conditions in the order of RFC 9110, 13.2.2. Unchanged is set if the failed
// condition is one that a read answers with 304.
func (c conditions) check(o social.Object) (unchanged bool, err error) {
	modified := o.Modified.Truncate(time.Second)
	switch {
	case c.match != "" && !etagListed(c.match, o, false):
		return false, s3err.GetPreconditionFailedErr(s3err.ConditionIfMatch)
	case c.match == "" && !c.unmodifiedSince.IsZero() && modified.After(c.unmodifiedSince):
		return false, s3err.GetPreconditionFailedErr(s3err.ConditionIfUnmodifiedSince)
	case c.size != nil && *c.size != o.Size:
		return false, s3err.GetPreconditionFailedErr(s3err.ConditionIfMatchSize)
	case !c.modified.IsZero() && !modified.Equal(c.modified):
		return false, s3err.GetPreconditionFailedErr(s3err.ConditionIfMatchLastModTime)
	case c.noneMatch != "" && etagListed(c.noneMatch, o, true):
		return true, s3err.GetPreconditionFailedErr(s3err.ConditionIfNoneMatch)
	case c.noneMatch == "" && !c.modifiedSince.IsZero() && !modified.After(c.modifiedSince):
		return true, s3err.GetPreconditionFailedErr("If-Modified-Since")
	}
	return false, nil
}

// toWrite converts the conditions for a write or a deletion. It returns nil if there are none.
func (c conditions) toWrite() objects.Condition {
	if c == (conditions{}) {
		return nil
	}
	return c.checkWrite
}

func (c conditions) checkWrite(present *social.Object) (err error) {
	if present != nil {
		_, err = c.check(*present)
	} else if c.match != "" {
		err = s3err.GetAPIError(s3err.ErrNoSuchKey)
	}
	return err
}

// writeCondition returns a request's preconditions on the object that it replaces or deletes.
func writeCondition(request context.Context) (objects.Condition, error) {
	c, err := conditionsOf(request, "")
	return c.toWrite(), err
}

// checkRead evaluates the conditions of a read.
func checkRead(request context.Context, o social.Object) error {
	c, _ := conditionsOf(request, "") // RFC 9110: a read ignores an invalid date
	unchanged, err := c.check(o)
	if err != nil {
		request.(*fasthttp.RequestCtx).Response.Header.Set("ETag", *quoted(o.ETag)) // caches need it in a 304
	}
	if unchanged {
		return s3err.GetAPIError(s3err.ErrNotModified)
	}
	return err
}

// rangeHolds reports whether the object still matches the request's If-Range condition.
func rangeHolds(request context.Context, o social.Object) bool {
	validator := requestHeader(request, ifRange)
	date, err := parseDate(ifRange, validator)
	return validator == "" || etagListed(validator, o, false) || err == nil && date.Equal(o.Modified.Truncate(time.Second))
}
