package console

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p"
)

const (
	copyWait                   = 3 * time.Second // how long a request waits for the previous release's app
	copyCalls                  = 8               // at a time
	minCopyPause, maxCopyPause = 100 * time.Millisecond, 10 * time.Second
)

var (
	// entryTag matches the tags with which the app's page loads its files.
	entryTag = regexp.MustCompile(`<(?:script|link) [^<>]*"/console/[^<>]*>(?:</script>)?`)
	// listedFile matches the URLs in the service worker, which lists the whole bundle.
	listedFile = regexp.MustCompile(`/console/(?:console\.css\?[0-9a-f]{12}|icon\.svg|hashed/[\w-]+\.\w+)`)
)

// release is a copy of the previous release's app.
type release struct {
	entries string
	files   map[string]http.Handler // by URL
}

// Entries returns Frame.Entries for a page that is served now.
func (b *Builds) Entries(ctx context.Context) string { return b.standIn(ctx).entries }

// standIn returns the previous release's app while one of its nodes is alive, and otherwise nothing.
func (b *Builds) standIn(ctx context.Context) release {
	if b == nil || b.olderPeer() == "" {
		return release{}
	}
	select {
	case <-b.copied:
		return b.previous
	case <-ctx.Done():
	case <-time.After(copyWait):
	}
	return release{}
}

// olderPeer returns a live node of the previous release, or "".
func (b *Builds) olderPeer() p2p.NodeID {
	for _, m := range b.peers() {
		if m.Older {
			return m.ID
		}
	}
	return ""
}

// Run copies the previous release's app as soon as one of its nodes is alive: open tabs need the files
// after the last such node has gone. It returns when it has the copy, or ctx ends.
func (b *Builds) Run(ctx context.Context, log *slog.Logger) {
	updates, stop := b.cluster.Members.Updates()
	defer stop()
	for pause := minCopyPause; ; {
		var retry <-chan time.Time
		if peer := b.olderPeer(); peer != "" {
			var err error
			if b.previous, err = b.copyFrom(ctx, peer); err == nil {
				close(b.copied)
				return
			}
			if pause == maxCopyPause { // earlier failures are usual while a node starts
				log.Warn("cannot copy the web app of the previous release; it may not load until all nodes are upgraded", "peer", peer.Short(), "error", err)
			}
			retry, pause = time.After(pause), min(2*pause, maxCopyPause)
		}
		select {
		case <-ctx.Done():
			return
		case <-updates:
		case <-retry:
		}
	}
}

func (b *Builds) copyFrom(ctx context.Context, peer p2p.NodeID) (release, error) {
	page, pageErr := b.fetch(ctx, peer, "/")
	worker, workerErr := b.fetch(ctx, peer, WorkerPath)
	if err := errors.Join(pageErr, workerErr); err != nil {
		return release{}, err
	}
	head, _, _ := strings.Cut(string(page.plain), "</head>")
	entries := entryTag.FindAllString(head, -1)
	urls := slices.Compact(slices.Sorted(slices.Values(listedFile.FindAllString(string(worker.plain), -1))))
	if len(entries) == 0 || len(urls) == 0 || len(urls) > maxFiles {
		return release{}, fmt.Errorf("its page names %d files, and its service worker %d", len(entries), len(urls))
	}

	contents := make([]asset, len(urls))
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(copyCalls)
	for i, url := range urls {
		calls.Go(func() (err error) {
			contents[i], err = b.fetch(ctx, peer, url)
			return err
		})
	}
	if err := calls.Wait(); err != nil {
		return release{}, err
	}
	app := release{strings.Join(entries, "\n"), map[string]http.Handler{WorkerPath: worker}}
	for i, url := range urls {
		app.files[url] = contents[i]
	}
	return app, nil
}
