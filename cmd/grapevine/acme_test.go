package main

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"grapevine/node/client"
	"grapevine/testnet/acmetest"
	"grapevine/testnet/testenv"
)

const (
	publicHost = "social.test"
	publicURL  = "https://" + publicHost
	// acmeTimeout is generous, because these tests run many processes.
	acmeTimeout = 90 * time.Second
)

// acmeSite starts nodes that get their certificate from a test authority.
type acmeSite struct {
	*testing.T
	ca              *acmetest.Authority
	program, secret string
}

func newACMESite(t *testing.T, lifetime time.Duration) *acmeSite {
	t.Helper()
	testenv.StartsProcesses(t)
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	s := &acmeSite{T: t, program: executable(t), ca: acmetest.Start(t, lifetime), secret: secret}
	s.check(os.WriteFile(s.secret, fmt.Appendf(nil, "%x", sha256.Sum256([]byte(t.Name()))), 0o600))
	return s
}

func (s *acmeSite) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *acmeSite) flags(more ...string) []string {
	return append([]string{
		"--public-url", publicURL, "--acme", "--acme-directory", s.ca.Directory, "--public-https", "127.0.0.1:0", "--public-http", "127.0.0.1:0",
		"--secret-file", s.secret, "--partition-bits", "2", "--drain-seconds", "0", "--cache-mb", "16",
	}, more...)
}

// start starts a node for each list of flags, all at once.
func (s *acmeSite) start(flags ...[]string) []started {
	s.Helper()
	nodes := make([]started, len(flags))
	var all sync.WaitGroup
	for i := range nodes {
		all.Go(func() {
			nodes[i] = startCommand(s.T, []string{"env", "SSL_CERT_FILE=" + s.ca.RootFile, s.program}, s.flags(flags[i]...)...)
		})
	}
	if all.Wait(); s.Failed() {
		s.FailNow()
	}
	return nodes
}

func (s *acmeSite) await(what string, holds func() bool) {
	s.Helper()
	for began := time.Now(); !holds(); time.Sleep(100 * time.Millisecond) { // between two attempts
		if time.Since(began) > acmeTimeout {
			s.Fatalf("%s: it never happened", what)
		}
	}
}

func (s *acmeSite) awaitArrival(what string, arrived <-chan struct{}) {
	s.Helper()
	select {
	case <-arrived:
	case <-time.After(acmeTimeout):
		s.Fatalf("%s: it never happened", what)
	}
}

// served returns the certificate of a node, or nil if it has none. It verifies it as of its
// issuance, since a short-lived one may expire while the test runs.
func (s *acmeSite) served(n started) *x509.Certificate {
	s.Helper()
	conn, err := tls.Dial("tcp", n.PublicHTTPS, &tls.Config{ServerName: publicHost, InsecureSkipVerify: true})
	if err != nil {
		return nil
	}
	defer conn.Close()
	chain, issuers := conn.ConnectionState().PeerCertificates, x509.NewCertPool()
	for _, c := range chain[1:] {
		issuers.AddCert(c)
	}
	_, err = chain[0].Verify(x509.VerifyOptions{DNSName: publicHost, Roots: s.ca.Roots(), Intermediates: issuers, CurrentTime: chain[0].NotBefore})
	s.check(err)
	return chain[0]
}

// awaitCertificate waits until all nodes serve the same certificate, which is not old.
func (s *acmeSite) awaitCertificate(nodes []started, old *x509.Certificate) (c *x509.Certificate) {
	s.Helper()
	s.await("all nodes serve the new certificate", func() bool {
		c = s.served(nodes[0])
		return c != nil && !c.Equal(old) && !slices.ContainsFunc(nodes, func(n started) bool { return !c.Equal(s.served(n)) })
	})
	return c
}

func (s *acmeSite) get(c *http.Client, url string) (*http.Response, string) {
	s.Helper()
	reply, err := c.Get(url)
	s.check(err)
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	s.check(err)
	return reply, string(body)
}

