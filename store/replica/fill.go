package replica

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/rowcache"
)

// smallCount is the count up to which the rows are returned too, so that a cache can keep it up to date.
const smallCount = 64

// fillRead is a read for a cache.
type fillRead struct {
	_     struct{} `cbor:",toarray"`
	Kind  store.ReadKind
	Span  span
	Track bool // the result is cached, so changes of its row group are wanted
	Last  bool // the last key of the group is wanted too
}

func fillReadOf(r store.Read) fillRead { return fillRead{Kind: r.Kind, Span: spanOf(r.Range)} }

// fillRequest asks a source for rows of any partitions, and for their changes from now on.
type fillRequest struct {
	ID    string            `cbor:"1,keyasint,omitempty"`
	Needs []partitionDemand `cbor:"2,keyasint,omitempty"`
	Feed  uint64            `cbor:"3,keyasint"`
	From  uint64            `cbor:"4,keyasint"` // the position up to which the caller has the feed
	Reads []fillRead        `cbor:"5,keyasint"`
}

type fillReply struct {
	Results  []fillResult `cbor:"1,keyasint"`
	Position uint64       `cbor:"2,keyasint"` // the results reflect the feed up to here
	Changes  feedPart     `cbor:"3,keyasint"` // zero if the feed has ended: then nothing is tracked
}

type fillResult struct {
	_     struct{} `cbor:",toarray"`
	Rows  []byte   // keys and rows, one after another
	Count int
	Last  string
}

// readAll answers reads from one snapshot of this node's rows.
func (s *Store) readAll(reads []fillRead) ([]rowcache.Result, error) {
	results := make([]rowcache.Result, len(reads))
	err := s.engine.View(func(snapshot store.Snapshot) (err error) {
		lasts := map[rowGroup]string{}
		for i, read := range reads {
			r := read.Span.asRange()
			last, known := lasts[groupOfRange(r)]
			if read.Last && !known {
				if last, err = lastKey(snapshot, r); err != nil {
					return err
				}
				lasts[groupOfRange(r)], known = last, true
			}
			if !known || r.Prefix <= last { // most groups are empty, and a new post's rows would come last
				if results[i], err = readOne(snapshot, read.Kind, r); err != nil {
					return err
				}
			}
			if read.Last {
				results[i].Last, results[i].HasLast = last, true
			}
		}
		return nil
	})
	return results, err
}

// lastKey returns the greatest sort key in the row group of a range, "" if it is empty.
func lastKey(snapshot store.Snapshot, r store.Range) (string, error) {
	found, err := scanRange(snapshot, store.Range{Slot: r.Slot, Family: r.Family, Reverse: true, Limit: 1})
	if len(found) == 0 {
		return "", err
	}
	return found[0].Key.Sort, err
}

func readOne(snapshot store.Snapshot, kind store.ReadKind, r store.Range) (result rowcache.Result, err error) {
	switch kind {
	case store.ReadRow:
		e := store.Entry{Key: store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}}
		if e.Row, _, err = readRow(snapshot, e.Key); e.Row.Exists() {
			result.Entries = []store.Entry{e}
		}
	case store.ReadCount:
		if result.Count, err = countRange(snapshot, r); err != nil || result.Count == 0 || result.Count > smallCount {
			return result, err
		}
		fallthrough
	default:
		result.Entries, err = scanRange(snapshot, r)
	}
	result.Count = len(result.Entries)
	return result, err
}

// fillLocal reads this node's rows, and caches them.
func (s *Store) fillLocal(reads []store.Read) ([]rowcache.Result, error) {
	asked, fills := make([]fillRead, len(reads)), make([]rowcache.Fill, len(reads))
	for i, r := range reads {
		if asked[i] = fillReadOf(r); s.cfg.Cached(r.Family) {
			fills[i] = s.cache.Begin(r, localVersion)
			asked[i].Track, asked[i].Last = true, fills[i].WantsLast
		}
	}
	position := s.commits.Load()
	results, err := s.readAll(asked)
	for i := range asked {
		if err == nil && asked[i].Track {
			fills[i].End(results[i], position)
		}
	}
	return results, err
}

