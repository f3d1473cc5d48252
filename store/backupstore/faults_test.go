package backupstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"

	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// unreliable is an object store in virtual time.
type unreliable struct {
	server http.Handler
	// fault answers a request, usually by calling serve. It may be nil.
	fault func(r *http.Request, serve func() *http.Response) *http.Response
}

func (u *unreliable) RoundTrip(r *http.Request) (*http.Response, error) {
	serve := func() *http.Response {
		in := r.Clone(r.Context())
		in.Header.Set("Content-Length", strconv.FormatInt(r.ContentLength, 10))
		if in.Body == nil {
			in.Body = http.NoBody
		}
		out := httptest.NewRecorder()
		u.server.ServeHTTP(out, in)
		return out.Result()
	}
	if u.fault == nil {
		return serve(), nil
	}
	return u.fault(r, serve), nil
}

func withUnreliable(t *testing.T, test func(*testing.T, *unreliable, archive.Storage)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		objects := s3mem.New()
		if err := objects.CreateBucket(t.Context(), "backups"); err != nil {
			t.Fatal(err)
		}
		u := &unreliable{server: gofakes3.New(objects).Server()}
		d, err := backupstore.OpenThrough(archive.Location{Bucket: "backups", Endpoint: "https://store.test", Region: "here"}, u)
		if err != nil {
			t.Fatal(err)
		}
		test(t, u, d)
	})
}

func refusal(status int, code string) *http.Response {
	out := httptest.NewRecorder()
	out.WriteHeader(status)
	out.WriteString("<Error><Code>" + code + "</Code><Message>" + code + "</Message></Error>")
	return out.Result()
}

// large takes more than one part.
func large() string { return strings.Repeat("0123456789abcdefg", 2<<20) }

func TestEveryRequestOutlastsMinutesOfSlowDown(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		served := time.Now()
		u.fault = func(_ *http.Request, serve func() *http.Response) *http.Response {
			if time.Since(served) < 3*time.Minute {
				return refusal(http.StatusServiceUnavailable, "SlowDown")
			}
			served = time.Now()
			return serve()
		}
		for _, text := range []string{"small", large()} {
			put(t, d, "a", text)
			if string(content(t, d, "a")) != text || len(names(t, d, "")) != 1 {
				t.Errorf("%d bytes did not come back", len(text))
			}
		}
		if err := d.Remove(t.Context(), "a"); err != nil {
			t.Error(err)
		}
	})
}

func TestRetriesEndAndRefusalsAreNotRetried(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		for status, limit := range map[int]time.Duration{http.StatusServiceUnavailable: 6 * time.Minute, http.StatusForbidden: time.Second} {
			u.fault = func(*http.Request, func() *http.Response) *http.Response { return refusal(status, "No") }
			began := time.Now()
			err := d.Remove(t.Context(), "a")
			if err == nil || time.Since(began) > limit || errors.Is(err, fs.ErrPermission) != (status == http.StatusForbidden) {
				t.Errorf("%d: after %v, got %v", status, time.Since(began), err)
			}
		}
	})
}

func TestObjectsAndPartsCarryContentMD5(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		u.fault = func(r *http.Request, serve func() *http.Response) *http.Response {
			if r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "" {
				return refusal(http.StatusBadRequest, "InvalidRequest")
			}
			return serve() // checks the sum
		}
		put(t, d, "small", "text")
		put(t, d, "large", large())
	})
}

func TestAnUploadSurvivesALostReplyToItsCompletion(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		completed := false
		u.fault = func(r *http.Request, serve func() *http.Response) *http.Response {
			switch {
			case r.Method != http.MethodPost || !r.URL.Query().Has("uploadId"):
				return serve()
			case completed:
				return refusal(http.StatusNotFound, "NoSuchUpload")
			}
			completed = serve().StatusCode == http.StatusOK
			return refusal(http.StatusGatewayTimeout, "Timeout")
		}
		put(t, d, "a", large())
	})
}

// stalled is a connection on which nothing arrives.
type stalled struct{ ctx context.Context }

func (s stalled) Read([]byte) (int, error) {
	<-s.ctx.Done()
	return 0, s.ctx.Err()
}

func TestADownloadThatIsCutOffIsResumed(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		const text = "a backup that takes several connections"
		put(t, d, "a", text)
		for name, end := range map[string]func(*http.Request) io.Reader{
			"reset":  func(*http.Request) io.Reader { return iotest.ErrReader(io.ErrUnexpectedEOF) },
			"closed": func(*http.Request) io.Reader { return bytes.NewReader(nil) },
			"silent": func(r *http.Request) io.Reader { return stalled{r.Context()} },
		} {
			u.fault = func(r *http.Request, serve func() *http.Response) *http.Response {
				reply := serve()
				if r.Method == http.MethodGet {
					reply.Header.Del("Content-Length")
					reply.Body = io.NopCloser(io.MultiReader(io.LimitReader(reply.Body, 5), end(r)))
				}
				return reply
			}
			if got := string(content(t, d, "a")); got != text {
				t.Errorf("%s: got %q", name, got)
			}
		}
	})
}

func TestADownloadThatCannotBeResumedDoesNotLookComplete(t *testing.T) {
	withUnreliable(t, func(t *testing.T, u *unreliable, d archive.Storage) {
		put(t, d, "a", archive.Magic+"and more")
		u.fault = func(r *http.Request, serve func() *http.Response) *http.Response {
			r.Header.Del("Range")
			reply := serve()
			reply.Body = io.NopCloser(io.LimitReader(reply.Body, 10))
			return reply
		}
		f, err := d.Open(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if _, err := archive.Verify(f); !errors.Is(err, archive.ErrReading) || errors.Is(err, archive.ErrDamaged) {
			t.Errorf("got %v", err)
		}
	})
}

func TestPartsAddUpToTheLargestObject(t *testing.T) {
	t.Parallel()
	var total int64
	for part := 1; part <= 10_000; part++ {
		total += backupstore.PartSize(part)
	}
	if total < 5<<40 || backupstore.PartSize(10_000) > 5<<30 {
		t.Errorf("%d bytes in parts of up to %d", total, backupstore.PartSize(10_000))
	}
}
