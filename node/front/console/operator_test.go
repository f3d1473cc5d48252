package console_test

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/httpapi"
	"grapevine/p2p"
)

// seedHistory gives all nodes a load history of 42 requests per second until four hours ago, and 7
// from then until after the test.
func seedHistory(v *testCluster) {
	hour, day := client.NodeHistory{Figures: map[string][]float64{}}, client.NodeHistory{Figures: map[string][]float64{}}
	note := func(h *client.NodeHistory, at time.Time, rate float64) {
		h.At = append(h.At, at.Unix())
		h.Figures["requests_per_s"] = append(h.Figures["requests_per_s"], rate)
	}
	now := time.Now()
	for at := now.Truncate(10 * time.Second).Add(-50 * time.Minute); at.Before(now.Add(5 * time.Minute)); at = at.Add(10 * time.Second) {
		note(&hour, at, 7)
	}
	for at := now.Truncate(2 * time.Minute).Add(-20 * time.Hour); at.Before(now); at = at.Add(2 * time.Minute) {
		rate := 42.0
		if now.Sub(at) < 4*time.Hour {
			rate = 7
		}
		note(&day, at, rate)
	}
	b, err := json.Marshal(map[string]any{"load": map[string]client.NodeHistory{client.SpanHour: hour, client.SpanDay: day}})
	if err != nil {
		v.t.Fatal(err)
	}
	for _, id := range []string{"node-a", "node-b", "node-c"} {
		if err := os.WriteFile(filepath.Join(v.historyDir, id), b, 0o600); err != nil {
			v.t.Fatal(err)
		}
	}
}

// openAsOperator opens an operator view, with the operator token already entered.
func openAsOperator(browser context.Context, t *testing.T, url, view string) *tab {
	t.Helper()
	p := open(browser, t, url+"/healthz")
	p.run(`sessionStorage.setItem('operator-token', '` + config.Secret{1}.OperatorToken() + `')`)
	p.do(chromedp.Navigate(url + view))
	return p
}

func TestOperatorDashboardShowsClusterState(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 3, seedHistory)
	p := open(chromium(t), t, v.urls[0]+"/#/cluster")
	p.fill("#operator-token", "wrong")
	p.click("form .main")
	p.shows(".wrong", "not the operator token")
	p.fill("#operator-token", config.Secret{1}.OperatorToken())
	p.click("form .main")
	p.shows("#verdict", "Healthy")
	p.shows(".tile", "3 of 3")
	p.shows("#copies", "All 8 partitions have 3 up-to-date replicas.")
	p.until(`document.querySelectorAll('#copies .cells .whole').length === 8`)
	p.shows("#events li", "node-c joined")

	// Charts, including yesterday's history, which survives a reload.
	earlier := func(figure string) string {
		return `(() => {
  const plot = document.querySelector('.plot');
  plot.focus();
  for (let i = 0; i < 180; i++) plot.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowLeft' }));
  return document.querySelector('.now').textContent.includes('` + figure + `');
})()`
	}
	p.until(earlier("node-b 7"))
	p.run(`[...document.querySelectorAll('.spans button')].find((b) => b.textContent === 'Day').click()`)
	p.until(earlier("node-b 42"))
	p.do(chromedp.Reload())
	p.until(earlier("node-b 42"))
	p.screenshot("cluster-well", 1440, 1000)

	// Another tab needs no token of its own.
	other := p.openSibling(v.urls[0] + "/#/cluster/partitions")
	other.shows("h2", "All reachable replicas are in sync")
	other.until(`document.querySelectorAll('tbody tr').length === 0`)
	other.click("#all")
	other.until(`document.querySelectorAll('tbody tr').length === 8`)
	other.click("#sum-up")
	other.shows("h2", "all rows compared")
	other.checkNoErrors()

	v.crash(2)
	p.shows("#verdict", "Unhealthy")
	p.shows("#problems", "node node-c is down")
	p.shows("#problems", "How to fix:")
	p.shows("#machines tr", "unreachable")
	p.shows("#copies", "8 under-replicated partitions")
	p.shows("#events li", "node-c stopped answering")
	p.shows(".chart .now", "node-c –") // not its last known value
	p.checkNoErrors()
	p.screenshot("cluster-down", 1440, 1000)
	p.do(chromedp.Reload())
	p.until(earlier("node-c 42")) // from the other nodes' history
	p.goTo("/cluster/nodes")
	p.shows("th", "Load")
	p.shows("tbody tr", "unreachable")
	// The refresh every two seconds keeps the focus.
	p.run(`window.asked = () => performance.getEntriesByType('resource').filter((r) => r.name.includes('overview')).length`)
	p.run(`window.table = document.querySelector('.scroll'); table.focus(); window.before = asked()`)
	p.until(`asked() > before + 2 && document.activeElement === table`)
	if stored, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](`JSON.stringify(localStorage)`)); err != nil || strings.Contains(stored, config.Secret{1}.OperatorToken()) {
		t.Errorf("kept beyond the tab: %s, %v", stored, err)
	}
}

