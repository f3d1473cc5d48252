package archive_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"filippo.io/age"

	"grapevine/store"
	"grapevine/store/archive"
)

// memory is an archive.Opener.
type memory map[string][]byte

func (m memory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if b, ok := m[name]; ok {
		return io.NopCloser(bytes.NewReader(b)), nil
	}
	return nil, fs.ErrNotExist
}

// cutOff is an archive.Opener whose connection fails after some bytes.
type cutOff []byte

func (c cutOff) Open(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(io.MultiReader(bytes.NewReader(c), iotest.ErrReader(io.ErrUnexpectedEOF))), nil
}

func newKey(t *testing.T) (archive.Recipients, archive.Identities) {
	t.Helper()
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // the kind of key that most operators have
	if err != nil {
		t.Fatal(err)
	}
	recipients, err := archive.ParseRecipients([]string{key.Recipient().String()})
	if err != nil {
		t.Fatal(err)
	}
	identities, err := archive.ParseIdentities(strings.NewReader(key.String()))
	if err != nil {
		t.Fatal(err)
	}
	return recipients, identities
}

// shared returns storage with a backup named a, which has a shared block for each of its rows.
func shared(t *testing.T, to archive.Recipients, rows int) memory {
	t.Helper()
	m, blocks := memory{}, map[store.BlockID][]byte{}
	sharer := &archive.Sharer{
		Uses: func(k store.Key) (store.BlockID, bool) {
			id := store.BlockIDOf([]byte(k.Sort))
			blocks[id] = []byte(k.Sort)
			return id, true
		},
		Share: func(ids []store.BlockID) (references []archive.Reference, err error) {
			for _, id := range ids {
				sealed, err := to.Seal(blocks[id])
				if err != nil {
					return nil, err
				}
				name := archive.NewSharedName(to.Key(id), archive.Batch{}, sealed)
				m[name.Path(header.Cluster)] = sealed
				references = append(references, archive.Reference{ID: id, Name: name})
			}
			return references, nil
		},
	}
	var entries []store.Entry
	for n := range rows {
		entries = append(entries, entry(0, n, 1))
	}
	var file bytes.Buffer
	err := archive.Stream(&file, to, "", func(f archive.File) error {
		w, err := archive.NewSharingWriter(f, header, sharer)
		if err != nil {
			return err
		}
		_, added := w.Add(bytes.NewReader(stream(t, 0, entries)), 0)
		_, err = w.Close()
		return errors.Join(added, err)
	})
	if err != nil {
		t.Fatal(err)
	}
	m["a"] = file.Bytes()
	return m
}

func verify(from archive.Opener, key archive.Identities, skipDamaged bool) (archive.Summary, error) {
	f, err := archive.Open(context.Background(), from, "a", key)
	if err != nil {
		return archive.Summary{}, err
	}
	defer f.Close()
	f.SkipDamagedBlocks = skipDamaged
	return archive.Verify(f)
}

func TestAnEncryptedBackupOpensOnlyWithItsKey(t *testing.T) {
	t.Parallel()
	to, key := newKey(t)
	_, other := newKey(t)
	m := shared(t, to, 40)
	if s, err := verify(m, key, false); err != nil || s.Blocks != 40 || !s.Header.Files {
		t.Errorf("got %+v, %v", s, err)
	}
	if _, err := verify(m, other, false); !errors.Is(err, archive.ErrIdentity) {
		t.Errorf("with another key: %v", err)
	}
	if _, err := verify(m, archive.Identities{}, false); !errors.Is(err, archive.ErrEncrypted) {
		t.Errorf("without a key: %v", err)
	}
}

func TestABrokenConnectionIsNeverTakenForDamageAndTruncationAlwaysIs(t *testing.T) {
	t.Parallel()
	recipients, key := newKey(t)
	for _, to := range []archive.Recipients{{}, recipients} {
		file := shared(t, to, 0)["a"]
		for n := range len(file) + 1 {
			if _, err := verify(cutOff(file[:n]), key, false); !errors.Is(err, archive.ErrReading) || errors.Is(err, archive.ErrDamaged) {
				t.Fatalf("cut off after %d of %d bytes: %v", n, len(file), err)
			}
			if _, err := verify(memory{"a": file[:n]}, key, false); n > 20 && n < len(file) && !errors.Is(err, archive.ErrDamaged) {
				t.Fatalf("truncated to %d of %d bytes: %v", n, len(file), err)
			}
		}
	}
}

func TestABadSharedBlockFailsTheReadUnlessItIsSkipped(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(memory, string){
		"missing": func(m memory, name string) { delete(m, name) },
		"changed": func(m memory, name string) { m[name][0]++ },
	} {
		m := shared(t, archive.Recipients{}, 3)
		for block := range m {
			if block != "a" {
				spoil(m, block)
				break
			}
		}
		if _, err := verify(m, archive.Identities{}, false); !errors.Is(err, archive.ErrBlock) || !errors.Is(err, archive.ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
		if s, err := verify(m, archive.Identities{}, true); err != nil || s.Blocks != 2 || s.Lacking != 1 {
			t.Errorf("%s and skipped: %+v, %v", name, s, err)
		}
	}
}

func TestWithoutItsStorageOnlyTheRowsOfASharingBackupCanBeRead(t *testing.T) {
	t.Parallel()
	file := shared(t, archive.Recipients{}, 3)["a"]
	if _, err := archive.Verify(bytes.NewReader(file)); !errors.Is(err, archive.ErrShared) {
		t.Errorf("got %v", err)
	}
	r, err := archive.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	r.SkipContent()
	block, err := r.Next()
	if _, end := r.Next(); err != nil || block.Rows != 3 || !errors.Is(end, io.EOF) {
		t.Errorf("got %d rows, %v, and then %v", block.Rows, err, end)
	}
}

func TestAStreamNeedsATemporaryDirectoryOnlyToRepeatALargePartition(t *testing.T) {
	t.Parallel()
	small := stream(t, 0, nil, make([]byte, 512<<10))
	large := stream(t, 0, nil, slices.Repeat([][]byte{make([]byte, 512<<10)}, 70)...)
	present, missing := t.TempDir(), filepath.Join(t.TempDir(), "missing")
	for name, c := range map[string]struct {
		dir             string
		interrupted, ok []byte
		want            error
	}{
		"small, interrupted":              {missing, small[:len(small)-1], small, nil},
		"large":                           {missing, nil, large, nil},
		"large, interrupted":              {missing, large[:len(large)-1], large, archive.ErrSent},
		"large, interrupted, a directory": {present, large[:len(large)-1], large, nil},
	} {
		var file bytes.Buffer
		err := archive.Stream(&file, archive.Recipients{}, c.dir, func(f archive.File) error {
			w, err := archive.NewWriter(f, header)
			if err != nil {
				return err
			}
			if _, err := w.Add(bytes.NewReader(c.interrupted), 0); errors.Is(err, archive.ErrWriting) {
				return err
			}
			_, added := w.Add(bytes.NewReader(c.ok), 0)
			_, err = w.Close()
			return errors.Join(added, err)
		})
		if err == nil {
			_, err = archive.Verify(&file)
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
