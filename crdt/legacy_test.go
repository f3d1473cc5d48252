package crdt_test

import (
	"bytes"
	"slices"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/causal"
)

// Encodings produced by earlier builds. In the row counted, replicas 1 and 2 have added 5 and -300
// to counter 1, and replica 1 has added 2^40 to counter 2. The change increment adds 2 to counter
// 1, which makes replica 1's share 7 and results in the row countedMore.
const (
	counted     = countedHead + "\x01" + one + "\x01" + one + "\x02\x0a" + countedTail
	countedMore = countedHead + "\x01" + one + "\x01" + one + "\x04\x0e" + countedTail
	increment   = "\x80\x80\x40\x00\x00\x01" + "\x01" + one + "\x01" + one + "\x04\x0e"

	countedHead = "\x81\x80\x40" + one + "\x01" + two + "\x01v" + // the birth
		"\x01\x07" + one + "\x01" + two + "\x01" + two + "\x01f" + "\x00" + // a field, nothing removed
		"\x03"
	countedTail = "\x01" + one + "\x01" + two + "\x02\xd7\x04" +
		"\x02" + one + "\x01" + one + "\x03\x80\x80\x80\x80\x80\x40"
	one = "\x00\x00\x00\x00\x00\x00\x00\x01"
	two = "\x00\x00\x00\x00\x00\x00\x00\x02"
)

func decode(t *testing.T, encoded string) crdt.Row {
	t.Helper()
	row, rest, err := crdt.ConsumeRow([]byte(encoded))
	if err != nil || len(rest) > 0 {
		t.Fatalf("%q: rest %q, %v", encoded, rest, err)
	}
	return row
}

func TestLegacyCountersRoundTrip(t *testing.T) {
	t.Parallel()
	row := decode(t, counted)
	want := []crdt.Cell{
		{ID: 1, Birth: dot(1, 1), Replica: 1, Seq: 2, Value: 5},
		{ID: 1, Birth: dot(1, 1), Replica: 2, Seq: 2, Value: -300},
		{ID: 2, Birth: dot(1, 1), Replica: 1, Seq: 3, Value: 1 << 40},
	}
	if !slices.Equal(row.Cells, want) || !row.Exists() {
		t.Errorf("got %s", show(row))
	}
	for _, encoded := range []string{counted, countedMore, increment} {
		if got := decode(t, encoded).Append(nil); !bytes.Equal(got, []byte(encoded)) {
			t.Errorf("got  %x\nwant %x", got, encoded)
		}
	}
}

func TestLaterCellWinsInAnyMergeOrder(t *testing.T) {
	t.Parallel()
	row, more, change := decode(t, counted), decode(t, countedMore), decode(t, increment)
	for _, pair := range [][2]crdt.Row{{row, change}, {change, row}, {row, more}, {more, row}, {more, change}, {more, more}} {
		got := crdt.Merge(pair[0], causal.Nothing{}, pair[1], causal.Nothing{})
		if !bytes.Equal(got.Append(nil), []byte(countedMore)) {
			t.Errorf("%s and %s give %s", show(pair[0]), show(pair[1]), show(got))
		}
	}
}

func TestCellsEndWithTheirBirth(t *testing.T) {
	t.Parallel()
	row := decode(t, counted)
	s := newSite()
	for _, d := range []causal.Dot{dot(1, 1), dot(1, 2), dot(1, 3), dot(2, 1), dot(2, 2)} {
		s.apply(d, row)
	}
	s.apply(dot(3, 1), s.row.Remove())
	if s.apply(dot(1, 4), decode(t, increment)); !s.row.IsZero() {
		t.Errorf("a removed row left %s", show(s.row))
	}
}
