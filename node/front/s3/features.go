package s3

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3err"
)

// feature is an unsupported feature of S3. Requests for it are rejected: ignoring them would leave
// data less protected than its owner believes. docs/files.md lists the names.
type feature struct {
	name    string
	parts   string // subresources in queries, as in route.part
	headers string // header name prefixes
}

var missing = []feature{
	{"versioning", "versioning", "x-amz-mfa"},
	{"Object Lock", "object-lock legal-hold retention", "x-amz-object-lock- x-amz-bucket-object-lock-"},
	{"server-side encryption", "encryption", "x-amz-server-side-encryption x-amz-copy-source-server-side-encryption"},
	{"ACL grants", "", "x-amz-grant-"},
	{"ownership controls", "ownershipControls", ""},
	{"public access blocks", "publicAccessBlock", ""},
	{"attribute-based access control", "abac", ""},
	{"lifecycle rules", "lifecycle", ""},
	{"replication rules", "replication", ""},
	{"websites", "website", ""},
	{"event notifications", "notification", ""},
	{"access logging", "logging", ""},
	{"storage tiers", "intelligent-tiering restore", ""},
	{"inventories, metrics and analytics", "inventory metrics analytics", ""},
	{"metadata tables", "metadataConfiguration metadataTable metadataInventoryTable metadataJournalTable", ""},
	{"transfer acceleration", "accelerate", ""},
	{"requester pays", "requestPayment", ""},
	{"S3 Select", "select", ""},
	{"torrents", "torrent", ""},
	{"appending", "", "x-amz-write-offset-bytes"},
	{"renaming", "renameObject", "x-amz-rename-source"},
	{"sessions of directory buckets", "session", ""},
}

// declined are the header values that turn a feature off.
var declined = []string{"x-amz-object-lock-legal-hold: off", "x-amz-bucket-object-lock-enabled: false", "x-amz-server-side-encryption-bucket-key-enabled: false"}

// dropDeclined removes those headers and an empty versionId, which the library would take as requests for
// a feature. onlyOffered has refused the headers' other values.
func dropDeclined(ctx fiber.Ctx) error {
	if ctx.Query("versionId") == "" {
		ctx.Request().URI().QueryArgs().Del("versionId")
	}
	for _, header := range declined {
		name, _, _ := strings.Cut(header, ":")
		ctx.Request().Header.Del(name)
	}
	return nil
}

// notOffered returns the error for an unsupported feature. By is the part of the request that asks
// for it.
func notOffered(feature, by string) error {
	return s3err.APIError{
		Code: "NotImplemented", HTTPStatusCode: fiber.StatusNotImplemented,
		Description: fmt.Sprintf("Grapevine does not support %s, requested by %s. Nothing was changed.", feature, by),
	}
}

// missingPart returns the error for a request to a subresource, if that belongs to an unsupported
// feature.
func missingPart(part string) error {
	for _, f := range missing {
		if slices.Contains(strings.Fields(f.parts), part) {
			return notOffered(f.name, "?"+part)
		}
	}
	return nil
}

// onlyOffered rejects a request with a header that asks for an unsupported feature, or sets a
// condition that its route does not check.
func onlyOffered(r route) fiber.Handler {
	return func(ctx fiber.Ctx) error {
		for key, value := range ctx.Request().Header.All() {
			name := strings.ToLower(string(key))
			if isCondition(name) && !slices.Contains(supportedConditions[r.name], name) {
				return notOffered("this condition on "+strings.TrimPrefix(r.name, "s3_"), name)
			}
			if !strings.HasPrefix(name, "x-amz-") || slices.Contains(declined, name+": "+strings.ToLower(string(value))) {
				continue
			}
			for _, f := range missing {
				for prefix := range strings.FieldsSeq(f.headers) {
					if strings.HasPrefix(name, prefix) {
						return notOffered(f.name, name)
					}
				}
			}
		}
		return nil
	}
}

// isOption reports whether a query parameter or a form field, in lower case, stands for the header
// of its name.
func isOption(name string) bool {
	return strings.HasPrefix(name, "x-amz-") || isCondition(name) || name == "content-md5"
}

// queryAsHeaders converts the options in a query to headers; SDKs put them there in presigned URLs.
// It runs after the signature check.
func queryAsHeaders(ctx fiber.Ctx) error {
	for key, value := range ctx.Request().URI().QueryArgs().All() {
		name := strings.ToLower(string(key))
		if name == "x-amz-sdk-checksum-algorithm" || name == "x-amz-checksum-crc32" && string(value) == "AAAAAA==" {
			continue // the JavaScript SDK adds the checksum of empty content to URLs that are meant for any content
		}
		if isOption(name) {
			ctx.Request().Header.Set(name, string(value))
		}
	}
	return nil
}
