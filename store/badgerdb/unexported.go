package badgerdb

import (
	"iter"
	"reflect"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
)

// Badger exports no way to add a finished table, or to pause its compactors. These are the
// functions with which it does both itself. The linker checks their names, and a test their
// signatures, so a release of Badger that changes them cannot go unnoticed.

// levels stands for a pointer to Badger's levelsController.
type levels = unsafe.Pointer

var levelsField = fieldOf[badger.DB]("lc")

func levelsOf(db *badger.DB) levels {
	return reflect.ValueOf(db).Elem().FieldByIndex(levelsField).UnsafePointer()
}

// tablesOf returns the tables of a Badger that neither compacts nor is written to.
func tablesOf(db *badger.DB) iter.Seq[*table.Table] {
	return func(yield func(*table.Table) bool) {
		for _, level := range reflect.ValueOf(db).Elem().FieldByIndex(levelsField).Elem().FieldByName("levels").Seq2() {
			for _, t := range level.Elem().FieldByName("tables").Seq2() {
				if !yield((*table.Table)(t.UnsafePointer())) {
					return
				}
			}
		}
	}
}

//go:linkname buildTableOptions github.com/dgraph-io/badger/v4.buildTableOptions
func buildTableOptions(*badger.DB) table.Options

//go:linkname reserveFileID github.com/dgraph-io/badger/v4.(*levelsController).reserveFileID
func reserveFileID(levels) uint64

// addLevel0Table enters a table in the manifest, durably. It then waits while level 0 is full.
//
//go:linkname addLevel0Table github.com/dgraph-io/badger/v4.(*levelsController).addLevel0Table
func addLevel0Table(levels, *table.Table) error

//go:linkname stopCompactions github.com/dgraph-io/badger/v4.(*DB).stopCompactions
func stopCompactions(*badger.DB)

//go:linkname startCompactions github.com/dgraph-io/badger/v4.(*DB).startCompactions
func startCompactions(*badger.DB)
