package search

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/discovery/search/text"
	"grapevine/services/social"
	"grapevine/store"
)

// The steps of a search.
const (
	stepCount = 1 // statistics for the ranking
	stepFind  = 2 // hits or tags
)

// maxHits is the maximum number of hits or tags in one answer.
const maxHits = 500

// request asks a node to search some partitions.
type request struct {
	Step       int               `cbor:"1,keyasint"`
	Params     params            `cbor:"2,keyasint"`
	Partitions []store.Partition `cbor:"3,keyasint"`
	Stats      text.Statistics   `cbor:"4,keyasint"`
	After      *text.Hit         `cbor:"5,keyasint,omitempty"`
	Limit      int               `cbor:"6,keyasint"`
	audience
	Before *text.Hit `cbor:"9,keyasint,omitempty"` // later hits are not needed
}

// answer is a node's result. Unanswered lists the partitions that it does not serve or
// has not indexed yet.
type answer struct {
	Unanswered []store.Partition `cbor:"1,keyasint,omitempty"`
	Stats      text.Statistics   `cbor:"2,keyasint"`
	Hits       []text.Hit        `cbor:"3,keyasint,omitempty"`
	Tags       []text.Tag        `cbor:"4,keyasint,omitempty"`
}

// Answer handles another node's encoded request for a part of a search.
func (x *Indexer) Answer(ctx context.Context, encoded []byte) ([]byte, error) {
	var r request
	if err := bounded.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("search: malformed request: %w", err)
	}
	a, err := x.answer(ctx, r)
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(a)
}

// answer searches this node's index.
func (x *Indexer) answer(ctx context.Context, r request) (answer, error) {
	if r.Limit < 0 || r.Limit > maxHits {
		return answer{}, fmt.Errorf("search: malformed request: limit %d", r.Limit)
	}
	select { // searches are CPU-bound: more at once would only slow each other down
	case x.searchSlots <- struct{}{}:
		defer func() { <-x.searchSlots }()
	case <-ctx.Done():
		return answer{}, ctx.Err()
	}
	wanted := make(map[store.Partition]bool, len(r.Partitions))
	var a answer
	for _, p := range r.Partitions {
		if x.answers(p) {
			wanted[p] = true
		} else {
			a.Unanswered = append(a.Unanswered, p)
		}
	}
	if len(wanted) == 0 {
		return a, nil
	}
	err := x.cfg.Engine.View(func(snap text.Snapshot) error { return x.look(ctx, snap, r, wanted, &a) })
	if errors.Is(err, text.ErrDamaged) {
		x.markDamaged()
	}
	return a, err
}

func (x *Indexer) look(ctx context.Context, snap text.Snapshot, r request, wanted map[store.Partition]bool, a *answer) error {
	if r.Params.Type == social.SearchTags {
		return x.findTags(snap, r, wanted, a)
	}
	q, err := r.Params.parse()
	if err != nil || q == nil {
		return err
	}
	if r.Step == stepCount {
		a.Stats = q.Statistics(snap)
		return nil
	}
	within := func(id string) bool {
		slot, ok := social.SlotOf(id)
		return ok && wanted[x.cfg.PartitionOf(store.Slot(slot))]
	}
	cut := text.Selection{
		Limit: r.Limit, After: r.After, Before: r.Before, Newest: r.Params.Newest,
		From: firstID(r.Params.Since), Until: firstID(r.Params.Until), Wanted: within, LocalOnly: r.IsMember,
		Without: idStrings(r.Without), Following: slices.DeleteFunc(idStrings(r.Following), func(id string) bool { return !within(id) }),
	}
	a.Hits, err = q.Search(ctx, snap, r.Stats, cut)
	return err
}

// findTags returns the tags with the most posts. A tag may be missing here although other nodes
// count many posts for it, but with maxHits tags from each node the first pages are still correct.
func (x *Indexer) findTags(snap text.Snapshot, r request, wanted map[store.Partition]bool, a *answer) error {
	prefix, err := text.ParseTag(r.Params.Query)
	if err != nil || prefix == "" {
		return err
	}
	tags := text.Tags(snap, prefix, func(p uint16) bool { return wanted[store.Partition(p)] })
	slices.SortFunc(tags, compareTags)
	a.Tags = tags[:min(len(tags), maxHits)]
	return nil
}

// verify checks that an answer is valid for the request.
func (a *answer) verify(r request) error {
	if len(a.Hits) > r.Limit || len(a.Tags) > maxHits || len(a.Stats.Found) > len(r.Stats.Found) && r.Step == stepFind {
		return errors.New("the response exceeds the requested limits")
	}
	for _, h := range a.Hits {
		if _, ok := social.SlotOf(h.ID); !ok || math.IsNaN(h.Score) || math.IsInf(h.Score, 0) {
			return fmt.Errorf("the answer has a malformed hit %.40q", h.ID)
		}
	}
	for _, t := range a.Tags {
		if t.Name == "" || t.Posts < 0 {
			return fmt.Errorf("the answer has a malformed tag %.40q", t.Name)
		}
	}
	return nil
}
