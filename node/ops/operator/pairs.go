package operator

import (
	"context"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/restore/refill"
	"grapevine/store"
)

// protoPairs asks an owner for the rows of a partition whose refill.Counterpart is in a lost one. The
// request is a pairsRequest, and the reply a pairsPage.
const protoPairs = "node/pairs"

// A page ends after this many rows are found or read.
const maxPairsFound, maxPairsRead = 256, 100_000

type pairsCursor struct {
	Partition int
	After     wireKey // zero for the start
}

type pairsRequest struct {
	pairsCursor
	Lost []int
}

type pairsPage struct {
	Rows []pairRow
	Next pairsCursor
}

// wireKey is a store.Key whose Sort need not be text.
type wireKey struct {
	Slot   store.Slot
	Family store.Family
	Sort   []byte
}

func wireKeyOf(k store.Key) wireKey { return wireKey{k.Slot, k.Family, []byte(k.Sort)} }

func (k wireKey) key() store.Key {
	return store.Key{Slot: k.Slot, Family: k.Family, Sort: string(k.Sort)}
}

// pairRow is a row with only its first birth. A source has no value, since that may be large.
type pairRow struct {
	Key   wireKey
	Time  hlc.Timestamp
	Value []byte
}

func pairRowOf(e store.Entry) pairRow {
	first, _ := e.Row.First()
	row := pairRow{Key: wireKeyOf(e.Key), Time: first.Time}
	if e.Key.Family == schema.FamilyName || schema.KindOf(e.Key.Family).IsReverse() {
		row.Value = slices.Clone(first.Value)
	}
	return row
}

func (r pairRow) entry() store.Entry {
	return store.Entry{Key: r.Key.key(), Row: crdt.Row{Births: []crdt.Birth{{Time: r.Time, Value: r.Value}}}}
}

// answerPairs is the handler of protoPairs.
func (s *Service) answerPairs(ctx context.Context, _ p2p.NodeID, encoded []byte) ([]byte, error) {
	var request pairsRequest
	if err := cbor.Unmarshal(encoded, &request); err != nil {
		return nil, &p2p.RemoteError{Code: "malformed", Message: "the request cannot be read"}
	}
	r, p := s.cfg.Store.Ring(), store.Partition(request.Partition)
	if _, _, serves := s.cfg.Store.Copy(p); !serves {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: "the node does not serve this partition"}
	}
	page, read := pairsPage{Next: pairsCursor{Partition: request.Partition + 1}}, 0
	visit := func(e store.Entry) bool {
		if other, ok := refill.Counterpart(e); ok && slices.Contains(request.Lost, int(r.PartitionOf(other.Slot))) {
			page.Rows = append(page.Rows, pairRowOf(e))
		}
		if read++; len(page.Rows) < maxPairsFound && read < maxPairsRead {
			return true
		}
		page.Next = pairsCursor{request.Partition, wireKeyOf(e.Key)}
		return false
	}
	err := s.cfg.Store.View(ctx, func(v store.View) error {
		return v.Rows(p, request.After.key(), refill.HasCounterpart, visit)
	})
	if err != nil {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: err.Error()}
	}
	return cbor.Marshal(page)
}
