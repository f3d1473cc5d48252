package sqlreplica

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	accounts "os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"grapevine/node/client"
)

func TestPostgreSQLConformance(t *testing.T) {
	if testing.Short() {
		t.Skip("starts PostgreSQL")
	}
	t.Parallel()
	server := startPostgres(t)
	var locale string // a locale that does not sort bytewise, if the server has one
	err := server.QueryRow(t.Context(), `SELECT coalesce(min(' TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE "da"'), '') FROM pg_collation
		WHERE collname = 'da-x-icu' AND current_setting('server_version_num')::int >= 150000`).Scan(&locale)
	if err != nil {
		t.Fatal(err)
	}
	conformanceTests := maps.Clone(conformanceTests)
	conformanceTests["a replica outlives its connection"] = func(t *testing.T, to string) { replicaSurvivesLostConnection(t, server, to) }
	conformanceTests["nothing is kept in the session"] = noSessionState
	n := 0
	for name, test := range conformanceTests {
		n++
		base := fmt.Sprint("test", n)
		if _, err := server.Exec(t.Context(), "CREATE DATABASE "+base+locale); err != nil {
			t.Fatal(err)
		}
		to := fmt.Sprintf("postgres://tester@127.0.0.1:%d/%s?sslmode=disable", server.Config().Port, base)
		t.Run(name, func(t *testing.T) { test(t, to) })
	}
}

// replicaSurvivesLostConnection terminates the connection as a server shutdown would.
func replicaSurvivesLostConnection(t *testing.T, server *pgx.Conn, to string) {
	m := open(t, to)
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	m.change(t, "UPDATE grapevine_replica SET place = '3'") // a commit whose reply was lost
	if _, err := server.Exec(t.Context(), "SELECT pg_terminate_backend($1)", m.db.(*postgres).conn.PgConn().PID()); err != nil {
		t.Fatal(err)
	}
	s := &script{lines: []client.Change{user("", bob, "bob"), mark("4", 0)}}
	var f Failure
	if err := m.Follow(t.Context(), s.changes, true); !errors.As(err, &f) || !f.Transient {
		t.Fatalf("without its connection: %v", err)
	}
	if m.follow(t, s); s.after != "3" || m.queryText(t, "SELECT count(*) FROM users", 1) != "2" {
		t.Errorf("it went on after %q", s.after)
	}
}

// noSessionState checks that nothing depends on the session, which a pooler may swap between
// transactions.
func noSessionState(t *testing.T, to string) {
	m := open(t, to)
	for i, id := range []string{ada, bob} {
		m.follow(t, &script{lines: []client.Change{user("", id, id), mark(fmt.Sprint(i), 0)}})
		if _, err := m.db.(*postgres).conn.Exec(t.Context(), "DISCARD ALL"); err != nil {
			t.Fatal(err)
		}
	}
}

// startPostgres starts a server that stops when the test ends, and returns a connection to it.
func startPostgres(t *testing.T) *pgx.Conn {
	t.Helper()
	programs, err := filepath.Glob("/usr/lib/postgresql/*/bin") // Debian's location
	if err != nil || len(programs) == 0 {
		t.Skip("there is no PostgreSQL on this machine")
	}
	dir, err := os.MkdirTemp("", "grapevine-postgres-") // must be accessible to another user
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	initdb := exec.CommandContext(t.Context(), programs[0]+"/initdb", "-D", dir, "-U", "tester", "-A", "trust", "-E", "UTF8", "--locale", "C", "--no-sync")
	serve := exec.Command(programs[0]+"/postgres", "-D", dir, "-h", "127.0.0.1", "-p", strconv.Itoa(port), "-k", "", "-F")
	for _, cmd := range []*exec.Cmd{initdb, serve} {
		if cmd.Dir = dir; os.Geteuid() == 0 {
			notRoot(t, cmd, dir)
		}
	}
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v: %s", err, out)
	}
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = serve.Process.Signal(syscall.SIGINT) // it closes its connections and exits
		_ = serve.Wait()
	})
	for {
		conn, err := pgx.Connect(t.Context(), fmt.Sprintf("postgres://tester@127.0.0.1:%d/postgres?sslmode=disable", port))
		if err == nil {
			t.Cleanup(func() { _ = conn.Close(context.Background()) })
			return conn
		}
		select {
		case <-t.Context().Done():
			t.Fatal(err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// notRoot makes a program run as nobody: PostgreSQL refuses to run as root.
func notRoot(t *testing.T, cmd *exec.Cmd, dir string) {
	t.Helper()
	nobody, err := accounts.Lookup("nobody")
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
