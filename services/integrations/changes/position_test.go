package changes

import (
	"reflect"
	"strings"
	"testing"

	"grapevine/crdt/causal"
	"grapevine/store"
)

func vector(ranges map[causal.Replica][]causal.Range) *causal.Vector {
	v := causal.NewVector()
	for replica, rs := range ranges {
		for _, r := range rs {
			v.AddRange(replica, r)
		}
	}
	return v
}

// sample has a mark of each kind.
var sample = position{
	{},
	{delivered: causal.NewVector()},
	{delivered: vector(map[causal.Replica][]causal.Range{7: {{First: 1, Last: 300}}, 9: {{First: 1, Last: 2}}})},
	{delivered: vector(map[causal.Replica][]causal.Range{7: {{First: 1, Last: 5}, {First: 8, Last: 8}}, 9: {{First: 3, Last: 1 << 40}}})},
	{delivered: vector(map[causal.Replica][]causal.Range{1 << 63: {{First: 1, Last: 1}}}), shown: vector(map[causal.Replica][]causal.Range{7: {{First: 1, Last: 6}}})},
	{delivered: causal.NewVector(), after: store.Key{Slot: 65535, Family: 6, Sort: "x/y"}},
	{delivered: causal.NewVector(), resync: true},
	{now: true},
	{none: true},
	{delivered: causal.NewVector(), past: &past{[]causal.Replica{4, 5}, 77}},
}

func TestCursorRoundTrips(t *testing.T) {
	t.Parallel()
	cluster, got, err := parseCursor(sample.text(clusterOf("c")))
	if err != nil || cluster != clusterOf("c") || !reflect.DeepEqual(got, sample) {
		t.Errorf("%v\n%+v\nwant\n%+v", err, got, sample)
	}
}

// The cursor covers 256 partitions, each with writes from three members.
func TestACursorFitsIntoAURL(t *testing.T) {
	t.Parallel()
	ps := make(position, 256)
	for i := range ps {
		v := causal.NewVector()
		for r := range causal.Replica(3) {
			v.AddRange(r<<50|1, causal.Range{First: 1, Last: uint64(100_000 + i)})
		}
		ps[i] = mark{delivered: v}
	}
	if n := len(ps.text(1)); n > 4000 {
		t.Errorf("a cursor has %d characters", n)
	}
}

// An owner that knows the old replicas can restore the full position.
func TestCursorStaysShortAfterManyDiskReplacements(t *testing.T) {
	t.Parallel()
	const members = 3
	ps := make(position, 256)
	for i := range ps {
		v := causal.NewVector()
		for r := range causal.Replica(100) {
			v.AddRange(r+1, causal.Range{First: 1, Last: uint64(10_000 + i)})
		}
		ps[i] = mark{delivered: v}
	}
	text := ps.cursor(1, func(r causal.Replica) bool { return r <= members })
	if len(text) > 8000 {
		t.Errorf("a cursor has %d characters", len(text))
	}
	_, got, err := parseCursor(text)
	if err != nil {
		t.Fatal(err)
	}
	applied := ps[7].delivered.Clone()
	applied.Add(causal.Dot{Replica: 1, Seq: 20_000})
	if !got[7].complete(applied) || !reflect.DeepEqual(got[7], ps[7]) {
		t.Error("an owner does not know what the reader has")
	}
	applied.Add(causal.Dot{Replica: 50, Seq: 20_000})
	if got[7] = got[8]; got[7].complete(applied) {
		t.Error("an owner that has other writes of a former disk takes them for those of the reader")
	}
}

func TestInvalidCursorIsRejected(t *testing.T) {
	t.Parallel()
	good := sample.text(1)
	for name, text := range map[string]string{
		"half a cursor":  good[:len(good)/2],
		"another letter": strings.Replace(good, good[20:21], "_", 1) + "A",
		"no base64":      "?!",
		"too long":       strings.Repeat("A", maxCursor+1),
	} {
		if _, _, err := parseCursor(text); err == nil {
			t.Errorf("%s is a cursor", name)
		}
	}
}

func FuzzPosition(f *testing.F) {
	f.Add(sample.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		ps, err := parsePosition(b)
		if err != nil {
			return
		}
		again, err := parsePosition(ps.append(nil))
		if err != nil || !reflect.DeepEqual(again, ps) {
			t.Errorf("%+v is read as %+v, %v", ps, again, err)
		}
	})
}