func (s *acmeSite) metric(n started, name string) float64 {
	s.Helper()
	secret, err := findSecret("", n.data)
	s.check(err)
	body, err := client.New(n.URL, client.WithToken(secret.MonitorToken())).Metrics(s.Context())
	s.check(err)
	defer body.Close()
	read, err := io.ReadAll(body)
	s.check(err)
	text := string(read)
	found := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindStringSubmatch(text)
	if found == nil {
		s.Fatalf("there is no metric %s", name)
	}
	value, err := strconv.ParseFloat(found[1], 64)
	s.check(err)
	return value
}

// orderer returns the index of the node that has started an order since before, which it updates.
func (s *acmeSite) orderer(nodes []started, before map[string]float64) int {
	s.Helper()
	var found []int
	for i, n := range nodes {
		orders := s.metric(n, "grapevine_acme_orders_total")
		found = append(found, slices.Repeat([]int{i}, int(orders-before[n.ID]))...)
		before[n.ID] = orders
	}
	if len(found) != 1 {
		s.Fatalf("orders were started by the nodes %v, want one", found)
	}
	return found[0]
}

// certificateFindings returns what doctor says about certificates.
func (s *acmeSite) certificateFindings(flags ...string) (text string) {
	s.Helper()
	cmd := exec.Command(s.program, append([]string{"doctor", "-o", "json"}, flags...)...)
	cmd.Env = []string{"XDG_CONFIG_HOME=" + s.TempDir()}
	out, _ := cmd.Output() // it exits with 1 if it finds anything
	var d diagnosis
	s.check(json.Unmarshal(out, &d))
	for _, f := range d.Findings {
		if f.Check == "certificates" {
			text += f.What + ". " + f.Do + "\n"
		}
	}
	return text
}

func TestFiveNodesShareACertificateAndRenewItWhenTheOrderingNodeIsKilled(t *testing.T) {
	s := newACMESite(t, 12*time.Second)
	ordered, placeOrder := s.ca.Hold(acmetest.NewOrder)
	validated, issue := s.ca.Hold(acmetest.Finalize)
	nodes := s.start(nil)
	join := []string{"--join", nodes[0].Gossip}
	nodes = append(nodes, s.start(join, join, join, join)...)

	s.awaitArrival("the first order", ordered)
	orders := map[string]float64{}
	other := nodes[(s.orderer(nodes, orders)+1)%len(nodes)]
	if reply, _ := s.get(s.ca.Client(""), "http://"+other.PublicHTTP+"/readyz"); reply.StatusCode != http.StatusOK || s.served(other) != nil {
		t.Errorf("without a certificate, /readyz answers %d", reply.StatusCode)
	}
	s.ca.Route(other.PublicHTTP, "")
	placeOrder()
	s.awaitArrival("the validation through another node", validated)
	ordered, placeOrder = s.ca.Hold(acmetest.NewOrder) // the renewal
	issue()
	first := s.awaitCertificate(nodes, nil)

	nodes = append(nodes, s.start(join, append([]string{"--edge"}, join...))...)
	if !s.awaitCertificate(nodes, nil).Equal(first) || s.ca.Orders() != 1 {
		t.Fatalf("%d orders for the first certificate", s.ca.Orders())
	}

	s.awaitArrival("the renewal", ordered)
	i := s.orderer(nodes, orders)
	victim := nodes[i]
	nodes = slices.Delete(nodes, i, i+1)
	other = nodes[len(nodes)-1] // the edge node, unless that is the one that orders
	s.ca.Route(other.PublicHTTP, "")
	validated, _ = s.ca.Hold(acmetest.Finalize)
	placeOrder()
	s.awaitArrival("the validation of the renewal", validated)
	s.ca.Intercept(acmetest.Finalize, nil)
	s.ca.SetLifetime(90 * 24 * time.Hour)
	s.check(victim.cmd.Process.Kill())
	renewed := s.awaitCertificate(nodes, first)
	if s.orderer(nodes, orders); s.ca.Orders() != 3 {
		t.Errorf("%d orders, want the first, the interrupted one, and its replacement", s.ca.Orders())
	}
	back := s.start([]string{"--data", victim.data, "--join", nodes[0].Gossip, "--edge=" + strconv.FormatBool(i == len(nodes))})
	if !s.awaitCertificate(back, first).Equal(renewed) {
		t.Error("the killed node came back with another certificate")
	}
	if got := s.metric(other, "grapevine_tls_certificate_expiry_timestamp_seconds"); got != float64(renewed.NotAfter.Unix()) {
		t.Errorf("the expiry is exported as %v", got)
	}

	for _, n := range append(nodes, victim) {
		s.check(filepath.WalkDir(n.data, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || entry.Name() == "identity.pem" { // the node's key among its peers
				return nil
			}
			f, err := os.Open(path)
			if err != nil {
				return nil // the node has just removed it
			}
			defer f.Close()
			content, err := io.ReadAll(io.LimitReader(f, 4<<20)) // some files are large, but empty beyond this
			// Every encoding of a P-256 key or certificate names the curve.
			for _, plain := range []string{"PRIVATE KEY", "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"} {
				if bytes.Contains(content, []byte(plain)) {
					t.Errorf("%s contains %q", path, plain)
				}
			}
			return err
		}))
	}
}

