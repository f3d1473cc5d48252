package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/versity/versitygw/s3err"

	"grapevine/services/integrations/objects"
	"grapevine/services/platform/files"
	"grapevine/services/social"
	"grapevine/store"
)

// s3Error converts a service error to an S3 error. Unexpected errors are logged, and their text is
// not sent to clients.
func (g *Gateway) s3Error(err error, bucket, upload string) error {
	var known s3err.S3Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &known):
		return known
	case errors.Is(err, objects.ErrNoBucket):
		return s3err.GetBucketErr(s3err.ErrNoSuchBucket, bucket)
	case errors.Is(err, objects.ErrTaken):
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyExists, bucket)
	case errors.Is(err, objects.ErrYours):
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyOwnedByYou, bucket)
	case errors.Is(err, objects.ErrNotEmpty):
		return s3err.GetBucketErr(s3err.ErrBucketNotEmpty, bucket)
	case errors.Is(err, objects.ErrBuckets):
		return s3err.APIError{Code: "TooManyBuckets", Description: objects.ErrBuckets.Detail, HTTPStatusCode: http.StatusBadRequest}
	case errors.Is(err, objects.ErrNoObject):
		return s3err.GetAPIError(s3err.ErrNoSuchKey)
	case errors.Is(err, objects.ErrNoUpload):
		return s3err.GetNoSuchUploadErr(upload)
	case errors.Is(err, objects.ErrPart):
		return s3err.GetAPIError(s3err.ErrInvalidPart)
	case errors.Is(err, objects.ErrOrder):
		return s3err.GetAPIError(s3err.ErrInvalidPartOrder)
	case errors.Is(err, objects.ErrSmallPart):
		return s3err.GetEntityTooSmallErr(0, objects.MinPart)
	case errors.Is(err, objects.ErrLongKey):
		return s3err.GetKeyTooLongErr(social.MaxObjectKey+1, social.MaxObjectKey)
	case errors.Is(err, store.ErrPurged):
		return s3err.GetAPIError(s3err.ErrAccessDenied)
	case errors.Is(err, files.ErrTooLarge):
		return s3err.GetEntityTooLargeErr(maxObject+1, maxObject)
	case errors.Is(err, files.ErrTooSlow):
		return s3err.APIError{Code: "RequestTimeout", Description: "The request took longer than a day. Upload the object in parts.", HTTPStatusCode: http.StatusBadRequest}
	case errors.Is(err, store.ErrTooLarge):
		return s3err.GetMetadataTooLargeErr(store.MaxWrite+1, store.MaxWrite)
	case errors.Is(err, store.ErrNoSpace):
		return s3err.APIError{Code: "InsufficientStorage", Description: "A node is low on disk space. Free some space there, or add a node.", HTTPStatusCode: http.StatusInsufficientStorage}
	case errors.Is(err, store.ErrOverloaded):
		return s3err.GetAPIError(s3err.ErrSlowDown)
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrBehind), errors.Is(err, store.ErrUncertain), errors.Is(err, store.ErrDurability),
		errors.Is(err, context.DeadlineExceeded):
		g.cfg.Log.Info("an S3 request failed and should be retried", "error", err)
		return unavailable("The data cannot be reached now. Please try again.")
	}
	g.cfg.Log.Error("an S3 request failed", "bucket", bucket, "error", err)
	return s3err.GetAPIError(s3err.ErrInternalError)
}

func unavailable(why string) s3err.APIError {
	return s3err.APIError{Code: "ServiceUnavailable", Description: why, HTTPStatusCode: http.StatusServiceUnavailable}
}

// invalid returns the error for an invalid value in a request.
func invalid(format string, args ...any) error {
	return s3err.APIError{Code: "InvalidArgument", Description: fmt.Sprintf(format, args...), HTTPStatusCode: http.StatusBadRequest}
}
