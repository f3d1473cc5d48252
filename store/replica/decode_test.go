package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

func eighth(s store.Slot) store.Partition { return store.Partition(s >> 13) }

// someDelta returns a delta that ends one birth and creates another.
func someDelta() delta {
	old := crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 1, nil)
	dot := causal.Dot{Replica: 2, Seq: 5}
	return delta{dot: dot, time: 9, rows: []store.Entry{
		{Key: store.Key{Slot: 3, Family: 4, Sort: "sort"}, Row: old.Put(dot, 9, []byte("value"))},
	}}
}

func FuzzDecodeBatch(f *testing.F) {
	b := batch{coordinator: "node-a", number: 7, ring: 8, deltas: []delta{someDelta(), someDelta()}}
	f.Add(b.appendPlain(nil))
	f.Add(b.append(nil))
	f.Fuzz(func(t *testing.T, message []byte) {
		b, err := decodeBatch(message, eighth)
		if err != nil {
			return
		}
		for _, encoded := range [][]byte{b.appendPlain(nil), b.append(nil)} {
			again, err := decodeBatch(encoded, eighth)
			if err != nil || !reflect.DeepEqual(again.deltas, b.deltas) || again.coordinator != b.coordinator || again.number != b.number || again.ring != b.ring {
				t.Errorf("%+v came back from version %d as %+v, %v", b, encoded[0], again, err)
			}
		}
	})
}

// entries returns a batch with n new rows whose keys share a prefix.
func entries(n int, start string, value []byte) *batch {
	d := delta{dot: causal.Dot{Replica: 2, Seq: 5}, time: 9}
	for i := range n {
		d.rows = append(d.rows, store.Entry{Key: store.Key{Sort: start + strconv.Itoa(i)}, Row: crdt.Row{}.Put(d.dot, d.time, value)})
	}
	return &batch{coordinator: "node-a", deltas: []delta{d, someDelta(), d}}
}

func TestPackedBatchIsEquivalentAndSmaller(t *testing.T) {
	t.Parallel()
	b := entries(100, strings.Repeat("h", 35), nil)
	plain, envelope := b.appendPlain(nil), b.append(nil)
	if 4*len(envelope) > len(plain) {
		t.Errorf("%d bytes of %d", len(envelope), len(plain))
	}
	got, err := decodeBatch(envelope, eighth)
	if err != nil || !bytes.Equal(got.appendPlain(nil), plain) {
		t.Fatalf("it came back as %+v, %v", got, err)
	}
	if got.bytes < int64(len(plain))*9/10 {
		t.Errorf("it counts as %d bytes, but stands for %d", got.bytes, len(plain))
	}
}

func TestPackedBatchCannotExpandBeyondMessageLimit(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 1000)
	for what, b := range map[string]*batch{"keys": entries(600, long, nil), "rows": entries(600, "", []byte(long))} {
		if _, err := decodeBatch(b.append(nil), eighth); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("repeated %s: %v", what, err)
		}
	}
}

func FuzzDecodeBundle(f *testing.F) {
	b := batch{coordinator: "node-a", number: 7, ring: 8, deltas: []delta{someDelta()}}
	bundle, _ := encodeBundle([]envelope{{b.append(nil), &delivery{}}, {message: []byte{ackMark, ackCopy}}})
	f.Add(bundle)
	f.Fuzz(func(t *testing.T, message []byte) {
		parts, _, err := decodeBundle(message)
		if err != nil || len(message) > bundleBytes/8 {
			return
		}
		var queue []envelope
		for _, part := range parts {
			queue = append(queue, envelope{message: part})
		}
		bundle, _ := encodeBundle(queue)
		if again, _, err := decodeBundle(bundle); err != nil || !reflect.DeepEqual(again, parts) {
			t.Errorf("%v came back as %v, %v", parts, again, err)
		}
	})
}

