// Package sqlreplica maintains the tables of node/transfer/tables in a SQL database by following the
// change feed. It is the only code that knows SQLite and the peculiarities of each database.
//
// The feed's cursor is committed together with the rows, so that a restart always resumes at the
// right position.
package sqlreplica

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/transfer/tables"
	"grapevine/services/social"
)

// Feed is the change feed of a node. Client.Changes implements it.
type Feed func(ctx context.Context, f client.FeedOptions, take func(client.Change) error) error

// database is a SQL database. Its statements use ? placeholders.
type database interface {
	dialect() dialect
	// tables returns the columns of the existing tables and views.
	tables(ctx context.Context) (map[string][]string, error)
	// run executes statements in one transaction. It fails with ErrShared if the last one
	// changes nothing.
	run(ctx context.Context, all []statement) error
	// query returns rows of strings.
	query(ctx context.Context, sql string, columns int) (rows [][]string, err error)
	close() error
}

type statement struct {
	sql  string
	args []any
}

// Replica is a database that follows a cluster.
type Replica struct {
	to     string
	db     database // nil while the connection is lost
	direct bool
	// OnCommit, if not nil, is called after each commit.
	OnCommit func(Progress)

	puts, deletes map[*tables.Table]string // statements
	cursor        string                   // committed
	next          string                   // of the last line
	progress      Progress
	waiting       []statement // for the next commit
	changes       int         // among them
	rows          int
}

// Progress describes a replica's progress.
type Progress struct {
	Changes int `json:"changes"` // applied since the database was opened
	Rows    int `json:"rows"`    // written for these changes
	Behind  int `json:"behind"`  // approximate number of changes remaining, 0 if caught up
}

// Open opens a database, given as sqlite:FILE or a postgres:// URL, and creates or updates its
// tables. If direct is set, the replica includes direct posts.
func Open(ctx context.Context, to string, direct bool) (*Replica, error) {
	m := &Replica{to: to, direct: direct, puts: map[*tables.Table]string{}, deletes: map[*tables.Table]string{}}
	for _, t := range tables.All() {
		m.puts[t], m.deletes[t] = putSQL(t), deleteSQL(t)
	}
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	return m, nil
}

// connect opens the database and reads the cursor from it: a commit whose reply was lost may have
// succeeded, and after a failover the last commits may be missing.
func (m *Replica) connect(ctx context.Context) (err error) {
	switch scheme, rest, _ := strings.Cut(m.to, ":"); scheme {
	case "sqlite":
		m.db, err = openSQLite(ctx, rest)
	case "postgres", "postgresql":
		m.db, err = openPostgres(ctx, m.to)
	default:
		return Failure{error: errors.New("the database must start with sqlite: or postgres://"), Do: howToName}
	}
	if err == nil {
		err = m.prepare(ctx)
	}
	if err != nil {
		return failure(errors.Join(err, m.Close()))
	}
	return nil
}

// Close closes the database.
func (m *Replica) Close() error {
	db := m.db
	if m.db = nil; db == nil {
		return nil
	}
	return db.close()
}

// Follow applies changes until ctx ends or the node closes the feed, in which case it returns
// io.EOF. With once, it returns nil when the tables have caught up with the cluster. Database
// errors are Failures; after a transient one, the next call reconnects.
func (m *Replica) Follow(ctx context.Context, feed Feed, once bool) error {
	if m.db == nil {
		if err := m.connect(ctx); err != nil {
			return err
		}
	}
	m.waiting, m.changes, m.rows, m.next = m.waiting[:0], 0, 0, m.cursor
	m.progress.Behind = 1 // assume that it is behind until the node reports otherwise
	err := feed(ctx, client.FeedOptions{After: m.cursor, Direct: m.direct, Once: once}, func(c client.Change) error {
		if err := m.apply(ctx, c); err != nil {
			return failure(err)
		}
		return nil
	})
	if f := (Failure{}); errors.As(err, &f) {
		if f.Transient {
			_ = m.Close() // f is the more useful error
		}
		return err
	}
	if once && errors.Is(err, io.EOF) && m.progress.Behind == 0 {
		return nil
	}
	return err
}

// batchSize is the number of statements per commit while the replica is behind.
const batchSize = 5000

// apply queues a change, and commits if a commit is due.
func (m *Replica) apply(ctx context.Context, c client.Change) error {
	var err error
	switch c.Op {
	case social.OpPut:
		err = m.put(c)
	case social.OpDelete:
		err = m.remove(c)
	case social.OpReset:
		err = m.reset(c)
	case social.OpMark:
		var mark social.Mark
		err = json.Unmarshal(c.Object, &mark)
		m.progress.Behind = mark.Behind
	}
	if err != nil {
		return err
	}
	if c.Cursor != "" { // otherwise the previous line's cursor applies
		m.next = c.Cursor
	}
	if c.Op == social.OpMark {
		return m.commit(ctx, m.next)
	}
	m.changes++
	if c.Cursor == "" || m.progress.Behind > 0 && len(m.waiting) < batchSize {
		return nil
	}
	return m.commit(ctx, m.next)
}

// put replaces the rows of an object.
func (m *Replica) put(c client.Change) error {
	rows, err := tables.Rows(c.Type, c.Object)
	if err != nil {
		return err
	}
	for i, t := range tables.Of(c.Type) {
		if i > 0 { // the object has one row in the first table, and may have had others in the rest
			if err := m.endIn(t, c.ID); err != nil {
				return err
			}
		}
	}
	for _, r := range rows {
		args := make([]any, len(r.Values))
		for i, v := range r.Values {
			args[i] = m.db.dialect().value(v)
		}
		m.waiting = append(m.waiting, statement{m.puts[r.Table], args})
	}
	m.rows += len(rows)
	return nil
}

// remove deletes the rows of an object, and with them the rows that belong to it.
func (m *Replica) remove(c client.Change) error {
	for _, t := range tables.Of(c.Type) {
		if t.Key == t.ID {
			return m.endIn(t, c.ID)
		}
	}
	return nil
}

func (m *Replica) endIn(t *tables.Table, id string) error {
	parts, err := t.Parts(id)
	if err != nil {
		return err
	}
	args := make([]any, len(parts))
	for i, part := range parts {
		args[i] = part
	}
	m.waiting = append(m.waiting, statement{m.deletes[t], args})
	return nil
}

// reset deletes the accounts in a span, and with them everything that they created.
func (m *Replica) reset(c client.Change) error {
	var span social.Span
	if err := json.Unmarshal(c.Object, &span); err != nil {
		return err
	}
	m.waiting = append(m.waiting, statement{"DELETE FROM users WHERE substr(id, 11, 4)" + m.db.dialect().bytewise + " BETWEEN ? AND ?", []any{span.From, span.To}})
	return nil
}

// commit writes the pending statements, together with the cursor that follows them.
func (m *Replica) commit(ctx context.Context, cursor string) error {
	now := m.db.dialect().value(time.Now().UTC().Truncate(time.Millisecond))
	all := append(m.waiting, statement{
		"UPDATE " + progress + " SET place = ?, behind = ?, updated_at = ? WHERE place = ?", []any{cursor, m.progress.Behind, now, m.cursor},
	})
	if err := m.db.run(ctx, all); err != nil {
		return err
	}
	m.cursor, m.waiting = cursor, m.waiting[:0]
	m.progress.Changes, m.progress.Rows = m.progress.Changes+m.changes, m.progress.Rows+m.rows
	m.changes, m.rows = 0, 0
	if m.OnCommit != nil {
		m.OnCommit(m.progress)
	}
	return nil
}
