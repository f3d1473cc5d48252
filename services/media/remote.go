package media

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A file of another server has a row without content. The first request for it downloads a copy, which
// is checked like an upload, and is deleted with that row. So readers never contact the other server.

const (
	downloadTimeout = time.Minute
	// maxDownloads limits the files that a node downloads at once, and maxDownloadsOf those of one account.
	maxDownloads, maxDownloadsOf = 128, 32
	// A failed download is not repeated for failureAge. Up to maxFailures are remembered.
	failureAge, maxFailures = 30 * time.Second, 10_000
)

// download is the download of one file.
type download struct {
	done  chan struct{}
	copy  schema.Medium
	err   error
	ended time.Time
}

// downloads has the downloads in progress and the failed ones.
type downloads struct {
	mu             sync.Mutex
	active, failed map[string]*download // by file
	of             map[string]int       // active ones, by account
}

// join returns the download of a file. If isNew is set, the caller must make it, and call end.
func (ds *downloads) join(m schema.Medium) (d *download, isNew bool, _ error) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	if ds.active == nil {
		ds.active, ds.failed, ds.of = map[string]*download{}, map[string]*download{}, map[string]int{}
	}
	if d = ds.active[m.ID]; d != nil {
		return d, false, nil
	}
	if d = ds.failed[m.ID]; d != nil && time.Since(d.ended) < failureAge {
		return d, false, nil
	}
	if len(ds.active) == maxDownloads || ds.of[m.Owner] == maxDownloadsOf {
		return nil, false, social.Errorf(social.Overloaded, "too many files are being fetched from other servers; try again in a moment")
	}
	ds.active[m.ID] = &download{done: make(chan struct{})}
	ds.of[m.Owner]++
	return ds.active[m.ID], true, nil
}

func (ds *downloads) end(m schema.Medium, d *download) {
	ds.mu.Lock()
	defer ds.mu.Unlock()
	delete(ds.active, m.ID)
	if ds.of[m.Owner]--; ds.of[m.Owner] == 0 {
		delete(ds.of, m.Owner)
	}
	if d.ended = time.Now(); d.err != nil {
		if len(ds.failed) >= maxFailures {
			clear(ds.failed)
		}
		ds.failed[m.ID] = d
	}
	close(d.done)
}

// openRemote opens the copy of a remote file. A small image is its own preview.
func (s *Service) openRemote(ctx context.Context, m schema.Medium, v version) (Content, error) {
	stored, err := s.localCopy(ctx, m)
	if err != nil {
		return Content{}, err
	}
	if v == preview && stored.PreviewSize == 0 && stored.IsPicture() {
		v = original
	}
	return s.open(ctx, stored, v)
}

// localCopy returns the copy of a remote file, after downloading it if there is none.
func (s *Service) localCopy(ctx context.Context, m schema.Medium) (schema.Medium, error) {
	stored, err := schema.Confirm(ctx, func(ctx context.Context) (schema.Medium, error) {
		copies, err := s.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyThumbnail, m.ID, "", false, 1))
		switch {
		case err != nil:
			return m, fmt.Errorf("read the copy of media %s: %w", m.ID, err)
		case len(copies) == 0:
			return m, none(m.ID)
		}
		return s.find(ctx, schema.Other(copies[0].Key))
	})
	if social.KindOf(err) != social.NotFound || s.cfg.Fetch == nil {
		return stored, err
	}
	d, isNew, err := s.downloads.join(m)
	if err != nil {
		return m, err
	}
	if isNew {
		func() {
			defer s.downloads.end(m, d)
			d.copy, d.err = s.download(ctx, m)
		}()
	}
	select {
	case <-d.done:
		return d.copy, d.err
	case <-ctx.Done():
		return m, ctx.Err()
	}
}

func (s *Service) download(ctx context.Context, m schema.Medium) (schema.Medium, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downloadTimeout) // others may wait for it
	defer cancel()
	body, err := s.cfg.Fetch(ctx, m.Source)
	if err != nil {
		return m, err
	}
	defer body.Close()
	stored, err := s.Upload(ctx, social.Identity{User: m.Owner}, body, "")
	if kind := social.KindOf(err); kind == social.Invalid || kind == social.TooLarge {
		return m, social.Errorf(social.NotFound, "the file of the other server cannot be shown: %v", err)
	}
	if err == nil {
		_, err = s.cfg.Rows.Write(ctx, store.Write{Mutations: schema.UseMedia(schema.Thumbnail(m.ID, stored.ID))})
	}
	if err != nil {
		return m, fmt.Errorf("store the copy of media %s: %w", m.ID, schema.NotFoundAsBehind(err))
	}
	return s.find(ctx, stored.ID)
}
