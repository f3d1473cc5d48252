package sqlreplica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// script is a feed with fixed lines.
type script struct {
	lines []client.Change
	after string // of the last call
}

func (s *script) changes(_ context.Context, f client.FeedOptions, take func(client.Change) error) error {
	s.after = f.After
	for _, c := range s.lines {
		if err := take(c); err != nil {
			return err
		}
	}
	return io.EOF
}

func put(cursor, kind, id string, object any) client.Change {
	b, err := social.JSON(object)
	if err != nil {
		panic(err)
	}
	return client.Change{Cursor: cursor, Op: social.OpPut, Type: kind, ID: id, Object: b}
}

func mark(cursor string, behind int) client.Change {
	return client.Change{Cursor: cursor, Op: social.OpMark, Object: json.RawMessage(fmt.Sprintf(`{"behind":%d}`, behind))}
}

var (
	at  = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)
	ada = social.NewID(3, at)
	bob = social.NewID(60000, at)
)

func user(cursor, id, name string) client.Change {
	return put(cursor, social.TypeUser, id, social.User{ID: id, Username: name, CreatedAt: at})
}

func post(cursor, id, author string, tags ...string) client.Change {
	return put(cursor, social.TypePost, id, social.Post{ID: id, Author: author, Text: "a\x00b", Visibility: social.Public, CreatedAt: at, Tags: tags})
}

// conformanceTests are the tests that every database must pass.
var conformanceTests = map[string]func(t *testing.T, to string){
	"the tables have what the feed told":            tablesMatchFeed,
	"a replica goes on where its rows are":          replicaResumesAtCommittedCursor,
	"a reset removes the part alone":                resetRemovesOnlyItsSpan,
	"two replicas do not share tables":              twoReplicasDoNotShareTables,
	"a later build adds what the tables lack":       laterBuildExtendsSchema,
	"an earlier replica gains the column data":      earlierReplicaGainsData,
	"tables of another program stay as they are":    foreignTablesAreUntouched,
	"another choice of posts fills the tables anew": changingDirectRefillsTables,
	"the question in the manual is answered":        manualQueryWorks,
}

func TestSQLiteConformance(t *testing.T) {
	t.Parallel()
	for name, test := range conformanceTests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, "sqlite:"+filepath.Join(t.TempDir(), "a b.db"))
		})
	}
}

func open(t *testing.T, to string) *Replica {
	t.Helper()
	m, err := Open(t.Context(), to, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() })
	return m
}

func (m *Replica) follow(t *testing.T, s *script) {
	t.Helper()
	if err := m.Follow(t.Context(), s.changes, false); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
}

// queryText returns the result of a query, with its columns joined.
func (m *Replica) queryText(t *testing.T, sql string, columns int) string {
	t.Helper()
	rows, err := m.db.query(t.Context(), sql, columns)
	if err != nil || len(rows) != 1 {
		t.Fatalf("%s: %v, %v", sql, rows, err)
	}
	return strings.Join(rows[0], " ")
}

func tablesMatchFeed(t *testing.T, to string) {
	m := open(t, to)
	first, second := social.NewID(3, at), social.NewID(3, at)
	s := &script{lines: []client.Change{
		user("", ada, "ada"), user("", bob, "bob"), post("", first, ada, "tea", "grape"), post("1", second, ada, "tea"),
		put("", social.TypeFollow, bob+"/"+ada, social.Tie{User: bob, Other: ada, CreatedAt: at}),
		put("", social.TypeLike, bob+"/"+first, social.Reaction{User: bob, Post: first, CreatedAt: at}), mark("2", 0),
	}}
	m.follow(t, s)
	if s.after != client.Beginning {
		t.Errorf("it began after %q", s.after)
	}
	if got := m.queryText(t, "SELECT count(*), min(u.username) FROM posts p JOIN users u ON u.id = p.author_id JOIN post_tags t ON t.post_id = p.id AND t.tag = 'tea'", 2); got != "2 ada" {
		t.Errorf("posts about tea: %s", got)
	}
	// An edit, a deletion, and the deletion of an account with all its data.
	m.follow(t, &script{lines: []client.Change{
		post("", first, ada, "coffee"), {Op: social.OpDelete, Type: social.TypePost, ID: second},
		{Op: social.OpDelete, Type: social.TypeUser, ID: bob}, mark("3", 0),
	}})
	if got := m.queryText(t, "SELECT count(*), min(tag), (SELECT count(*) FROM posts), (SELECT count(*) FROM follows), (SELECT count(*) FROM likes) FROM post_tags", 5); got != "1 coffee 1 0 0" {
		t.Errorf("tags, posts, follows and likes: %s", got)
	}
}

