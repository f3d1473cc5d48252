package segments_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/services/discovery/search/segments"
	"grapevine/services/discovery/search/text"
	"grapevine/services/social"
)

func open(t testing.TB, dir string) *segments.Index {
	t.Helper()
	x, err := segments.Open(filepath.Join(dir, "search"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = x.Close() })
	return x
}

func view(t testing.TB, e text.Engine, read func(text.Snapshot) error) {
	t.Helper()
	if err := e.View(read); err != nil {
		t.Fatal(err)
	}
}

func makePost(i int, s string) text.Post {
	return text.Post{
		ID: fmt.Sprintf("%026d", i), Author: fmt.Sprint("author", i%4), Text: s,
		Tags: social.Tags(s), Public: i%3 > 0, Partition: uint16(i % 4),
	}
}

var vocabulary = strings.Fields("grape vine wine barrel cellar oak press harvest #autumn #wine the a of in 葡萄酒 привет running runs")

// The engines on disk and in memory return the same hits with the same scores, whatever
// was written, replaced and removed.
func TestDiskAndMemoryEnginesAgree(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	disk, memory := open(t, t.TempDir()), new(text.Memory)
	for range 40 {
		var b text.Batch
		for id := range 200 {
			switch random.IntN(20) {
			case 0:
				b.Remove = append(b.Remove, fmt.Sprintf("%026d", id))
			case 1, 2:
				words := make([]string, 1+random.IntN(12))
				for i := range words {
					words[i] = vocabulary[random.IntN(len(vocabulary))]
				}
				b.Put = append(b.Put, new(text.Analyzer).Post(makePost(id, strings.Join(words, " "))))
			}
		}
		for _, e := range []text.Engine{disk, memory} {
			if err := e.Apply(b); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, query := range []string{
		"grape", "grape vine", "grape OR cellar -oak", `"grape vine"`, `"the grape" OR "of wine"`, "ha*", "wime~", "#autumn",
		"葡萄", "葡萄酒 grape", "привет", "run", "(grape OR vine) AND (oak OR press)", "the of in a grape vine wine",
	} {
		a, b := hitsOf(t, disk, query), hitsOf(t, memory, query)
		if !slices.Equal(a, b) || len(a) == 0 {
			t.Errorf("%q: %v on disk, %v in memory", query, a, b)
		}
	}
	if a, b := tagsOf(t, disk, ""), tagsOf(t, memory, ""); !slices.Equal(a, b) || len(a) != 2 {
		t.Errorf("tags %v on disk, %v in memory", a, b)
	}
}

// Hidden posts affect how files are merged, and therefore which removed posts the files still
// contain.
func TestFollowersOnlyPostsOnDiskDoNotAffectOtherViewers(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(3, 4))
	without, with := open(t, t.TempDir()), open(t, t.TempDir())
	for range 40 {
		var public, hidden text.Batch
		for id := range 300 {
			p := makePost(id, vocabulary[random.IntN(len(vocabulary))]+" "+sentence(rand.NewZipf(random, 1.1, 1, 200), random))
			switch p.Public = id%2 == 0; {
			case random.IntN(8) > 0:
			case !p.Public:
				hidden.Put = append(hidden.Put, new(text.Analyzer).Post(p))
			case random.IntN(3) == 0:
				public.Remove = append(public.Remove, p.ID)
			default:
				public.Put = append(public.Put, new(text.Analyzer).Post(p))
			}
		}
		for _, err := range []error{without.Apply(public), with.Apply(public), with.Apply(hidden)} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, query := range []string{"grape", "w1", "w*", "w1a~", "grape OR w2 OR w3", `"the and"`, "#wine", "the -w1"} {
		q, err := text.ParsePosts(query, text.Filter{})
		if err != nil {
			t.Fatal(err)
		}
		gets := func(x *segments.Index) (all string) {
			view(t, x, func(s text.Snapshot) error {
				stats := q.Statistics(s)
				hits, err := q.Search(t.Context(), s, stats, text.Selection{Limit: 50, Wanted: func(string) bool { return true }})
				all = fmt.Sprint(stats, hits)
				return err
			})
			return all
		}
		if a, b := gets(without), gets(with); a != b || !strings.Contains(a, "0000") {
			t.Errorf("%q: %.300s\nwith hidden posts %.300s", query, a, b)
		}
	}
}

func hitsOf(t *testing.T, e text.Engine, query string) (hits []text.Hit) {
	t.Helper()
	q, err := text.ParsePosts(query, text.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	view(t, e, func(s text.Snapshot) error {
		hits, err = q.Search(t.Context(), s, q.Statistics(s), text.Selection{
			Limit: 30, Wanted: func(string) bool { return true },
			Following: []string{"author0", "author1", "author2", "author3"},
		})
		return err
	})
	return hits
}

func tagsOf(t *testing.T, e text.Engine, prefix string) (tags []text.Tag) {
	t.Helper()
	view(t, e, func(s text.Snapshot) error {
		tags = text.Tags(s, prefix, func(p uint16) bool { return p < 3 })
		return nil
	})
	return tags
}

// store applies a batch and waits until it is durable.
func store(t testing.TB, x *segments.Index, b text.Batch) {
	t.Helper()
	durable := make(chan struct{})
	b.Durable = func() { close(durable) }
	if err := x.Apply(b); err != nil {
		t.Fatal(err)
	}
	select {
	case <-durable:
	case <-time.After(30 * time.Second):
		t.Fatal("a batch does not become durable")
	}
}

func TestDurableBatchesSurviveReopening(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	x := open(t, dir)
	store(t, x, text.Batch{Put: []text.Document{new(text.Analyzer).Post(makePost(1, "grape"))}, Notes: map[string][]byte{"n": []byte("v")}})
	if err := x.Close(); err != nil {
		t.Fatal(err)
	}
	x = open(t, dir)
	if hits := hitsOf(t, x, "grape"); len(hits) != 1 {
		t.Errorf("found %v", hits)
	}
	view(t, x, func(s text.Snapshot) error {
		note, err := s.Note("n")
		if !bytes.Equal(note, []byte("v")) {
			t.Errorf("noted %q", note)
		}
		return err
	})
}

func TestDamagedIndexIsRecreatedOrReportsDamage(t *testing.T) {
	t.Parallel()
	for _, damage := range []func(path string, size int64) error{
		func(path string, size int64) error { return os.Truncate(path, size/2) },
		func(path string, _ int64) error { return os.WriteFile(path, []byte("not what it was"), 0o600) },
		func(path string, _ int64) error { return os.Remove(path) },
	} {
		dir := t.TempDir()
		x := open(t, dir)
		fill(t, x, 300)
		if err := x.Close(); err != nil {
			t.Fatal(err)
		}
		harmed := 0
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			info, err := d.Info()
			if err == nil {
				harmed++
				err = damage(path, info.Size())
			}
			return err
		})
		if err != nil || harmed == 0 {
			t.Fatalf("harmed %d files, %v", harmed, err)
		}
		x = open(t, dir)
		q, _ := text.ParsePosts("grape", text.Filter{})
		err = x.View(func(s text.Snapshot) error {
			_, err := q.Search(t.Context(), s, text.Statistics{}, text.Selection{Limit: 10, Wanted: func(string) bool { return true }})
			return err
		})
		if err != nil && !errors.Is(err, text.ErrDamaged) {
			t.Errorf("a search in a damaged index: %v", err)
		}
		if err := x.Empty(); err != nil {
			t.Fatal(err)
		}
		fill(t, x, 10)
		if hits := hitsOf(t, x, "grape"); len(hits) != 10 {
			t.Errorf("made anew, it finds %d", len(hits))
		}
	}
}

func fill(t testing.TB, x *segments.Index, n int) {
	t.Helper()
	var b text.Batch
	for i := range n {
		b.Put = append(b.Put, new(text.Analyzer).Post(makePost(i, fmt.Sprint("grape ", i))))
	}
	store(t, x, b)
}

// sentence returns a text whose words are distributed as in natural language.
func sentence(zipf *rand.Zipf, random *rand.Rand) string {
	words := make([]string, 8+random.IntN(12))
	for i := range words {
		words[i] = fmt.Sprintf("w%x", zipf.Uint64())
	}
	return strings.Join(words, " ") + " the and of"
}

func BenchmarkIndex(b *testing.B) {
	b.ReportAllocs()
	random := rand.New(rand.NewPCG(1, 2))
	zipf := rand.NewZipf(random, 1.1, 1, 50_000)
	x := open(b, b.TempDir())
	const batch = 500
	var a text.Analyzer
	for b.Loop() {
		var chunk text.Batch
		a.Reset()
		for range batch {
			chunk.Put = append(chunk.Put, a.Post(makePost(random.IntN(1<<30), sentence(zipf, random))))
		}
		if err := x.Apply(chunk); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(batch*b.N)/b.Elapsed().Seconds(), "posts/s")
}

// postingsOf describes a snapshot's postings for all words with a prefix.
func postingsOf(s text.Snapshot, prefix string) (all []string) {
	s.Terms("w", prefix, func(term string, _ text.Postings) bool {
		list := s.Postings("w", term)
		for at := list.Seek(0); at != text.End; at = list.Seek(at + 1) {
			all = append(all, fmt.Sprint(term, list.Count(), s.ID(at), s.Run(at).Length, list.Positions(nil)))
		}
		return true
	})
	slices.Sort(all)
	return all
}

// The count of a word, and the length of its positions, outgrow one byte and then two.
func TestEveryOccurrenceOfAWordIsKeptHoweverManyThereAre(t *testing.T) {
	t.Parallel()
	disk, memory := open(t, t.TempDir()), new(text.Memory)
	var b text.Batch
	for i, n := range []int{1, 63, 64, 65, 2, 200, 9000, 3} {
		b.Put = append(b.Put, new(text.Analyzer).Post(makePost(3*i+1, strings.Repeat("grapes grow ", n))))
	}
	_ = memory.Apply(b) // never fails
	store(t, disk, b)
	var got, want []string
	view(t, memory, func(s text.Snapshot) error { want = postingsOf(s, "g"); return nil })
	view(t, disk, func(s text.Snapshot) error { got = postingsOf(s, "g"); return nil })
	if !slices.Equal(got, want) || len(got) != 2*len(b.Put) {
		t.Errorf("%d postings differ from the %d in memory", len(got), len(want))
	}
	if got, want := hitsOf(t, disk, "grape"), hitsOf(t, memory, "grape"); !slices.Equal(got, want) || len(got) != len(b.Put) {
		t.Errorf("by its stem: %v on disk, %v in memory", got, want)
	}
}

func TestMergesKeepSnapshotsStableAndFileCountLow(t *testing.T) {
	t.Parallel()
	dir, random := t.TempDir(), rand.New(rand.NewPCG(5, 6))
	disk, memory := open(t, dir), new(text.Memory)
	change := func(puts int) (b text.Batch) {
		for range puts {
			b.Put = append(b.Put, new(text.Analyzer).Post(makePost(random.IntN(3000), fmt.Sprint("grape g", random.IntN(500), " grape"))))
		}
		for range 30 {
			b.Remove = append(b.Remove, makePost(random.IntN(3000), "").ID)
		}
		_ = memory.Apply(b) // never fails
		return b
	}
	store(t, disk, change(2000))
	for round := range 24 {
		if err := disk.Apply(change(60)); err != nil {
			t.Fatal(err)
		}
		var want []string
		view(t, memory, func(s text.Snapshot) error { want = postingsOf(s, "g"); return nil })
		view(t, disk, func(s text.Snapshot) error {
			store(t, disk, change(100))
			hitsOf(t, disk, "grape") // counts in a later snapshot
			if got := postingsOf(s, "g"); !slices.Equal(got, want) || len(got) < 1000 {
				return fmt.Errorf("round %d: %d postings differ from the %d in memory", round, len(got), len(want))
			}
			return nil
		})
		if round%8 == 7 {
			_ = disk.Close() // never fails
			disk = open(t, dir)
		}
	}
	if files, err := os.ReadDir(filepath.Join(dir, "search")); err != nil || len(files) > 10 {
		t.Errorf("%d files, %v", len(files), err)
	}
}
