package replica

import (
	"encoding/binary"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// The engine's key space. Each kind of key begins with its own byte.
const (
	spaceData    = 'd' // slot, family, sort      -> row
	spaceDerived = 'x' // slot, family, sort      -> row of a secondary index
	spaceIndex   = 'i' // family, sort            -> slot, for indexed families
	spacePublic  = 'j' // family, sort            -> slot, for their public rows
	spaceDots    = 'l' // partition, replica, seq -> rows touched and births ended by the dot
	spaceChanges = 'c' // last seq of a commit    -> changes of the commit
	spaceRecords = 'p' // partition               -> its record
	spaceMeta    = 'm' // name                    -> this node's own state
)

// The names in spaceMeta.
const (
	metaReplica = "replica" // this incarnation, 8 bytes
	metaStop    = "stop"    // the last orderlyStop
	metaClock   = "clock"   // highest timestamp issued, 8 bytes
	metaView    = "ring"    // the ring view
	metaIndexed = "indexed" // the families that are completely indexed, one byte each, and publicIndexed
	metaDerived = "derived" // the indexProgress
	metaCursor  = "cursor/" // + consumer: 8 bytes

	metaHistory = "owners/" // + partition: its history
	metaSplit   = "split"   // see splitForPeers; 8 bytes
)

// publicIndexed is a marker in metaIndexed, meaning that spacePublic is complete. No family has
// this number. A build that does not maintain spacePublic removes the marker when it starts.
const publicIndexed = 255

func dataKey(k store.Key) []byte {
	b := make([]byte, 0, 4+len(k.Sort))
	return append(dataPrefix(b, k.Slot, k.Family), k.Sort...)
}

func dataPrefix(b []byte, slot store.Slot, family store.Family) []byte {
	space := byte(spaceData)
	if family.IsIndex() {
		space = spaceDerived
	}
	b = binary.BigEndian.AppendUint16(append(b, space), uint16(slot))
	return append(b, byte(family))
}

// parseDataKey is the inverse of dataKey.
func parseDataKey(b []byte) (store.Key, error) {
	if len(b) < 4 || b[0] != spaceData && b[0] != spaceDerived {
		return store.Key{}, wire.ErrMalformed
	}
	return store.Key{
		Slot:   store.Slot(binary.BigEndian.Uint16(b[1:])),
		Family: store.Family(b[3]),
		Sort:   string(b[4:]),
	}, nil
}

func indexKey(family store.Family, sort string) []byte {
	return appendIndexKey(make([]byte, 0, 2+len(sort)), spaceIndex, family, sort)
}

func publicKey(family store.Family, sort string) []byte {
	return appendIndexKey(make([]byte, 0, 2+len(sort)), spacePublic, family, sort)
}

func appendIndexKey(b []byte, space byte, family store.Family, sort string) []byte {
	return append(append(b, space, byte(family)), sort...)
}

func dotKey(p store.Partition, d causal.Dot) []byte { return appendDotKey(make([]byte, 0, 19), p, d) }

func appendDotKey(b []byte, p store.Partition, d causal.Dot) []byte {
	b = binary.BigEndian.AppendUint16(append(b, spaceDots), uint16(p))
	b = binary.BigEndian.AppendUint64(b, uint64(d.Replica))
	return binary.BigEndian.AppendUint64(b, d.Seq)
}

func parseDotKey(b []byte) (store.Partition, causal.Dot, error) {
	if len(b) != 19 || b[0] != spaceDots {
		return 0, causal.Dot{}, wire.ErrMalformed
	}
	return store.Partition(binary.BigEndian.Uint16(b[1:])), causal.Dot{
		Replica: causal.Replica(binary.BigEndian.Uint64(b[3:])),
		Seq:     binary.BigEndian.Uint64(b[11:]),
	}, nil
}

func changeKey(last uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{spaceChanges}, last)
}

func metaKey(name string) []byte { return append([]byte{spaceMeta}, name...) }
