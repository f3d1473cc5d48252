package backupstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"grapevine/store/archive"
)

// partSize is the size of the parts in which a backup is uploaded. Each part is buffered in memory.
// An object has at most 10,000 parts.
const partSize = 32 << 20

// bucket is an archive.Storage in an object store.
type bucket struct {
	at        archive.Location
	spool     string
	keys      *credentials.Credentials
	api       *minio.Client
	closeIdle func() // closes idle connections
}

func newBucket(at archive.Location, spool string) (*bucket, error) {
	endpoint := cmp.Or(at.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com")
	if err := archive.CheckEndpoint(endpoint); err != nil {
		return nil, err
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	transport, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", at, err)
	}
	b := &bucket{
		at: at, spool: spool, closeIdle: transport.CloseIdleConnections,
		keys: credentials.NewChainCredentials([]credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}),
	}
	// Amazon, Google and Alibaba buckets use virtual-hosted addressing; all others use path style.
	b.api, err = minio.New(u.Host, &minio.Options{
		Creds: b.keys, Secure: u.Scheme == "https", Transport: transport, MaxRetries: 5,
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
	defer b.closeIdle()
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

// Write implements archive.Storage.
func (b *bucket) Write(ctx context.Context, name string, write func(archive.File) error) error {
	defer b.closeIdle()
	if err := b.checkCredentials(); err != nil {
		return err
	}
	out, in := io.Pipe()
	waiting, err := newSpool(b.spool, in)
	if err != nil {
		return err
	}
	defer waiting.file.Close()
	sent := make(chan error, 1)
	go func() {
		_, err := b.api.PutObject(ctx, b.at.Bucket, b.key(name), out, -1, minio.PutObjectOptions{PartSize: partSize, ContentType: archive.MediaType})
		err = b.wrapError(err)
		_ = out.CloseWithError(err) // never fails
		sent <- err
	}()
	err = write(waiting)
	_ = in.CloseWithError(err) // never fails; without an error, the object ends here
	unsent := <-sent
	if unsent == nil || err != nil && !errors.Is(err, archive.ErrWriting) {
		return err
	}
	return fmt.Errorf("%w: %w", archive.ErrWriting, unsent)
}

// Open implements archive.Storage.
func (b *bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := b.checkCredentials(); err != nil {
		return nil, err
	}
	object, err := b.api.GetObject(ctx, b.at.Bucket, b.key(name), minio.GetObjectOptions{})
	if err != nil {
		return nil, b.wrapError(err)
	}
	if _, err := object.Stat(); err != nil {
		return nil, errors.Join(b.wrapError(err), object.Close())
	}
	return object, nil
}

// List implements archive.Storage.
func (b *bucket) List(ctx context.Context, prefix string) (names []string, err error) {
	defer b.closeIdle()
	if err := b.checkCredentials(); err != nil {
		return nil, err
	}
	for object := range b.api.ListObjectsIter(ctx, b.at.Bucket, minio.ListObjectsOptions{Prefix: b.key(prefix)}) {
		if object.Err != nil {
			return nil, b.wrapError(object.Err)
		}
		if !strings.HasSuffix(object.Key, "/") { // skip subdirectories
			names = append(names, b.name(object.Key))
		}
	}
	if err := ctx.Err(); err != nil { // the client ends a cancelled listing as if it were complete
		return nil, b.wrapError(err)
	}
	return names, nil
}

// Remove implements archive.Storage.
func (b *bucket) Remove(ctx context.Context, name string) error {
	defer b.closeIdle()
	return b.wrapError(b.api.RemoveObject(ctx, b.at.Bucket, b.key(name), minio.RemoveObjectOptions{}))
}