func replicaResumesAtCommittedCursor(t *testing.T, to string) {
	m := open(t, to)
	// The second account has no cursor yet when the node closes the feed.
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0), user("", bob, "bob")}})
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	again := open(t, to)
	s := &script{lines: []client.Change{user("", bob, "bob"), mark("3", 0)}}
	if n := again.queryText(t, "SELECT count(*) FROM users", 1); n != "1" {
		t.Errorf("%s accounts were committed", n)
	}
	if again.follow(t, s); s.after != "2" {
		t.Errorf("it went on after %q", s.after)
	}
	if got := again.queryText(t, "SELECT count(*), (SELECT behind FROM grapevine_replica) FROM users", 2); got != "2 0" {
		t.Errorf("accounts, and changes behind: %s", got)
	}
}

func resetRemovesOnlyItsSpan(t *testing.T, to string) {
	m := open(t, to)
	p := social.NewID(3, at)
	danish := ada[:10] + "07AA" + ada[14:] // in Danish collation, AA sorts after ZZ
	m.follow(t, &script{lines: []client.Change{
		user("", ada, "ada"), user("", bob, "bob"), user("", danish, "aage"), post("", p, ada), mark("1", 0),
		{Op: social.OpReset, Object: json.RawMessage(`{"from":"0000","to":"07ZZ"}`)}, mark("2", 0),
	}})
	if got := m.queryText(t, "SELECT min(username), count(*), (SELECT count(*) FROM posts) FROM users", 3); got != "bob 1 0" {
		t.Errorf("it has %s", got)
	}
}

func twoReplicasDoNotShareTables(t *testing.T, to string) {
	one, other := open(t, to), open(t, to)
	one.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	s := &script{lines: []client.Change{user("", bob, "bob"), mark("2", 0)}}
	if err := other.Follow(t.Context(), s.changes, true); !errors.Is(err, ErrShared) || !errors.As(err, new(Failure)) {
		t.Errorf("the other: %v", err)
	}
	if n := one.queryText(t, "SELECT count(*) FROM users", 1); n != "1" {
		t.Errorf("%s accounts", n)
	}
}

// changingDirectRefillsTables checks for a full copy, since the feed has already passed the missing
// posts.
func changingDirectRefillsTables(t *testing.T, to string) {
	m := open(t, to)
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := Open(t.Context(), to, true)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	s := &script{}
	if again.follow(t, s); s.after != client.Beginning || again.queryText(t, "SELECT count(*) FROM users", 1) != "0" {
		t.Errorf("it went on after %q", s.after)
	}
}

func laterBuildExtendsSchema(t *testing.T, to string) {
	m := open(t, to)
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	// This is what a build without some columns and a table would have left.
	m.change(t, "ALTER TABLE posts DROP COLUMN imported_at", "ALTER TABLE users DROP COLUMN header", "ALTER TABLE users DROP COLUMN locked", "DROP TABLE mutes",
		"ALTER TABLE users DROP COLUMN origin_domain", "ALTER TABLE posts DROP COLUMN local_only",
		"CREATE VIEW names AS SELECT username FROM users",
		`UPDATE grapevine_replica SET shape = replace(replace(replace(shape, ' imported_at', ''), ' header', ''), 'mutes muter_id muted_id created_at', '')`)
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	again, s := open(t, to), &script{lines: []client.Change{user("", bob, "bob"), post("", social.NewID(60000, at), bob), mark("3", 0)}}
	again.follow(t, s)
	if got := again.queryText(t, "SELECT count(*), min(username), (SELECT count(imported_at) FROM posts), (SELECT count(*) FROM mutes) FROM names", 4); got != "1 bob 0 0" || s.after != client.Beginning {
		t.Errorf("after %q it has %s", s.after, got)
	}
	if got := again.queryText(t, "SELECT username FROM users WHERE NOT locked AND origin_domain IS NULL AND id IN (SELECT author_id FROM posts WHERE NOT local_only)", 1); got != "bob" {
		t.Errorf("the new columns select %q", got)
	}
}

