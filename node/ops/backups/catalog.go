package backups

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/store/archive"
)

// target is the part of the storage that belongs to one cluster. Its catalog has a few small files for each backup.
type target struct {
	archive.Storage
	cluster string
}

// The suffixes of the files in the catalog.
const (
	claim     = "started"  // written before anything else, and never again
	described = "json"     // a manifest
	receipt   = "verified" // written once the backup has been read back; lists its shared blocks
	// withdrawn cancels a claim that Object Lock keeps from being removed.
	withdrawn = "withdrawn"
	// suspect follows the name of a backup or a block in which somebody has found damage. It is only a reason to read that again.
	suspect = "suspect"
	pinned  = "pinned" // see copies.go
)

func (t target) catalog() string { return "catalog-" + t.cluster }

func (t target) path(b backup, kind string) string { return t.catalog() + "/" + b.id() + "." + kind }

func (t target) suspectPath(block archive.SharedName) string {
	return t.catalog() + "/" + hex.EncodeToString(block[:]) + "." + suspect
}

// entry is what exists of a backup.
type entry struct {
	backup
	stored, claimed, verified bool // its file, its claim and its receipt
	file                      archive.FileInfo
	written                   map[string]time.Time // its files in the catalog, by suffix
}

// counts reports whether the backup was whole when it was made, and has not been removed.
func (e entry) counts() bool { return e.stored && e.claimed && e.verified }

// unfinished reports whether a node may still be working on the backup.
func (e entry) unfinished() bool { return e.claimed && !e.verified }

func (e entry) has(kind string) bool {
	_, has := e.written[kind]
	return has
}

// listing is what a target holds, apart from blocks.
type listing struct {
	entries  []entry            // the newest last
	others   []archive.FileInfo // the backup files of other clusters, or with other names
	suspects map[archive.SharedName]time.Time
	pins     []string
	digest   uint64 // changes with any of the cluster's files
}

// list reads the catalog first, so a receipt without a file means that the file was removed.
func (t target) list(ctx context.Context) (listing, error) {
	l, all := listing{suspects: map[archive.SharedName]time.Time{}}, map[backup]*entry{}
	entryOf := func(b backup) *entry {
		if all[b] == nil {
			all[b] = &entry{backup: b, written: map[string]time.Time{}}
		}
		return all[b]
	}
	err := t.Walk(ctx, t.catalog(), func(f archive.FileInfo) {
		l.digest ^= digestOf(f)
		id, kind, _ := strings.Cut(strings.TrimPrefix(f.Name, t.catalog()+"/"), ".")
		if b, ok := parseID(id); ok {
			entryOf(b).written[kind] = f.Modified
		} else if block, ok := archive.ParseSharedName(id); ok && kind == suspect {
			l.suspects[block] = f.Modified
		} else if kind == pinned {
			l.pins = append(l.pins, f.Name)
		}
	})
	if err != nil {
		return l, err
	}
	files, err := t.List(ctx, "")
	for _, f := range files {
		if b, ok := parse(f.Name, t.cluster); ok {
			l.digest ^= digestOf(f)
			entryOf(b).file = f
		} else if strings.Contains(f.Name, suffix) {
			l.others = append(l.others, f)
		}
	}
	for _, e := range all {
		e.stored, e.claimed, e.verified = e.file.Name != "", e.has(claim) && !e.has(withdrawn), e.has(receipt)
		l.entries = append(l.entries, *e)
	}
	slices.SortFunc(l.entries, func(a, b entry) int { return a.compare(b.backup) })
	return l, err
}

func digestOf(f archive.FileInfo) uint64 {
	return xxh3.Hash(fmt.Appendf(nil, "%s %d %d", f.Name, f.Size, f.Modified.UnixNano()))
}

// manifest describes a backup to those who cannot decrypt it.
type manifest struct {
	Rows      int64  `json:"rows"`
	Blocks    int64  `json:"blocks"`
	Lacking   int64  `json:"lacking,omitempty"`
	Files     bool   `json:"files"`
	Encrypted bool   `json:"encrypted"`
	BySecret  bool   `json:"by_secret,omitempty"` // it is encrypted with Secret
	Secret    string `json:"secret"`
	Bytes     int64  `json:"bytes"` // of the file
	Checksum  string `json:"xxh3"`
}

// readManifest returns nil if the backup has none that can be decoded.
func (t target) readManifest(ctx context.Context, e entry) (m *manifest, _ error) {
	if !e.has(described) {
		return nil, nil
	}
	content, err := t.get(ctx, t.path(e.backup, described))
	if err == nil && json.Unmarshal(content, &m) == nil {
		return m, nil
	}
	return nil, err
}

// checkFile reads a backup's file, and returns archive.ErrDamaged if it has changed.
func (t target) checkFile(ctx context.Context, b backup, m manifest) error {
	f, err := t.Open(ctx, b.name(t.cluster))
	if err != nil {
		return err
	}
	defer f.Close()
	read := xxh3.New()
	if _, err := io.Copy(read, f); err != nil {
		return err
	}
	if checksumOf(read) != m.Checksum {
		return fmt.Errorf("%w: it differs from what was written", archive.ErrDamaged)
	}
	return nil
}

func checksumOf(h *xxh3.Hasher) string { return fmt.Sprintf("%x", h.Sum128().Bytes()) }

func (t target) get(ctx context.Context, name string) ([]byte, error) {
	f, err := t.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

func (t target) put(ctx context.Context, name string, content []byte) error {
	return t.Write(ctx, name, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// remove removes a backup, but not its blocks. The file goes first: as long as it exists, as under
// Object Lock, the claim keeps its blocks.
func (t target) remove(ctx context.Context, e entry) error {
	names := []string{e.name(t.cluster), t.path(e.backup, claim), t.path(e.backup, receipt)}
	for _, kind := range slices.Sorted(maps.Keys(e.written)) {
		if kind != claim && kind != receipt {
			names = append(names, t.path(e.backup, kind))
		}
	}
	for _, name := range names {
		err := t.Remove(ctx, name)
		if errors.Is(err, fs.ErrPermission) && e.unfinished() { // or else it would hold up every sweep
			return errors.Join(err, t.put(ctx, t.path(e.backup, withdrawn), []byte{'\n'}))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// receiptMagic begins a receipt or a pin. The names of the blocks follow, and then a SHA-256 of it all.
const receiptMagic = "GRAPEUSE1"

func (t target) writeNames(ctx context.Context, file string, blocks []archive.SharedName) error {
	content := []byte(receiptMagic)
	for _, name := range blocks {
		content = append(content, name[:]...)
	}
	sum := sha256.Sum256(content)
	return t.put(ctx, file, append(content, sum[:]...))
}

func (t target) readNames(ctx context.Context, file string) (blocks []archive.SharedName, _ error) {
	content, err := t.get(ctx, file)
	if err != nil {
		return nil, err
	}
	const size = len(archive.SharedName{})
	end := max(0, len(content)-sha256.Size)
	sum := sha256.Sum256(content[:end])
	names, known := bytes.CutPrefix(content[:end], []byte(receiptMagic))
	if !known || len(names)%size != 0 || !bytes.Equal(sum[:], content[end:]) {
		return nil, fmt.Errorf("%w: %s cannot be read", archive.ErrDamaged, file)
	}
	for name := range slices.Chunk(names, size) {
		blocks = append(blocks, archive.SharedName(name))
	}
	return blocks, nil
}
