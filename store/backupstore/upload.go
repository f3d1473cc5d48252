package backupstore

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"

	"grapevine/store/archive"
)

// partSize returns the size of a part of an upload, which is buffered in memory. Parts count from 1.
// An object has at most 10,000, so the later ones grow, to reach S3's limit of 5 TiB. The first half
// have one size, because some stores require that.
func partSize(part int) int64 {
	const base, equal, perDoubling, maxDoublings = 32 << 20, 5000, 700, 7
	if part <= equal {
		return base
	}
	return base << min(1+(part-equal-1)/perDoubling, maxDoublings)
}

// minRate is the speed, in bytes per second, below which an upload is taken to have stalled.
const minRate = 8 << 10

// Write implements archive.Storage.
func (b *bucket) Write(ctx context.Context, name string, write func(io.Writer) error) error {
	if err := b.checkCredentials(); err != nil {
		return err
	}
	u := &upload{bucket: b, ctx: ctx, object: b.key(name)}
	err := write(u)
	if err == nil {
		if err = u.finish(); err != nil {
			err = fmt.Errorf("%w: %w", archive.ErrWriting, b.wrapError(err))
		}
	}
	if err != nil {
		u.abort()
	}
	return err
}

// upload writes an object: in one request if it is small, and otherwise in parts. Each request
// carries Content-MD5, which buckets with Object Lock require.
type upload struct {
	*bucket
	ctx    context.Context
	object string
	id     string // of the multipart upload, once it has begun
	parts  []minio.CompletePart
	size   int64 // of these parts
	buffer []byte
}

// Write implements io.Writer.
func (u *upload) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		room := partSize(len(u.parts)+1) - int64(len(u.buffer))
		if room == 0 {
			if err := u.sendPart(); err != nil {
				return len(b) - len(rest), u.wrapError(err)
			}
			u.buffer = slices.Grow(u.buffer, int(partSize(len(u.parts)+1)))
			continue
		}
		n := min(room, int64(len(rest)))
		u.buffer, rest = append(u.buffer, rest[:n]...), rest[n:]
	}
	return len(b), nil
}

// send repeats a request that has the buffer as its body.
func (u *upload) send(request func(ctx context.Context, body io.Reader, size int64, md5 string) error) error {
	sum, size := md5.Sum(u.buffer), int64(len(u.buffer))
	return u.retry(u.ctx, func() error {
		ctx, cancel := context.WithTimeout(u.ctx, stallTimeout+time.Duration(size/minRate)*time.Second)
		defer cancel()
		return request(ctx, bytes.NewReader(u.buffer), size, base64.StdEncoding.EncodeToString(sum[:]))
	})
}

func (u *upload) sendPart() error {
	if u.id == "" {
		err := u.retry(u.ctx, func() (err error) {
			u.id, err = u.api.NewMultipartUpload(u.ctx, u.at.Bucket, u.object, minio.PutObjectOptions{ContentType: archive.MediaType})
			return err
		})
		if err != nil {
			return err
		}
	}
	return u.send(func(ctx context.Context, body io.Reader, size int64, md5 string) error {
		number := len(u.parts) + 1
		part, err := u.api.PutObjectPart(ctx, u.at.Bucket, u.object, u.id, number, body, size, minio.PutObjectPartOptions{Md5Base64: md5})
		if err == nil {
			u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
			u.size, u.buffer = u.size+size, u.buffer[:0]
		}
		return err
	})
}

func (u *upload) finish() error {
	if u.id == "" {
		return u.send(func(ctx context.Context, body io.Reader, size int64, md5 string) error {
			_, err := u.api.PutObject(ctx, u.at.Bucket, u.object, body, size, md5, "", minio.PutObjectOptions{ContentType: archive.MediaType})
			return err
		})
	}
	if err := u.sendPart(); err != nil {
		return err
	}
	return u.retry(u.ctx, func() error {
		_, err := u.api.CompleteMultipartUpload(u.ctx, u.at.Bucket, u.object, u.id, u.parts, minio.PutObjectOptions{})
		if minio.ToErrorResponse(err).Code == minio.NoSuchUpload { // the reply to an earlier attempt may have been lost
			if info, missing := u.api.StatObject(u.ctx, u.at.Bucket, u.object, minio.StatObjectOptions{}); missing == nil && info.Size == u.size {
				return nil
			}
		}
		return err
	})
}

// abortTimeout limits the cleanup after a failed upload, which also runs if it was cancelled.
const abortTimeout = 5 * time.Second

func (u *upload) abort() {
	if u.id == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), abortTimeout)
	defer cancel()
	_ = u.api.AbortMultipartUpload(ctx, u.at.Bucket, u.object, u.id) // otherwise Prepare does it
}
