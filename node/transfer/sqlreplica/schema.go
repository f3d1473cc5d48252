package sqlreplica

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/node/transfer/tables"
)

// dialect describes how a database differs from others.
type dialect struct {
	kinds map[tables.Kind]string // column types
	// value converts a value of node/transfer/tables.
	value func(any) any
	// bytewise is the SQL suffix that makes text compare by bytes, as ids must.
	bytewise string
	// comments means that comments are separate statements, not part of CREATE TABLE.
	comments bool
	// last is a statement to run once the tables exist, or "" for none.
	last string
}

// putSQL returns the statement that writes a row.
func putSQL(t *tables.Table) string {
	var names, marks, sets []string
	for i, c := range t.Columns {
		names, marks = append(names, c.Name), append(marks, "?")
		if i >= t.Key {
			sets = append(sets, c.Name+" = excluded."+c.Name)
		}
	}
	do := "NOTHING"
	if len(sets) > 0 {
		do = "UPDATE SET " + strings.Join(sets, ", ")
	}
	return fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s) ON CONFLICT (%s) DO %s",
		t.Name, strings.Join(names, ", "), strings.Join(marks, ", "), strings.Join(names[:t.Key], ", "), do)
}

// deleteSQL returns the statement that deletes the rows of an object.
func deleteSQL(t *tables.Table) string {
	var of []string
	for _, c := range t.Columns[:t.ID] {
		of = append(of, c.Name+" = ?")
	}
	return "DELETE FROM " + t.Name + " WHERE " + strings.Join(of, " AND ")
}

// create returns the statements that create a table with its indexes and comments or, if some of
// its columns exist, add what is missing.
func create(t *tables.Table, has []string, d dialect) (all []string) {
	if has == nil {
		all = append(all, createTableSQL(t, d))
	}
	for _, c := range t.Columns {
		if has != nil && !slices.Contains(has, c.Name) {
			all = append(all, fmt.Sprintf("ALTER TABLE %s ADD COLUMN %s", t.Name, column(c, d)))
		}
	}
	for _, name := range t.Indexes {
		all = append(all, fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s_%s ON %s (%s)", t.Name, name, t.Name, name))
	}
	if d.comments {
		all = append(all, fmt.Sprintf("COMMENT ON TABLE %s IS %s", t.Name, literal(t.Doc)))
		for _, c := range t.Columns {
			if c.Doc != "" {
				all = append(all, fmt.Sprintf("COMMENT ON COLUMN %s.%s IS %s", t.Name, c.Name, literal(c.Doc)))
			}
		}
	}
	return all
}

// createTableSQL returns the statement that creates a table.
func createTableSQL(t *tables.Table, d dialect) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE %s (", t.Name)
	if !d.comments {
		fmt.Fprintf(&b, " -- %s", t.Doc)
	}
	var keys []string
	for i, c := range t.Columns {
		fmt.Fprintf(&b, "\n  %s,", column(c, d))
		if !d.comments && c.Doc != "" {
			fmt.Fprintf(&b, " -- %s", c.Doc)
		}
		if i < t.Key {
			keys = append(keys, c.Name)
		}
	}
	fmt.Fprintf(&b, "\n  PRIMARY KEY (%s)\n)", strings.Join(keys, ", "))
	return b.String()
}

func column(c tables.Column, d dialect) string {
	s := c.Name + " " + d.kinds[c.Kind]
	if c.Name == "id" || strings.HasSuffix(c.Name, "_id") {
		s += d.bytewise
	}
	if !c.Optional {
		s += " NOT NULL"
	}
	if c.Refers != "" {
		s += " REFERENCES " + c.Refers + " ON DELETE CASCADE"
	}
	return s
}

func literal(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// shape describes the tables, one per line, so that a later build can detect what is new.
func (m *Replica) shape() string {
	var b strings.Builder
	for _, t := range tables.All() {
		b.WriteString(t.Name)
		for _, c := range t.Columns {
			b.WriteString(" " + c.Name)
		}
		b.WriteString("\n")
	}
	if m.direct {
		b.WriteString("with direct posts\n")
	}
	return b.String()
}

// progress is the name of the table that stores the replica's position.
const progress = "grapevine_replica"

// prepare creates the tables and reads the replica's position. If columns or tables of this build
// are missing, or the setting for direct posts differs, it updates the schema and copies all data
// again.
func (m *Replica) prepare(ctx context.Context) error {
	there, err := m.db.tables(ctx)
	if err != nil {
		return err
	}
	shape := ""
	if there[progress] != nil {
		rows, err := m.db.query(ctx, "SELECT place, shape FROM "+progress, 2)
		if err != nil {
			return err
		}
		if len(rows) != 1 {
			return foreign(progress)
		}
		m.cursor, shape = rows[0][0], rows[0][1]
	}
	if shape != m.shape() {
		m.cursor = client.Beginning
		if err := m.create(ctx, there, shape); err != nil {
			return err
		}
	}
	if last := m.db.dialect().last; last != "" {
		_, err = m.db.query(ctx, last, 1)
	}
	return err
}

// create sets up this build's tables, all empty. Existing tables belong to a replica only if shape
// lists them. They are altered rather than replaced, because views may depend on them.
func (m *Replica) create(ctx context.Context, there map[string][]string, shape string) error {
	made := map[string]bool{}
	for line := range strings.Lines(shape) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		made[name] = true
	}
	d := m.db.dialect()
	var all []statement
	if there[progress] == nil {
		all = append(all, statement{sql: "CREATE TABLE " + progress + " (place TEXT NOT NULL, shape TEXT NOT NULL, behind INTEGER NOT NULL, updated_at " + d.kinds[tables.Time] + " NOT NULL)"})
	}
	for _, t := range slices.Backward(tables.All()) { // referencing tables first
		switch {
		case there[t.Name] == nil:
		case !made[t.Name]:
			return foreign(t.Name)
		default:
			all = append(all, statement{sql: "DELETE FROM " + t.Name})
		}
	}
	for _, t := range tables.All() {
		for _, sql := range create(t, there[t.Name], d) {
			all = append(all, statement{sql: sql})
		}
	}
	return m.db.run(ctx, append(all,
		statement{sql: "DELETE FROM " + progress},
		statement{"INSERT INTO " + progress + " (place, shape, behind, updated_at) VALUES (?, ?, 1, ?)", []any{m.cursor, m.shape(), d.value(epoch)}},
	))
}

// fields returns a row of strings, and the pointers to scan into.
func fields(columns int) (row []string, into []any) {
	row = make([]string, columns)
	for i := range row {
		into = append(into, &row[i])
	}
	return row, into
}

// grouped groups the second column of rows by the first.
func grouped(rows [][]string) map[string][]string {
	by := map[string][]string{}
	for _, row := range rows {
		by[row[0]] = append(by[row[0]], row[1])
	}
	return by
}
