package badgerdb_test

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"grapevine/store"
)

// There are enough keys for some to collide in the recent cache, and some values are too large for
// it.
func TestViewsReadOwnVersionDespiteConcurrentAccess(t *testing.T) {
	t.Parallel()
	const keys = 600
	db, random := open(t, t.TempDir()), rand.New(rand.NewPCG(1, 2))
	defer db.Close()
	now := map[string]string{}
	write := func() error {
		var b store.Batch
		for range keys / 4 {
			if key := strconv.Itoa(random.IntN(keys)); random.IntN(4) == 0 {
				delete(now, key)
				b.Delete([]byte(key))
			} else {
				now[key] = strings.Repeat("v", random.IntN(600))
				b.Put([]byte(key), []byte(now[key]))
			}
		}
		return db.Commit(t.Context(), &b)
	}
	var view func(inner int) error
	view = func(inner int) error {
		then := maps.Clone(now)
		return db.View(func(s store.Snapshot) error {
			for range 3 {
				for i := range keys {
					got, ok, err := s.Get([]byte(strconv.Itoa(i)))
					if want, exists := then[strconv.Itoa(i)]; err != nil || ok != exists || string(got) != want {
						t.Fatalf("key %d: %d bytes, %v, %v; want %d, %v", i, len(got), ok, err, len(want), exists)
					}
					clear(got) // it is a copy
				}
				err := write()
				if err == nil && inner > 0 {
					err = view(inner - 1)
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := view(2); err != nil {
		t.Fatal(err)
	}
}
