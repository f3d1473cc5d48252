package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	"grapevine/node/client"
	"grapevine/testnet/testenv"
)

// The test shortens the examples' 60s timeouts. The value must exceed the time that a node gives a
// client to send a body.
const (
	ordinary = "6s"
	silence  = 7 * time.Second
)

// examples lists the proxies in packaging: how to start each, and how the tested configuration
// differs from its file.
var examples = []struct {
	program, file string
	args          []string
	replace       []string // pairs
}{
	{
		"nginx", "nginx.conf", []string{"-p", "DIR", "-c", "FILE", "-g", "daemon off; pid DIR/pid;"},
		[]string{
			"listen 80;", "listen CLEAR;", "listen 443 ", "listen ENCRYPTED ", "proxy_read_timeout 60s", "proxy_read_timeout " + ordinary,
			"/etc/letsencrypt/live/social.example.org/fullchain.pem", "PEM", "/etc/letsencrypt/live/social.example.org/privkey.pem", "PEM",
		},
	},
	{
		"haproxy", "haproxy.cfg", []string{"-db", "-f", "FILE"},
		[]string{
			"bind :80", "bind CLEAR", "bind :443", "bind ENCRYPTED", "/etc/haproxy/social.example.org.pem", "PEM",
			"timeout client 60s", "timeout client " + ordinary, "timeout server 60s", "timeout server " + ordinary,
		},
	},
	{
		"caddy", "Caddyfile", []string{"run", "--adapter", "caddyfile", "--config", "FILE"},
		[]string{"social.example.org {", "{\n\tadmin off\n\tauto_https disable_redirects\n}\nhttps://ENCRYPTED {\n\ttls PEM PEM"},
	},
}

// front is a reverse proxy in front of a cluster.
type front struct {
	name, url string
	trusted   *x509.CertPool
	nodes     []started
	secret    string
}

func TestExampleProxyConfigsServeACluster(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("proxies are started by root")
	}
	program := executable(t)
	outside := []string{"--admin", "127.0.0.1:0", "--trusted-proxies", "127.0.0.1", "--signups-per-minute", "1"}
	first := startNode(t, program, outside...)
	all := front{nodes: []started{first}, secret: filepath.Join(first.data, "secret")}
	for range 2 {
		all.nodes = append(all.nodes, startNode(t, program, append(outside, "--secret-file", all.secret, "--join", first.Gossip)...))
	}
	certificate := filepath.Join(t.TempDir(), "pem")
	all.trusted = certify(t, certificate)
	var fronts []front
	for i, e := range examples {
		if _, err := exec.LookPath(e.program); err != nil {
			t.Run(e.program, func(t *testing.T) { t.Skip("it is not installed") })
			continue
		}
		f := all
		f.name = e.program
		f.start(t, i, certificate)
		fronts = append(fronts, f)
	}
	t.Run("while all nodes run", func(t *testing.T) { checkProxies(t, fronts) })
	t.Run("while nodes go", func(t *testing.T) { checkNoFailuresWhileNodesStop(t, program, fronts) })
}

// start starts the proxy with its example, and waits until it serves.
func (f *front) start(t *testing.T, example int, certificate string) {
	t.Helper()
	e, dir := examples[example], t.TempDir()
	encrypted := freeAddr(t)
	text := packaged(t, e.file)
	change := func(from, to string) {
		if !strings.Contains(text, from) {
			t.Errorf("%s has no %q", e.file, from)
		}
		text = strings.ReplaceAll(text, from, to)
	}
	for pair := range slices.Chunk(e.replace, 2) {
		change(pair[0], pair[1])
	}
	for i, n := range f.nodes {
		change(fmt.Sprintf("10.0.0.1%d:7400", i+1), n.HTTP)
	}
	names := strings.NewReplacer("CLEAR", freeAddr(t), "ENCRYPTED", encrypted, "PEM", certificate, "DIR", dir, "FILE", filepath.Join(dir, e.file))
	if err := os.WriteFile(filepath.Join(dir, e.file), []byte(names.Replace(text)), 0o600); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	proxy := exec.Command(e.program)
	for _, arg := range e.args {
		proxy.Args = append(proxy.Args, names.Replace(arg))
	}
	proxy.Env = append(os.Environ(), "HOME="+dir)
	proxy.Stdout, proxy.Stderr = log, log
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = proxy.Process.Signal(syscall.SIGTERM) // it may have exited already
		_ = proxy.Wait()
		if said, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("%s said:\n%s", e.program, said)
		}
	})
	f.url = "https://" + encrypted
	c := f.client()
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		_, err := c.Public(t.Context(), client.PageRequest{})
		if err == nil {
			return
		}
		if time.Since(began) > waitTimeout {
			t.Fatalf("%s does not serve: %v", e.program, err)
		}
	}
}

