package console

import (
	"context"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/p2p"
)

const (
	// sheetPath has a fixed name. The app's page adds the start of its digest as the query.
	sheetPath = Prefix + "console.css"

	// maxFiles limits the files of the previous release and, separately, those fetched on demand. A
	// bundle has about 50, and each has come in one message.
	maxFiles = 200
	// Anybody can ask for a file that no node has, so the calls to peers are limited.
	callsPerSecond, callBurst = 100, 500
	callTimeout               = 5 * time.Second
)

// versioned matches the URLs that name one version of a file.
var versioned = regexp.MustCompile(`^/console/(hashed/[\w-]{1,80}-[\w-]{8}\.\w{1,8}|console\.css\?[0-9a-f]{12})$`)

// Cluster is how Builds reaches the other nodes.
type Cluster struct {
	Self    p2p.NodeID
	Members p2p.Members
	// Get returns the body with which a node answers a GET, or an error unless the status is 200.
	Get func(ctx context.Context, node p2p.NodeID, target string) ([]byte, error)
}

// Builds chooses the app's files in a cluster whose nodes run different builds, where a page and its
// files may come from different nodes. DESIGN.md explains it. A nil Builds has only this build.
type Builds struct {
	cluster Cluster
	calls   *rate.Limiter

	copied   chan struct{} // closed once previous is set
	previous release

	mu      sync.Mutex
	fetched map[string]http.Handler // by URL
}

// NewBuilds returns the Builds of a node, which must also call Run.
func NewBuilds(c Cluster) *Builds {
	return &Builds{cluster: c, calls: rate.NewLimiter(callsPerSecond, callBurst), copied: make(chan struct{}), fetched: map[string]http.Handler{}}
}

// File returns the handler of the file that a request names, or nil. A request from a peer is never
// passed on to another.
func (b *Builds) File(r *http.Request, fromPeer bool) http.Handler {
	all, _ := files() // they are embedded
	url := r.URL.Path
	own := all[url]
	if url == sheetPath {
		url += "?" + r.URL.RawQuery
	}
	var other http.Handler
	switch {
	case b == nil:
	case !versioned.MatchString(url):
		if !fromPeer && r.URL.Path != sheetPath { // public pages use it without a version
			other = b.standIn(r.Context()).files[url]
		}
	case !isVersion(own, url):
		if other = b.known(url); other == nil && !fromPeer {
			other = b.search(r.Context(), url)
		}
	}
	if other != nil {
		return other
	}
	return own
}

// isVersion reports whether the file at the path of a URL has the digest in its query, if there is one.
func isVersion(file http.Handler, url string) bool {
	a, ok := file.(asset)
	_, digest, _ := strings.Cut(url, "?")
	return ok && strings.HasPrefix(a.tag, digest)
}

// known returns a file of another build that is in memory, or nil.
func (b *Builds) known(url string) http.Handler {
	select {
	case <-b.copied:
		if file := b.previous.files[url]; file != nil {
			return file
		}
	default:
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fetched[url]
}

// search asks one peer after another for a file, and keeps it. It returns nil if none has it.
func (b *Builds) search(ctx context.Context, url string) http.Handler {
	for _, peer := range b.peers() {
		if ctx.Err() != nil || !b.calls.Allow() {
			break
		}
		if file, err := b.fetch(ctx, peer.ID, url); err == nil && isVersion(file, url) {
			b.keep(url, file)
			return file
		}
	}
	return nil
}

func (b *Builds) keep(url string, file asset) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.fetched) >= maxFiles {
		clear(b.fetched)
	}
	b.fetched[url] = file
}

func (b *Builds) fetch(ctx context.Context, peer p2p.NodeID, url string) (asset, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	content, err := b.cluster.Get(ctx, peer, url)
	name, _, _ := strings.Cut(strings.TrimPrefix(url, Prefix), "?")
	return newAsset(name, content), err
}

// peers returns the other nodes that are alive, in random order.
func (b *Builds) peers() []p2p.Member {
	all := slices.DeleteFunc(b.cluster.Members.Members(), func(m p2p.Member) bool { return !m.Alive || m.ID == b.cluster.Self })
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
