package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/dgraph-io/ristretto/v2/z"

	"grapevine/store"
)

// tableOptions returns those of the engine.
func tableOptions(t testing.TB) table.Options {
	t.Helper()
	o := badgerOptions(Config{})
	pool := z.NewAllocatorPool(1)
	t.Cleanup(pool.Release)
	return table.Options{
		TableSize: uint64(o.BaseTableSize), BlockSize: o.BlockSize, BloomFalsePositive: o.BloomFalsePositive,
		Compression: o.Compression, AllocPool: pool,
	}
}

// layerOf returns a buffer with n operations.
func layerOf(version uint64, n int, op func(i int) store.BatchOp) layer {
	var data []byte
	for i := range n {
		data = appendOp(data, op(i))
	}
	return newBuffer(version, data).add(0, len(data))
}

// badgersTable is writeTable by Badger's builder.
func badgersTable(opts table.Options, l layer) []byte {
	b := table.NewTableBuilder(opts)
	defer b.Close()
	c := cursor{layer: l, step: 1}
	for c.seek(nil); c.valid(); c.next() {
		value := y.ValueStruct{Value: l.value(c.now())}
		if c.now().deletes() {
			value.Meta = 1
		}
		b.Add(y.KeyWithTs(stored(l.key(c.now())), l.version), value, 0)
	}
	b.Add(y.KeyWithTs([]byte(wholeKey), l.version), y.ValueStruct{}, 0)
	return b.Finish()
}

func TestATableHasTheBytesThatBadgerWouldWrite(t *testing.T) {
	t.Parallel()
	opts := tableOptions(t)
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := func(most int) []byte {
			b := make([]byte, r.IntN(most))
			for i := range b {
				b[i] = byte(r.IntN(1+r.IntN(3)) * 255 / 2) // few bytes, so that keys begin alike
			}
			return b
		}
		l := layerOf(1+r.Uint64N(1000), int(seed*seed), func(i int) store.BatchOp {
			if i%100 == 99 {
				return store.BatchOp{Key: text(2000), Value: text(3 * opts.BlockSize)}
			}
			return store.BatchOp{Key: append(make([]byte, r.IntN(20)), text(20)...), Value: text(100), Delete: r.IntN(5) == 0}
		})
		var ours bytes.Buffer
		if err := writeTable(&ours, opts, l.fill); err != nil {
			t.Fatal(err)
		}
		if theirs := badgersTable(opts, l); !bytes.Equal(ours.Bytes(), theirs) {
			t.Fatalf("seed %d: our %d bytes are not Badger's %d", seed, ours.Len(), len(theirs))
		}
	}
}

func TestATableThatCannotBeWrittenIsAnError(t *testing.T) {
	t.Parallel()
	r, w := io.Pipe()
	r.CloseWithError(store.ErrNoSpace)
	if err := writeTable(w, tableOptions(t), homes(1, 20_000).fill); !errors.Is(err, store.ErrNoSpace) {
		t.Fatalf("got %v, want the error of the disk", err)
	}
}

// homes returns a buffer with the next n entries of a hundred home timelines.
func homes(version uint64, n int) layer {
	return layerOf(version, n, func(i int) store.BatchOp {
		i += int(version-1) * n
		return store.BatchOp{Key: fmt.Appendf(nil, "d%03d%026d/%026d", i%100, i%100*7919, i/100*104729), Value: fmt.Appendf(nil, "%022d", i/25)}
	})
}

func BenchmarkTable(b *testing.B) {
	opts, l := tableOptions(b), homes(1, 130_000)
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if err := writeTable(io.Discard, opts, l.fill); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("Badger's", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			badgersTable(opts, l)
		}
	})
}
