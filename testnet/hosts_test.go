//go:build linux

package main

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/internal/torture/lab"
	"grapevine/testnet/testenv"
)

// TestMain lets the test program also act as the program that runs in the namespaces.
func TestMain(m *testing.M) {
	scenarios := map[string]func(hosts) error{"suspicion": isolatedNodeScenario, "proxy": proxyFailoverScenario}
	if len(os.Args) != 4 || scenarios[os.Args[1]] == nil {
		testenv.RaiseParallelism()
		m.Run()
		os.RemoveAll(programDir)
		return
	}
	if err := onHosts(os.Args[2], os.Args[3], scenarios[os.Args[1]]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func TestOnSeparateHosts(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	binary := build(t).program
	t.Run("the status is whole, and a node that is cut off suspects itself", func(t *testing.T) {
		t.Parallel()
		runOnHosts(t, "suspicion", binary)
	})
	t.Run("nobody behind a proxy notices that a node is cut off", func(t *testing.T) {
		t.Parallel()
		if _, err := exec.LookPath("haproxy"); err != nil || os.Geteuid() != 0 {
			t.Skip("it needs haproxy, and root to start it")
		}
		runOnHosts(t, "proxy", binary)
	})
}

func runOnHosts(t *testing.T, scenario, binary string) {
	t.Helper()
	cmd, err := lab.Command(t.Context(), scenario, binary, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || strings.Contains(string(out), fs.ErrPermission.Error()) || strings.Contains(string(out), syscall.EPERM.Error()) {
		t.Skipf("this machine forbids namespaces: %v %s", err, out)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// hosts are separate machines, simulated with network namespaces.
type hosts struct {
	*lab.Lab
	binary, dir string
}

func onHosts(binary, dir string, scenario func(hosts) error) error {
	if err := lab.MountProc(); err != nil {
		return err
	}
	l, err := lab.Open()
	if err != nil {
		return err
	}
	defer l.Close()
	return scenario(hosts{l, binary, dir})
}

// start starts a node on each of three hosts, and waits until they form a cluster.
func (h hosts) start(flags ...string) (stop func(), err error) {
	var nodes []*exec.Cmd
	stop = func() {
		for _, n := range nodes {
			_ = n.Process.Kill() // it may have ended
		}
	}
	for i := 1; i <= 3; i++ {
		args := append([]string{"node", "--data", filepath.Join(h.dir, fmt.Sprint(i)), "--name", fmt.Sprint("web-", i), "--advertise", h.Host(i)}, flags...)
		if i > 1 {
			args = append(args, "--secret-file", filepath.Join(h.dir, "1", "secret"), "--join", h.Host(1)+":7402")
		}
		node := exec.Command(h.binary, args...)
		if err := h.Enter(i, node.Start); err != nil {
			return stop, err
		}
		nodes = append(nodes, node)
		if err := h.until(i, 0, "Healthy.", fmt.Sprint("web-", i)); err != nil {
			return stop, err
		}
	}
	return stop, h.until(2, 0, "Healthy.", "web-1", "web-2", "web-3", "Safe to restart the next node: yes")
}

// cutOff cuts the third host off from all others.
func (h hosts) cutOff() {
	links := map[[2]int]lab.Link{}
	for _, other := range []int{1, 2, 4} {
		links[[2]int{other, 3}], links[[2]int{3, other}] = lab.Link{Cut: true}, lab.Link{Cut: true}
	}
	h.Set(links)
}

// isolatedNodeScenario checks that a cut-off node suspects itself. The APIs listen on loopback, as
// by default.
func isolatedNodeScenario(h hosts) error {
	stop, err := h.start()
	defer stop()
	if err != nil {
		return err
	}
	h.cutOff()
	return errors.Join(
		h.until(1, 1, "Unhealthy: 1 problem", "node web-3 ("+h.Host(3)+":7402) is down or cut off"),
		h.until(3, 1, "Unhealthy: 1 problem", "web-3 ("+h.Host(3)+":7402), reaches only 1 of 3 nodes"),
	)
}

// until runs `grapevine status` on a host until it exits with code and prints all of want.
func (h hosts) until(host, code int, want ...string) error {
	var out []byte
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		status := exec.Command(h.binary, "status", "--secret-file", filepath.Join(h.dir, "1", "secret"))
		_ = h.Enter(host, func() (err error) { // the exit code is checked instead
			out, err = status.CombinedOutput()
			return err
		})
		said := status.ProcessState != nil && status.ProcessState.ExitCode() == code
		for _, text := range want {
			said = said && strings.Contains(string(out), text)
		}
		if said {
			return nil
		}
	}
	return fmt.Errorf("the status on host %d never says %q with exit code %d:\n%s", host, want, code, out)
}

// proxyFailoverScenario runs HAProxy on the fourth host, with the example configuration that ships
// with the program.
func proxyFailoverScenario(h hosts) error {
	stop, err := h.start("--http", "0.0.0.0:7400", "--trusted-proxies", h.Host(4))
	defer stop()
	if err != nil {
		return err
	}
	web, end, err := h.startProxy()
	defer end()
	if err != nil {
		return err
	}
	me, err := web.SignUp(context.Background(), client.SignUp{Username: "ada", Password: "correct horse"})
	if err != nil {
		return err
	}
	web = web.With(client.WithToken(me.Session.Token))
	h.cutOff()
	for began, n := time.Now(), 0; time.Since(began) < 5*time.Second; n++ { // until the proxy has noticed, and after that
		if _, err := web.Post(context.Background(), client.NewPost{Text: fmt.Sprint(n)}); err != nil {
			return fmt.Errorf("post %d: %w", n, err)
		}
		if home, err := web.Home(context.Background(), client.PageRequest{Limit: 1}); err != nil || home.Items[0].Text != fmt.Sprint(n) {
			return fmt.Errorf("after post %d, home has %v, %w", n, home.Items, err)
		}
	}
	return nil
}

// startProxy starts HAProxy, and returns a client that makes a connection for each request.
func (h hosts) startProxy() (web *client.Client, end func(), err error) {
	end = func() {}
	own := httptest.NewTLSServer(nil) // for its certificate
	defer own.Close()
	key, err := x509.MarshalPKCS8PrivateKey(own.TLS.Certificates[0].PrivateKey)
	if err != nil {
		return nil, end, err
	}
	certificate, file := filepath.Join(h.dir, "pem"), filepath.Join(h.dir, "haproxy.cfg")
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	example, err := os.ReadFile("../cmd/grapevine/packaging/haproxy.cfg")
	if err != nil {
		return nil, end, err
	}
	text := strings.NewReplacer("/etc/haproxy/social.example.org.pem", certificate, "10.0.0.11", h.Host(1), "10.0.0.12", h.Host(2), "10.0.0.13", h.Host(3)).Replace(string(example))
	if err := errors.Join(os.WriteFile(certificate, both, 0o600), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		return nil, end, err
	}
	proxy := exec.Command("haproxy", "-db", "-f", file)
	if err := h.Enter(4, proxy.Start); err != nil {
		return nil, end, err
	}
	end = func() { _ = proxy.Process.Kill() }
	transport := own.Client().Transport.(*http.Transport).Clone()
	transport.DisableKeepAlives, transport.TLSClientConfig.ServerName = true, "example.com"
	web = client.New("https://"+h.Host(4), client.WithHTTPClient(&http.Client{Transport: transport}))
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		if _, err = web.Public(context.Background(), client.PageRequest{}); err == nil {
			break
		}
	}
	return web, end, err
}
