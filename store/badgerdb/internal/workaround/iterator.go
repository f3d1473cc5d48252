package workaround

import (
	"errors"
	"fmt"
	"io"
	"reflect"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
)

// When a block is damaged, the iterator over its table ends and Badger does not report
// the error: a scan lacks rows, and a get finds an older version or none. In a cluster
// this would spread, because a row that an owner reports as absent is removed on the
// others. The iterators keep the error in unexported fields, which are read (never
// written) here by reflection. The field indices are looked up at process start, which
// panics if a release of Badger has renamed the fields.
var (
	rootIterator = fieldOf[badger.Iterator]("iitr")
	mergeLeft    = fieldOf[table.MergeIterator]("left", "iter")
	mergeRight   = fieldOf[table.MergeIterator]("right", "iter")
	concatParts  = fieldOf[table.ConcatIterator]("iters")
	tableError   = fieldOf[table.Iterator]("err")

	rootType   = reflect.TypeFor[badger.Iterator]()
	mergeType  = reflect.TypeFor[table.MergeIterator]()
	concatType = reflect.TypeFor[table.ConcatIterator]()
	tableType  = reflect.TypeFor[table.Iterator]()
	endOfTable = reflect.ValueOf(io.EOF).Pointer()
)

// fieldOf returns the index of a nested field, given the names on its path.
func fieldOf[T any](path ...string) []int {
	var index []int
	t := reflect.TypeFor[T]()
	for _, name := range path {
		f, ok := t.FieldByName(name)
		if !ok {
			panic(fmt.Sprintf("badgerdb: this release of Badger has no %s.%s", t, name))
		}
		index, t = append(index, f.Index...), f.Type
	}
	return index
}

// IteratorError returns the error that kept an iterator of Badger or of its package table from
// reading all its rows, nil if there was none.
func IteratorError(it any) error { return firstError(reflect.ValueOf(it)) }

func firstError(v reflect.Value) error {
	for v.Kind() == reflect.Interface || v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return nil
		}
		v = v.Elem()
	}
	switch v.Type() {
	case rootType:
		return firstError(v.FieldByIndex(rootIterator))
	case mergeType:
		if err := firstError(v.FieldByIndex(mergeLeft)); err != nil {
			return err
		}
		return firstError(v.FieldByIndex(mergeRight))
	case concatType:
		parts := v.FieldByIndex(concatParts)
		for i := range parts.Len() {
			if err := firstError(parts.Index(i)); err != nil {
				return err
			}
		}
	case tableType:
		return blockError(v.FieldByIndex(tableError))
	}
	return nil // a memtable, whose log was verified on open
}

// blockError returns a copy of the error of a table's iterator, nil at the regular end of
// the table.
func blockError(v reflect.Value) error {
	if v.IsNil() {
		return nil
	}
	e := v.Elem()
	if e.Kind() == reflect.Pointer && e.Pointer() == endOfTable {
		return nil
	}
	if e.Kind() == reflect.Pointer && e.Elem().Kind() == reflect.Struct && e.Elem().NumField() > 0 && e.Elem().Field(0).Kind() == reflect.String {
		return errors.New(e.Elem().Field(0).String())
	}
	return errors.New("a block cannot be read")
}
