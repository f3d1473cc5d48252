package media

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

const (
	downloadTimeout = time.Minute
	// maxDownloads limits the files that a node downloads at once, and maxDownloadsOf those of one account.
	maxDownloads, maxDownloadsOf = 128, 32
	// A failed download is not repeated for failureAge. Up to maxFailures are remembered.
	failureAge, maxFailures = 30 * time.Second, 10_000
)

// remoteFile names a file of another server.
type remoteFile struct{ ID, Owner, Source string }

// errDownloading is returned for a file whose download has not ended.
var errDownloading = errors.New("media: the file is being downloaded")

// downloads has the downloads in progress and the failed ones.
type downloads struct {
	mu      sync.Mutex
	active  map[string]context.CancelFunc // by file
	failed  map[string]failure
	of      map[string]int // active ones, by account
	closed  bool
	running sync.WaitGroup
}

type failure struct {
	err error
	at  time.Time
}

// cached opens this node's copy of a remote file. If there is none, it starts a download, and returns
// errDownloading or the error of the last one.
func (s *Service) cached(f remoteFile) (cachedFile, error) {
	ds := &s.downloads
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if ds.active[f.ID] != nil {
		return cachedFile{}, errDownloading
	}
	if copied, err := s.cache.open(f.ID); !errors.Is(err, fs.ErrNotExist) {
		return copied, err
	}
	switch last := ds.failed[f.ID]; {
	case time.Since(last.at) < failureAge:
		return cachedFile{}, last.err
	case ds.closed || len(ds.active) == maxDownloads || ds.of[f.Owner] == maxDownloadsOf:
		return cachedFile{}, social.Errorf(social.Overloaded, "too many files are being fetched from other servers; try again in a moment")
	case ds.active == nil:
		ds.active, ds.failed, ds.of = map[string]context.CancelFunc{}, map[string]failure{}, map[string]int{}
	}
	ctx, cancel := context.WithTimeout(context.Background(), downloadTimeout)
	ds.active[f.ID] = cancel
	ds.of[f.Owner]++
	ds.running.Go(func() {
		defer cancel()
		ds.end(f, s.download(ctx, f))
	})
	return cachedFile{}, errDownloading
}

func (ds *downloads) end(f remoteFile, err error) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	delete(ds.active, f.ID)
	if ds.of[f.Owner]--; ds.of[f.Owner] == 0 {
		delete(ds.of, f.Owner)
	}
	if err != nil {
		if len(ds.failed) >= maxFailures {
			clear(ds.failed)
		}
		ds.failed[f.ID] = failure{err, time.Now()}
	}
}

// download fetches a file, checks it like an upload, and puts it into the cache.
func (s *Service) download(ctx context.Context, f remoteFile) (err error) {
	defer func() {
		if p := recover(); p != nil { // as the HTTP server does for an upload
			err = fmt.Errorf("process media %s: panic: %v", f.ID, p)
		}
	}()
	body, err := s.cfg.Remote.Fetch(ctx, f.Source)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = s.process(ctx, schema.Medium{Owner: f.Owner}, body, func(_ context.Context, m schema.Medium, content io.Reader) (social.Media, error) {
		return m.Media, s.cache.put(f.ID, m, content)
	})
	if kind := social.KindOf(err); kind == social.Invalid || kind == social.TooLarge {
		return social.Errorf(social.NotFound, "the file of the other server cannot be shown: %v", err)
	}
	return err
}

// CachedBytes returns the size of this node's copies of remote files.
func (s *Service) CachedBytes() int64 { return s.cache.size() }

// Close ends the downloads.
func (s *Service) Close() error {
	s.downloads.mu.Lock()
	s.downloads.closed = true
	for _, cancel := range s.downloads.active {
		cancel()
	}
	s.downloads.mu.Unlock()
	s.downloads.running.Wait()
	return s.cache.close()
}
