package replica

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/store"
)

func TestKeysComeBackFromALogWhetherTheyWerePackedOrNot(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var keys []store.Key
		part := rapid.SampledFrom([]string{"", "a", "b", "abcdefgh", strings.Repeat("a", store.MaxSort/3)})
		for _, parts := range rapid.SliceOf(rapid.SliceOfN(part, 0, 3)).Draw(t, "sorts") {
			keys = append(keys, store.Key{Slot: store.Slot(len(keys)), Family: store.Family(len(parts)), Sort: strings.Join(parts, "")})
		}
		for _, written := range []*keyList{packed(), new(keyList)} {
			got, rest, err := packed().consumeAll(append(written.appendAll(nil, keys), "rest"...))
			if err != nil || !slices.Equal(got, keys) || string(rest) != "rest" {
				t.Fatalf("packed %v: %v and %q, %v", written.packs, got, rest, err)
			}
		}
	})
}

func TestLogsOfEarlierDataFormatsAreRead(t *testing.T) {
	t.Parallel()
	const key = "\x00\x07\x02\x08ann/post"
	want := store.Key{Slot: 7, Family: 2, Sort: "ann/post"}
	if keys, _, err := packed().consumeAll([]byte("\x02" + key + key)); err != nil || !slices.Equal(keys, []store.Key{want, want}) {
		t.Errorf("the keys of a change: %v, %v", keys, err)
	}
	if rows, err := consumeTouched([]byte("\x02"+key+"\x00"+key+"\x00"), packed()); err != nil || len(rows) != 2 || rows[1].key != want {
		t.Errorf("the rows of a dot: %v, %v", rows, err)
	}
}

func TestWhatKeysShareIsLoggedOnceButNotTakenFromAPageOfDots(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100)
	for _, sorts := range [][2]string{{long + "1", long + "2"}, {"1" + long, "2" + long}} {
		rows := []touched{{key: store.Key{Sort: sorts[0]}}, {key: store.Key{Sort: sorts[1]}}}
		logged := appendTouched(nil, packed(), rows)
		if len(logged) > len(long)+20 {
			t.Errorf("%d bytes for %q", len(logged), sorts)
		}
		if _, err := consumeTouched(logged, new(keyList)); err == nil {
			t.Error("a page may have packed keys, and so stand for 200 times its size")
		}
	}
}