func TestNodePageAndExplorerShowNodeData(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 2, seedHistory)
	p := openAsOperator(chromium(t), t, v.urls[0], "/cluster")
	p.run(`window.follow = (text) => [...document.querySelectorAll('#machines a')].find((a) => a.textContent === text)?.click()`)
	p.until(`follow('node-b'), location.pathname === '/cluster/node/node-b'`)
	p.shows("#facts", "node-b:7400")
	p.shows("#facts", "8 of 8 caught up")
	p.until(`document.querySelector('#facts a').href === 'http://node-b:7400/#/cluster'`)
	p.shows("#events li", "this node started")
	p.shows(".chart .now", "node-b")
	p.until(`!document.querySelector('.chart .now').textContent.includes('node-a')`)
	p.goTo("/cluster/node/nobody")
	p.shows("#operator", "No node has this ID")
	p.goTo("/cluster/community")
	p.shows("#community .now", "active")
	p.shows("#community th", "Signed up")
	p.goTo("/cluster/explain")
	p.fill("#explain-id", "@nobody")
	p.click("form .main")
	p.until(`document.querySelector('#explained .card, #explained .wrong') !== null`)
	p.checkNoErrors()
}

func TestSplitOfTwoNodesBlamesNeither(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 2)
	browser := chromium(t)
	pages := []*tab{openAsOperator(browser, t, v.urls[0], "/cluster"), openAsOperator(browser, t, v.urls[1], "/cluster")}
	pages[0].shows("#verdict", "Healthy")
	v.net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b"})
	for _, p := range pages {
		p.shows("#problems h2", "impossible to tell which")
		p.shows("#events li", "reaches only 1 of 2 nodes: it cannot tell which half is cut off")
		p.checkNoErrors()
	}
}

func TestIsolatedNodeSuspectsItself(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 3)
	p := openAsOperator(chromium(t), t, v.urls[0], "/cluster")
	p.shows("#verdict", "Healthy")
	v.net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b", "node-c"})
	p.shows("#problems h2", "the queried node, node-a, reaches only 1 of 3 nodes")
	p.until(`document.querySelectorAll('#problems article').length <= 2 && !document.querySelector('#problems h2').textContent.includes('is down or cut off')`)
	p.shows("#events li", "node-a reaches only 1 of 3 nodes")
	v.net.Heal()
	p.shows("#verdict", "Healthy")
	p.checkNoErrors()
}

// A user who can reach only the API gets a page without the cluster views, which makes no request
// that would be rejected.
func TestPublicListenerPageOmitsOperatorViews(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 1)
	var refused atomic.Int32
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if client.IsForOperators(r.URL.Path) {
			refused.Add(1)
		}
		v.nodes[0].Handler().ServeHTTP(w, r)
	}))
	api.Config.BaseContext = func(net.Listener) context.Context {
		return httpapi.PublicListener(context.Background(), v.urls[0])
	}
	api.Start()
	t.Cleanup(api.CloseClientConnections)
	p := open(chromium(t), t, api.URL)
	p.signUp("ada", "Ada")
	p.until(`document.querySelector('#nav a') && !document.querySelector('[href="/cluster"]')`)
	p.until(`document.querySelector('#lost').hidden && !document.querySelector('#node').textContent`)
	p.goTo("/cluster")
	p.shows("#main", "--admin address")
	p.checkNoErrors()
	if n := refused.Load(); n > 0 {
		t.Errorf("the page asked %d times for what is served elsewhere", n)
	}
}

func TestNothingStaysGreenWhenServingNodeDies(t *testing.T) {
	t.Parallel()
	v := newTestCluster(t, 2)
	server := httptest.NewServer(v.nodes[0].Handler())
	address := server.Listener.Addr().String()
	p := openAsOperator(chromium(t), t, server.URL, "/cluster")
	p.shows("#verdict", "Healthy")
	server.CloseClientConnections()
	server.Close()
	p.shows("#verdict", "Unknown: no response")
	p.shows("#lost-node", "node-a, which serves this page, is not responding.")
	p.until(`document.querySelector('#lost-node a').href === 'http://node-b:7400/#/cluster'`)
	p.until(`document.querySelector('#operator').matches('.old') && !document.querySelector('#verdict.ok')`)
	p.goTo("/public")
	p.goTo("/cluster/traffic") // its modules must be loaded too

	var listen net.ListenConfig
	listener, err := listen.Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Skipf("the address was taken meanwhile: %v", err)
	}
	back := &http.Server{Handler: v.nodes[0].Handler(), ReadHeaderTimeout: waitTimeout}
	t.Cleanup(func() { _ = back.Close() })
	go func() { _ = back.Serve(listener) }()
	p.shows("#verdict", "Healthy")
	p.until(`!document.querySelector('#operator').matches('.old') && !document.querySelector('#lost-node').textContent`)
}