func earlierReplicaGainsData(t *testing.T, to string) {
	m := open(t, to)
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	m.change(t, "ALTER TABLE posts DROP COLUMN data", "ALTER TABLE users DROP COLUMN data",
		"UPDATE grapevine_replica SET shape = replace(shape, ' data', '')")
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	const data = `{"run":9223372036854775807,"km":5.20,"note":"<3"}`
	again, id := open(t, to), social.NewID(3, at)
	again.follow(t, &script{lines: []client.Change{
		put("", social.TypeUser, ada, social.User{ID: ada, Username: "ada", CreatedAt: at, Data: data}),
		put("", social.TypePost, id, social.Post{ID: id, Author: ada, CreatedAt: at, Data: data}),
		post("", social.NewID(4, at), ada), mark("3", 0),
	}})
	run := "p.data ->> 'run'"
	if !strings.HasPrefix(to, "sqlite:") {
		run = "p.data::jsonb ->> 'run'"
	}
	got := again.queryText(t, "SELECT u.data, p.data, "+run+" FROM users u, posts p WHERE p.data IS NOT NULL", 3)
	if want := data + " " + data + " 9223372036854775807"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func foreignTablesAreUntouched(t *testing.T, to string) {
	m := open(t, to)
	m.change(t, "DROP TABLE grapevine_replica")
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	other, err := Open(t.Context(), to, false)
	if err == nil {
		_ = other.Close()
	}
	if !errors.Is(err, ErrForeign) {
		t.Errorf("a database with tables of another program: %v", err)
	}
}

// change executes statements without arguments.
func (m *Replica) change(t *testing.T, all ...string) {
	t.Helper()
	for _, sql := range all {
		if err := m.db.run(t.Context(), []statement{{sql: sql}}); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
}

func TestAFullDiskLosesNothing(t *testing.T) {
	t.Parallel()
	to := "sqlite:" + filepath.Join(t.TempDir(), "full.db")
	m := open(t, to)
	m.follow(t, &script{lines: []client.Change{user("1", ada, "ada"), mark("2", 0)}})
	if _, err := m.db.query(t.Context(), "PRAGMA max_page_count = 1", 1); err != nil { // the file cannot grow
		t.Fatal(err)
	}
	var lines []client.Change
	for range 500 {
		lines = append(lines, post("", social.NewID(3, at), ada))
	}
	s := &script{lines: append(lines, mark("3", 0))}
	var f Failure
	if err := m.Follow(t.Context(), s.changes, false); !errors.As(err, &f) || !strings.Contains(f.Do, "free some space") {
		t.Errorf("it fails with %v, and says %q", err, f.Do)
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	again := open(t, to)
	if again.follow(t, s); s.after != "2" || again.queryText(t, "SELECT count(*) FROM posts", 1) != "500" {
		t.Errorf("it went on after %q", s.after)
	}
}

// TestMarkWithoutCursorCommits matters because the feed does not repeat the cursor of the previous
// line.
func TestMarkWithoutCursorCommits(t *testing.T) {
	t.Parallel()
	to := "sqlite:" + filepath.Join(t.TempDir(), "last.db")
	m := open(t, to)
	if err := m.Follow(t.Context(), (&script{lines: []client.Change{mark("1", 9), user("2", ada, "ada"), mark("", 0)}}).changes, true); err != nil {
		t.Fatal(err)
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	again, s := open(t, to), &script{}
	if again.follow(t, s); s.after != "2" || again.queryText(t, "SELECT count(*), (SELECT behind FROM grapevine_replica) FROM users", 2) != "1 0" {
		t.Errorf("it goes on after %q", s.after)
	}
}

func TestFollowOnceReportsWhetherItCaughtUp(t *testing.T) {
	t.Parallel()
	m := open(t, "sqlite:"+filepath.Join(t.TempDir(), "once.db"))
	for behind, want := range []error{nil, io.EOF} {
		s := &script{lines: []client.Change{mark(fmt.Sprint(behind), behind)}}
		if err := m.Follow(t.Context(), s.changes, true); !errors.Is(err, want) {
			t.Errorf("%d behind: %v", behind, err)
		}
	}
}

func TestInvalidDatabaseIsRejectedWithAdvice(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	foreign := filepath.Join(dir, "letter.txt")
	if err := os.WriteFile(foreign, []byte(strings.Repeat("Dear Ada, ", 200)), 0o600); err != nil {
		t.Fatal(err)
	}
	for to, advice := range map[string]string{
		"":                                   howToName,
		"grapevine.db":                       howToName,
		"mysql://a":                          howToName,
		"sqlite:":                            howToName,
		"sqlite:///a.b":                      howToName,
		"postgres://a:b:c/d?sslmode=perhaps": howToName,
		"sqlite:" + filepath.Join(dir, "none", "a.db"): "use a file in an existing, writable directory",
		"sqlite:" + foreign:                            "use a SQLite file",
	} {
		m, err := Open(t.Context(), to, false)
		var f Failure
		if err == nil {
			_ = m.Close()
		}
		if !errors.As(err, &f) || !strings.HasPrefix(f.Do, advice) {
			t.Errorf("%q: %v, and it says %q", to, err, f.Do)
		}
	}
}
