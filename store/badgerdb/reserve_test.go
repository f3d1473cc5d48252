package badgerdb

import (
	"testing"

	"github.com/dgraph-io/badger/v4"
)

func TestReserveCoversCompactionOutput(t *testing.T) {
	t.Parallel()
	table := func(level int, left, right string, size uint32) badger.TableInfo {
		return badger.TableInfo{Level: level, Left: []byte(left), Right: []byte(right), OnDiskSize: size}
	}
	all := []badger.TableInfo{
		table(0, "a", "z", 1), table(0, "c", "d", 2), // merged into level 4
		table(4, "a", "f", 10), table(4, "g", "z", 20),
		table(5, "a", "b", 100), table(5, "c", "k", 200), table(5, "l", "m", 400),
		table(6, "a", "e", 1000), table(6, "f", "k", 2000), table(6, "l", "z", 4000),
	}
	// The largest of the other compactions merges level 5 into level 6.
	if got, want := reserve(all, 4), uint64(bufferReserve+1+2+10+20+700+7000); got != want {
		t.Errorf("got %d, want %d", got, want)
	}
	var many []badger.TableInfo
	for i := range 26 {
		key := string(rune('a' + i))
		many = append(many, table(5, key, key, 1), table(6, key, key, 100))
	}
	if got, want := reserve(many, 4), uint64(bufferReserve+maxOverlap*101); got != want {
		t.Errorf("of many tables: got %d, want %d", got, want)
	}
	if got, want := reserve(append(many, table(4, "a", "z", 5000)), 3), uint64(bufferReserve+5000+26); got != want {
		t.Errorf("with a table that spans them all: got %d, want %d", got, want)
	}
	if got := reserve(nil, 6); got != bufferReserve {
		t.Errorf("an empty engine reserves %d", got)
	}
}
