package segments_test

import (
	"slices"
	"testing"

	"grapevine/testnet/cranfield"
)

func TestRankingIsTheSameWhenTheDocumentsAreSpreadOverNodes(t *testing.T) {
	t.Parallel()
	c := cranfield.Load(t)
	one, five := c.Ours(t, 1), c.Ours(t, 5)
	for i := 0; i < len(c.Queries); i += 4 {
		q := c.Queries[i]
		if a, b := one(q), five(q); !slices.Equal(a, b) {
			t.Errorf("%.40q: one node gives %v, five give %v", q, a, b)
		}
	}
}
