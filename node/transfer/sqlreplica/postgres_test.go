package sqlreplica

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/jackc/pgx/v5"

	"grapevine/node/client"
	"grapevine/testnet/pgtest"
)

func TestPostgreSQLConformance(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t)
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
		to := pgtest.URL(server, base)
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
