//go:build full

package staff_test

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
	"grapevine/testnet/browsertest"
)

// seedHistory gives all nodes a load history of 42 requests per second until four hours ago, and 7
// from then until after the test.
func seedHistory(v *browsertest.Cluster) {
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
		v.T.Fatal(err)
	}
	for _, id := range []string{"node-a", "node-b", "node-c"} {
		if err := os.WriteFile(filepath.Join(v.HistoryDir, id), b, 0o600); err != nil {
			v.T.Fatal(err)
		}
	}
}

// openAsOperator opens an operator view, with the operator token already entered.
func openAsOperator(browser context.Context, t *testing.T, url, view string) *browsertest.Tab {
	t.Helper()
	p := browsertest.Open(browser, t, url+"/healthz")
	p.Run(`sessionStorage.setItem('operator-token', '` + config.Secret{1}.OperatorToken() + `')`)
	p.Do(chromedp.Navigate(url + view))
	return p
}

func TestOperatorDashboardShowsClusterState(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 3, seedHistory)
	p := browsertest.Open(browsertest.Chromium(t), t, v.URLs[0]+"/#/cluster")
	p.Fill("#operator-token", "wrong")
	p.Click("form .main")
	p.Shows(".wrong", "not the operator token")
	p.Fill("#operator-token", config.Secret{1}.OperatorToken())
	p.Click("form .main")
	p.Shows("#verdict", "Healthy")
	p.Shows(".tile", "3 of 3")
	p.Shows("#copies", "All 8 partitions have 3 up-to-date replicas.")
	p.Until(`document.querySelectorAll('#copies .cells .whole').length === 8`)
	p.Shows("#events li", "node-c joined")

	// Charts, including yesterday's history, which survives a reload.
	earlier := func(figure string) string {
		return `(() => {
  const plot = document.querySelector('.plot');
  plot.focus();
  for (let i = 0; i < 180; i++) plot.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowLeft' }));
  return document.querySelector('.now').textContent.includes('` + figure + `');
})()`
	}
	p.Until(earlier("node-b 7"))
	p.Run(`[...document.querySelectorAll('.spans button')].find((b) => b.textContent === 'Day').click()`)
	p.Until(earlier("node-b 42"))
	p.Do(chromedp.Reload())
	p.Until(earlier("node-b 42"))
	p.Screenshot("cluster-well", 1440, 1000)

	// Another tab needs no token of its own.
	other := p.OpenSibling(v.URLs[0] + "/#/cluster/partitions")
	other.Shows("h2", "All reachable replicas are in sync")
	other.Until(`document.querySelectorAll('tbody tr').length === 0`)
	other.Click("#all")
	other.Until(`document.querySelectorAll('tbody tr').length === 8`)
	other.Click("#sum-up")
	other.Shows("h2", "all rows compared")
	other.CheckNoErrors()

	v.Crash(2)
	p.Shows("#verdict", "Unhealthy")
	p.Shows("#problems", "node node-c is down")
	p.Shows("#problems", "How to fix:")
	p.Shows("#machines tr", "unreachable")
	p.Shows("#copies", "8 under-replicated partitions")
	p.Shows("#events li", "node-c stopped answering")
	p.Shows(".chart .now", "node-c –") // not its last known value
	p.CheckNoErrors()
	p.Screenshot("cluster-down", 1440, 1000)
	p.Do(chromedp.Reload())
	p.Until(earlier("node-c 42")) // from the other nodes' history
	p.GoTo("/cluster/nodes")
	p.Shows("th", "Load")
	p.Shows("tbody tr", "unreachable")
	// The refresh every two seconds keeps the focus.
	p.Run(`window.asked = () => performance.getEntriesByType('resource').filter((r) => r.name.includes('overview')).length`)
	p.Run(`window.table = document.querySelector('.scroll'); table.focus(); window.before = asked()`)
	p.Until(`asked() > before + 2 && document.activeElement === table`)
	if stored, err := chromedp.Run(p.Ctx, chromedp.Evaluate[string](`JSON.stringify(localStorage)`)); err != nil || strings.Contains(stored, config.Secret{1}.OperatorToken()) {
		t.Errorf("kept beyond the tab: %s, %v", stored, err)
	}
}

