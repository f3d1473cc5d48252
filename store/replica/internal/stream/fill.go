package stream

import (
	"context"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memo"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
)

// smallCount is the count up to which the rows are returned too, so that a cache can keep it up to date.
const smallCount = 64

// Rows gives access to the rows that this node stores.
type Rows interface {
	// View calls fn with one snapshot of the rows.
	View(fn func(Snapshot) error) error
}

// Snapshot reads like store.Rows, except that an absent row is not an error.
type Snapshot interface {
	Get(store.Key) (crdt.Row, error)
	Scan(store.Range) ([]store.Entry, error)
	Count(store.Range) (int, error)
}

// fillRead is a read for a cache.
type fillRead struct {
	_    struct{} `cbor:",toarray"`
	Kind store.ReadKind
	Span wire.Span
	Last bool // also return the last key of the group
}

func fillReadOf(r store.Read) fillRead { return fillRead{Kind: r.Kind, Span: wire.SpanOf(r.Range)} }

func (r fillRead) isMalformed() bool {
	return r.Kind > store.ReadCount || r.Span.Limit < 1 || r.Kind == store.ReadRange && r.Span.Limit > wire.MaxRead
}

// FillRequest asks a source for rows of any partitions, and for the records that the caller lacks.
type FillRequest struct {
	ID    string                 `cbor:"1,keyasint,omitempty"`
	Needs []wire.PartitionDemand `cbor:"2,keyasint,omitempty"`
	Log   uint64                 `cbor:"3,keyasint"`
	From  uint64                 `cbor:"4,keyasint"` // the caller's position in the log
	Reads []fillRead             `cbor:"5,keyasint"`
	// Related asks for the reads that are related to single rows, and to the entries that Expansions select.
	Related    bool        `cbor:"6,keyasint,omitempty"`
	Expansions []expansion `cbor:"7,keyasint,omitempty"`
}

func (r FillRequest) isMalformed() bool {
	isStray := func(e expansion) bool { return e.Read < 0 || e.Read >= len(r.Reads) || e.Rows < 1 }
	return max(len(r.Reads), len(r.Expansions)) > wire.MaxRead ||
		slices.ContainsFunc(r.Reads, fillRead.isMalformed) || slices.ContainsFunc(r.Expansions, isStray)
}

// FillReply has one result for each read.
type FillReply struct {
	Results  []fillResult `cbor:"1,keyasint"`
	Position uint64       `cbor:"2,keyasint"` // the results reflect the log up to here
	Changes  Part         `cbor:"3,keyasint"` // so that no batch can replace the results with older rows
	// Related has further reads, which the source has chosen. Their results follow those of the request.
	Related []fillRead `cbor:"4,keyasint,omitempty"`
}

type fillResult struct {
	_     struct{} `cbor:",toarray"`
	Rows  []byte   // keys and rows, one after another
	Count int
	Last  string
}

// filler answers reads from one snapshot of this node's rows.
type filler struct {
	snapshot Snapshot
	lasts    map[Group]string
}

// readAll answers reads from one snapshot of this node's rows.
func readAll(rows Rows, reads []fillRead) (results []rowcache.Result, err error) {
	err = rows.View(func(snapshot Snapshot) (err error) {
		results, err = filler{snapshot, map[Group]string{}}.readAll(reads)
		return err
	})
	return results, err
}

func (f filler) readAll(reads []fillRead) (results []rowcache.Result, err error) {
	results = make([]rowcache.Result, len(reads))
	for i := 0; i < len(reads) && err == nil; i++ {
		results[i], err = f.read(reads[i])
	}
	return results, err
}

