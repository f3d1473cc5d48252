package stream

import (
	"strings"

	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
)

const (
	// maxRelated is the maximum number of reads that a source adds to a fill: enough for the largest page of posts.
	maxRelated = 256
	// maxRelatedBytes is the size of a reply up to which it adds them.
	maxRelatedBytes = 256 << 10
	// maxRelatedDepth limits a chain of related reads, such as the replies of an author to the author.
	maxRelatedDepth = 8
)

// expansion is the store.Expansion of one read in a FillRequest.
type expansion struct {
	_     struct{} `cbor:",toarray"`
	Read  int      // its index
	Rows  int
	Floor string
}

// leads returns the entries among the results of a request whose related reads it wants.
func (r FillRequest) leads(results []rowcache.Result) (leads []store.Entry) {
	for i, read := range r.Reads {
		if read.Kind == store.ReadRow {
			leads = append(leads, results[i].Entries...)
		}
	}
	for _, x := range r.Expansions {
		entries, prefix := results[x.Read].Entries, r.Reads[x.Read].Span.Prefix
		for _, e := range entries[:min(len(entries), x.Rows)] {
			if len(leads) < maxRelated && strings.TrimPrefix(e.Key.Sort, prefix) >= x.Floor {
				leads = append(leads, e)
			}
		}
	}
	return leads
}

// addRelated makes the reads that are related to the results of a request, the nearest first, and appends their
// results. They stay in the same slots, which the caller's session and subscriptions cover.
func (f filler) addRelated(
	request FillRequest, results []rowcache.Result, related store.Related,
) (reads []fillRead, all []rowcache.Result) {
	done := map[fillRead]bool{}
	for _, read := range request.Reads {
		read.Last = true
		done[read] = true
	}
	leads := request.leads(results)
	for range maxRelatedDepth {
		var next []store.Entry
		for _, lead := range leads {
			for _, r := range related(lead) {
				read := fillReadOf(r)
				if read.Last = true; done[read] || r.Slot != lead.Key.Slot {
					continue
				}
				result, err := f.read(read)
				if err != nil { // the caller meets it if it makes the read
					return reads, results
				}
				if done[read] = true; result.Last == "" { // that the whole group is empty says more in fewer bytes
					read.Kind, read.Span = store.ReadRange, wire.Span{Slot: r.Slot, Family: r.Family, Limit: 1}
				}
				if reads, results = append(reads, read), append(results, result); len(reads) == maxRelated {
					return reads, results
				}
				if r.Kind == store.ReadRow {
					next = append(next, result.Entries...)
				}
			}
		}
		leads = next
	}
	return reads, results
}

// cacheRelated caches the results of a reply's related reads. versions has those of the slots before the request.
//
// The cache did not expect these rows, so it has not noted whether they changed while the reply was on its way.
// Instead, any such change in their partition rules them out.
func (s *Subscriber) cacheRelated(
	from *source, reply FillReply, results []rowcache.Result, versions map[store.Slot]uint64,
) {
	if len(results) == 0 {
		return
	}
	from.applying.Lock()
	defer from.applying.Unlock()
	for i, read := range reply.Related {
		r := store.Read{Kind: read.Kind, Range: read.Span.Range()}
		version, isAsked := versions[r.Slot]
		l := &s.subscriptions[s.cluster.Ring().PartitionOf(r.Slot)]
		isCurrent := l.from.Load() == from && l.latest.Load() <= reply.Position && s.SlotVersion(r.Slot) == version
		if isAsked && isCurrent && s.cfg.Cached(r.Family) {
			s.cache.Begin(r, version).End(results[i], reply.Position)
		}
	}
}
