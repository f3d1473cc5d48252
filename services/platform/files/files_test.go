package files_test

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"testing"
	"testing/iotest"
	"time"

	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// fixture holds the service over one store, with a clock that the test sets.
type fixture struct {
	*testing.T
	*files.Service
	rows   *servicetest.Store
	blocks *servicetest.Blocks
	now    time.Time
	owner  string
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	w := &fixture{T: t, blocks: &servicetest.Blocks{}, now: time.UnixMilli(1e12)}
	clock := func() time.Time { return w.now }
	w.rows = servicetest.New(clock)
	w.owner = social.NewID(7, w.now)
	w.Service = files.New(files.Config{Rows: w.rows, Blocks: w.blocks, Now: clock})
	return w
}

// content returns bytes that compress badly and never repeat.
func content(size int) []byte {
	b := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(b)
	return b
}

func (w *fixture) create(data []byte) files.File {
	w.Helper()
	f, err := w.Create(w.Context(), w.owner, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		w.Fatal(err)
	}
	return f
}

func (w *fixture) read(id string) []byte {
	w.Helper()
	r, err := w.Open(w.Context(), id)
	if err != nil {
		w.Fatal(err)
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err != nil {
		w.Fatal(err)
	}
	return data
}

func (w *fixture) write(ms ...store.Mutation) error {
	_, err := w.rows.Write(w.Context(), store.Write{Mutations: ms})
	return err
}

func TestAFileIsReadAsItWasWritten(t *testing.T) {
	w := newFixture(t)
	for _, size := range []int{0, 1, store.MaxBlock - 1, store.MaxBlock, store.MaxBlock + 1, 5*store.MaxBlock + 7} {
		data := content(size)
		f := w.create(data)
		sum := md5.Sum(data)
		if f.Size != int64(size) || !bytes.Equal(f.MD5, sum[:]) {
			t.Errorf("%d bytes are described as %+v", size, f)
		}
		if slot, _ := social.SlotOf(f.ID); slot != 7 {
			t.Errorf("the file lies in slot %d, and not in its owner's", slot)
		}
		if !bytes.Equal(w.read(f.ID), data) {
			t.Errorf("%d bytes are read differently", size)
		}
		r, from := w.open(f.ID), int64(size)/3
		if _, err := r.Seek(from, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		var sent bytes.Buffer
		if n, err := r.Send(&sent, int64(size)/2); err != nil || n != int64(size)/2 || !bytes.Equal(sent.Bytes(), data[from:from+n]) {
			t.Errorf("%d of %d bytes are sent differently, %v", n, size, err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}

// join concatenates files into a new one, and marks it as kept.
func (w *fixture) join(parts ...string) files.File {
	w.Helper()
	f, rest, err := w.Join(w.Context(), w.owner, parts)
	if err == nil {
		_, err = w.rows.Write(w.Context(), store.Write{Mutations: rest})
	}
	if err != nil {
		w.Fatal(err)
	}
	return f
}

func TestAFileOfThousandsOfBlocksIsWrittenAndReadInPages(t *testing.T) {
	w := newFixture(t)
	one := w.create(content(3))
	parts := make([]string, 1201)
	for i := range parts {
		parts[i] = one.ID
	}
	f := w.join(parts...)
	if !bytes.Equal(w.read(f.ID), bytes.Repeat(content(3), len(parts))) {
		t.Error("the file is read differently")
	}
	if err := iotest.TestReader(w.open(f.ID), bytes.Repeat(content(3), len(parts))); err != nil {
		t.Error(err)
	}
}

func (w *fixture) open(id string) *files.Reader {
	w.Helper()
	r, err := w.Open(w.Context(), id)
	if err != nil {
		w.Fatal(err)
	}
	return r
}

func TestReaderSeeksToAnyOffset(t *testing.T) {
	w := newFixture(t)
	data := content(3*store.MaxBlock + 100)
	r := w.open(w.create(data).ID)
	for _, at := range []int64{2*store.MaxBlock + 5, 0, 3 * store.MaxBlock, store.MaxBlock - 3, int64(len(data)) - 1} {
		if _, err := r.Seek(at, io.SeekStart); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, min(1000, int64(len(data))-at))
		if _, err := io.ReadFull(r, got); err != nil || !bytes.Equal(got, data[at:][:len(got)]) {
			t.Errorf("other bytes, or %v, at %d", err, at)
		}
	}
	if _, err := r.Seek(-1, io.SeekStart); err == nil {
		t.Error("a place before the beginning was accepted")
	}
	if at, err := r.Seek(5, io.SeekEnd); err != nil || at != int64(len(data))+5 {
		t.Errorf("after the end is %d, %v", at, err)
	}
	if n, err := r.Read(make([]byte, 1)); n != 0 || !errors.Is(err, io.EOF) {
		t.Errorf("after the end there are %d bytes, %v", n, err)
	}
}

func TestJoinedFilesShareTheBlocksOfTheirParts(t *testing.T) {
	w := newFixture(t)
	a, b := content(store.MaxBlock+9), content(70)
	first, second, empty := w.create(a), w.create(b), w.create(nil)
	before := w.blocks.Len()
	f := w.join(first.ID, empty.ID, second.ID)
	if !bytes.Equal(w.read(f.ID), append(a, b...)) || w.blocks.Len() != before {
		t.Errorf("the joined file has other content, or %d blocks became %d", before, w.blocks.Len())
	}
	if again := w.join(first.ID); !bytes.Equal(again.MD5, first.MD5) || again.Size != first.Size {
		t.Errorf("a copy of %+v is %+v", first, again)
	}
	if _, _, err := w.Join(t.Context(), w.owner, []string{first.ID, social.NewID(7, w.now)}); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a file that does not exist was joined: %v", err)
	}
}

func TestContentBeyondTheLimitIsRefused(t *testing.T) {
	w := newFixture(t)
	for _, size := range []int{11, store.MaxBlock * 3} {
		if _, err := w.Create(t.Context(), w.owner, bytes.NewReader(content(size)), 10); !errors.Is(err, files.ErrTooLarge) {
			t.Errorf("%d bytes: got %v, want ErrTooLarge", size, err)
		}
	}
	if _, err := w.Create(t.Context(), w.owner, bytes.NewReader(content(10)), 10); err != nil {
		t.Errorf("exactly as much as is allowed: %v", err)
	}
}

func TestFailedUploadCreatesNoFile(t *testing.T) {
	w := newFixture(t)
	broken := io.ErrUnexpectedEOF // what net/http returns when the client disconnects
	for name, upload := range map[string]func() error{
		"a reader that fails midway": func() error {
			r := io.MultiReader(bytes.NewReader(content(2*store.MaxBlock+1)), iotest.ErrReader(broken))
			_, err := w.Create(t.Context(), w.owner, r, math.MaxInt64)
			return err
		},
		"blocks that cannot be stored": func() error {
			w.blocks.Fail(func(store.BlockID, bool) error { return broken })
			defer w.blocks.Fail(nil)
			_, err := w.Create(t.Context(), w.owner, bytes.NewReader(content(9*store.MaxBlock)), math.MaxInt64)
			return err
		},
		"rows that cannot be written": func() error {
			w.rows.Fail(func(keys []store.Key, write bool) error {
				if write && len(keys) > 1 {
					return broken
				}
				return nil
			})
			defer w.rows.Fail(nil)
			_, err := w.Create(t.Context(), w.owner, bytes.NewReader(content(10)), math.MaxInt64)
			return err
		},
	} {
		if err := upload(); !errors.Is(err, broken) {
			t.Errorf("%s: got %v", name, err)
		}
		if left := w.rows.Keys(schema.FamilyFile); len(left) > 0 {
			t.Errorf("%s leaves %v", name, left)
		}
	}
}

func TestFileExpiresAfterADayUnlessKept(t *testing.T) {
	w := newFixture(t)
	kept, loose := w.create(content(5)), w.create(content(6))
	if err := w.write(files.Keep(kept.ID)); err != nil {
		t.Fatal(err)
	}
	w.now = w.now.Add(files.UnreferencedTTL)
	w.read(loose.ID)
	w.now = w.now.Add(time.Second)
	w.read(kept.ID)
	if _, err := w.Open(t.Context(), loose.ID); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the file that nothing refers to is there: %v", err)
	}
}

func TestARemovedFileIsGoneAndCannotBeKept(t *testing.T) {
	w := newFixture(t)
	f := w.create(content(5))
	if err := w.write(files.Keep(f.ID)); err != nil {
		t.Fatal(err)
	}
	if err := w.write(files.Remove(f.ID)); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Open(t.Context(), f.ID); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("it is there: %v", err)
	}
	if err := w.write(files.Keep(f.ID)); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("it was kept: %v", err)
	}
	if _, err := w.Open(t.Context(), "../etc/passwd"); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("what is no id: %v", err)
	}
}

// laggingOwner is an owner that has a file's row, but not its last piece.
type laggingOwner struct {
	store.Rows
	alone bool // the other owners have all pieces
}

func (b laggingOwner) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	entries, err := b.Rows.Scan(ctx, r)
	if b.alone && store.RequestOf(ctx).Consistency == store.Quorum {
		return entries, err
	}
	return entries[:len(entries)-1], err
}

func TestACopyHasAllPiecesOrIsNotMade(t *testing.T) {
	w := newFixture(t)
	through := func(rows store.Rows) *files.Service {
		return files.New(files.Config{Rows: rows, Blocks: w.blocks, Now: func() time.Time { return w.now }})
	}
	for _, size := range []int{1, store.MaxBlock + 1} {
		data := content(size)
		original := []string{w.create(data).ID}
		if _, _, err := through(laggingOwner{Rows: w.rows}).Join(t.Context(), w.owner, original); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("a copy of %d bytes that are being removed: %v", size, err)
		}
		f, rest, err := through(laggingOwner{w.rows, true}).Join(t.Context(), w.owner, original)
		if err = errors.Join(err, w.write(rest...)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(w.read(f.ID), data) {
			t.Errorf("a copy of %d bytes through an owner that is behind differs", size)
		}
	}
}
