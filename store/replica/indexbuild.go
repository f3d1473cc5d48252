package replica

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/store"
	"grapevine/store/index"
)

// The phases of a build of the indexes. They are stored.
const (
	indexesOutdated byte = iota // their rows are being deleted
	indexesBuilding
	indexesBuilt
)

const (
	// buildChunk is the number of rows that one commit adds to the indexes, and buildSkips that of others which it may pass over.
	buildChunk, buildSkips = 512, 8192
	// buildPause is the time between attempts while commits fail, as on a full disk.
	buildPause = 5 * time.Second
)

// indexProgress says how far this node's indexes are built. It is immutable.
type indexProgress struct {
	phase byte
	after []byte // the last engine key that the phase has finished
}

// covers reports whether the indexes include what a row contributes.
func (p *indexProgress) covers(k store.Key) bool {
	return p.phase == indexesBuilt || p.phase == indexesBuilding && bytes.Compare(dataKey(k), p.after) <= 0
}

// indexStamp is how the stored progress begins if it is valid: for these rules, and as of the newest change. A
// release without indexes leaves the progress behind when it writes.
func (lc *localCopies) indexStamp(b []byte, change uint64) []byte {
	return binary.BigEndian.AppendUint64(append(b, lc.cfg.Indexes.Version), change)
}

func (eb *engineBatch) putIndexProgress(change uint64) {
	p := eb.indexProgress
	stamped := eb.ap.copies.indexStamp(eb.bytes, change)
	eb.out.Put(metaKey(metaDerived), eb.keep(append(append(stamped, p.phase), p.after...)))
}

func (lc *localCopies) loadIndexProgress(snapshot store.Snapshot) error {
	stored, _, err := snapshot.Get(metaKey(metaDerived))
	p := &indexProgress{phase: indexesBuilt}
	defer lc.indexProgress.Store(p)
	if rest, valid := bytes.CutPrefix(stored, lc.indexStamp(nil, lc.changes.Last())); valid && len(rest) > 0 {
		p.phase, p.after = rest[0], rest[1:]
		return nil
	}
	for _, space := range []byte{spaceData, spaceDerived} { // an empty engine needs no build
		err = cmp.Or(err, snapshot.Scan([]byte{space}, nil, false, func(_, _ []byte) bool {
			p.phase = indexesOutdated
			return false
		}))
	}
	return err
}

// runIndexBuild completes the indexes. It is paced only while reads compute them instead: once reads rely on
// stored indexes, they fail on this node until it is done.
func (ap *applier) runIndexBuild() {
	if ap.copies.HasIndexes() || ap.placement.Load() == nil {
		return
	}
	ap.log.Info("building indexes in the background")
	for !ap.copies.HasIndexes() {
		began := time.Now()
		if ap.do(ap.ctx, buildWork(make(chan error, 1))) != nil {
			sleep(ap.ctx, buildPause)
		}
		if ap.cfg.AllHaveIndexes() {
			ap.yield(ap.ctx, began)
		} else {
			ap.Pace(ap.ctx, time.Since(began))
		}
		if ap.ctx.Err() != nil {
			return
		}
	}
	ap.log.Info("the indexes are built", "took", time.Since(ap.started).Round(time.Millisecond))
}

// buildWork is one step of a build.
type buildWork chan error

func (w buildWork) size() int64      { return 0 }
func (w buildWork) finish(err error) { w <- err }
func (w buildWork) wait() error      { return <-w }

func (w buildWork) add(eb *engineBatch) (err error) {
	next := *eb.indexProgress
	if next.phase == indexesOutdated {
		next.after, err = eb.dropIndexRows(next.after, store.Slots-1, buildChunk)
	} else {
		next.after, err = eb.deriveStored(next.after)
	}
	if next.after == nil {
		next.phase++
	}
	eb.indexProgress = &next
	return err
}

// deriveStored adds what some rows after an engine key contributed before this batch; updateIndexes adds the batch's
// changes to them. It returns the last one if there may be more.
func (eb *engineBatch) deriveStored(after []byte) (reached []byte, failed error) {
	set, get := eb.ap.cfg.Indexes, eb.reader((*staged).before, &failed)
	added, passed := 0, 0
	err := eb.snapshot.Scan([]byte{spaceData}, after, false, func(key, value []byte) bool {
		if passed++; set.Rules[key[3]] != nil && !bytes.Equal(key, after) {
			e, err := readEntry(key, value)
			if failed = err; err == nil && !eb.ap.partitions[eb.ap.partitionOf(e.Key.Slot)].rec.dropping {
				set.Derive(e, 1, get, &eb.derived)
			}
			added++
		}
		if added == buildChunk || passed == buildSkips {
			reached = bytes.Clone(key)
		}
		return reached == nil && failed == nil
	})
	return reached, cmp.Or(err, failed)
}

// CheckIndexes compares this node's indexes, if they are complete, with what its rows give. It needs memory for all rows.
func (lc *localCopies) CheckIndexes() error {
	if !lc.HasIndexes() || lc.placement.Load() == nil {
		return nil
	}
	rows, dropping := map[byte]map[store.Key]crdt.Row{spaceData: {}, spaceDerived: {}}, map[store.Partition]bool{}
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		collect := func(key, value []byte) error {
			e, err := readEntry(key, value)
			if !dropping[lc.partitionOf(e.Key.Slot)] {
				rows[key[0]][e.Key] = e.Row
			}
			return err
		}
		return cmp.Or(scanAll(snapshot, spaceRecords, func(key, value []byte) error {
			p, _ := parseRecordKey(key) // loadRecords has checked it
			rec, err := decodeRecord(value)
			dropping[p] = err == nil && rec.dropping
			return err
		}), scanAll(snapshot, spaceData, collect), scanAll(snapshot, spaceDerived, collect))
	})
	for _, want := range lc.cfg.Indexes.Rows(rows[spaceData]) {
		if got := rows[spaceDerived][want.Key]; err == nil && !bytes.Equal(got.Append(nil), want.Row.Append(nil)) {
			return fmt.Errorf("replica: the index row %s is missing, or has %v instead of %v", want.Key, index.CountsOf(got), index.CountsOf(want.Row))
		}
		delete(rows[spaceDerived], want.Key)
	}
	if extra := slices.SortedFunc(maps.Keys(rows[spaceDerived]), store.Key.Compare); err == nil && len(extra) > 0 {
		return fmt.Errorf("replica: the index row %s has no source", extra[0])
	}
	return err
}
