package founding

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"grapevine/node/atomicfile"
)

// recordFile is the name of the record in the data directory.
const recordFile = "founding.json"

// clusterFiles are the parts of a data directory that belong to one cluster.
var clusterFiles = []string{
	"store", "blocks", "search", "history", "members-only", "rules.json", "keyring", "roster.json", "sweeps.json",
}

// record is what a node remembers of how it got its cluster. A directory of an earlier release has
// none, and counts as confirmed.
type record struct {
	// Founded is when the node first had a cluster. It is zero before, and if that is unknown.
	Founded time.Time `json:"founded,omitzero"`
	// Confirmed ends the watch for good.
	Confirmed bool `json:"confirmed,omitempty"`
	// Called means that nodes with another secret have been calling since the cluster was new.
	Called bool `json:"called,omitempty"`
	// Join is the ID of the cluster that the node has decided to join.
	Join string `json:"join,omitempty"`
	// Abandon is the ID of its own cluster, until the files of that are set aside.
	Abandon string `json:"abandon,omitempty"`
}

// Open returns the Watch of a data directory, which must exist and not be in use. If the node has
// decided to join another cluster, Open sets the files of its own aside. isNew means that the
// directory shows no sign of an earlier cluster.
func Open(dir string, isNew bool) (*Watch, error) {
	w := &Watch{dir: dir, yielded: make(chan struct{})}
	text, err := os.ReadFile(filepath.Join(dir, recordFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil || json.Unmarshal(text, &w.record) != nil { // a damaged record must not keep a node from starting
		w.record = record{Confirmed: true}
	}
	next := w.record
	switch {
	case next.Abandon != "":
		if err := setAside(dir, abandoned(dir, next.Abandon)); err != nil {
			return nil, fmt.Errorf("setting the abandoned cluster aside: %w", err)
		}
		next.Abandon = ""
	case isNew && next.Join == "":
		next = record{}
	}
	if err := w.save(next); err != nil {
		return nil, err
	}
	if next.Called {
		w.doubt.Store(calledBy(nil, true))
	}
	return w, nil
}

// abandoned returns the directory that keeps the files of an abandoned cluster.
func abandoned(dir, cluster string) string { return filepath.Join(dir, "abandoned-"+cluster) }

// setAside moves the files of the node's cluster. It can be repeated after a crash.
func setAside(dir, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, name := range clusterFiles {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(to, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return atomicfile.SyncDir(dir)
}

// save replaces the record atomically, if it has changed. The caller holds mu.
func (w *Watch) save(r record) error {
	if r == w.record {
		return nil
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(w.dir, recordFile), text); err != nil {
		return err
	}
	w.record = r
	return nil
}