// freeAddr returns an address on loopback that was free a moment ago.
func freeAddr(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// certify writes a certificate for 127.0.0.1 and its key to a file.
func certify(t *testing.T, file string) *x509.CertPool {
	t.Helper()
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	if err := os.WriteFile(file, both, 0o600); err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(s.Certificate())
	return pool
}

var lastClient atomic.Uint32

// transport connects from an address that no other client has.
func (f front) transport() *http.Transport {
	n := lastClient.Add(1)
	from := &net.TCPAddr{IP: net.IPv4(127, 1, byte(n>>8), byte(n))}
	return &http.Transport{
		DialContext:       (&net.Dialer{LocalAddr: from}).DialContext,
		TLSClientConfig:   &tls.Config{RootCAs: f.trusted, MinVersion: tls.VersionTLS12},
		ForceAttemptHTTP2: true,
	}
}

func (f front) client() *client.Client {
	return client.New(f.url, client.WithHTTPClient(&http.Client{Transport: f.transport()}))
}

func newcomer() client.SignUp {
	return client.SignUp{Username: strings.ToLower(rand.Text()[:16]), Password: "correct horse"}
}

var signingUp sync.Mutex

// signUpAlone creates an account. If all checks hashed their passwords at once, a busy machine would exceed the proxies' timeout.
func signUpAlone(ctx context.Context, c *client.Client) (client.SignedUp, error) {
	signingUp.Lock()
	defer signingUp.Unlock()
	return c.SignUp(ctx, newcomer())
}

// signUp returns a client with a new account.
func (f front) signUp(ctx context.Context) (c *client.Client, token string, err error) {
	c = f.client()
	me, err := signUpAlone(ctx, c)
	return c.With(client.WithToken(me.Session.Token)), me.Session.Token, err
}

// checkProxies checks all proxies in parallel, since most checks spend their time waiting.
func checkProxies(t *testing.T, fronts []front) {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	var all sync.WaitGroup
	defer all.Wait()
	for _, f := range fronts {
		for what, check := range map[string]func(context.Context, front) error{
			"people sign up, post and read":    peopleSignUpPostAndRead,
			"limits apply to the client":       limitsApplyToTheClient,
			"an idle stream delivers":          anIdleStreamDelivers,
			"an idle WebSocket delivers":       anIdleSocketDelivers,
			"a body that stops is given up":    stalledBodyTimesOut,
			"the node says what is too large":  nodeRejectsLargeBodies,
			"strangers do not see the cluster": clusterRoutesAreHidden,
		} {
			all.Go(func() {
				if err := check(ctx, f); err != nil {
					t.Errorf("%s: %s: %v", f.name, what, err)
				}
			})
		}
	}
}

func peopleSignUpPostAndRead(ctx context.Context, f front) error {
	c, _, err := f.signUp(ctx)
	if err != nil {
		return err
	}
	post, err := c.Post(ctx, client.NewPost{Text: "through " + f.name})
	if err != nil {
		return err
	}
	home, err := c.Home(ctx, client.PageRequest{})
	if err != nil || len(home.Items) != 1 || home.Items[0].ID != post.ID {
		return fmt.Errorf("home has %v, %w", home.Items, err)
	}
	return nil
}

// forger claims another address with each request.
type forger struct{ http.RoundTripper }

func (f forger) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Forwarded-For", fmt.Sprintf("9.9.9.%d", lastClient.Add(1)%256))
	return f.RoundTripper.RoundTrip(r)
}

func limitsApplyToTheClient(ctx context.Context, f front) error {
	c := f.client().With(client.WithHTTPClient(&http.Client{Transport: forger{f.transport()}}))
	var err error
	for range len(f.nodes) + 1 { // each node allows one sign-up per minute
		if _, err = signUpAlone(ctx, c); err != nil {
			break
		}
	}
	if client.StatusOf(err) != http.StatusTooManyRequests {
		return fmt.Errorf("one address made too many accounts: %w", err)
	}
	_, _, err = f.signUp(ctx) // from a different address
	return err
}

const news = "after a silence"

func anIdleStreamDelivers(ctx context.Context, f front) error {
	c, _, err := f.signUp(ctx)
	if err != nil {
		return err
	}
	var posted chan error
	err = c.Stream(ctx, client.StreamOptions{Channels: []string{"home"}}, func(e client.StreamEvent) error {
		switch e.Event {
		case "open":
			posted = postLater(ctx, c)
		case "post":
			return <-posted
		}
		return nil
	})
	if posted == nil || !errors.Is(err, errPosted) {
		return fmt.Errorf("it ended without the post: %w", err)
	}
	return nil
}

func anIdleSocketDelivers(ctx context.Context, f front) error {
	c, token, err := f.signUp(ctx)
	if err != nil {
		return err
	}
	one := f.transport()
	one.ForceAttemptHTTP2 = false
	socket, _, err := websocket.Dial(ctx, f.url+"/v1/stream?channels=home&access_token="+token, &websocket.DialOptions{HTTPClient: &http.Client{Transport: one}})
	if err != nil {
		return err
	}
	defer socket.CloseNow()
	if _, _, err := socket.Read(ctx); err != nil {
		return err
	}
	posted := postLater(ctx, c)
	_, event, err := socket.Read(ctx)
	if err != nil || !strings.Contains(string(event), news) {
		return fmt.Errorf("it gave %q, %w", event, err)
	}
	if err := <-posted; !errors.Is(err, errPosted) {
		return err
	}
	return nil
}

