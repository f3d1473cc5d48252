package backupstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"

	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// TestMain sets the object store credentials for all tests.
func TestMain(m *testing.M) {
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "",
		"AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_REGION": "", "AWS_DEFAULT_REGION": "",
	} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// objectStore starts a server that has an empty bucket named backups, and returns its URL.
func objectStore(t *testing.T) string {
	t.Helper()
	objects := s3mem.New()
	if err := objects.CreateBucket(t.Context(), "backups"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(objects, gofakes3.WithV4Auth(map[string]string{"key": "secret"})).Server())
	t.Cleanup(server.Close)
	return server.URL
}

func open(t *testing.T, location string) archive.Storage {
	t.Helper()
	at, err := archive.ParseLocation(location)
	if err != nil {
		t.Fatal(err)
	}
	d, err := backupstore.Open(at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.CloseIdle)
	return d
}

// forEachStorage runs a test with each kind of storage, empty and prepared.
func forEachStorage(t *testing.T, test func(*testing.T, archive.Storage)) {
	t.Parallel()
	for name, location := range map[string]func(*testing.T) string{
		"directory": func(t *testing.T) string { return filepath.Join(t.TempDir(), "not", "there", "yet") },
		"bucket":    func(t *testing.T) string { return "s3://backups?endpoint=" + objectStore(t) },
		"prefix":    func(t *testing.T) string { return "s3://backups/of/us/?region=eu-west-1&endpoint=" + objectStore(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := open(t, location(t))
			if found := names(t, d, ""); len(found) > 0 {
				t.Fatalf("at first there is %q", found)
			}
			if err := d.Prepare(t.Context(), func(string) bool { return true }); err != nil {
				t.Fatal(err)
			}
			test(t, d)
		})
	}
}

func put(t *testing.T, d archive.Storage, name, text string) {
	t.Helper()
	err := d.Write(t.Context(), name, func(f io.Writer) error {
		_, err := io.WriteString(f, text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func names(t *testing.T, d archive.Storage, prefix string) (found []string) {
	t.Helper()
	files, err := d.List(t.Context(), prefix)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		found = append(found, f.Name)
	}
	return found
}

func content(t *testing.T, d archive.Storage, name string) []byte {
	t.Helper()
	f, err := d.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestABackupAppearsWhenItIsComplete(t *testing.T) {
	forEachStorage(t, func(t *testing.T, d archive.Storage) {
		first := make([]byte, 33<<20) // more than one part of an upload
		_, _ = rand.NewChaCha8([32]byte{}).Read(first)
		err := d.Write(t.Context(), "a", func(f io.Writer) error {
			_, err := f.Write(first)
			if found := names(t, d, ""); len(found) > 0 {
				t.Errorf("before it is complete, there is %q", found)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := content(t, d, "a"); !bytes.Equal(got, first) {
			t.Errorf("%d bytes of %d came back, or others", len(got), len(first))
		}
	})
}

func TestFoldersAreWalkedButNotListed(t *testing.T) {
	forEachStorage(t, func(t *testing.T, d archive.Storage) {
		for _, name := range []string{"a", "ab/1/x", "ab/y", "abc/z"} {
			put(t, d, name, name)
		}
		for folder, want := range map[string][]string{"ab": {"ab/1/x", "ab/y"}, "none": nil} {
			var found []string
			err := d.Walk(t.Context(), folder, func(f archive.FileInfo) { found = append(found, f.Name) })
			if slices.Sort(found); err != nil || !slices.Equal(found, want) {
				t.Errorf("%s has %q, %v", folder, found, err)
			}
		}
		if found := names(t, d, "a"); !slices.Equal(found, []string{"a"}) {
			t.Errorf("listed %q", found)
		}
	})
}

func TestANameCannotLeadOutOfTheDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	put(t, open(t, dir), "outside", "text")
	if _, err := open(t, filepath.Join(dir, "inside")).Open(t.Context(), "blocks-x/../../outside"); !errors.Is(err, fs.ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

func TestAWriteThatFailsLeavesNothing(t *testing.T) {
	forEachStorage(t, func(t *testing.T, d archive.Storage) {
		broken := errors.New("the node is gone")
		err := d.Write(t.Context(), "a", func(f io.Writer) error {
			_, err := io.WriteString(f, "half")
			return errors.Join(err, broken)
		})
		if !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
		if found := names(t, d, ""); len(found) > 0 {
			t.Errorf("there is %q", found)
		}
		if _, err := d.Open(t.Context(), "a"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("opening it: %v", err)
		}
	})
}

func TestNamesAreListedByPrefixAndRemovedOneByOne(t *testing.T) {
	forEachStorage(t, func(t *testing.T, d archive.Storage) {
		for _, name := range []string{"b-2", "a-1", "b-1", "b-3"} {
			put(t, d, name, name)
		}
		for range 2 { // another node may have been first
			if err := d.Remove(t.Context(), "b-2"); err != nil {
				t.Error(err)
			}
		}
		if found := names(t, d, "b-"); !slices.Equal(found, []string{"b-1", "b-3"}) {
			t.Errorf("found %q", found)
		}
		if found := names(t, d, ""); !slices.Equal(found, []string{"a-1", "b-1", "b-3"}) {
			t.Errorf("found %q", found)
		}
	})
}

func TestCancelledListReturnsError(t *testing.T) {
	forEachStorage(t, func(t *testing.T, d archive.Storage) {
		put(t, d, "a", "text")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if found, err := d.List(ctx, ""); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, %v", found, err)
		}
	})
}

func TestPrepareRemovesOwnUnfinishedWrites(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"ours.part-1", "theirs.part-2", "ours", "part-1"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := open(t, dir).Prepare(t.Context(), func(name string) bool { return name == "ours" }); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(left) != 3 || slices.Contains(left, filepath.Join(dir, "ours.part-1")) {
		t.Errorf("%q are left, %v", left, err)
	}
}

// Each error says what is wrong, and where.
func TestObjectStoreErrorsNameTheCause(t *testing.T) {
	endpoint := objectStore(t)
	gone := httptest.NewServer(nil)
	gone.Close()
	for name, c := range map[string]struct{ location, key, want string }{
		"no such bucket": {"s3://elsewhere/x?endpoint=" + endpoint, "key", "s3://elsewhere/x at 127.0.0.1:"},
		"unknown key":    {"s3://backups?endpoint=" + endpoint, "other", "s3://backups at 127.0.0.1:"},
		"no keys":        {"s3://backups?endpoint=" + endpoint, "", "set AWS_ACCESS_KEY_ID"},
		"nobody there":   {"s3://backups?endpoint=" + gone.URL, "key", "connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("AWS_ACCESS_KEY_ID", c.key)
			t.Setenv("HOME", t.TempDir())
			d := open(t, c.location)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			_, listed := d.List(ctx, "")
			written := d.Write(ctx, "a", func(f io.Writer) error {
				_, err := io.WriteString(f, "text")
				return err
			})
			for _, err := range []error{listed, written} {
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
				t.Log(err)
			}
		})
	}
}