func TestPublicListenersServeClientsButNotOperators(t *testing.T) {
	s := newACMESite(t, 90*24*time.Hour)
	nodes := s.start([]string{"--s3", "127.0.0.1:0"})
	n := nodes[0]
	s.ca.Route(n.PublicHTTP, n.PublicHTTPS)
	certificate := s.awaitCertificate(nodes, nil)
	web, plain := s.ca.Client(n.PublicHTTPS), s.ca.Client(n.PublicHTTP)
	plain.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	if reply, _ := s.get(web, publicURL+"/"); reply.StatusCode != http.StatusOK || reply.ProtoMajor != 2 || reply.Header.Get("Strict-Transport-Security") == "" {
		t.Errorf("the console: %+v", reply)
	}
	for _, path := range []string{"/metrics", "/v1/cluster/members"} {
		public, _ := s.get(web, publicURL+path)
		local, _ := s.get(s.ca.Client(""), n.URL+path)
		if public.StatusCode != http.StatusNotFound || local.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s: %d in public, and %d at --http", path, public.StatusCode, local.StatusCode)
		}
	}
	for path, want := range map[string]int{"/healthz": 200, "/.well-known/acme-challenge/x": 404, "/metrics": 301, "/a%2Fb?c=d": 301, "//other.test/": 301} {
		reply, _ := s.get(plain, "http://other.test"+path)
		if to := reply.Header.Get("Location"); reply.StatusCode != want || want == 301 && to != publicURL+path {
			t.Errorf("%s on the plain port: %d to %q", path, reply.StatusCode, to)
		}
	}
	if reply, err := plain.Post("http://"+publicHost+"/v1/users", "", nil); err != nil || reply.StatusCode != http.StatusPermanentRedirect {
		t.Errorf("a POST on the plain port: %+v, %v", reply, err)
	}
	if reply, _ := s.get(s.ca.Client(n.S3), publicURL+"/"); reply.StatusCode != http.StatusForbidden {
		t.Errorf("the object store answers %d", reply.StatusCode)
	}

	api := client.New(publicURL, client.WithHTTPClient(web))
	me, err := api.SignUp(t.Context(), newcomer())
	s.check(err)
	auth := http.Header{"Authorization": {"Bearer " + me.Session.Token}}
	socket, _, err := websocket.Dial(t.Context(), publicURL+"/api/v1/streaming?stream=user", &websocket.DialOptions{HTTPClient: s.ca.Client(n.PublicHTTPS), HTTPHeader: auth})
	s.check(err)
	s.check(socket.Close(websocket.StatusNormalClosure, ""))
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, publicURL+"/api/v1/streaming/user", nil)
	s.check(err)
	request.Header = auth
	events, err := web.Do(request)
	s.check(err)
	_, err = api.With(client.WithToken(me.Session.Token)).Post(t.Context(), client.NewPost{Text: "over HTTP/2"})
	s.check(err)
	for lines := bufio.NewScanner(events.Body); !strings.Contains(lines.Text(), "over HTTP/2"); {
		if !lines.Scan() {
			t.Fatalf("the stream of events ended: %v", lines.Err())
		}
	}
	events.Body.Close()

	// The certificate is part of a backup.
	file := filepath.Join(t.TempDir(), "all.gvb")
	restored := startNode(t, s.program, "--secret-file", s.secret, "--partition-bits", "2")
	for _, args := range [][]string{{"backup", file, "--data", n.data}, {"restore", file, "--data", restored.data}} {
		if out, err := exec.Command(s.program, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", args[0], err, out)
		}
	}
	if !s.awaitCertificate(s.start([]string{"--join", restored.Gossip}), nil).Equal(certificate) || s.ca.Orders() != 1 {
		t.Errorf("the restored cluster has another certificate, after %d orders", s.ca.Orders())
	}
}

