package main

import (
	"testing"

	"github.com/blevesearch/bleve/v2"

	"grapevine/testnet/cranfield"
)

// bleveDefaults searches with bleve's defaults.
func bleveDefaults(t *testing.T, c cranfield.Collection) func(string) []string {
	t.Helper()
	index, err := bleve.NewMemOnly(bleve.NewIndexMapping())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = index.Close() })
	batch := index.NewBatch()
	for id, d := range c.Docs {
		if err := batch.Index(id, map[string]string{"text": d}); err != nil {
			t.Fatal(err)
		}
	}
	if err := index.Batch(batch); err != nil {
		t.Fatal(err)
	}
	return func(q string) (ids []string) {
		result, err := index.Search(bleve.NewSearchRequest(bleve.NewMatchQuery(q)))
		if err != nil {
			t.Fatal(err)
		}
		for _, hit := range result.Hits {
			ids = append(ids, hit.ID)
		}
		return ids
	}
}

func TestRankingIsAtLeastAsGoodAsBleveDefaults(t *testing.T) {
	t.Parallel()
	c := cranfield.Load(t)
	library, ours := c.NDCG(bleveDefaults(t, c)), c.NDCG(c.Ours(t, 1))
	t.Logf("nDCG@10 of %d documents and %d questions: %.4f out of the box, %.4f ours",
		len(c.Docs), len(c.Queries), library, ours)
	if ours < library {
		t.Errorf("nDCG@10 is %.4f, the library's %.4f", ours, library)
	}
}
