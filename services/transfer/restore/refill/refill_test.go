package refill_test

import (
	"slices"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/refill"
	"grapevine/store"
)

func TestAURIThatNeedsNoIndexIsRestoredWithoutOne(t *testing.T) {
	const actor = "https://far.example/users/zoe"
	zoe := social.RemoteID(actor)
	for uri, hasIndex := range map[string]bool{actor + "/statuses/1": false, "https://far.example/notes/1": true} {
		alias := schema.PostAlias(social.Post{ID: "post", Author: zoe, Origin: &social.Origin{URI: uri}})
		backup := servicetest.New(nil)
		if _, err := backup.Write(t.Context(), store.Write{Mutations: []store.Mutation{alias}}); err != nil {
			t.Fatal(err)
		}
		row, err := backup.Get(t.Context(), alias.Key)
		if err != nil {
			t.Fatal(err)
		}
		saved := store.Entry{Key: alias.Key, Row: row}
		loss := refill.Loss{
			Rows:   servicetest.New(nil),
			IsLost: func(s store.Slot) bool { return s == alias.Key.Slot },
			Hold:   func(rows []store.Entry, _ time.Time) []store.Entry { return rows },
		}
		rows, err := loss.Select(t.Context(), []store.Entry{saved})
		isRestored := slices.ContainsFunc(rows, func(e store.Entry) bool { return e.Key == alias.Key })
		if err != nil || isRestored == hasIndex { // the other has expired since the backup, with its index row
			t.Errorf("%s is restored: %t, %v", uri, isRestored, err)
		}
		if _, isPaired := refill.Counterpart(saved); isPaired != hasIndex {
			t.Errorf("%s gets an index row: %t", uri, isPaired)
		}
	}
}
