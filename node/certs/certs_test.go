package certs_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/certs"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/store"
	"grapevine/testnet/acmetest"
	"grapevine/testnet/testenv"
)

const (
	host     = "social.test"
	lifetime = 90 * 24 * time.Hour
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	m.Run()
}

// world is an authority and a store for managers. Their clock stands still, unless the test advances it.
type world struct {
	*testing.T
	ca    *acmetest.Authority
	rows  *servicetest.Store
	began time.Time
	ahead atomic.Int64
	down  sync.Map // by p2p.NodeID
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	return &world{T: t, ca: acmetest.Start(t, lifetime), rows: servicetest.New(nil), began: time.Now()}
}

func (w *world) now() time.Time          { return w.began.Add(time.Duration(w.ahead.Load())) }
func (w *world) advance(d time.Duration) { w.ahead.Add(int64(d)) }

// node is a running manager with its two listeners.
type node struct {
	*certs.Manager
	w           *world
	cfg         certs.Config
	http, https string
	stop        func()
}

func (w *world) start(id p2p.NodeID, changes ...func(*certs.Config, *certs.Cluster)) *node {
	w.Helper()
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	n := &node{w: w, cfg: certs.Config{
		Host: host, Directory: w.ca.Directory, Email: "admin@example.org", Secrets: secrets.NewKeyring(secrets.Secret{1}), File: filepath.Join(w.TempDir(), "certificate"),
		Client: w.ca.Client(""), Now: w.now, Log: slog.New(slog.NewTextHandler(w.Output(), nil)).With("node", id),
	}}
	cluster := certs.Cluster{Rows: w.rows, Self: id, Alive: func(id p2p.NodeID) bool {
		_, down := w.down.Load(id)
		return !down
	}}
	for _, change := range changes {
		change(&n.cfg, &cluster)
	}
	var err error
	if n.Manager, err = certs.New(n.cfg); err != nil {
		w.Fatal(err)
	}
	plain, encrypted := httptest.NewServer(http.HandlerFunc(n.ServeChallenge)), httptest.NewUnstartedServer(nil)
	encrypted.Listener, encrypted.Config.ErrorLog = tls.NewListener(encrypted.Listener, n.TLSConfig()), quiet
	encrypted.Start()
	n.http, n.https = plain.Listener.Addr().String(), encrypted.Listener.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx, cluster) })
	n.stop = func() {
		plain.Close()
		encrypted.Close()
		cancel()
		running.Wait()
	}
	w.Cleanup(n.stop)
	return n
}

// routed makes the node receive the authority's validations.
func (n *node) routed() *node {
	n.w.ca.Route(n.http, n.https)
	return n
}

// probe asks for a challenge that does not exist, as a stranger would. It returns after the node has read the rows.
func (n *node) probe() {
	reply := httptest.NewRecorder()
	n.ServeChallenge(reply, httptest.NewRequest(http.MethodGet, certs.ChallengePath, nil))
	if reply.Code != http.StatusNotFound {
		n.w.Errorf("an unknown challenge gets status %d", reply.Code)
	}
}

func (n *node) await(what string, holds func() bool) {
	n.w.Helper()
	for began := time.Now(); !holds(); n.probe() {
		if time.Since(began) > time.Minute {
			n.w.Fatalf("%s: it never happened: %+v", what, n.Status())
		}
	}
}

// served returns the verified certificate of a handshake, or nil.
func (n *node) served() *x509.Certificate {
	conn, err := tls.Dial("tcp", n.https, &tls.Config{ServerName: n.cfg.Host, RootCAs: n.w.ca.Roots()})
	if err != nil {
		return nil
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0]
}

// servesOtherThan waits until the node serves a certificate that is not old, and returns it.
func (n *node) servesOtherThan(old *x509.Certificate) (c *x509.Certificate) {
	n.w.Helper()
	n.await("a new certificate", func() bool {
		c = n.served()
		return c != nil && !c.Equal(old)
	})
	return c
}

func (n *node) waitsFor(d time.Duration) {
	n.w.Helper()
	n.await(fmt.Sprint("a wait of ", d), func() bool { return n.Status().NextOrder.Equal(n.w.now().Add(d)) })
}

// untilDue returns two thirds of the time that a certificate has left.
func (w *world) untilDue(c *x509.Certificate) time.Duration {
	left := c.NotAfter.Sub(w.now())
	return left - left/3
}

