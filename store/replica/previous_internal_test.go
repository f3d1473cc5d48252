package replica

import (
	"encoding/binary"
	"testing"
	"testing/synctest"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/store/replica/internal/wire"
)

// appendPlain encodes a batch as the previous release does for gossip, pushes and hints.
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

func TestRequestsOfThePreviousReleaseAreServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stop := founder(t, memdb.New())
		defer stop()
		synctest.Wait()
		for _, protocol := range []string{"replica/write", "replica/write/2", "replica/write/3", "replica/write/4"} {
			k := store.Key{Sort: protocol}
			if err := s.call(t.Context(), s.cfg.Self, protocol, writeRequest{Write: putOf(k)}, new(writeReply)); err != nil {
				t.Errorf("%s: %v", protocol, err)
			}
			if _, err := s.Get(t.Context(), k); err != nil {
				t.Errorf("the row written with %s: %v", protocol, err)
			}
		}
		if _, err := s.links.Call(t.Context(), s.cfg.Self, "replica/ack", []byte{ackCopy}); err != nil {
			t.Errorf("an acknowledgement: %v", err)
		}
	})
}

func TestPlainBatchesOfThePreviousReleaseAreApplied(t *testing.T) {
	for _, protocol := range []string{"replica/push", "replica/letter/2"} {
		synctest.Test(t, func(t *testing.T) {
			s, stop := founder(t, memdb.New())
			defer stop()
			synctest.Wait()
			b := batch{coordinator: "node-b", deltas: []delta{someDelta()}}
			_, err := s.links.Call(t.Context(), s.cfg.Self, protocol, b.appendPlain(nil))
			if synctest.Wait(); err != nil || !s.Applied(store.Seen{Dot: b.deltas[0].dot}) {
				t.Errorf("%s: the batch was not applied: %v", protocol, err)
			}
		})
	}
}
