package replica

import (
	"errors"
	"fmt"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// loadPartitions reads the durable state of all partitions. A version vector is the union
// of the record's base and the log of dots: a dot is in one of them if and only if its
// effects are in the engine.
func (ap *applier) loadPartitions(pl *placement) error {
	partitions := make([]*partition, pl.ring.Partitions())
	for i := range partitions {
		partitions[i] = newPartition(ap.started)
	}
	err := ap.engine.View(func(snapshot store.Snapshot) error {
		for _, load := range []func(store.Snapshot, *placement, []*partition) error{loadRecords, loadLog, ap.loadRows} {
			if err := load(snapshot, pl, partitions); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	ap.partitions = partitions
	ap.stream.subscriber.SetPartitions(len(partitions))
	return nil
}

func loadRecords(snapshot store.Snapshot, _ *placement, partitions []*partition) error {
	return scanAll(snapshot, spaceRecords, func(key, value []byte) error {
		p, err := parseRecordKey(key)
		if err == nil && int(p) >= len(partitions) {
			err = errors.New("a record belongs to no partition")
		}
		if err != nil {
			return err
		}
		if partitions[p].rec, err = decodeRecord(value); err != nil {
			return err
		}
		partitions[p].vector = partitions[p].rec.base.Clone()
		return nil
	})
}

func loadLog(snapshot store.Snapshot, _ *placement, partitions []*partition) error {
	return scanAll(snapshot, spaceDots, func(key, _ []byte) error {
		id, d, err := parseDotKey(key)
		if err == nil && int(id) >= len(partitions) {
			err = errors.New("a logged dot belongs to no partition")
		}
		if err != nil {
			return err
		}
		if p := partitions[id]; !p.rec.dropping {
			p.vector.Add(d)
			p.unconfirmed.Add(d)
			p.ending.AddRange(d.Replica, causal.Range{First: 1, Last: d.Seq})
			p.stats.logged++
		}
		return nil
	})
}

// loadRows counts the rows, and finds their highest stamps.
func (ap *applier) loadRows(snapshot store.Snapshot, pl *placement, partitions []*partition) error {
	ap.keyFilter.horizon = make([]uint64, len(partitions))
	return scanAll(snapshot, spaceData, func(key, value []byte) error {
		k, err := parseDataKey(key)
		if err != nil {
			return err
		}
		id := pl.ring.PartitionOf(k.Slot)
		ap.keyFilter.horizon[id] = max(ap.keyFilter.horizon[id], ap.cfg.Stamp(k))
		p := partitions[id]
		if p.rec.dropping {
			return nil
		}
		row, _, err := crdt.ConsumeRow(value)
		if err != nil {
			return fmt.Errorf("row %x: %w", key, err)
		}
		p.noteRemoval(row.RemovedAt)
		p.stats.add(stats{rows: 1, marks: one(len(row.Removed) > 0), bytes: int64(len(key) + len(value))})
		return nil
	})
}

// scanAll calls visit for all entries of a key space until it fails.
func scanAll(snapshot store.Snapshot, space byte, visit func(key, value []byte) error) error {
	var failed error
	err := snapshot.Scan([]byte{space}, nil, false, func(key, value []byte) bool {
		failed = visit(key, value)
		return failed == nil
	})
	if err == nil {
		err = failed
	}
	return err
}
