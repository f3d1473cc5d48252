package media_test

import (
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestACopyThatAnEarlierReleaseHasHiddenStaysHiddenWhenThePurgeIsRepeated(t *testing.T) {
	w := newWorld(t)
	copied := w.upload(w.ann, photo(t, 40, 30))
	row, err := w.rows.Get(t.Context(), schema.File(copied.ID))
	w.must(err)
	hash := strings.Fields(schema.TextOf(row, schema.FieldHashes))[0]
	_, err = w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
		{Key: schema.Purged(hash), Op: store.Put}, {Key: schema.LastPurge(), Op: store.Put},
	}})
	w.must(err)
	w.Purged(t.Context()) // reads them

	w.must(w.Purge(t.Context(), schema.FileHashes{Blocks: []string{hash}}, ""))
	w.Purged(t.Context())
	if _, err := w.Open(t.Context(), copied.ID, false); social.KindOf(err) != social.NotFound {
		t.Errorf("opening the copy: %v", err)
	}
}
