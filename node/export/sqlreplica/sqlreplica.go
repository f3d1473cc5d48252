// Package sqlreplica keeps the tables of node/export/tables in a SQL database, by the change feed. It is
// the only code that knows SQLite and what is peculiar to each database.
//
// The cursor of the feed is committed together with the rows, so that whenever the program ends,
// the next one goes on where the rows are.
package sqlreplica

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/export/tables"
	"grapevine/services/social"
)

// Feed is the change feed of a node. Client.Changes implements it.
type Feed func(ctx context.Context, f client.FeedOptions, take func(client.Change) error) error

// database is a SQL database. Its statements have ? for each value.
type database interface {
	dialect() dialect
	// tables returns the columns of the tables and views that are there.
	tables(ctx context.Context) (map[string][]string, error)
	// run executes statements in one transaction. It fails with ErrShared if the last one
	// changes nothing.
	run(ctx context.Context, all []statement) error
	// query reads rows of texts.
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
	// Told, if not nil, is called after each commit.
	Told func(Progress)

	puts, ends map[*tables.Table]string // statements
	cursor     string                   // committed
	next       string                   // of the last line
	progress   Progress
	waiting    []statement // for the next commit
	changes    int         // among them
	rows       int
}

// Progress says how far a replica is.
type Progress struct {
	Changes int `json:"changes"` // taken since the database was opened
	Rows    int `json:"rows"`    // written for them
	Behind  int `json:"behind"`  // about how many changes are still to come, 0 if it has everything
}

// Open opens a database, sqlite:FILE or a URL that begins with postgres://, and creates or
// completes its tables. Direct says that it is to have direct posts.
func Open(ctx context.Context, to string, direct bool) (*Replica, error) {
	m := &Replica{to: to, direct: direct, puts: map[*tables.Table]string{}, ends: map[*tables.Table]string{}}
	for _, t := range tables.All() {
		m.puts[t], m.ends[t] = putting(t), ending(t)
	}
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	return m, nil
}

// connect opens the database and reads the cursor there: a commit whose reply was lost may stand,
// and after a failover the last ones may be missing.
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

// Follow takes changes until ctx ends or the node ends the feed, which returns io.EOF. With once, it
// returns nil when the tables have everything that the cluster had. Errors of the database are
// Failures; after a transient one, the next call connects again.
func (m *Replica) Follow(ctx context.Context, feed Feed, once bool) error {
	if m.db == nil {
		if err := m.connect(ctx); err != nil {
			return err
		}
	}
	m.waiting, m.changes, m.rows, m.next = m.waiting[:0], 0, 0, m.cursor
	m.progress.Behind = 1 // at least, until the node says it
	err := feed(ctx, client.FeedOptions{After: m.cursor, Direct: m.direct, Once: once}, func(c client.Change) error {
		if err := m.take(ctx, c); err != nil {
			return failure(err)
		}
		return nil
	})
	if f := (Failure{}); errors.As(err, &f) {
		if f.Transient {
			_ = m.Close() // f says more
		}
		return err
	}
	if once && errors.Is(err, io.EOF) && m.progress.Behind == 0 {
		return nil
	}
	return err
}

// enough is how many statements are committed together while the replica is behind.
const enough = 5000

// take adds a change, and commits if it is time.
func (m *Replica) take(ctx context.Context, c client.Change) error {
	var err error
	switch c.Op {
	case social.OpPut:
		err = m.put(c)
	case social.OpDelete:
		err = m.end(c)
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
	if c.Cursor != "" { // else it is that of the line before
		m.next = c.Cursor
	}
	if c.Op == social.OpMark {
		return m.commit(ctx, m.next)
	}
	m.changes++
	if c.Cursor == "" || m.progress.Behind > 0 && len(m.waiting) < enough {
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

// end removes the rows of an object. What belongs to it goes with it.
func (m *Replica) end(c client.Change) error {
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
	m.waiting = append(m.waiting, statement{m.ends[t], args})
	return nil
}

// reset removes the accounts of a span, and with them everything that they made.
func (m *Replica) reset(c client.Change) error {
	var span social.Span
	if err := json.Unmarshal(c.Object, &span); err != nil {
		return err
	}
	m.waiting = append(m.waiting, statement{"DELETE FROM users WHERE substr(id, 11, 4)" + m.db.dialect().bytewise + " BETWEEN ? AND ?", []any{span.From, span.To}})
	return nil
}

// commit writes what waits, together with the cursor behind it.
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
	if m.Told != nil {
		m.Told(m.progress)
	}
	return nil
}
