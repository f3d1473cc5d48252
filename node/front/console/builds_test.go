package console_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/front/console"
	"grapevine/p2p"
)

// onePeer is a cluster whose other node runs otherBuild.
type onePeer struct {
	plainMembers
	app       http.Handler
	isOlder   bool
	isFailing atomic.Bool
	calls     atomic.Int32
}

func (p *onePeer) Members() []p2p.Member {
	return []p2p.Member{{ID: "self", Alive: true}, {ID: "peer", Alive: true, Older: p.isOlder}, {ID: "gone", Older: true}}
}

func (*onePeer) Updates() (<-chan struct{}, func()) { return nil, func() {} }

func (p *onePeer) get(_ context.Context, _ p2p.NodeID, target string) ([]byte, error) {
	p.calls.Add(1)
	w := httptest.NewRecorder()
	if p.app.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil)); w.Code != http.StatusOK || p.isFailing.Load() {
		return nil, errors.New("no such file")
	}
	return w.Body.Bytes(), nil
}

func (p *onePeer) builds() *console.Builds {
	return console.NewBuilds(console.Cluster{Self: "self", Members: p, Get: p.get})
}

func contentOf(b *console.Builds, url string, fromPeer bool) string {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, url, nil)
	if file := b.File(r, fromPeer); file != nil {
		file.ServeHTTP(w, r)
	}
	return w.Body.String()
}

func TestFilesOfAnotherBuildAreFetchedOnceAndOnlyForClients(t *testing.T) {
	t.Parallel()
	peer := &onePeer{app: otherBuild(t)}
	b := peer.builds()
	page, _ := peer.get(t.Context(), "", "/")
	for _, pattern := range []string{`/console/hashed/[^"]+`, `/console/console.css[^"]+`} {
		url := regexp.MustCompile(pattern).FindString(string(page))
		want, _ := peer.get(t.Context(), "", url)
		peer.calls.Store(0)
		if contentOf(b, url, true) == string(want) {
			t.Errorf("%s: a peer's request was passed on", url)
		}
		for _, fromPeer := range []bool{false, false, true} {
			if got := contentOf(b, url, fromPeer); got != string(want) || peer.calls.Load() != 1 {
				t.Errorf("%s: %d of %d bytes, after %d calls", url, len(got), len(want), peer.calls.Load())
			}
		}
	}
	if contentOf(b, "/console/console.css?000000000000", false) != serve(t, "/console/console.css").Body.String() {
		t.Error("a peer's style sheet passes for another version")
	}
}

func TestMissingFilesCostALimitedNumberOfCalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		peer := &onePeer{app: http.NotFoundHandler()}
		b := peer.builds()
		for _, url := range []string{"/console/nothing.js", "/console/hashed/../../metrics", "/console/console.css?x", "/sw.js"} {
			if contentOf(b, url, false); peer.calls.Load() > 0 {
				t.Fatalf("a peer was asked for %s", url)
			}
		}
		for i := range 1000 {
			contentOf(b, fmt.Sprintf("/console/hashed/a-%08d.js", i), false)
		}
		if calls := peer.calls.Load(); calls != 500 {
			t.Errorf("%d calls", calls)
		}
	})
}

func TestOwnAppIsServedUntilThePreviousReleaseIsCopied(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		peer := &onePeer{app: otherBuild(t), isOlder: true}
		peer.isFailing.Store(true)
		b := peer.builds()
		go b.Run(t.Context(), slog.New(slog.DiscardHandler))
		if entries := b.Entries(t.Context()); entries != "" {
			t.Errorf("without a copy, the page loads %s", entries)
		}
		peer.isFailing.Store(false)
		time.Sleep(time.Minute)
		if entries := b.Entries(t.Context()); !strings.Contains(entries, "/other-index-") {
			t.Errorf("the page loads %q", entries)
		}
	})
}
