package operator

import (
	"context"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/p2p"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/restore/refill"
	"grapevine/store"
)

// protoPairs asks an owner for the rows of a partition whose refill.Counterpart is in a lost one, and for
// the links of its new posts there. The request is a pairsRequest, and the reply a pairsPage.
const protoPairs = "node/pairs"

// A page ends after this many rows are found or read.
const maxPairsFound, maxPairsRead = 256, 100_000

type pairsCursor struct {
	Partition int
	After     wireKey // zero for the start
}

type pairsRequest struct {
	pairsCursor
	Lost  []int
	Taken int64 // when the backup was made, in Unix seconds
}

type pairsPage struct {
	Rows  []pairRow
	Links []pairRow // without times
	Next  pairsCursor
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
	isLost := func(k store.Key) bool { return slices.Contains(request.Lost, int(r.PartitionOf(k.Slot))) }
	var posts []store.Entry
	visit := func(e store.Entry) bool {
		if other, ok := refill.Counterpart(e); ok && isLost(other) {
			page.Rows = append(page.Rows, pairRowOf(e))
		}
		if refill.IsNewPost(e, time.Unix(request.Taken, 0)) {
			posts = append(posts, e)
		}
		if read++; len(page.Rows)+len(posts) < maxPairsFound && read < maxPairsRead {
			return true
		}
		page.Next = pairsCursor{request.Partition, wireKeyOf(e.Key)}
		return false
	}
	err := s.cfg.Store.View(ctx, func(v store.View) error {
		isWanted := func(f store.Family) bool { return refill.HasCounterpart(f) || f == schema.FamilyAuthorPost }
		return v.Rows(p, request.After.key(), isWanted, visit)
	})
	if err == nil {
		page.Links, err = s.linksOf(ctx, posts, isLost)
	}
	if err != nil {
		return nil, &p2p.RemoteError{Code: "unavailable", Message: err.Error()}
	}
	return cbor.Marshal(page)
}

// linksOf returns the links of posts that belong in lost partitions.
func (s *Service) linksOf(
	ctx context.Context, posts []store.Entry, isLost func(store.Key) bool,
) (lost []pairRow, _ error) {
	for _, e := range posts {
		links, err := rules.Links(ctx, s.cfg.Rows, e)
		if err != nil && !rules.Permanent(err) {
			return nil, err
		}
		for _, m := range links {
			if isLost(m.Key) {
				lost = append(lost, pairRow{Key: wireKeyOf(m.Key), Value: m.Value})
			}
		}
	}
	return lost, nil
}
