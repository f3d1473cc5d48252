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
	// maxUnasked limits the downloads at which one that nobody waits for can still begin.
	maxUnasked = maxDownloads / 4
	// A failed download is not repeated for failureAge. Up to maxFailures are remembered.
	failureAge, maxFailures = 30 * time.Second, 10_000
)

// remoteFile names a file of another server.
type remoteFile struct {
	ID, Owner, Source string // ID is its name in the cache
	Unasked           bool   `json:",omitempty"` // no reader has asked for it
}

// errUnfit is the cause of the error for a file that is too large, or has an unsupported format.
var errUnfit = errors.New("media: the file would be refused as an upload")

func unfit(source string) error {
	return &social.Error{Kind: social.NotFound, Err: errUnfit, Detail: "the file is too large or has an unsupported format; open it on its own server: " + source}
}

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
	most := maxDownloads
	if f.Unasked {
		most = maxUnasked
	}
	return s.cachedOrMade(f.ID, f.Owner, most, func(ctx context.Context) error { return s.download(ctx, f) })
}

// cachedOrMade is like cached, for any file that fill puts into the cache. It starts fill only if fewer than most are running.
func (s *Service) cachedOrMade(name, owner string, most int, fill func(context.Context) error) (cachedFile, error) {
	if s.isPurgedCopy(name, schema.Medium{}) {
		return cachedFile{}, errPurgedCopy
	}
	ds := &s.downloads
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if ds.active[name] != nil {
		return cachedFile{}, errDownloading
	}
	if copied, err := s.cache.open(name); !errors.Is(err, fs.ErrNotExist) {
		return copied, err
	}
	switch last := ds.failed[name]; {
	case time.Since(last.at) < failureAge:
		return cachedFile{}, last.err
	case ds.closed || len(ds.active) >= most || ds.of[owner] == maxDownloadsOf:
		return cachedFile{}, social.Errorf(social.Overloaded, "too many files are being fetched from other servers; try again in a moment")
	case ds.active == nil:
		ds.active, ds.failed, ds.of = map[string]context.CancelFunc{}, map[string]failure{}, map[string]int{}
	}
	ctx, cancel := context.WithTimeout(context.Background(), downloadTimeout)
	ds.active[name] = cancel
	ds.of[owner]++
	ds.running.Go(func() {
		var err error
		defer func() {
			if p := recover(); p != nil { // as the HTTP server does for an upload
				err = fmt.Errorf("process media %s: panic: %v", name, p)
			}
			cancel()
			ds.end(name, owner, err)
		}()
		if err = fill(ctx); err == nil && s.isPurgedCopy(name, schema.Medium{}) { // meanwhile
			err = s.cache.remove(name)
		}
	})
	return cachedFile{}, errDownloading
}

// await repeats open for as long as it returns errDownloading.
func await(ctx context.Context, open func() (cachedFile, error)) (cachedFile, error) {
	for pause := 5 * time.Millisecond; ; pause = min(pause*3/2, 250*time.Millisecond) {
		if copied, err := open(); !errors.Is(err, errDownloading) {
			return copied, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return cachedFile{}, ctx.Err()
		}
	}
}

func (ds *downloads) end(name, owner string, err error) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	delete(ds.active, name)
	if ds.of[owner]--; ds.of[owner] == 0 {
		delete(ds.of, owner)
	}
	if err != nil {
		if len(ds.failed) >= maxFailures {
			clear(ds.failed)
		}
		ds.failed[name] = failure{err, time.Now()}
	}
}

// download fetches a file, checks it like an upload, and puts it into the cache.
func (s *Service) download(ctx context.Context, f remoteFile) error {
	body, err := s.cfg.Remote.Fetch(ctx, f.Source)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = s.process(ctx, schema.Medium{Owner: f.Owner}, body, func(_ context.Context, m schema.Medium, content io.Reader) (social.Media, error) {
		return m.Media, s.cache.put(f.ID, m, content)
	})
	if errors.Is(err, errPurged) {
		return errPurgedCopy // not unfit, which would link to it
	}
	if kind := social.KindOf(err); kind == social.Invalid || kind == social.TooLarge {
		return unfit(f.Source)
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
