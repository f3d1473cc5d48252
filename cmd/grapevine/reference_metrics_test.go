package main

import (
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/front/s3"
)

var (
	// describedMetric matches the text of a prometheus.Desc, which has no accessors.
	describedMetric = regexp.MustCompile(`fqName: "(grapevine_\w+)", help: ("(?:[^"\\]|\\.)*").*constLabels: \{(.*)\}, variableLabels: \{(.*?)\}`)
	describedLabel  = regexp.MustCompile(`(\w+)(?:="[^"]*")?`)
)

// writeMetrics lists what nodes register. /metrics would lack those that have no series yet.
func writeMetrics(t *testing.T, page *markdown) {
	if runtime.GOOS != "linux" {
		t.Skip("some metrics exist only on Linux")
	}
	page.paragraph("Each node serves these at `/metrics`, [to a monitor](../operating.md#monitor), " +
		"beside the usual `go_` and `process_` metrics. Names that end in `_total` are counters;\n" +
		"the others are gauges or histograms. A metric is absent while its feature is off and, if it has labels, may be until its first event.")
	registries, descs := registriesOfAllFeatures(t), make(chan *prometheus.Desc)
	go func() {
		defer close(descs)
		for _, r := range registries {
			r.(prometheus.Collector).Describe(descs)
		}
	}()
	found := map[string][]string{}
	for desc := range descs {
		if m := describedMetric.FindStringSubmatch(desc.String()); m != nil {
			help, _ := strconv.Unquote(m[2]) // the pattern has matched a quoted string
			labels := describedLabel.ReplaceAllString(strings.Trim(m[3]+","+m[4], ","), "`$1`")
			found[m[1]] = []string{asCode(m[1]), strings.ReplaceAll(labels, ",", ", "), asProse(help)}
		}
	}
	for _, r := range registries {
		served, _ := r.Gather() // it returns what it can
		for _, family := range served {
			if name := family.GetName(); strings.HasPrefix(name, "grapevine_") && found[name] == nil {
				t.Errorf("%s is served, but its collector does not describe it", name)
			}
		}
	}
	page.table("Metric", "Labels", "Meaning")
	for _, name := range slices.Sorted(maps.Keys(found)) {
		page.row(found[name]...)
	}
}

// registriesOfAllFeatures opens two nodes, because --acme excludes --tls-cert.
func registriesOfAllFeatures(t *testing.T) (all prometheus.Gatherers) {
	const anyPort = "127.0.0.1:0"
	other := httptest.NewUnstartedServer(http.NotFoundHandler()) // stands for the authority and the collector, and lends its certificate
	other.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	other.StartTLS()
	t.Cleanup(other.Close)
	key, err := x509.MarshalPKCS8PrivateKey(other.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "node.pem")
	chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other.Certificate().Raw})
	if err := os.WriteFile(file, append(chain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, acme := range []bool{false, true} {
		cfg := config.Default(t.TempDir())
		cfg.HTTP, cfg.P2P, cfg.Gossip, cfg.S3, cfg.DNS = anyPort, anyPort, anyPort, anyPort, anyPort
		cfg.PartitionBits, cfg.BackupTo, cfg.OTLPEndpoint, cfg.LinkPreviews = 1, t.TempDir(), other.URL, true
		if acme {
			cfg.ACME, cfg.ACMEDirectory, cfg.PublicURL, cfg.PublicHTTP, cfg.PublicHTTPS = true, other.URL, "https://social.example.org", anyPort, anyPort
		} else {
			cfg.TLSCert, cfg.TLSKey = file, file
		}
		m, err := node.New(t.Context(), cfg, slog.New(slog.DiscardHandler), node.WithS3(s3.Front{}))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { m.Close() })
		all = append(all, m.Metrics...)
	}
	return all
}
