package sqlreplica

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/node/export/tables"
)

// dialect is how a database differs from others.
type dialect struct {
	kinds map[tables.Kind]string // the types of columns
	// value converts a value of node/export/tables.
	value func(any) any
	// bytewise follows a text so that it is compared by its bytes, as ids must be.
	bytewise string
	// comments are statements of their own, not part of that which creates the table.
	comments bool
	// last is a statement for a database whose tables are there, "" for none.
	last string
}

// putting returns the statement that writes a row.
func putting(t *tables.Table) string {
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

// ending returns the statement that removes the rows of an object.
func ending(t *tables.Table) string {
	var of []string
	for _, c := range t.Columns[:t.ID] {
		of = append(of, c.Name+" = ?")
	}
	return "DELETE FROM " + t.Name + " WHERE " + strings.Join(of, " AND ")
}

// create returns the statements that create a table with its indexes and comments, or add what it
// lacks if it has some of the columns.
func create(t *tables.Table, has []string, d dialect) (all []string) {
	if has == nil {
		all = append(all, whole(t, d))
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

// whole returns the statement that creates a table.
func whole(t *tables.Table, d dialect) string {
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

// shape describes the tables, one a line, so that a later program finds out what is new.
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

// progress is the table that says where a replica is.
const progress = "grapevine_replica"

// prepare creates the tables, and finds out where the replica is. If they lack columns or tables
// of this build, or the choice of direct posts differs, these are added and everything is taken anew.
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

// create makes the tables as this build has them, all of them empty. Of those that are there, a
// replica has made the ones in the shape. They are changed and not replaced, because of views.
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
	for _, t := range slices.Backward(tables.All()) { // those that refer to others first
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

// fields returns a row of texts, and where to scan them.
func fields(columns int) (row []string, into []any) {
	row = make([]string, columns)
	for i := range row {
		into = append(into, &row[i])
	}
	return row, into
}

// grouped returns the second texts of rows by their first.
func grouped(rows [][]string) map[string][]string {
	by := map[string][]string{}
	for _, row := range rows {
		by[row[0]] = append(by[row[0]], row[1])
	}
	return by
}
