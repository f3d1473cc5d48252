package node_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

func TestAdminAddressIsDiscoveredAndUsesTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	trusted := client.WithHTTPClient(trusting(pair(t, dir, "both")))
	cfg := config.Default(t.TempDir())
	cfg.TLSCert, cfg.TLSKey, cfg.Admin = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"), "127.0.0.1:0"
	ready := realnode.Start(t, cfg)
	if name := served(t, ready.Admin); name != "both" {
		t.Errorf("the address for operators has the certificate of %q", name)
	}
	stranger := client.New(ready.URL, trusted)
	if _, err := stranger.Members(t.Context()); client.StatusOf(err) != 404 {
		t.Errorf("strangers get the members: %v", err)
	}
	text, err := os.ReadFile(filepath.Join(cfg.Data, "secret"))
	if err != nil {
		t.Fatal(err)
	}
	secret, err := config.ParseSecret(string(text))
	if err != nil {
		t.Fatal(err)
	}
	operator := stranger.With(client.WithToken(secret.OperatorToken()))
	for range 2 { // the client discovers the address, then reuses it
		o, err := operator.Overview(t.Context(), false, false)
		if err != nil || o.Nodes[0].Settings.Admin != "https://"+ready.Admin {
			t.Errorf("operators get %+v, %v", o.Nodes, err)
		}
	}
	if members, err := stranger.With(client.WithAdmin("https://" + ready.Admin)).Members(t.Context()); err != nil || len(members) != 1 {
		t.Errorf("who names the address gets %v, %v", members, err)
	}
}

// monitorOf returns a client of a node that has the monitoring token.
func monitorOf(tb testing.TB, cfg config.Config, ready config.Ready, options ...client.Option) *client.Client {
	tb.Helper()
	c := client.New(ready.URL, options...).With(client.WithToken(testenv.Must(cfg.FindSecret()).MonitorToken()))
	tb.Cleanup(c.Close)
	return c
}

func TestMetricsNeedATokenExceptAtTheAdminAddress(t *testing.T) {
	t.Parallel()
	cfg, apart := config.Default(t.TempDir()), config.Default(t.TempDir())
	apart.Admin = "127.0.0.1:0"
	ready := realnode.Start(t, cfg)
	for c, want := range map[*client.Client]int{
		client.New(ready.URL):                                  http.StatusUnauthorized,
		monitorOf(t, cfg, ready):                               0,
		client.New("http://" + realnode.Start(t, apart).Admin): 0,
	} {
		body, err := c.Metrics(t.Context())
		if client.StatusOf(err) != want || err != nil && want == 0 {
			t.Errorf("%s: %v, want status %d", c.Base(), err, want)
		} else if err == nil {
			body.Close()
		}
		c.Close()
	}
}
