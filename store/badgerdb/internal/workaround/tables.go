// Package workaround contains all code that depends on Badger's internals: unexported functions,
// private fields and file formats. It exists because Badger 4.9 loses rows without an error:
//
//   - when a compaction cannot create a table, or reads a damaged block. The engine therefore
//     runs its own compactions, with Tables, CreateTable and Replace.
//   - when a scan or a get reads a damaged block. IteratorError detects this.
//   - when it opens a directory whose manifest or log is damaged. Preflight rejects these.
//
// stock_test.go demonstrates each loss. When one of its cases fails after an upgrade of Badger, the
// matching code here can be deleted.
package workaround

import (
	"errors"
	"os"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/ristretto/v2/z"
)

// Deletion is the bit in y.ValueStruct.Meta that marks a deleted key.
const Deletion = 1

// Tables returns the tables of a level, in key order except for level 0. They can be read until
// Replace removes them.
func Tables(db *badger.DB, level int) (tables []*table.Table) {
	handler := levelOf(db, level).Elem()
	mu := (*sync.RWMutex)(handler.FieldByName("RWMutex").Addr().UnsafePointer())
	mu.RLock()
	defer mu.RUnlock()
	for _, t := range handler.FieldByName("tables").Seq2() {
		tables = append(tables, (*table.Table)(t.UnsafePointer()))
	}
	return tables
}

// CreateTable writes and syncs a table, but not its directory entry, and opens it. fill must add at
// least one entry. Badger's table.CreateTable writes through a memory map, so a full disk would
// kill the process.
func CreateTable(db *badger.DB, fill func(*table.Builder)) (*table.Table, error) {
	opts := buildTableOptions(db)
	b := table.NewTableBuilder(opts)
	defer b.Close()
	finish := sync.OnceValue(b.Finish)
	defer finish() // ends the builder's goroutines, also if fill panics
	name := table.NewFilename(reserveFileID(field(db, levelsField).UnsafePointer()), db.Opts().Dir)
	fill(b)
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if _, err = f.Write(finish()); err == nil {
		err = f.Sync()
	}
	var mapped *z.MmapFile
	if err == nil {
		mapped, err = z.OpenMmapFileUsing(f, 0, true)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(name))
	}
	_ = z.Madvise(mapped.Data, false) // as in SetReadAhead
	return table.OpenTable(mapped, opts)
}

// SetReadAhead says whether the kernel reads the neighbours of a missing page too. Badger leaves that on, so with little
// memory each lookup would read hundreds of kilobytes, and evict as much.
func SetReadAhead(tables []*table.Table, on bool) {
	for _, t := range tables {
		_ = z.Madvise(t.Data, on) // it is only advice
	}
}

// Change is a change to the LSM tree: new tables in level To replace Upper and Lower.
type Change struct {
	From, To     int
	Upper, Lower []*table.Table // of the levels From and To
}

// Replace applies a change durably and atomically, and takes ownership of the new tables. The files
// of the old tables are deleted when their last reader is done. After an error, which tables the
// manifest lists is unknown until reopening, so both sets of files are kept.
func Replace(db *badger.DB, c Change, added []*table.Table) error {
	var changes []*pb.ManifestChange
	for _, t := range added {
		changes = append(changes, &pb.ManifestChange{Op: pb.ManifestChange_CREATE, Id: t.ID(), Level: uint32(c.To), Compression: uint32(t.CompressionType())})
	}
	for _, t := range slices.Concat(c.Upper, c.Lower) {
		changes = append(changes, &pb.ManifestChange{Op: pb.ManifestChange_DELETE, Id: t.ID()})
	}
	if err := addChanges(field(db, manifestField).UnsafePointer(), changes, db.Opts()); err != nil {
		for _, t := range added {
			err = errors.Join(err, t.Close(-1))
		}
		return err
	}
	// Readers collect tables from the top down, so the lower level gets the rows first.
	return errors.Join(
		replaceTables(levelOf(db, c.To).UnsafePointer(), c.Lower, added),
		replaceTables(levelOf(db, c.From).UnsafePointer(), c.Upper, nil),
		Release(added))
}

// Release drops the references to new tables. Those that are not in any level are deleted.
func Release(tables []*table.Table) (err error) {
	for _, t := range tables {
		err = errors.Join(err, t.DecrRef())
	}
	return err
}

var levelsField, manifestField = fieldOf[badger.DB]("lc"), fieldOf[badger.DB]("manifest")

func field(db *badger.DB, index []int) reflect.Value {
	return reflect.ValueOf(db).Elem().FieldByIndex(index)
}

func levelOf(db *badger.DB, level int) reflect.Value {
	return field(db, levelsField).Elem().FieldByName("levels").Index(level)
}

// Badger exports no way to add or replace tables. These are the functions that it uses internally.
// The linker checks their names, and a test checks their signatures.

//go:linkname buildTableOptions github.com/dgraph-io/badger/v4.buildTableOptions
func buildTableOptions(*badger.DB) table.Options

//go:linkname reserveFileID github.com/dgraph-io/badger/v4.(*levelsController).reserveFileID
func reserveFileID(levelsController unsafe.Pointer) uint64

//go:linkname addChanges github.com/dgraph-io/badger/v4.(*manifestFile).addChanges
func addChanges(manifestFile unsafe.Pointer, changes []*pb.ManifestChange, opts badger.Options) error

// replaceTables sorts a level by key. In level 0 that does no harm, since versions decide there.
//
//go:linkname replaceTables github.com/dgraph-io/badger/v4.(*levelHandler).replaceTables
func replaceTables(levelHandler unsafe.Pointer, old, added []*table.Table) error
