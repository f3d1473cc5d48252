// Package pgtest starts Debian's PostgreSQL for tests.
package pgtest

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"grapevine/testnet/testenv"
)

// Start starts a server that stops when the test ends, and returns a connection to it. It skips the test if
// PostgreSQL is not installed.
func Start(t *testing.T) *pgx.Conn {
	t.Helper()
	testenv.RequireFull(t)
	programs, err := filepath.Glob("/usr/lib/postgresql/*/bin") // Debian's location
	if err != nil || len(programs) == 0 {
		t.Skip("there is no PostgreSQL on this machine")
	}
	dir, err := os.MkdirTemp("", "grapevine-postgres-") // must be accessible to another user
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	initdb := exec.CommandContext(t.Context(), programs[0]+"/initdb", "-D", dir, "-U", "tester", "-A", "trust", "-E", "UTF8", "--locale", "C", "--no-sync")
	runIn(t, initdb, dir)
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v: %s", err, out)
	}
	// PostgreSQL cannot listen on port 0, and another test can take a free port before it does.
	for attempt := 1; ; attempt++ {
		conn, log := serve(t, programs[0]+"/postgres", dir, freePort(t))
		if conn != nil {
			return conn
		}
		if !strings.Contains(log, "could not bind") || attempt == maxPorts {
			t.Fatalf("postgres has ended: %s", log)
		}
	}
}

// maxPorts is how many ports Start tries.
const maxPorts = 5

func freePort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		err = l.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return l.Addr().(*net.TCPAddr).Port
}

// serve starts a server, and returns a connection to it or, if it ends first, its log.
func serve(t *testing.T, program, dir string, port int) (_ *pgx.Conn, log string) {
	t.Helper()
	var out strings.Builder
	cmd := exec.Command(program, "-D", dir, "-h", "127.0.0.1", "-p", strconv.Itoa(port), "-k", "", "-F")
	cmd.Stderr = &out
	runIn(t, cmd, dir)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	go func() {
		defer ended()
		_ = cmd.Wait() // the log says why
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // it closes its connections and exits
		<-running.Done()
	})
	for {
		conn, err := pgx.Connect(running, url(port, "postgres"))
		if err == nil {
			t.Cleanup(func() { _ = conn.Close(context.Background()) })
			return conn, ""
		}
		select {
		case <-running.Done():
			return nil, out.String()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func runIn(t *testing.T, cmd *exec.Cmd, dir string) {
	t.Helper()
	if cmd.Dir = dir; os.Geteuid() == 0 {
		notRoot(t, cmd, dir)
	}
}

// URL returns the URL of a database on the server that Start returned a connection to.
func URL(server *pgx.Conn, database string) string { return url(int(server.Config().Port), database) }

func url(port int, database string) string {
	return fmt.Sprintf("postgres://tester@127.0.0.1:%d/%s?sslmode=disable", port, database)
}

// notRoot makes a program run as nobody: PostgreSQL refuses to run as root.
func notRoot(t *testing.T, cmd *exec.Cmd, dir string) {
	t.Helper()
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Skip(err)
	}
	id, err := strconv.Atoi(nobody.Uid)
	if err != nil {
		t.Fatal(err)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(id), Gid: uint32(id)}}
	if err := os.Chown(dir, id, id); err != nil {
		t.Fatal(err)
	}
}