// fillFrom reads rows from a source, and caches those of the partitions that it feeds.
func (s *Store) fillFrom(ctx context.Context, from *source, l lookup, reads []store.Read) ([]rowcache.Result, error) {
	if len(reads) > maxRead || slices.ContainsFunc(reads, func(r store.Read) bool { return r.Kind == store.ReadRange && r.Limit > maxRead }) {
		return nil, errTooMuch
	}
	request := fillRequest{ID: l.ID, Needs: l.Needs, Feed: from.feed.Load(), From: from.next.Load(), Reads: make([]fillRead, len(reads))}
	fills := make([]rowcache.Fill, len(reads))
	for i, r := range reads {
		request.Reads[i] = fillReadOf(r)
		if version := s.Version(r.Slot, r.Family); version != localVersion && s.cfg.Cached(r.Family) && s.feedsSlot(from, r.Slot) {
			fills[i] = s.cache.Begin(r, version)
			request.Reads[i].Track, request.Reads[i].Last = true, fills[i].WantsLast
			s.subscriber.want(from, groupOfRange(r.Range))
		}
	}
	var reply fillReply
	if err := s.attempt(ctx, from.node, protoFill, request, &reply); err != nil {
		return nil, err
	}
	results, err := reply.decode(request.Reads)
	if err != nil {
		return nil, err
	}
	tracked := reply.Changes.Feed == request.Feed && s.applyFeed(from, reply.Changes)
	for i, r := range reads {
		if tracked && request.Reads[i].Track && s.feedsSlot(from, r.Slot) {
			fills[i].End(results[i], reply.Position)
		} else {
			s.subscriber.void(groupOfRange(r.Range))
		}
	}
	return results, nil
}

func (r fillReply) decode(reads []fillRead) ([]rowcache.Result, error) {
	if len(r.Results) != len(reads) {
		return nil, errMalformed
	}
	results := make([]rowcache.Result, len(reads))
	for i, result := range r.Results {
		results[i] = rowcache.Result{Count: result.Count, Last: result.Last, HasLast: reads[i].Last}
		for rest := result.Rows; len(rest) > 0; {
			var e store.Entry
			var err error
			if e.Key, rest, err = consumeKey(rest); err == nil {
				e.Row, rest, err = crdt.ConsumeRow(rest)
			}
			if err != nil {
				return nil, err
			}
			results[i].Entries = append(results[i].Entries, e)
		}
	}
	return results, nil
}

func (s *Store) handleFill(ctx context.Context, from p2p.NodeID, request fillRequest) (reply fillReply, err error) {
	malformed := func(r fillRead) bool {
		return r.Kind > store.ReadCount || r.Span.Limit < 1 || r.Kind == store.ReadRange && r.Span.Limit > maxRead
	}
	if len(request.Reads) > maxRead || len(request.ID) > store.MaxRequestID || slices.ContainsFunc(request.Reads, malformed) {
		return reply, errMalformed
	}
	defer func(began time.Time) { s.traceServed(ctx, "read", request.ID, from, began, err) }(time.Now())
	unserved := func(r fillRead) bool { return !s.serves(s.partitionOf(r.Span.Slot)) }
	if slices.ContainsFunc(request.Reads, unserved) {
		return reply, errNotServing
	}
	if err := s.meetAll(ctx, request.Needs); err != nil {
		return reply, err
	}
	reply.Position = s.feeds.track(from, request.Feed, request.Reads) // before the read, so that no change is missed
	results, err := s.readAll(request.Reads)
	if err != nil {
		return reply, err
	}
	if slices.ContainsFunc(request.Reads, unserved) { // as in readHere
		return reply, errNotServing
	}
	size := 0
	reply.Results = make([]fillResult, len(results))
	for i, r := range results {
		var rows []byte
		for _, e := range r.Entries {
			rows = e.Row.Append(appendKey(rows, e.Key))
		}
		if size += len(rows) + len(r.Last) + 16; size > maxFound-maxFeed {
			return fillReply{}, errTooMuch
		}
		reply.Results[i] = fillResult{Rows: rows, Count: r.Count, Last: r.Last}
	}
	reply.Changes = s.feeds.since(from, request.Feed, request.From)
	return reply, nil
}