var errPosted = errors.New("posted")

// postLater posts once a stream has been idle for longer than proxies usually allow. It sends
// errPosted, or the error that occurred.
func postLater(ctx context.Context, c *client.Client) chan error {
	done := make(chan error, 1)
	time.AfterFunc(silence, func() {
		_, err := c.Post(ctx, client.NewPost{Text: news})
		if err == nil {
			err = errPosted
		}
		done <- err
	})
	return done
}

func stalledBodyTimesOut(ctx context.Context, f front) error {
	if f.name == "caddy" {
		return nil // it forwards no reply until it has the whole request
	}
	dialer := tls.Dialer{Config: f.transport().TLSClientConfig}
	conn, err := dialer.DialContext(ctx, "tcp", strings.TrimPrefix(f.url, "https://"))
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return err
	}
	fmt.Fprint(conn, "POST /v1/sessions HTTP/1.1\r\nHost: social.example.org\r\nContent-Length: 100\r\n\r\n{")
	all, err := io.ReadAll(conn) // until the proxy closes the connection
	if err != nil {
		return err
	}
	reply, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(all)), nil)
	if err != nil {
		return fmt.Errorf("%q: %w", all, err)
	}
	return problemIn(reply, http.StatusRequestTimeout)
}

// problemIn returns an error unless the reply is a problem document from the node itself.
func problemIn(reply *http.Response, status int) error {
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err != nil || reply.StatusCode != status || !strings.Contains(string(body), client.ProblemPrefix) {
		return fmt.Errorf("%s instead of %d: %s, %w", reply.Status, status, body, err)
	}
	return nil
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

func nodeRejectsLargeBodies(ctx context.Context, f front) error {
	_, token, err := f.signUp(ctx)
	for path, size := range map[string]int64{"/v1/posts": 100 << 10, "/v1/users/me/import": 3 << 30} {
		if err == nil {
			err = f.refuses(ctx, http.MethodPost, path, token, size, http.StatusRequestEntityTooLarge)
		}
	}
	return err
}

func clusterRoutesAreHidden(ctx context.Context, f front) error {
	for _, path := range []string{"/metrics", "/v1/cluster/members", "/v1/cluster/status", "/debug/pprof/"} {
		if err := f.refuses(ctx, http.MethodGet, path, "", 0, http.StatusNotFound); err != nil {
			return err
		}
	}
	members, err := client.New("http://" + f.nodes[0].Admin).Members(ctx)
	if err != nil || len(members) != len(f.nodes) {
		return fmt.Errorf("operators see %v, %w", members, err)
	}
	return nil
}

// refuses sends a request with a body of the given size, and checks that the node rejects it.
func (f front) refuses(ctx context.Context, method, path, token string, size int64, status int) error {
	r, err := http.NewRequestWithContext(ctx, method, f.url+path, io.LimitReader(zeros{}, size))
	if err != nil {
		return err
	}
	r.ContentLength = size
	if size == 0 {
		r.Body = nil
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	reply, err := f.transport().RoundTrip(r)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if err := problemIn(reply, status); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// checkNoFailuresWhileNodesStop makes one node leave the cluster and another stop, while clients
// read and write through all proxies.
func checkNoFailuresWhileNodesStop(t *testing.T, program string, fronts []front) {
	if len(fronts) == 0 {
		return
	}
	ctx, cancel := context.WithCancel(t.Context())
	var busy sync.WaitGroup
	counts := make([]atomic.Int64, len(fronts))
	for i, f := range fronts {
		for range 4 {
			c, _, err := f.signUp(ctx)
			if err != nil {
				t.Fatal(err)
			}
			busy.Go(func() {
				for ctx.Err() == nil {
					_, wrote := c.Post(t.Context(), client.NewPost{Text: "steady"})
					_, read := c.Home(t.Context(), client.PageRequest{})
					if wrote != nil || read != nil {
						t.Errorf("%s, after %d requests: %v, %v", f.name, counts[i].Load(), wrote, read)
						return
					}
					counts[i].Add(2)
				}
			})
		}
	}
	defer busy.Wait()
	defer cancel()
	nodes := fronts[0].nodes
	leave := exec.CommandContext(ctx, program, "leave", "--node", nodes[2].URL, "--secret-file", fronts[0].secret)
	if out, err := leave.CombinedOutput(); err != nil {
		t.Errorf("leave: %v: %s", err, out)
	}
	if err := nodes[1].cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := nodes[1].cmd.Wait(); err != nil {
		t.Errorf("the node that was stopped: %v", err)
	}
	for i := range counts {
		for enough := counts[i].Load() + 20; counts[i].Load() < enough && !t.Failed(); {
			time.Sleep(10 * time.Millisecond)
		}
		t.Logf("%s: %d requests", fronts[i].name, counts[i].Load())
	}
}