func TestCertificateIsRenewedOnRequest(t *testing.T) {
	s := newACMESite(t, 90*24*time.Hour)
	nodes := s.start(nil)
	s.ca.Route(nodes[0].PublicHTTP, nodes[0].PublicHTTPS)
	old := s.awaitCertificate(nodes, nil)
	out, err := exec.Command(s.program, "certificate", "renew", "--data", nodes[0].data).CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte(publicHost+" has a new certificate")) {
		t.Fatalf("%v: %s", err, out)
	}
	if bytes.Equal(s.served(nodes[0]).RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo) {
		t.Error("the node serves the old key")
	}
}

func TestCommandsReachThePublicListener(t *testing.T) {
	s := newACMESite(t, time.Hour)
	n := s.start([]string{"--public-url", "https://localhost"})[0]
	s.ca.Route(n.PublicHTTP, n.PublicHTTPS)
	s.await("a certificate", func() bool { return s.metric(n, "grapevine_tls_certificate_expiry_timestamp_seconds") > 0 })
	url := "https://" + strings.Replace(n.PublicHTTPS, "127.0.0.1", "localhost", 1)
	if out, err := exec.Command("env", "SSL_CERT_FILE="+s.ca.RootFile, s.program, "emoji", "list", "--node", url, "--secret-file", s.secret).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestDoctorSaysWhyThereIsNoCertificate(t *testing.T) {
	s := newACMESite(t, time.Hour)
	s.ca.Route("", "")
	n := s.start(nil)[0]
	s.await("a failed order", func() bool { return s.metric(n, "grapevine_acme_order_failures_total") > 0 })
	got := s.certificateFindings("--data", n.data)
	for _, want := range []string{"no certificate for " + publicHost, "urn:ietf:params:acme:error:", "ports 80 and 443"} {
		if !strings.Contains(got, want) {
			t.Errorf("doctor says %q, want %q in it", got, want)
		}
	}
	monitor := testenv.Must(findSecret("", n.data)).MonitorToken()
	got = s.certificateFindings("--node", n.URL, "--token", monitor)
	if !strings.Contains(got, "failed") || strings.Contains(got, "urn:") {
		t.Errorf("without the operator token, doctor says %q", got)
	}
	s.ca.Route(n.PublicHTTP, n.PublicHTTPS)
	s.await("opening the ports helps", func() bool { return !strings.Contains(s.certificateFindings("--data", n.data), "no certificate") })
}

func TestPortInUseIsReportedWithItsFlagAndFix(t *testing.T) {
	s := newACMESite(t, time.Hour)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	s.check(err)
	defer taken.Close()
	args := append([]string{"node", "--data", t.TempDir(), "--http", "127.0.0.1:0"}, s.flags("--public-http", taken.Addr().String())...)
	out, _ := exec.Command(s.program, args...).CombinedOutput()
	if !bytes.Contains(out, []byte("--public-http: ")) || !bytes.Contains(out, []byte("another program uses that port")) {
		t.Errorf("the node says %s", out)
	}
}

func TestSystemdUnitAllowsPorts80And443(t *testing.T) {
	t.Parallel()
	unit := packaged(t, "grapevine.service")
	for _, setting := range []string{"AmbientCapabilities", "CapabilityBoundingSet"} {
		if !regexp.MustCompile(`(?m)^` + setting + `=.*CAP_NET_BIND_SERVICE`).MatchString(unit) {
			t.Errorf("%s lacks CAP_NET_BIND_SERVICE", setting)
		}
	}
	if found := regexp.MustCompile(`(?m)^(PrivateUsers|PrivateNetwork|SocketBindDeny)=`).FindString(unit); found != "" {
		t.Errorf("%s keeps the node from the machine's ports", found)
	}
}