func (w *world) wantOrders(n int) {
	w.Helper()
	if got := w.ca.Orders(); got != n {
		w.Errorf("%d orders, want %d", got, n)
	}
}

// refuse makes the authority reject all orders, and returns the count of those.
func (w *world) refuse(status int, problem, retryAfter string) *atomic.Int32 {
	var refused atomic.Int32
	w.ca.Intercept(acmetest.NewOrder, func(reply http.ResponseWriter, _ *http.Request) bool {
		refused.Add(1)
		reply.Header().Set("Retry-After", retryAfter)
		reply.WriteHeader(status)
		io.WriteString(reply, `{"type":"urn:ietf:params:acme:error:`+problem+`","detail":"not\u001b\nnow"}`)
		return false
	})
	return &refused
}

func TestARotationOfTheSecretKeepsTheCertificateUnlessItIsToBeReplaced(t *testing.T) {
	w := newWorld(t)
	first := w.start("first").routed()
	old := first.servesOtherThan(nil)
	first.waitsFor(w.untilDue(old))
	w.advance(time.Hour)
	rotated := &secrets.Set{History: []secrets.Generation{{Secret: secrets.Secret{1}}, {Secret: secrets.Secret{2}, Since: w.now()}}}
	first.cfg.Secrets.Store(rotated)
	joined := w.start("joined", func(c *certs.Config, _ *certs.Cluster) { c.Secrets = first.cfg.Secrets })
	if got := joined.servesOtherThan(nil); !got.Equal(old) {
		t.Error("the rotation has replaced the certificate")
	}
	replacing := secrets.Generation{Secret: secrets.Secret{3}, Since: w.now(), Replaces: []secrets.Group{secrets.Certificate}}
	first.cfg.Secrets.Store(&secrets.Set{History: append(rotated.History, replacing)})
	renewed := joined.servesOtherThan(old)
	joined.waitsFor(w.untilDue(renewed))
}

func TestAnEarlyRenewalGivesAllNodesANewKeyEvenIfTheAskedNodeIsLost(t *testing.T) {
	w := newWorld(t)
	asked, other := w.start("asked"), w.start("other").routed()
	old := asked.servesOtherThan(nil)
	w.advance(time.Hour)
	w.refuse(http.StatusServiceUnavailable, "serverInternal", "1")
	if got := asked.Renew(t.Context()).Serial; got != fmt.Sprintf("%x", old.SerialNumber.Bytes()) {
		t.Errorf("it replaces %s, and served %x", got, old.SerialNumber)
	}
	other.await("the failure is known", func() bool { return other.Status().Failing })
	asked.stop()
	w.ca.Intercept(acmetest.NewOrder, func(http.ResponseWriter, *http.Request) bool { return true })
	w.advance(time.Minute)
	renewed := other.servesOtherThan(old)
	if bytes.Equal(renewed.RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo) {
		t.Error("the new certificate has the old key")
	}
	other.waitsFor(w.untilDue(renewed))
}

func TestOneOrderServesAllNodesAndIsRenewedWithAThirdLeft(t *testing.T) {
	w := newWorld(t)
	var nodes []*node
	for i := range 5 {
		nodes = append(nodes, w.start(p2p.NodeID(fmt.Sprint(i))).routed())
	}
	var old *x509.Certificate
	for round := 1; round <= 2; round++ {
		first := nodes[0].servesOtherThan(old)
		for _, n := range nodes {
			if !n.servesOtherThan(old).Equal(first) {
				t.Error("the nodes serve different certificates")
			}
		}
		w.wantOrders(round)
		nodes[0].waitsFor(w.untilDue(first))
		if old = first; round == 1 {
			w.advance(w.untilDue(first))
		}
	}
	if keys := w.rows.Keys(schema.FamilyCertificate); len(keys) != 2 {
		t.Errorf("rows pile up: %v", keys)
	}
}

func TestPrivateKeyIsStoredOnlyEncrypted(t *testing.T) {
	w := newWorld(t)
	n := w.start("a").routed()
	n.waitsFor(w.untilDue(n.servesOtherThan(nil)))
	pair, err := n.TLSConfig().GetCertificate(&tls.ClientHelloInfo{})
	if err != nil {
		t.Fatal(err)
	}
	secret, _ := pair.PrivateKey.(*ecdsa.PrivateKey).Bytes()
	stored, err := os.ReadFile(n.cfg.File)
	keys := w.rows.Keys(schema.FamilyCertificate)
	if err != nil || len(keys) != 2 {
		t.Fatalf("rows %v, %v", keys, err)
	}
	for _, k := range keys {
		row, _ := w.rows.Get(t.Context(), k)
		stored = row.Append(append(stored, k.Sort...))
	}
	if bytes.Contains(stored, secret) || bytes.Contains(stored, []byte(host)) {
		t.Error("the rows or the file can be read without the secret")
	}
}