func FuzzConsumeTouched(f *testing.F) {
	d := someDelta()
	f.Add(appendTouched(nil, wire.Packed(), d.touched(nil)))
	f.Fuzz(func(t *testing.T, logged []byte) {
		rows, err := consumeTouched(logged, wire.Packed())
		if err != nil {
			return
		}
		again, err := consumeTouched(appendTouched(nil, wire.Packed(), rows), wire.Packed())
		if err != nil || !reflect.DeepEqual(again, rows) {
			t.Errorf("%+v came back as %+v, %v", rows, again, err)
		}
	})
}

func FuzzConsumeChanges(f *testing.F) {
	f.Add(appendChanges(nil, []store.Change{
		{Seq: 3, Partition: 1, Dot: causal.Dot{Replica: 1, Seq: 2}, Keys: []store.Key{{Slot: 1, Sort: "a"}}},
		{Seq: 4, Partition: 2, Dot: causal.Dot{Replica: 1, Seq: 3}},
	}))
	f.Fuzz(func(t *testing.T, entry []byte) {
		changes, err := consumeChanges(entry)
		if err != nil || len(changes) == 0 {
			return
		}
		again, err := consumeChanges(appendChanges(nil, changes))
		if err != nil || !reflect.DeepEqual(again, changes) {
			t.Errorf("%+v came back as %+v, %v", changes, again, err)
		}
	})
}

func FuzzConsumeKey(f *testing.F) {
	f.Add(wire.AppendKey(nil, store.Key{Slot: 1, Family: 2, Sort: "sort"}))
	f.Fuzz(func(t *testing.T, b []byte) {
		k, rest, err := wire.ConsumeKey(b)
		if err != nil {
			return
		}
		if stored, err := parseDataKey(dataKey(k)); err != nil || stored != k {
			t.Errorf("%v is stored as %v, %v", k, stored, err)
		}
		if again, more, err := wire.ConsumeKey(append(wire.AppendKey(nil, k), rest...)); err != nil || again != k || !bytes.Equal(more, rest) {
			t.Errorf("%v came back as %v, %v", k, again, err)
		}
	})
}

// FuzzReadPage checks that an accepted page has only rows of its partition and only dots
// of its context.
func FuzzReadPage(f *testing.F) {
	d := someDelta()
	theirs := causal.NewVector()
	theirs.Add(d.dot)
	page, err := cbor.Marshal(fetchReply{
		Context: theirs.Append(nil),
		Rows:    [][]byte{d.rows[0].Row.Append(wire.AppendKey(nil, d.rows[0].Key))},
		Dots:    [][]byte{appendTouched(causal.AppendDot(nil, d.dot), new(wire.KeyList), d.touched(nil))},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(page)
	f.Fuzz(func(t *testing.T, message []byte) {
		var reply fetchReply
		if decoding.Unmarshal(message, &reply) != nil {
			return
		}
		pg, err := readPage(0, reply, eighth)
		if err != nil {
			return
		}
		for _, e := range pg.rows {
			if eighth(e.Key.Slot) != 0 {
				t.Errorf("%v lies in another partition", e.Key)
			}
		}
		for _, d := range pg.dots {
			if !pg.theirs.Contains(d.dot) || d.dot.IsZero() {
				t.Errorf("dot %v is not of the page's context", d.dot)
			}
		}
	})
}

// appendPlain encodes a batch with keys that are not packed.
func (b *batch) appendPlain(out []byte) []byte {
	out = append(append(out, plainBatch, byte(len(b.coordinator))), b.coordinator...)
	out = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(out, b.number), b.ring)
	out = binary.AppendUvarint(out, uint64(len(b.deltas)))
	for _, d := range b.deltas {
		out = binary.BigEndian.AppendUint64(causal.AppendDot(out, d.dot), uint64(d.time))
		out = binary.AppendUvarint(out, uint64(len(d.rows)))
		for _, e := range d.rows {
			out = e.Row.Append(wire.AppendKey(out, e.Key))
		}
	}
	return out
}