func (f filler) read(read fillRead) (result rowcache.Result, err error) {
	r := read.Span.Range()
	group := GroupOf(store.Key{Slot: r.Slot, Family: r.Family})
	last, known := f.lasts[group]
	if read.Last && !known {
		if result, err = readEnd(f.snapshot, read.Kind, r); err != nil {
			return result, err
		}
		last, known = result.Last, true
		f.lasts[group] = last
	}
	// Most groups are empty, and a new post's rows sort after the last key.
	if result.Count == 0 && (!known || r.Prefix <= last) {
		result, err = readOne(f.snapshot, read.Kind, r)
	}
	if read.Last {
		result.Last, result.HasLast = last, true
	}
	return result, err
}

// readEnd returns the greatest sort key in the row group of a read, "" if it is empty. Most short reads are of the newest
// rows of the slot's only account, and the same seek then finds their result.
func readEnd(snapshot Snapshot, kind store.ReadKind, r store.Range) (result rowcache.Result, _ error) {
	end := store.Range{Slot: r.Slot, Family: r.Family, Reverse: true, Limit: 1}
	isNewest := kind == store.ReadRange && r.Reverse && r.After == "" && r.Limit <= smallCount
	if isNewest {
		end.Limit = r.Limit
	}
	found, err := snapshot.Scan(end)
	if len(found) == 0 {
		return result, err
	}
	if result.Last = found[0].Key.Sort; isNewest && strings.HasPrefix(result.Last, r.Prefix) || kind == store.ReadRow && result.Last == r.Prefix {
		result.Entries = slices.DeleteFunc(found, func(e store.Entry) bool { return !strings.HasPrefix(e.Key.Sort, r.Prefix) })
		result.Count = len(result.Entries)
	}
	return result, err
}

func readOne(snapshot Snapshot, kind store.ReadKind, r store.Range) (result rowcache.Result, err error) {
	switch kind {
	case store.ReadRow:
		e := store.Entry{Key: store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix}}
		if e.Row, err = snapshot.Get(e.Key); e.Row.Exists() {
			result.Entries = []store.Entry{e}
		}
	case store.ReadCount:
		if result.Count, err = snapshot.Count(r); err != nil || result.Count == 0 || result.Count > smallCount {
			return result, err
		}
		fallthrough
	default:
		result.Entries, err = snapshot.Scan(r)
	}
	result.Count = len(result.Entries)
	return result, err
}

// FillLocal reads this node's rows, and caches them.
func (s *Subscriber) FillLocal(rows Rows, reads []store.Read) ([]rowcache.Result, error) {
	asked, fills := make([]fillRead, len(reads)), make([]rowcache.Fill, len(reads))
	for i, r := range reads {
		if asked[i] = fillReadOf(r); s.cfg.Cached(r.Family) {
			fills[i] = s.cache.Begin(r, localVersion)
			asked[i].Last = fills[i].WantsLast
		}
	}
	position := s.commits.Load()
	results, err := readAll(rows, asked)
	for i, r := range reads {
		if err == nil && s.cfg.Cached(r.Family) {
			fills[i].End(results[i], position)
		}
	}
	return results, err
}

// FillFrom reads rows from a node that SourceFor has returned, and caches those of the partitions
// whose source it is.
func (s *Subscriber) FillFrom(ctx context.Context, node p2p.NodeID, needs []wire.PartitionDemand, reads []store.Read) ([]rowcache.Result, error) {
	if len(reads) > wire.MaxRead || slices.ContainsFunc(reads, func(r store.Read) bool { return r.Kind == store.ReadRange && r.Limit > wire.MaxRead }) {
		return nil, wire.ErrTooMuch
	}
	from := s.source(node)
	request := FillRequest{ID: store.RequestOf(ctx).Name(), Needs: needs, Log: from.log.Load(), From: from.next.Load(), Reads: make([]fillRead, len(reads))}
	fills, versions := make([]*rowcache.Fill, len(reads)), map[store.Slot]uint64{}
	for i, r := range reads {
		request.Reads[i] = fillReadOf(r)
		if version := s.SlotVersion(r.Slot); version != localVersion && s.cfg.Cached(r.Family) && s.isSource(from, r.Slot) {
			fills[i] = new(s.cache.Begin(r, version))
			request.Reads[i].Last, request.Related, versions[r.Slot] = fills[i].WantsLast, true, version
			if r.Expand.Rows > 0 {
				request.Expansions = append(request.Expansions, expansion{Read: i, Rows: r.Expand.Rows, Floor: r.Expand.Floor})
			}
		}
	}
	reply, err := s.cluster.Fill(ctx, node, request)
	if err != nil {
		return nil, err
	}
	results, err := reply.decode(slices.Concat(request.Reads, reply.Related))
	if err != nil {
		return nil, err
	}
	tracked := s.apply(from, reply.Changes)
	for i, r := range reads {
		if tracked && fills[i] != nil && s.isSource(from, r.Slot) {
			fills[i].End(results[i], reply.Position)
		} else {
			memo.Untracked(ctx)
		}
	}
	if tracked {
		s.cacheRelated(from, reply, results[len(reads):], versions)
	}
	return results[:len(reads)], nil
}

