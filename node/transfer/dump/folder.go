package dump

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"grapevine/node/transfer/tables"
)

// Plan describes the export in a folder.
type Plan struct {
	Cluster    string    `json:"cluster"`
	Partitions int       `json:"partitions"`
	Format     string    `json:"format"`
	Since      time.Time `json:"since,omitzero"`
	Direct     bool      `json:"direct,omitempty"`
}

// metadataDir is where a folder records its contents. Analytics tools ignore names that start with
// an underscore.
const metadataDir = "_export"

// unfinished is the name pattern of files that are being written.
const unfinished = ".part-*"

// ErrOther is returned for a folder that contains a different export.
var ErrOther = errors.New("the folder contains another export")

// Folder has a subfolder for each table, with a file for each partition that has rows in the table.
// A file gets its final name only when it is complete, so that an export can be resumed.
type Folder struct {
	dir  string
	plan Plan
}

// Open creates a folder, or opens one with the same plan.
func Open(dir string, plan Plan) (*Folder, error) {
	f := &Folder{dir, plan}
	noted := struct {
		Plan
		Columns int `json:"columns"` // so that a build with different tables does not resume the export
	}{Plan: plan}
	for _, t := range tables.All() {
		noted.Columns += len(t.Columns)
	}
	want, err := json.Marshal(noted)
	if err != nil {
		return nil, err
	}
	for _, t := range tables.All() {
		table := filepath.Join(dir, t.Name)
		if err := os.MkdirAll(table, 0o750); err != nil {
			return nil, err
		}
		broken, err := fs.Glob(os.DirFS(table), unfinished)
		if err != nil {
			return nil, err
		}
		for _, name := range broken { // left by an export that was killed
			if err := os.Remove(filepath.Join(table, name)); err != nil {
				return nil, err
			}
		}
	}
	if err := os.MkdirAll(filepath.Join(dir, metadataDir), 0o750); err != nil {
		return nil, err
	}
	file := filepath.Join(dir, metadataDir, "plan.json")
	had, err := os.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return f, os.WriteFile(file, want, 0o600)
	case err != nil:
		return nil, err
	case string(had) != string(want):
		return nil, fmt.Errorf("%w: %s", ErrOther, had)
	}
	return f, nil
}

func (f *Folder) note(partition int) string {
	return filepath.Join(f.dir, metadataDir, fmt.Sprintf("%05d", partition))
}

// Has reports whether a partition is in the folder.
func (f *Folder) Has(partition int) bool {
	_, err := os.Stat(f.note(partition))
	return err == nil
}

// Part is a partition that is being written. It must be closed.
type Part struct {
	folder *Folder
	id     int
	files  map[*tables.Table]*part
	rows   int
}

type part struct {
	Writer
	file *os.File
}

// Part begins to write a partition.
func (f *Folder) Part(partition int) *Part {
	return &Part{folder: f, id: partition, files: map[*tables.Table]*part{}}
}

func (p *Part) name(t *tables.Table) string {
	return filepath.Join(p.folder.dir, t.Name, fmt.Sprintf("part-%05d.%s", p.id, p.folder.plan.Format))
}

// Add writes the rows of an object of the change feed.
func (p *Part) Add(kind string, object json.RawMessage) error {
	rows, err := tables.Rows(kind, object)
	if err != nil {
		return err
	}
	for _, r := range rows {
		w, err := p.writer(r.Table)
		if err != nil {
			return err
		}
		if err := w.Write(r.Values); err != nil {
			return fmt.Errorf("write %s: %w", r.Table.Name, err)
		}
		p.rows++
	}
	return nil
}

func (p *Part) writer(t *tables.Table) (*part, error) {
	if w := p.files[t]; w != nil {
		return w, nil
	}
	file, err := os.CreateTemp(filepath.Join(p.folder.dir, t.Name), unfinished)
	if err != nil {
		return nil, err
	}
	p.files[t] = &part{New(file, p.folder.plan.Format, t), file}
	return p.files[t], nil
}

// Commit renames the files to their final names, and returns their number of rows. The first
// partition has a file for every table, so that tools know the columns of empty tables.
func (p *Part) Commit() (rows int, err error) {
	for _, t := range tables.All() {
		if p.files[t] == nil && p.id > 0 {
			if err := os.Remove(p.name(t)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return 0, err // an interrupted attempt left the file
			}
			continue
		}
		w, err := p.writer(t)
		if err != nil {
			return 0, err
		}
		if err := errors.Join(w.Writer.Close(), w.file.Sync()); err != nil {
			return 0, fmt.Errorf("write %s: %w", t.Name, err)
		}
		if err := os.Rename(w.file.Name(), p.name(t)); err != nil {
			return 0, err
		}
	}
	return p.rows, os.WriteFile(p.folder.note(p.id), nil, 0o600)
}

// Close removes uncommitted files.
func (p *Part) Close() {
	for _, w := range p.files {
		_ = w.file.Close()
		_ = os.Remove(w.file.Name()) // already gone if it was renamed
	}
}
