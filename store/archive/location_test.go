package archive_test

import (
	"strings"
	"testing"

	"grapevine/store/archive"
)

func TestLocationIsDirectoryOrBucketPrefix(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]archive.Location{
		"backups":                {Dir: "backups"},
		"/mnt/a b/100%":          {Dir: "/mnt/a b/100%"},
		"s3://ours":              {Bucket: "ours"},
		"s3://ours/of/monday/":   {Bucket: "ours", Prefix: "of/monday"},
		"s3://ours?region=north": {Bucket: "ours", Region: "north"},
		"s3://ours/a?endpoint=https://s3.example.org:9000": {Bucket: "ours", Prefix: "a", Endpoint: "https://s3.example.org:9000"},
	} {
		if got, err := archive.ParseLocation(text); err != nil || got != want {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
}

func TestInvalidLocationIsRejectedWithAdvice(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                "a directory or s3://BUCKET/PREFIX",
		"gs://ours":                       "gs:// is not supported",
		"s3://":                           "must be s3://BUCKET/PREFIX",
		"s3:///a":                         "must be s3://BUCKET/PREFIX",
		"s3://key:secret@ours/a":          "AWS_ACCESS_KEY_ID",
		"s3://ours?acl=public":            "?acl is not supported",
		"s3://ours?endpoint=example.org":  "the endpoint must be a URL",
		"s3://ours?endpoint=http://k:s@x": "the endpoint must be a URL",
	} {
		_, err := archive.ParseLocation(text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret@") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
