package node_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/acmetest"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

// awaitingCertificate returns the settings of a node with --acme. It gets no certificate, because
// this process does not trust the authority.
func awaitingCertificate(t *testing.T) config.Config {
	t.Helper()
	cfg := config.Default(t.TempDir())
	cfg.ACME, cfg.ACMEDirectory, cfg.PublicURL = true, acmetest.Start(t, time.Hour).Directory, "https://social.test"
	cfg.PublicHTTPS, cfg.PublicHTTP = "127.0.0.1:0", "127.0.0.1:0"
	cfg.SecretFile = given(t, "", "").SecretFile
	return cfg
}

// acmeExposition returns the metrics that only a node with --acme has, and its finding that it lacks a certificate.
func acmeExposition(t *testing.T) (text string) {
	t.Helper()
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for line := range strings.Lines(metricsOf(t, web, realnode.Start(t, awaitingCertificate(t)).URL)) {
		if strings.Contains(line, "grapevine_acme_") || strings.Contains(line, "grapevine_findings") {
			text += line
		}
	}
	return text
}

func TestDNSLeadsToThePublicPortBeforeThereIsACertificate(t *testing.T) {
	t.Parallel()
	cfg := awaitingCertificate(t)
	cfg.DNS = "127.0.0.1:0"
	names := resolver(realnode.Start(t, cfg).DNS)
	testenv.Await(t, "the node is listed with port 443", func() bool {
		_, found, err := names.LookupSRV(t.Context(), "https", "tcp", "grapevine.")
		return err == nil && len(found) == 1 && found[0].Port == 443
	})
}

func TestOverviewDescribesTheCertificateFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	web := trusting(pair(t, dir, "first"))
	defer web.CloseIdleConnections()
	var cfg *config.Config
	ready := secure(t, dir, func(c *config.Config) { cfg = c })
	secret, err := cfg.FindSecret()
	if err != nil {
		t.Fatal(err)
	}
	operator := client.New(ready.URL, client.WithHTTPClient(web), client.WithToken(secret.OperatorToken()))
	status := func() client.Certificate {
		o, err := operator.Overview(t.Context(), false, false)
		if err != nil || o.Nodes[0].Certificate == nil {
			t.Fatalf("%+v, %v", o.Nodes, err)
		}
		return *o.Nodes[0].Certificate
	}
	if s := status(); s.Source != "file" || s.Failing || time.Until(s.NotAfter).Round(time.Hour) != time.Hour {
		t.Errorf("status %+v", s)
	}
	if err := os.Remove(filepath.Join(dir, "key.pem")); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the missing key is reported", func() bool { return strings.Contains(status().Error, "key.pem") })
	pair(t, dir, "second")
	testenv.Await(t, "the problem is gone", func() bool { return !status().Failing })
}

func TestATakenPortStopsNoNodeThatHasACMEFromTheCluster(t *testing.T) {
	t.Parallel()
	taken := testenv.Must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	defer taken.Close()
	cfg := awaitingCertificate(t)
	cfg.ACME, cfg.PublicHTTP = false, taken.Addr().String()
	ready, stop := realnode.StartStoppable(t, cfg)
	operator := func() *client.Client {
		web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
		token := testenv.Must(cfg.FindSecret()).OperatorToken()
		return client.New(ready.URL, client.WithHTTPClient(web), client.WithToken(token))
	}
	change := client.ClusterSettingsPatch{Values: map[string]string{"acme": "true", "public-url": "https://example.org"}}
	testenv.Must(operator().ChangeClusterSettings(t.Context(), change))
	stop()

	problems := func() string {
		return fmt.Sprint(testenv.Must(operator().Overview(t.Context(), false, false)).Nodes[0].Health.Problems)
	}
	ready, stop = realnode.StartStoppable(t, cfg)
	if ready.PublicHTTPS == "" || ready.PublicHTTP != "" || !strings.Contains(problems(), "listen at --public-http,") {
		t.Errorf("%+v has the problems %s", ready, problems())
	}
	stop()

	cfg.PublicHTTP = "127.0.0.1:0"
	if ready = realnode.Start(t, cfg); ready.PublicHTTP == "" || strings.Contains(problems(), "could not listen") {
		t.Errorf("with a free port, %+v has the problems %s", ready, problems())
	}
}
