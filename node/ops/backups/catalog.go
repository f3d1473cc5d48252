package backups

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"grapevine/store/archive"
)

// target is the part of the storage that belongs to one cluster. Its catalog has two files for each
// backup. The claim is written before anything else, and never again. The receipt is written once
// the backup has been read back, and lists the shared blocks that it uses.
type target struct {
	archive.Storage
	cluster string
}

// The suffixes of the files in the catalog.
const (
	claim   = "started"
	receipt = "verified"
)

func (t target) catalog() string { return "catalog-" + t.cluster }

func (t target) path(b backup, kind string) string { return t.catalog() + "/" + b.id() + "." + kind }

// entry is what exists of a backup.
type entry struct {
	backup
	stored, claimed, verified bool     // its file, its claim and its receipt
	leftovers                 []string // of unfinished writes to the catalog
}

// counts reports whether the backup can be relied on.
func (e entry) counts() bool { return e.stored && e.claimed && e.verified }

// unfinished reports whether a node may still be working on the backup.
func (e entry) unfinished() bool { return e.claimed && !e.verified }

// list returns the cluster's backups, the newest last. It reads the catalog first, so a receipt
// without a file means that the file was removed.
func (t target) list(ctx context.Context) ([]entry, error) {
	all := map[backup]entry{}
	err := t.Walk(ctx, t.catalog(), func(name string) {
		id, kind, _ := strings.Cut(strings.TrimPrefix(name, t.catalog()+"/"), ".")
		b, ok := parseID(id)
		if !ok {
			return
		}
		e := all[b]
		e.backup = b
		switch kind {
		case claim:
			e.claimed = true
		case receipt:
			e.verified = true
		default:
			e.leftovers = append(e.leftovers, name)
		}
		all[b] = e
	})
	if err != nil {
		return nil, err
	}
	names, err := t.List(ctx, prefix(t.cluster))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if b, ok := parse(name, t.cluster); ok {
			e := all[b]
			e.backup, e.stored = b, true
			all[b] = e
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b entry) int { return a.compare(b.backup) }), nil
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
	for _, name := range append([]string{e.name(t.cluster), t.path(e.backup, claim), t.path(e.backup, receipt)}, e.leftovers...) {
		if err := t.Remove(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// receiptMagic begins a receipt. The names of the blocks follow, and then a SHA-256 of it all.
const receiptMagic = "GRAPEUSE1"

func (t target) writeReceipt(ctx context.Context, b backup, blocks []archive.SharedName) error {
	content := []byte(receiptMagic)
	for _, name := range blocks {
		content = append(content, name[:]...)
	}
	sum := sha256.Sum256(content)
	return t.put(ctx, t.path(b, receipt), append(content, sum[:]...))
}

// readReceipt calls found for each block of a backup, unless the receipt is damaged.
func (t target) readReceipt(ctx context.Context, b backup, found func(archive.SharedName)) error {
	f, err := t.Open(ctx, t.path(b, receipt))
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	const size = len(archive.SharedName{})
	end := max(0, len(content)-sha256.Size)
	sum := sha256.Sum256(content[:end])
	names, known := bytes.CutPrefix(content[:end], []byte(receiptMagic))
	if !known || len(names)%size != 0 || !bytes.Equal(sum[:], content[end:]) {
		return fmt.Errorf("%w: %s cannot be read", archive.ErrDamaged, t.path(b, receipt))
	}
	for name := range slices.Chunk(names, size) {
		found(archive.SharedName(name))
	}
	return nil
}
