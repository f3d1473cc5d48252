// Package dump writes the tables of node/transfer/tables to files for analytics tools, as Parquet or
// as newline-delimited JSON.
package dump

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/parquet-go/parquet-go"

	"grapevine/node/transfer/tables"
	"grapevine/services/social"
)

// File formats.
const (
	Parquet = "parquet"
	NDJSON  = "ndjson"
)

// Writer writes rows of one table to a file.
type Writer interface {
	// Write writes a row, with a value for each column.
	Write(values []any) error
	// Close completes the file. It does not close the underlying writer.
	Close() error
}

// New returns a writer for a table.
func New(w io.Writer, format string, t *tables.Table) Writer {
	if format == NDJSON {
		return &ndjsonWriter{bufio.NewWriterSize(w, 64<<10), t}
	}
	return &parquetWriter{w: parquet.NewGenericWriter[any](w, schemaOf(t), parquet.Compression(&parquet.Zstd)), table: t}
}

// ndjsonWriter writes one JSON object per line.
type ndjsonWriter struct {
	*bufio.Writer
	table *tables.Table
}

func (l *ndjsonWriter) Write(values []any) error {
	b := []byte{'{'}
	for i, c := range l.table.Columns {
		if values[i] == nil {
			continue
		}
		v, err := social.JSON(values[i])
		if err != nil {
			return err
		}
		if len(b) > 1 {
			b = append(b, ',')
		}
		b = append(fmt.Appendf(b, "%q:", c.Name), v...)
	}
	_, err := l.Writer.Write(append(b, '}', '\n'))
	return err
}

func (l *ndjsonWriter) Close() error { return l.Flush() }

// groupBytes is roughly how much row text is buffered before it is written.
const groupBytes = 16 << 20

// parquetWriter writes Parquet.
type parquetWriter struct {
	w     *parquet.GenericWriter[any]
	table *tables.Table
	bytes int
}

func (f *parquetWriter) Write(values []any) error {
	row := make(parquet.Row, len(values))
	for i, v := range values {
		defined := 0
		if f.table.Columns[i].Optional && v != nil {
			defined = 1
		}
		row[i] = valueOf(v).Level(0, defined, i)
		if s, isText := v.(string); isText {
			f.bytes += len(s)
		}
		f.bytes += 8
	}
	if _, err := f.w.WriteRows([]parquet.Row{row}); err != nil {
		return err
	}
	if f.bytes < groupBytes {
		return nil
	}
	f.bytes = 0
	return f.w.Flush()
}

func (f *parquetWriter) Close() error { return f.w.Close() }

func valueOf(v any) parquet.Value {
	switch v := v.(type) {
	case string:
		return parquet.ByteArrayValue([]byte(v))
	case bool:
		return parquet.BooleanValue(v)
	case int64:
		return parquet.Int64Value(v)
	case time.Time:
		return parquet.Int64Value(v.UnixMilli())
	}
	return parquet.NullValue()
}

// schemaOf returns the columns of a table, in their order.
func schemaOf(t *tables.Table) *parquet.Schema {
	g := orderedGroup{Group: parquet.Group{}}
	for _, c := range t.Columns {
		var node parquet.Node
		switch c.Kind {
		case tables.Text:
			node = parquet.String()
		case tables.Boolean:
			node = parquet.Leaf(parquet.BooleanType)
		case tables.Time:
			node = parquet.Timestamp(parquet.Millisecond)
		default:
			node = parquet.Leaf(parquet.Int64Type)
		}
		if c.Optional {
			node = parquet.Optional(node)
		}
		g.Group[c.Name] = node
		g.names = append(g.names, c.Name)
	}
	return parquet.NewSchema(t.Name, g)
}

// orderedGroup is a Parquet group that keeps its columns in a given order.
type orderedGroup struct {
	parquet.Group
	names []string
}

// Fields implements parquet.Node.
func (o orderedGroup) Fields() []parquet.Field {
	fields := o.Group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int { return slices.Index(o.names, a.Name()) - slices.Index(o.names, b.Name()) })
	return fields
}
