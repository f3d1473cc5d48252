package console_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/front/console"
	"grapevine/p2p"
)

// otherBuild serves the app with other names for its scripts, and another style sheet. It answers 404
// for the scripts of this build.
func otherBuild(t *testing.T) http.Handler {
	const sheet = "/console/console.css"
	own, _ := console.Files() // serve checks the error
	var pairs []string
	for name := range own {
		if strings.Contains(name, "/hashed/") {
			pairs = append(pairs, path.Base(name), "other-"+path.Base(name))
		}
	}
	style := serve(t, sheet).Body.String() + ":root{--build:other}"
	digest, page := sha256.Sum256([]byte(style)), serve(t, "/").Body.String()
	pairs = append(pairs, regexp.MustCompile(`css\?\w+`).FindString(page), fmt.Sprintf("css?%x", digest[:6]))
	pairs = append(pairs, "version:`", "version:`other")
	rename := strings.NewReplacer(pairs...).Replace
	integrity := func(content string) string {
		sum := sha256.Sum256([]byte(content))
		return base64.StdEncoding.EncodeToString(sum[:])
	}

	files, worker := map[string]http.Handler{}, rename(serve(t, console.WorkerPath).Body.String())
	for name := range own {
		before := serve(t, name).Body.String()
		after := rename(before)
		if name == sheet {
			after = style
		}
		files[rename(name)] = console.Asset(strings.TrimPrefix(name, console.Prefix), []byte(after))
		worker = strings.ReplaceAll(worker, integrity(before), integrity(after))
	}
	files[console.WorkerPath] = console.Asset("sw.js", []byte(worker))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch file := files[r.URL.Path]; {
		case file != nil:
			file.ServeHTTP(w, r)
		case console.IsView(r.URL.Path):
			console.Asset("index.html", []byte(rename(page))).ServeHTTP(w, r)
		default:
			http.NotFound(w, r)
		}
	})
}

type plainMembers = p2p.Members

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