// encode sets the results. It leaves out the related ones that would make the reply large.
func (r *FillReply) encode(results []rowcache.Result) error {
	size, asked := 0, len(results)-len(r.Related)
	r.Results = make([]fillResult, 0, len(results))
	for i, result := range results {
		var rows []byte
		for _, e := range result.Entries {
			rows = e.Row.Append(wire.AppendKey(rows, e.Key))
		}
		if size += len(rows) + len(result.Last) + 16; i >= asked {
			if size += len(r.Related[i-asked].Span.Prefix) + len(r.Related[i-asked].Span.After); size > maxRelatedBytes {
				r.Related = r.Related[:i-asked]
				break
			}
		}
		if size > wire.MaxFound-maxLag {
			return wire.ErrTooMuch
		}
		r.Results = append(r.Results, fillResult{Rows: rows, Count: result.Count, Last: result.Last})
	}
	return nil
}

func (r *FillReply) decode(reads []fillRead) ([]rowcache.Result, error) {
	if len(r.Results) != len(reads) || slices.ContainsFunc(r.Related, fillRead.isMalformed) {
		return nil, wire.ErrMalformed
	}
	results := make([]rowcache.Result, len(reads))
	for i, result := range r.Results {
		results[i] = rowcache.Result{Count: result.Count, Last: result.Last, HasLast: reads[i].Last}
		for rest := result.Rows; len(rest) > 0; {
			var e store.Entry
			var err error
			if e.Key, rest, err = wire.ConsumeKey(rest); err == nil {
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

// HandleFill answers a peer's reads.
func (pub *Publisher) HandleFill(ctx context.Context, request FillRequest) (reply FillReply, err error) {
	if request.isMalformed() {
		return reply, wire.ErrMalformed
	}
	unserved := func(r fillRead) bool { return !pub.node.Offers(pub.node.Ring().PartitionOf(r.Span.Slot)) }
	if slices.ContainsFunc(request.Reads, unserved) {
		return reply, wire.ErrNotServing
	}
	if err := pub.node.Await(ctx, request.Needs); err != nil {
		return reply, err
	}
	pub.mu.Lock()
	reply.Position = pub.end() // before the read, so that no change is missed
	pub.mu.Unlock()
	var results []rowcache.Result
	err = pub.node.View(func(snapshot Snapshot) (err error) {
		f := filler{snapshot, map[Group]string{}}
		if results, err = f.readAll(request.Reads); err == nil && request.Related {
			reply.Related, results = f.addRelated(request, results, pub.node.Related)
		}
		return err
	})
	if err != nil {
		return reply, err
	}
	if slices.ContainsFunc(request.Reads, unserved) { // the copy may have been dropped meanwhile
		return reply, wire.ErrNotServing
	}
	if err := reply.encode(results); err != nil {
		return FillReply{}, err
	}
	pub.mu.Lock()
	defer pub.mu.Unlock()
	reply.Changes = pub.after(request.Log, request.From)
	return reply, nil
}
