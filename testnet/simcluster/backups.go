package simcluster

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/config"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// BackupEvery is the interval between the backups of a simulated cluster, which keeps three.
const BackupEvery = 10 * time.Minute

// BackupKeys returns what opens the backups of a simulated cluster.
func BackupKeys() archive.Identities {
	return archive.Identities{}.With(archive.KeyOf(config.Secret{1}))
}

// BackupDir is a directory for the backups of simulated nodes.
type BackupDir struct {
	t   *testing.T
	Dir string
}

// NewBackupDir returns an empty directory.
func NewBackupDir(t *testing.T) BackupDir { return BackupDir{t, t.TempDir()} }

// Of returns the directory as a node's backup storage.
func (v BackupDir) Of(int) archive.Storage {
	d, err := backupstore.Open(archive.Location{Dir: v.Dir})
	if err != nil {
		v.t.Fatal(err)
	}
	return d
}

// Backups returns the nodes that took the backups in the directory, newest last. Each backup must
// be complete.
func (v BackupDir) Backups() (by []string) {
	v.t.Helper()
	files, err := filepath.Glob(filepath.Join(v.Dir, "grapevine-*.gvb"))
	if err != nil {
		v.t.Fatal(err)
	}
	for _, file := range files { // sorted by name, and therefore by time
		f, err := archive.Open(v.t.Context(), v.Of(0), filepath.Base(file), BackupKeys())
		if err != nil {
			v.t.Fatal(err)
		}
		if s, err := archive.Verify(f); err != nil || !s.Whole() {
			v.t.Errorf("%s holds %+v: %v", file, s, err)
		}
		_ = f.Close() // it was only read
		parts := strings.SplitN(strings.TrimSuffix(filepath.Base(file), ".gvb"), "-", 4)
		by = append(by, parts[3])
	}
	return by
}

// Expect checks which nodes took the backups in the directory.
func (v BackupDir) Expect(when string, want ...string) {
	v.t.Helper()
	if got := v.Backups(); !slices.Equal(got, want) {
		v.t.Errorf("%s: backups by %q, want %q", when, got, want)
	}
}