func TestNodePageAndExplorerShowNodeData(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 2, seedHistory)
	p := openAsOperator(browsertest.Chromium(t), t, v.URLs[0], "/cluster")
	p.Run(`window.follow = (text) => [...document.querySelectorAll('#machines a')].find((a) => a.textContent === text)?.click()`)
	p.Until(`follow('node-b'), location.pathname === '/cluster/node/node-b'`)
	p.Shows("#facts", "node-b:7400")
	p.Shows("#facts", "8 of 8 caught up")
	p.Until(`document.querySelector('#facts a').href === 'http://node-b:7400/#/cluster'`)
	p.Shows("#events li", "this node started")
	p.Shows(".chart .now", "node-b")
	p.Until(`!document.querySelector('.chart .now').textContent.includes('node-a')`)
	p.GoTo("/cluster/node/nobody")
	p.Shows("#operator", "No node has this ID")
	p.GoTo("/cluster/community")
	p.Shows("#community .now", "active")
	p.Shows("#community th", "Signed up")
	p.GoTo("/cluster/explain")
	p.Fill("#explain-id", "@nobody")
	p.Click("form .main")
	p.Until(`document.querySelector('#explained .card, #explained .wrong') !== null`)
	p.CheckNoErrors()
}

func TestSplitOfTwoNodesBlamesNeither(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 2)
	browser := browsertest.Chromium(t)
	pages := []*browsertest.Tab{openAsOperator(browser, t, v.URLs[0], "/cluster"), openAsOperator(browser, t, v.URLs[1], "/cluster")}
	pages[0].Shows("#verdict", "Healthy")
	v.Net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b"})
	for _, p := range pages {
		p.Shows("#problems h2", "impossible to tell which")
		p.Shows("#events li", "reaches only 1 of 2 nodes: it cannot tell which half is cut off")
		p.CheckNoErrors()
	}
}

func TestIsolatedNodeSuspectsItself(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 3)
	p := openAsOperator(browsertest.Chromium(t), t, v.URLs[0], "/cluster")
	p.Shows("#verdict", "Healthy")
	v.Net.Partition([]p2p.NodeID{"node-a"}, []p2p.NodeID{"node-b", "node-c"})
	p.Shows("#problems h2", "the queried node, node-a, reaches only 1 of 3 nodes")
	p.Until(`document.querySelectorAll('#problems article').length <= 2 && !document.querySelector('#problems h2').textContent.includes('is down or cut off')`)
	p.Shows("#events li", "node-a reaches only 1 of 3 nodes")
	v.Net.Heal()
	p.Shows("#verdict", "Healthy")
	p.CheckNoErrors()
}

// A user who can reach only the API gets a page without the cluster views, which makes no request
// that would be rejected.
func TestPublicListenerPageOmitsOperatorViews(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 1)
	var refused atomic.Int32
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if client.IsForOperators(r.URL.Path) {
			refused.Add(1)
		}
		v.Nodes[0].Handler().ServeHTTP(w, r)
	}))
	api.Config.BaseContext = func(net.Listener) context.Context {
		return httpapi.PublicListener(context.Background(), v.URLs[0])
	}
	api.Start()
	t.Cleanup(api.CloseClientConnections)
	p := browsertest.Open(browsertest.Chromium(t), t, api.URL)
	p.SignUp("ada", "Ada")
	p.Until(`document.querySelector('#nav a') && !document.querySelector('[href="/cluster"]')`)
	p.Until(`document.querySelector('#lost').hidden && !document.querySelector('#node').textContent`)
	p.GoTo("/cluster")
	p.Shows("#main", "--admin address")
	p.CheckNoErrors()
	if n := refused.Load(); n > 0 {
		t.Errorf("the page asked %d times for what is served elsewhere", n)
	}
}

func TestNothingStaysGreenWhenServingNodeDies(t *testing.T) {
	t.Parallel()
	v := browsertest.NewCluster(t, 2)
	server := httptest.NewServer(v.Nodes[0].Handler())
	address := server.Listener.Addr().String()
	p := openAsOperator(browsertest.Chromium(t), t, server.URL, "/cluster")
	p.Shows("#verdict", "Healthy")
	server.CloseClientConnections()
	server.Close()
	p.Shows("#verdict", "Unknown: no response")
	p.Shows("#lost-node", "node-a, which serves this page, is not responding.")
	p.Until(`document.querySelector('#lost-node a').href === 'http://node-b:7400/#/cluster'`)
	p.Until(`document.querySelector('#operator').matches('.old') && !document.querySelector('#verdict.ok')`)
	p.GoTo("/public")
	p.GoTo("/cluster/traffic") // its modules must be loaded too

	var listen net.ListenConfig
	listener, err := listen.Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Skipf("the address was taken meanwhile: %v", err)
	}
	back := &http.Server{Handler: v.Nodes[0].Handler(), ReadHeaderTimeout: browsertest.WaitTimeout}
	t.Cleanup(func() { _ = back.Close() })
	go func() { _ = back.Serve(listener) }()
	p.Shows("#verdict", "Healthy")
	p.Until(`!document.querySelector('#operator').matches('.old') && !document.querySelector('#lost-node').textContent`)
}
