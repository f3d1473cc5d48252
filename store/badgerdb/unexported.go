package badgerdb

import (
	"reflect"
	"sync"
	"unsafe"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
)

// Badger exports no way to add a finished table, or to replace some by others. These are the
// functions with which it does both itself. The linker checks their names, and a test their
// signatures, so a release of Badger that changes them cannot go unnoticed.

// These stand for pointers to Badger's levelsController, levelHandler and manifestFile.
type (
	levelsPointer   = unsafe.Pointer
	levelPointer    = unsafe.Pointer
	manifestPointer = unsafe.Pointer
)

var levelsField, manifestField = fieldOf[badger.DB]("lc"), fieldOf[badger.DB]("manifest")

func levelsOf(db *badger.DB) levelsPointer {
	return reflect.ValueOf(db).Elem().FieldByIndex(levelsField).UnsafePointer()
}

func manifestOf(db *badger.DB) manifestPointer {
	return reflect.ValueOf(db).Elem().FieldByIndex(manifestField).UnsafePointer()
}

func levelOf(db *badger.DB, n int) reflect.Value {
	return reflect.ValueOf(db).Elem().FieldByIndex(levelsField).Elem().FieldByName("levels").Index(n)
}

// eachTable passes fn the tables of a level, which stay in it meanwhile. Those of level 0 come
// oldest first, the others in the order of their keys.
func eachTable(db *badger.DB, n int, fn func(*table.Table)) {
	level := levelOf(db, n).Elem()
	mu := (*sync.RWMutex)(level.FieldByName("RWMutex").Addr().UnsafePointer())
	mu.RLock()
	defer mu.RUnlock()
	for _, t := range level.FieldByName("tables").Seq2() {
		fn((*table.Table)(t.UnsafePointer()))
	}
}

//go:linkname buildTableOptions github.com/dgraph-io/badger/v4.buildTableOptions
func buildTableOptions(*badger.DB) table.Options

//go:linkname reserveFileID github.com/dgraph-io/badger/v4.(*levelsController).reserveFileID
func reserveFileID(levelsPointer) uint64

// addLevel0Table enters a table in the manifest, durably, and then in level 0.
//
//go:linkname addLevel0Table github.com/dgraph-io/badger/v4.(*levelsController).addLevel0Table
func addLevel0Table(levelsPointer, *table.Table) error

// addChanges changes the manifest, durably, and whole or not at all.
//
//go:linkname addChanges github.com/dgraph-io/badger/v4.(*manifestFile).addChanges
func addChanges(manifestPointer, []*pb.ManifestChange, badger.Options) error

// replaceTables changes a level other than 0. The files of the old tables go with their last reader.
//
//go:linkname replaceTables github.com/dgraph-io/badger/v4.(*levelHandler).replaceTables
func replaceTables(l levelPointer, old, added []*table.Table) error

//go:linkname deleteTables github.com/dgraph-io/badger/v4.(*levelHandler).deleteTables
func deleteTables(levelPointer, []*table.Table) error
