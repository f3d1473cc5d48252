package replica

import (
	"slices"
	"strings"
	"testing"

	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

func TestLogsOfEarlierDataFormatsAreRead(t *testing.T) {
	t.Parallel()
	const key = "\x00\x07\x02\x08ann/post"
	want := store.Key{Slot: 7, Family: 2, Sort: "ann/post"}
	if keys, _, err := wire.Packed().ConsumeAll([]byte("\x02" + key + key)); err != nil || !slices.Equal(keys, []store.Key{want, want}) {
		t.Errorf("the keys of a change: %v, %v", keys, err)
	}
	if rows, err := consumeTouched([]byte("\x02"+key+"\x00"+key+"\x00"), wire.Packed()); err != nil || len(rows) != 2 || rows[1].key != want {
		t.Errorf("the rows of a dot: %v, %v", rows, err)
	}
}

func TestPackedKeysAreLoggedButRejectedInPages(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100)
	for _, sorts := range [][2]string{{long + "1", long + "2"}, {"1" + long, "2" + long}} {
		rows := []touched{{key: store.Key{Sort: sorts[0]}}, {key: store.Key{Sort: sorts[1]}}}
		logged := appendTouched(nil, wire.Packed(), rows)
		if len(logged) > len(long)+20 {
			t.Errorf("%d bytes for %q", len(logged), sorts)
		}
		if _, err := consumeTouched(logged, new(wire.KeyList)); err == nil {
			t.Error("a page may have packed keys, and so stand for 200 times its size")
		}
	}
}
