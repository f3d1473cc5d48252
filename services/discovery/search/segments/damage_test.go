package segments_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"grapevine/services/discovery/search/segments"
	"grapevine/services/discovery/search/text"
)

// The test damages open files, and then makes the index write, merge and search. The index must not
// crash the process, block forever, or fail without being rebuilt.
func TestIndexIsRebuiltAfterOpenFilesAreDamaged(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, files string
		damage      func(path string) error
	}{
		{"segments emptied", "*.segment", cut(0)},
		{"segments cut in the middle", "*.segment", cut(0.5)},
		{"segments of noise", "*.segment", corrupt},
		{"segments removed", "*.segment", os.Remove},
		{"the list of segments emptied", "manifest-2", cut(0)},
		{"the list of segments of noise", "manifest-2", corrupt},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			x := open(t, dir)
			for i := range 8 {
				grow(t, x, i)
			}
			damageAll(t, filepath.Join(dir, "search", c.files), c.damage)
			if err := use(t, x, 8); err != nil && !errors.Is(err, text.ErrDamaged) {
				t.Errorf("after the damage: %v", err)
			}
			if err := x.Empty(); err != nil {
				t.Fatal(err)
			}
			if err := use(t, x, 0); err != nil {
				t.Errorf("made anew: %v", err)
			}
			if err := x.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRebuiltIndexKeepsItsDirectory(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	x := open(t, parent)
	grow(t, x, 0)
	before := stat(t, filepath.Join(parent, "search"))
	if err := os.Chmod(parent, 0o555); err != nil { // root can write there anyway: hence SameFile
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(parent, 0o755) })
	if err := x.Empty(); err != nil {
		t.Fatal(err)
	}
	if err := use(t, x, 0); err != nil {
		t.Errorf("made anew: %v", err)
	}
	if !os.SameFile(before, stat(t, filepath.Join(parent, "search"))) {
		t.Error("the directory was made anew too, which a mount point cannot be")
	}
}

func stat(t *testing.T, path string) fs.FileInfo {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info
}

// grow adds a segment, on disk.
func grow(t *testing.T, x *segments.Index, i int) {
	t.Helper()
	store(t, x, segment(i))
}

func segment(i int) (b text.Batch) {
	for j := range 20 {
		n := 20*i + j
		b.Put = append(b.Put, new(text.Analyzer).Post(makePost(n, fmt.Sprintf("grape vine%d wine%d #harvest%d", n, n*n, n%17))))
	}
	return b
}

// use adds segments, enough for several merges, and searches, until the index reports
// damage. It continues after other errors, as the indexer does.
func use(t *testing.T, x *segments.Index, from int) (err error) {
	t.Helper()
	q, err := text.ParsePosts("grape OR vi* OR wime~", text.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 32 {
		if err = x.Apply(segment(from + i)); err == nil {
			err = x.View(func(s text.Snapshot) error {
				_, err := q.Search(t.Context(), s, text.Statistics{}, text.Selection{Limit: 10, Wanted: func(string) bool { return true }})
				return err
			})
		}
		if errors.Is(err, text.ErrDamaged) {
			return err
		}
	}
	return err
}

func damageAll(t *testing.T, pattern string, damage func(path string) error) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("%d files like %s, %v", len(paths), pattern, err)
	}
	for _, path := range paths {
		if err := damage(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // a merge removes files
			t.Fatal(err)
		}
	}
}

func cut(share float64) func(path string) error {
	return func(path string) error {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		return os.Truncate(path, int64(share*float64(info.Size())))
	}
}

// corrupt changes every byte, in place.
func corrupt(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range data {
		data[i] ^= 1 << random.IntN(8)
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteAt(data, 0)
	return err
}
