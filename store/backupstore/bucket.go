package backupstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"grapevine/store/archive"
)

// bucket is an archive.Storage in an object store.
type bucket struct {
	at        archive.Location
	keys      *credentials.Credentials
	api       minio.Core
	closeIdle func()
	answered  atomic.Bool  // the store has answered a request
	lock      atomic.Int32 // a lockState
}

// newBucket returns a bucket that is reached through transport; nil means the network.
func newBucket(at archive.Location, given keys, transport http.RoundTripper) (*bucket, error) {
	endpoint := cmp.Or(at.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com")
	if err := archive.CheckEndpoint(endpoint); err != nil {
		return nil, err
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	network, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", at, err)
	}
	if transport == nil {
		transport = network
	}
	b := &bucket{
		at: at, closeIdle: network.CloseIdleConnections,
		keys: credentials.NewChainCredentials([]credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}),
	}
	if given != (keys{}) {
		b.keys = credentials.NewStaticV4(given.id, given.secret, "")
	}
	// Amazon, Google and Alibaba buckets use virtual-hosted addressing; all others use path style.
	// The client needs a second attempt to follow a bucket to its region; retry makes the others.
	b.api.Client, err = minio.New(u.Host, &minio.Options{
		Creds: b.keys, Secure: u.Scheme == "https", Transport: transport, MaxRetries: 2,
		Region: cmp.Or(at.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", at, err)
	}
	return b, nil
}

// key returns the object key for a name.
func (b *bucket) key(name string) string {
	return strings.TrimPrefix(b.at.Prefix+"/"+name, "/")
}

// name returns the name for an object key.
func (b *bucket) name(key string) string { return strings.TrimPrefix(key, b.key("")) }

// wrapError adds the bucket's location to an error. It returns nil if err is nil.
func (b *bucket) wrapError(err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return fmt.Errorf("%s at %s: %w", b.at, b.api.EndpointURL().Host, err)
}

// checkCredentials returns an error if there are no credentials. Without this check, every request
// would fail with a misleading reason.
func (b *bucket) checkCredentials() error {
	keys, err := b.keys.GetWithContext(b.api.CredContext())
	if err == nil && keys.AccessKeyID == "" {
		err = errors.New("no credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or create ~/.aws/credentials")
	}
	return b.wrapError(err)
}

// Prepare implements archive.Storage. Some object stores do not list unfinished uploads, or forbid
// listing them. That does not prevent backups from being written.
func (b *bucket) Prepare(ctx context.Context, ours func(name string) bool) error {
	if err := b.checkCredentials(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the listing
	for left := range b.api.ListIncompleteUploads(ctx, b.at.Bucket, b.key(""), false) {
		if left.Err == nil && ours(b.name(left.Key)) {
			_ = b.api.RemoveIncompleteUpload(ctx, b.at.Bucket, left.Key)
		}
	}
	return b.wrapError(ctx.Err())
}

// List implements archive.Storage.
func (b *bucket) List(ctx context.Context, prefix string) ([]archive.FileInfo, error) {
	files, _, err := b.list(ctx, prefix)
	return files, err
}

// Walk implements archive.Storage. It lists one folder at a time, so that a failure repeats little,
// and because some stores get recursive listings wrong.
func (b *bucket) Walk(ctx context.Context, folder string, found func(archive.FileInfo)) error {
	files, folders, err := b.list(ctx, folder+"/")
	if err != nil {
		return err
	}
	for _, f := range files {
		found(f)
	}
	for _, below := range folders {
		if err := b.Walk(ctx, below, found); err != nil {
			return err
		}
	}
	return nil
}

// list returns the files and the folders whose names begin with a prefix.
func (b *bucket) list(ctx context.Context, prefix string) (files []archive.FileInfo, folders []string, _ error) {
	lock, err := b.lockState(ctx)
	if err != nil {
		return nil, nil, err
	}
	objects, err := b.objects(ctx, prefix, lock == locked)
	for _, o := range objects {
		switch name, isFolder := strings.CutSuffix(b.name(o.Key), "/"); {
		case isFolder && len(name) >= len(prefix): // not the marker of the listed folder itself
			folders = append(folders, name)
		case !isFolder && !o.IsDeleteMarker && (len(files) == 0 || files[len(files)-1].Name != name):
			files = append(files, archive.FileInfo{Name: name, Size: o.Size, Modified: o.LastModified})
		}
	}
	return files, slices.Compact(folders), b.wrapError(err)
}

// objects returns what begins with a prefix, sorted by key. Of several versions, the newest comes first.
func (b *bucket) objects(ctx context.Context, prefix string, withVersions bool) (all []minio.ObjectInfo, _ error) {
	err := b.retry(ctx, func() error {
		all = nil
		for object := range b.api.ListObjectsIter(ctx, b.at.Bucket, minio.ListObjectsOptions{Prefix: b.key(prefix), WithVersions: withVersions}) {
			if object.Err != nil {
				return object.Err
			}
			all = append(all, object)
		}
		return ctx.Err() // the client ends a cancelled listing as if it were complete
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(x, y minio.ObjectInfo) int { return strings.Compare(x.Key, y.Key) })
	return all, nil
}

// CloseIdle implements archive.Storage.
func (b *bucket) CloseIdle() { b.closeIdle() }
