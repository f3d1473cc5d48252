//go:build full

package console_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/fxamacker/cbor/v2"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/front/console"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/store/memdb"
	"grapevine/testnet/browsertest"
	"grapevine/testnet/testenv"
)

// mix is five nodes behind a round-robin proxy. Some stand for the previous release: they are Older,
// and answer clients and peers with otherBuild.
type mix struct {
	browsertest.Fixture
	ids   []p2p.NodeID
	other http.Handler
	old   atomic.Int32 // how many, from the first
}

func (m *mix) isOld(id p2p.NodeID) bool { return slices.Contains(m.ids[:m.old.Load()], id) }

func isOfApp(r *http.Request) bool { return console.IsView(r.URL.Path) || console.IsFile(r.URL.Path) }

type mixedMembers struct {
	plainMembers
	mix *mix
}

func (m mixedMembers) Members() []p2p.Member {
	all := slices.Clone(m.plainMembers.Members())
	for i := range all {
		all[i].Older = m.mix.isOld(all[i].ID)
	}
	return all
}

type mixedTransport struct {
	p2p.Transport
	mix *mix
}

func (t mixedTransport) Handle(protocol string, h p2p.Handler) {
	t.Transport.Handle(protocol, func(ctx context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
		var request struct {
			Target string `cbor:"2,keyasint"`
		}
		if strings.Contains(protocol, "gateway/forward") && t.mix.isOld(t.Self()) && cbor.Unmarshal(message, &request) == nil {
			if w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, request.Target, nil); isOfApp(r) {
				t.mix.other.ServeHTTP(w, r)
				return cbor.Marshal(map[int]any{1: w.Code, 2: w.Header(), 3: w.Body.Bytes()})
			}
		}
		return h(ctx, from, message)
	})
}

func newMix(t *testing.T, old int32) *mix {
	m := &mix{Fixture: browsertest.Fixture{Browser: browsertest.Chromium(t)}, ids: []p2p.NodeID{"a", "b", "c", "d", "e"}, other: otherBuild(t)}
	m.old.Store(old)
	net := simnet.New(simnet.Options{Seed: 1, MaxDelay: time.Millisecond})
	t.Cleanup(func() { net.Close() })
	var nodes []*node.Node
	for i, id := range m.ids {
		cfg, link := config.Default("unused"), net.Join(id, p2p.Addrs{})
		if cfg.PartitionBits = 3; i > 0 {
			cfg.Join = []string{"a:7402"}
		}
		n, err := node.Assemble(cfg, node.Deps{
			Engine: memdb.New(), Transport: mixedTransport{link.Transport(), m}, Broadcaster: link.Broadcaster(), Members: mixedMembers{link.Members(), m},
			Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { n.Close() })
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		testenv.Await(t, "a node is active", n.Active)
	}

	var turns, pages atomic.Int32
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("first") { // so that each node serves one of five first visits
			turns.Store(pages.Add(1))
		}
		if i := int(turns.Add(1)) % len(nodes); m.isOld(m.ids[i]) && isOfApp(r) {
			m.other.ServeHTTP(w, r)
		} else {
			nodes[i].Handler().ServeHTTP(w, r)
		}
	}))
	t.Cleanup(func() { front.CloseClientConnections(); front.Close() })
	m.Cluster = &browsertest.Cluster{URLs: []string{front.URL}}
	return m
}

// runsOther waits until the script and the style sheet are both of the other build or, if is is false, both of this one.
func runsOther(p *browsertest.Tab, is bool) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`[document.scripts[0].src, getComputedStyle(document.body).getPropertyValue('--build')].every(s => s.includes('other') === %t)`, is))
}

// withoutWorker opens Home as on plain HTTP, where a tab has only the scripts that it has used.
func (m *mix) withoutWorker(a *browsertest.Account) *browsertest.Tab {
	x, proxied := browsertest.NewProxy(a.T, a.URL), *a
	x.Inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path == console.WorkerPath {
			node = http.NotFoundHandler()
		}
		node.ServeHTTP(w, r)
	})
	proxied.URL = x.URL
	p := m.Page(&proxied, "/home")
	p.Shows("#live", "live")
	p.Run(`window.isSamePage = true`)
	return p
}

func TestAppSurvivesAMixOfBuilds(t *testing.T) {
	t.Parallel()
	m := newMix(t, 4)
	for _, old := range []int32{4, 1} {
		m.old.Store(old)
		t.Run(fmt.Sprintf("first visits work with %d of 5 nodes old", old), func(t *testing.T) {
			var p *browsertest.Tab
			for range m.ids {
				p = browsertest.Open(m.Browser, t, m.Cluster.URLs[0]+"/healthz")
				p.Run(`localStorage.setItem('language', 'de')`)
				p.Do(chromedp.Navigate(m.Cluster.URLs[0] + "/login?first"))
				p.Visible("#login")
				p.Until(`document.documentElement.lang === 'de'`)
				runsOther(p, true)
				p.CheckNoErrors()
			}
			p.AwaitWorker()
		})
	}
	t.Run("an open tab gets its scripts after the upgrade", func(t *testing.T) {
		p := m.withoutWorker(m.Join(t, "stayer"))
		m.old.Store(0)
		p.GoTo("/settings/notifications")
		p.Visible("#push")
		p.Until(`window.isSamePage`)
		p.Reload()
		runsOther(p, false)
	})
	t.Run("after a rollback, an open tab reloads for a view but not for a dialog", func(t *testing.T) {
		m.old.Store(0)
		p := m.withoutWorker(m.Join(t, "returner"))
		runsOther(p, false)
		m.old.Store(5)
		p.Fill("#post-text", "half a thought")
		p.Click(".toolbar [aria-haspopup=dialog]")
		p.Shows("#say", "Reload the page")
		p.Until(`window.isSamePage`)
		p.Click(`nav a[href="/notifications"]`)
		p.Shows("h1", "Notifications")
		runsOther(p, true)
		p.GoTo("/home")
		p.Has("#post-text", "half a thought")
	})
}
