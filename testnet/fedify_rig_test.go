package main

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/internal/cluster"
)

// fedifyModules is where .ci/test-programs installs Fedify.
const fedifyModules = "/usr/local/lib/fedify/node_modules"

// fedifyPatience limits each wait. Only a failing test waits that long.
const fedifyPatience = 2 * time.Minute

// must ends the test after an error: must(f())(t).
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// exchange is a signed request that a proxy has passed on, with the status of its reply.
type exchange struct {
	method, path string
	rfc9421      bool // or else draft-cavage
	status       int
}

// tlsProxy serves https://localhost:PORT from its backends in turn, and keeps the Host header.
type tlsProxy struct {
	*http.ServeMux
	server       *httptest.Server
	host, origin string
	transport    http.Transport

	mu       sync.Mutex
	backends []string
	turn     int
	signed   []exchange
}

func newProxy(t *testing.T, a fediverse.Authority) *tlsProxy {
	p := &tlsProxy{ServeMux: http.NewServeMux()}
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // a killed node drops its connections
	p.Handle("/", &httputil.ReverseProxy{Transport: p, ErrorLog: quiet, Rewrite: func(r *httputil.ProxyRequest) { r.SetXForwarded() }})
	p.server = httptest.NewUnstartedServer(p)
	p.server.TLS, p.server.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{a.Certificate}}, quiet
	p.server.StartTLS()
	t.Cleanup(p.server.Close)
	t.Cleanup(p.transport.CloseIdleConnections)
	p.host = fmt.Sprint("localhost:", p.server.Listener.Addr().(*net.TCPAddr).Port)
	p.origin = "https://" + p.host
	return p
}

func (p *tlsProxy) add(backend string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.backends = append(p.backends, backend)
}

func (p *tlsProxy) remove(backend string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.backends = slices.DeleteFunc(p.backends, func(b string) bool { return b == backend })
}

func (p *tlsProxy) next() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.turn++
	return p.backends[p.turn%len(p.backends)]
}

// RoundTrip tries the next backend while one is dead or unavailable, as a load balancer does.
func (p *tlsProxy) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	var body []byte
	if r.Body != nil {
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	for begun := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		out := r.Clone(r.Context())
		if out.URL.Scheme, out.URL.Host = "http", p.next(); r.Body != nil {
			out.Body = io.NopCloser(bytes.NewReader(body))
		}
		reply, err := p.transport.RoundTrip(out)
		isLast := r.Context().Err() != nil || time.Since(begun) > fedifyPatience
		switch {
		case err != nil && isLast:
			return nil, err
		case err != nil:
		case reply.StatusCode == http.StatusServiceUnavailable && !isLast:
			reply.Body.Close()
		default:
			p.record(r, reply.StatusCode)
			return reply, nil
		}
	}
}

func (p *tlsProxy) record(r *http.Request, status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Header.Get("Signature") != "" {
		p.signed = append(p.signed, exchange{r.Method, r.URL.Path, r.Header.Get("Signature-Input") != "", status})
	}
}

func (p *tlsProxy) exchanges() []exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.signed)
}

// publicCluster is five real nodes behind a proxy.
type publicCluster struct {
	*tlsProxy
	processes *cluster.Cluster
	nodes     []cluster.Node
	web       *http.Client
	operator  *client.Client
}

func startPublicCluster(t *testing.T, a fediverse.Authority) *publicCluster {
	command := build(t)
	c := &publicCluster{tlsProxy: newProxy(t, a), processes: must(cluster.Create(command.data, command.program, nil))(t)}
	c.processes.ReadyTimeout = fedifyPatience
	c.processes.Env = []string{"SSL_CERT_FILE=" + a.File, "GRAPEVINE_PUBLIC_URL=" + c.origin, "GRAPEVINE_WEBHOOK_ALLOW_PRIVATE=true", "GRAPEVINE_PARTITION_BITS=3"}
	t.Cleanup(func() {
		for _, n := range c.nodes {
			_ = c.processes.Kill(n) // one is dead already
			if text, err := os.ReadFile(c.processes.Log(n.Index)); err == nil && t.Failed() {
				t.Logf("node %d warned:\n%s", n.Index, bytes.Join(regexp.MustCompile(`.*level=(WARN|ERROR).*\n`).FindAll(text, 20), nil))
			}
		}
		if err := c.processes.Stop(); err != nil {
			t.Error(err)
		}
	})
	if err := c.processes.Start(t.Context(), 5, func(n cluster.Node) { c.add(n.HTTP); c.nodes = append(c.nodes, n) }); err != nil {
		t.Fatal(err)
	}
	c.web = c.server.Client()
	secret := must(config.ParseSecret(string(must(os.ReadFile(must(c.processes.State())(t).Secret))(t))))(t)
	c.operator = c.client(secret.OperatorToken())
	return c
}

func (c *publicCluster) client(token string) *client.Client {
	return client.New(c.origin, client.WithToken(token), client.WithHTTPClient(c.web))
}

// doc is the input of one of the commands in testdata/fedify.mjs, or its description of an object.
type doc = map[string]any

// fedify is the process of testdata/fedify.mjs, behind a proxy.
type fedify struct {
	*tlsProxy
	commands *json.Encoder
	replies  *json.Decoder
}

func startFedify(t *testing.T, a fediverse.Authority) *fedify {
	f := &fedify{tlsProxy: newProxy(t, a)}
	dir := dataFile(t, "fedify.mjs", string(must(os.ReadFile("testdata/fedify.mjs"))(t)))
	if err := os.Symlink(fedifyModules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "node", "fedify.mjs", f.origin)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), "NODE_EXTRA_CA_CERTS="+a.File), &stderr
	f.commands, f.replies = json.NewEncoder(must(cmd.StdinPipe())(t)), json.NewDecoder(must(cmd.StdoutPipe())(t))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() { // the end of the test's context has killed it
			t.Logf("Fedify printed:\n%s", &stderr)
		}
	})
	return f
}

// await waits until the process serves.
func (f *fedify) await(t *testing.T) { f.add(fmt.Sprint("127.0.0.1:", f.reply(t))) }

func (f *fedify) reply(t *testing.T) any {
	t.Helper()
	var reply struct {
		Output any
		Error  string
	}
	f.replies.UseNumber()
	if err := f.replies.Decode(&reply); err != nil || reply.Error != "" {
		t.Fatalf("Fedify: %v %s", err, reply.Error)
	}
	return reply.Output
}

func (f *fedify) run(t *testing.T, command string, input doc) any {
	t.Helper()
	if err := f.commands.Encode(doc{"command": command, "input": input}); err != nil {
		t.Fatalf("Fedify: %v", err)
	}
	return f.reply(t)
}

// array is a list in a doc.
type array = []any

// matches reports whether a description has all the members of a wanted one. Lists must be equally long.
func matches(got, want any) bool {
	switch want := want.(type) {
	case doc:
		all, _ := got.(doc)
		for name, value := range want {
			if !matches(all[name], value) {
				return false
			}
		}
		return true
	case array:
		all, _ := got.(array)
		return slices.EqualFunc(all, want, matches)
	}
	return fmt.Sprint(got) == fmt.Sprint(want)
}