func TestClosedPort80FallsBackToTLSALPNAndStaysWithIt(t *testing.T) {
	w := newWorld(t)
	a := w.start("a")
	w.ca.Route("", a.https)
	a.waitsFor(15 * time.Second)
	if s := a.Status(); !s.Failing || !strings.Contains(s.Error, "error:connection") || !strings.Contains(s.Do, "ports 80 and 443") {
		t.Errorf("status %+v", s)
	}
	// A node that is still configured for another host answers too.
	other := w.start("b", func(c *certs.Config, _ *certs.Cluster) { c.Host, c.Client = "former.test", distrustful() })
	w.ca.Route("", other.https)
	w.advance(15 * time.Second)
	first := a.servesOtherThan(nil)
	if s := a.Status(); s.Failing {
		t.Errorf("status %+v", s)
	}
	w.advance(lifetime * 3 / 4)
	a.servesOtherThan(first)
	w.wantOrders(3)
}

// distrustful returns a client that trusts no authority.
func distrustful() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool()}}}
}

func TestFailuresBackOffAcrossNodesAndRestarts(t *testing.T) {
	w := newWorld(t)
	refused := w.refuse(http.StatusForbidden, "caa", "")
	a, b := w.start("a"), w.start("b")
	for i, wait := range []time.Duration{15 * time.Second, time.Minute, 4 * time.Minute, 16 * time.Minute, time.Hour, time.Hour} {
		a.waitsFor(wait)
		b.waitsFor(wait)
		if got := int(refused.Load()); got != i+1 {
			t.Fatalf("%d orders, want %d", got, i+1)
		}
		if i < 5 {
			w.advance(wait)
		}
	}
	if s := b.Status(); !strings.HasSuffix(s.Error, "caa: not now") || !strings.Contains(s.Do, "CAA records of "+host) {
		t.Errorf("status %+v", s)
	}
	a.stop()
	w.advance(time.Minute)
	w.start("a").waitsFor(14 * time.Minute)
}

func TestRateLimitHoldsForAsLongAsTheAuthorityAsks(t *testing.T) {
	w := newWorld(t)
	refused := w.refuse(http.StatusTooManyRequests, "rateLimited", "7200")
	a := w.start("a")
	a.waitsFor(2 * time.Hour)
	a.stop()
	w.advance(time.Hour)
	w.start("a").waitsFor(time.Hour)
	if refused.Load() != 1 {
		t.Errorf("%d orders", refused.Load())
	}
}

func TestNodeWithAFastClockDoesNotDelayTheOthers(t *testing.T) {
	w := newWorld(t)
	w.refuse(http.StatusTooManyRequests, "rateLimited", "60")
	fast := w.start("fast", func(c *certs.Config, _ *certs.Cluster) {
		c.Now = func() time.Time { return w.now().Add(365 * 24 * time.Hour) }
	})
	fast.await("a failure", func() bool { return fast.Status().Failing })
	fast.stop()
	b := w.start("b")
	b.waitsFor(time.Minute)
	w.advance(20 * time.Second)
	b.probe()
	b.waitsFor(40 * time.Second)
}

func TestUntrustedAuthorityIsReportedWithItsFix(t *testing.T) {
	w := newWorld(t)
	n := w.start("a", func(c *certs.Config, _ *certs.Cluster) { c.Client = distrustful() })
	n.waitsFor(15 * time.Second)
	if s := n.Status(); !strings.Contains(s.Do, "SSL_CERT_FILE") || !s.NotAfter.IsZero() || n.served() != nil {
		t.Errorf("status %+v", s)
	}
}

func TestInterruptedOrderIsTakenOver(t *testing.T) {
	for name, c := range map[string]struct {
		down bool
		wait time.Duration
	}{"from a node that is down": {true, 5 * time.Second}, "from a node that hangs": {false, 4 * time.Minute}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			arrived, release := w.ca.Hold(acmetest.Finalize)
			a := w.start("a").routed()
			<-arrived
			a.stop()
			release()
			if c.down {
				w.down.Store(p2p.NodeID("a"), true)
			}
			b := w.start("b").routed()
			for _, d := range []time.Duration{c.wait - time.Second, time.Second} {
				b.probe()
				b.probe() // the first read has been acted on
				w.wantOrders(1)
				w.advance(d)
			}
			b.servesOtherThan(nil)
			w.wantOrders(2)
		})
	}
}

