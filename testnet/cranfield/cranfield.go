// Package cranfield measures the ranking of search with the Cranfield collection, for tests.
package cranfield

import (
	"bufio"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"grapevine/services/discovery/search/segments"
	"grapevine/services/discovery/search/text"
	"grapevine/testnet/testenv"
)

// Collection is the Cranfield collection: documents, questions, and graded relevance
// judgements.
type Collection struct {
	Docs    map[string]string
	Queries []string
	gains   []map[string]float64 // by query
}

// Load skips the test if the collection is missing: it is not part of the
// repository.
func Load(t *testing.T) Collection {
	t.Helper()
	dir := testenv.Data(t, "search-cranfield")
	c := Collection{Docs: map[string]string{}}
	for i, d := range smart(t, filepath.Join(dir, "cran.all.1400")) {
		c.Docs[fmt.Sprintf("%026d", i+1)] = d
	}
	c.Queries = smart(t, filepath.Join(dir, "cran.qry"))
	c.gains = make([]map[string]float64, len(c.Queries))
	f, err := os.Open(filepath.Join(dir, "cranqrel"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var query, doc, grade int
		if n, _ := fmt.Sscan(lines.Text(), &query, &doc, &grade); n < 3 || grade < 1 || query > len(c.Queries) {
			continue
		}
		if c.gains[query-1] == nil {
			c.gains[query-1] = map[string]float64{}
		}
		c.gains[query-1][fmt.Sprintf("%026d", doc)] = float64(5 - grade)
	}
	return c
}

// smart reads the title and text of each record of a file in SMART format.
func smart(t *testing.T, path string) (records []string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	kept := false
	for line := range strings.Lines(strings.ReplaceAll(string(b), "\r", "")) {
		switch {
		case strings.HasPrefix(line, ".I "):
			records = append(records, "")
			kept = false
		case len(line) == 3 && line[0] == '.':
			kept = line[1] == 'W'
		case kept:
			records[len(records)-1] += line
		}
	}
	return records
}

// NDCG returns the mean normalized discounted cumulative gain of the first ten documents
// over all queries.
func (c Collection) NDCG(search func(query string) []string) float64 {
	sum, n := 0.0, 0
	for i, q := range c.Queries {
		if len(c.gains[i]) == 0 {
			continue
		}
		got, ideal := 0.0, 0.0
		for rank, id := range search(q) {
			if rank < 10 {
				got += c.gains[i][id] / math.Log2(float64(rank+2))
			}
		}
		var gains []float64
		for _, g := range c.gains[i] {
			gains = append(gains, g)
		}
		slices.Sort(gains)
		slices.Reverse(gains)
		for rank, g := range gains[:min(10, len(gains))] {
			ideal += g / math.Log2(float64(rank+2))
		}
		sum, n = sum+got/ideal, n+1
	}
	return sum / float64(n)
}

// Ours searches n nodes, each with a part of the documents.
func (c Collection) Ours(t *testing.T, n int) func(string) []string {
	t.Helper()
	nodes := make([]*segments.Index, n)
	batches := make([]text.Batch, n)
	for id, d := range c.Docs {
		i := int(id[25]+id[24]*7) % n
		post := text.Post{ID: id, Author: "a", Text: d, Public: true}
		batches[i].Put = append(batches[i].Put, new(text.Analyzer).Post(post))
	}
	for i := range nodes {
		nodes[i] = open(t)
		if err := nodes[i].Apply(batches[i]); err != nil {
			t.Fatal(err)
		}
	}
	return func(question string) (ids []string) {
		// A question is plain text: its punctuation must not act as operators.
		q, err := text.ParsePosts(strings.Map(func(r rune) rune {
			if strings.ContainsRune(`()"+-*~#`, r) {
				return ' '
			}
			return r
		}, question), text.Filter{})
		if err != nil {
			t.Fatalf("%q: %v", question, err)
		}
		var stats text.Statistics
		for _, node := range nodes {
			view(t, node, func(s text.Snapshot) error {
				stats.Add(q.Statistics(s))
				return nil
			})
		}
		var hits []text.Hit
		for _, node := range nodes {
			view(t, node, func(s text.Snapshot) error {
				best := text.Selection{Limit: 10, Wanted: func(string) bool { return true }}
				found, err := q.Search(t.Context(), s, stats, best)
				hits = append(hits, found...)
				return err
			})
		}
		slices.SortFunc(hits, text.Compare)
		for _, h := range hits[:min(10, len(hits))] {
			ids = append(ids, h.ID)
		}
		return ids
	}
}

func open(t *testing.T) *segments.Index {
	t.Helper()
	x, err := segments.Open(filepath.Join(t.TempDir(), "search"), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = x.Close() })
	return x
}

func view(t *testing.T, e text.Engine, read func(text.Snapshot) error) {
	t.Helper()
	if err := e.View(read); err != nil {
		t.Fatal(err)
	}
}
