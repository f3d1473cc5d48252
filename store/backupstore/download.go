package backupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

// Open implements archive.Storage.
func (b *bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := b.checkCredentials(); err != nil {
		return nil, err
	}
	d := &download{bucket: b, ctx: ctx, object: b.key(name)}
	err := b.retry(ctx, d.connect)
	if isAbsent(err) {
		if d.version, err = b.hiddenVersion(ctx, name); err == nil {
			err = b.retry(ctx, d.connect)
		}
	}
	if err != nil {
		return nil, b.wrapError(err)
	}
	return d, nil
}

// download reads an object. If the connection fails or stalls, it continues where it was.
type download struct {
	*bucket
	ctx          context.Context
	object       string
	version      string // "" means the current one
	etag         string
	offset, size int64

	body   io.ReadCloser // nil if there is no connection
	cancel context.CancelFunc
}

// connect requests the rest of the object.
func (d *download) connect() error {
	options := minio.GetObjectOptions{VersionID: d.version}
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
		_ = options.SetMatchETag(d.etag) // fails only if the store gave none
	}
	ctx, cancel := context.WithCancel(d.ctx)
	body, info, header, err := d.api.GetObject(ctx, d.at.Bucket, d.object, options)
	if err != nil {
		cancel()
		return err
	}
	d.body, d.cancel = body, cancel
	switch {
	case d.offset > 0 && header.Get("Content-Range") == "": // the store ignores ranges
		_, err = io.CopyN(io.Discard, readerFunc(d.receive), d.offset)
	case d.offset > 0:
	case info.Size < 0: // without the size, a connection that is cut off would look like the end
		info, err = d.api.StatObject(ctx, d.at.Bucket, d.object, minio.StatObjectOptions{VersionID: d.version})
		fallthrough
	default:
		d.size, d.etag = info.Size, info.ETag
	}
	if err != nil {
		_ = d.Close() // never fails
	}
	return err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// receive reads from the connection, and ends it if nothing arrives.
func (d *download) receive(b []byte) (int, error) {
	defer time.AfterFunc(stallTimeout, d.cancel).Stop()
	return d.body.Read(b)
}

// Read implements io.Reader.
func (d *download) Read(b []byte) (n int, err error) {
	if d.offset >= d.size {
		return 0, io.EOF
	}
	err = d.retry(d.ctx, func() (err error) {
		if d.body == nil {
			if err := d.connect(); err != nil {
				return err
			}
		}
		n, err = d.receive(b)
		d.offset += int64(n)
		if err != nil {
			_ = d.Close() // never fails
		}
		if n > 0 || err == nil {
			return nil
		}
		return errors.New("the download was cut off: " + err.Error()) // it must not pass for io.EOF
	})
	return n, d.wrapError(err)
}

// Close implements io.Closer.
func (d *download) Close() error {
	if d.body != nil {
		_ = d.body.Close() // it was only read
		d.cancel()
		d.body = nil
	}
	return nil
}