func TestSidesOfASplitConvergeOnTheNewerCertificate(t *testing.T) {
	w := newWorld(t)
	a := w.start("a").routed()
	older := a.servesOtherThan(nil)
	w.advance(time.Second)
	apart := w.start("b", func(_ *certs.Config, c *certs.Cluster) { c.Rows = servicetest.New(nil) }).routed()
	newer := apart.servesOtherThan(nil)
	apart.stop()
	b := w.start("b", func(c *certs.Config, _ *certs.Cluster) { c.File = apart.cfg.File })
	if !a.servesOtherThan(older).Equal(newer) || !b.served().Equal(newer) || !w.start("c").served().Equal(newer) {
		t.Error("the nodes serve different certificates")
	}
	w.wantOrders(2)
}

func TestRestartedNodeServesWithoutTheCluster(t *testing.T) {
	w := newWorld(t)
	a := w.start("a").routed()
	first := a.servesOtherThan(nil)
	a.stop()
	w.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
	again := w.start("a", func(c *certs.Config, _ *certs.Cluster) { c.File = a.cfg.File })
	if !first.Equal(again.served()) {
		t.Error("it does not serve the certificate")
	}
	w.advance(lifetime * 3 / 4)
	again.await("the overdue renewal is explained", func() bool { return strings.Contains(again.Status().Do, "nodes that are down") })
	w.wantOrders(1)
}

func TestAnotherHostAuthorityOrSecretGetsANewCertificate(t *testing.T) {
	for name, change := range map[string]func(*certs.Config){
		"host":      func(c *certs.Config) { c.Host = "other.test" },
		"address":   func(c *certs.Config) { c.Host = "127.0.0.1" },
		"authority": func(c *certs.Config) { c.Directory += "?other" },
		"secret":    func(c *certs.Config) { c.Secrets = secrets.NewKeyring(secrets.Secret{2}) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			a := w.start("a").routed()
			first := a.servesOtherThan(nil)
			a.stop()
			_, release := w.ca.Hold(acmetest.NewOrder)
			again := w.start("a", func(c *certs.Config, _ *certs.Cluster) {
				c.File = a.cfg.File
				change(c)
			}).routed()
			if meanwhile := again.served(); first.Equal(meanwhile) != (name == "authority") {
				t.Errorf("it serves the old certificate in the meantime: %t", meanwhile != nil)
			}
			release()
			again.servesOtherThan(first)
			w.wantOrders(2)
		})
	}
}

func TestStrangersCauseFewReadsAndNoOrder(t *testing.T) {
	w := newWorld(t)
	refused := w.refuse(http.StatusForbidden, "caa", "")
	n := w.start("a")
	n.waitsFor(15 * time.Second)
	began := time.Now()
	before, _ := w.rows.Counts()
	var strangers sync.WaitGroup
	for range 50 {
		strangers.Go(n.probe)
		strangers.Go(func() { n.served() })
	}
	strangers.Wait()
	if reads, _ := w.rows.Counts(); float64(reads-before) > 1+4*time.Since(began).Seconds() || refused.Load() != 1 {
		t.Errorf("%d reads in %v, and %d orders", reads-before, time.Since(began), refused.Load())
	}
}

// twoCoordinators is a store in which the first claim meets a concurrent one.
type twoCoordinators struct {
	*servicetest.Store
	met, withdrawn atomic.Bool
}

func (s *twoCoordinators) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	receipt, err := s.Store.Write(ctx, w)
	switch m := w.Mutations[0]; {
	case m.If == store.IfAbsent && !s.met.Swap(true):
		s.Concurrently(m.Key, m.Value)
	case m.Op == store.Remove && len(m.Ends) == 1:
		s.withdrawn.Store(true)
	}
	return receipt, err
}

func TestContestedClaimIsWithdrawn(t *testing.T) {
	w := newWorld(t)
	rows := &twoCoordinators{Store: w.rows}
	n := w.start("a", func(_ *certs.Config, c *certs.Cluster) { c.Rows = rows }).routed()
	n.servesOtherThan(nil)
	if w.wantOrders(1); !rows.withdrawn.Load() {
		t.Error("the node ordered although another had claimed the order too")
	}
}
