package archive

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Location is a directory or, if Bucket is set, a prefix in an S3-compatible object store.
type Location struct {
	Dir string

	Bucket, Prefix   string // Prefix neither begins nor ends with a slash
	Endpoint, Region string // "" means the value from the environment
}

// s3Scheme is the prefix of a Location in an object store.
const s3Scheme = "s3://"

// ParseLocation parses DIR or s3://BUCKET/PREFIX?endpoint=URL&region=NAME, in which only the bucket
// is required. It does not access the disk or the network.
func ParseLocation(s string) (Location, error) {
	scheme, _, remote := strings.Cut(s, "://")
	switch {
	case s == "":
		return Location{}, errors.New("must be a directory or s3://BUCKET/PREFIX")
	case !remote:
		return Location{Dir: s}, nil
	case scheme+"://" != s3Scheme:
		return Location{}, fmt.Errorf("%s:// is not supported; use a directory or s3://BUCKET/PREFIX", scheme)
	}
	u, err := url.Parse(s)
	if err != nil || u.Host == "" || u.Port() != "" || u.Fragment != "" {
		return Location{}, errors.New("must be s3://BUCKET/PREFIX, and may end with ?endpoint=URL&region=NAME")
	}
	if u.User != nil {
		return Location{}, errors.New("must not contain credentials; put them in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or in ~/.aws/credentials")
	}
	query := u.Query()
	l := Location{
		Bucket: u.Host, Prefix: strings.Trim(u.Path, "/"),
		Endpoint: query.Get("endpoint"), Region: query.Get("region"),
	}
	query.Del("endpoint")
	query.Del("region")
	for name := range query {
		return Location{}, fmt.Errorf("?%s is not supported; only endpoint and region are", name)
	}
	return l, CheckEndpoint(l.Endpoint)
}

// CheckEndpoint validates the URL of an object store. "" is valid and means the endpoint from the
// environment.
func CheckEndpoint(endpoint string) error {
	u, err := url.Parse(endpoint)
	if endpoint != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "") {
		return errors.New("the endpoint must be a URL such as https://s3.example.org:9000, without credentials or a path")
	}
	return nil
}

// String returns the text that ParseLocation reads, without the endpoint and the region.
func (l Location) String() string {
	if l.Bucket == "" {
		return l.Dir
	}
	return strings.TrimSuffix(s3Scheme+l.Bucket+"/"+l.Prefix, "/")
}
