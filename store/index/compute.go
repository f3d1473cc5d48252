package index

import (
	"math"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/store"
)

// Source is rows that contribute to an index, or that their rules get. Those beyond its limit are left out, unless it is
// a sample: they are then counted, and taken to be like those that were read.
type Source struct {
	store.Range
	IsSample bool
}

const (
	// firstRows is how many rows of each source Compute reads together with those of the others.
	firstRows = 64
	// computedAtOnce is the number of reads whose sources are read together.
	computedAtOnce = 64
)

type (
	// Scan is like store.Rows.ScanMany.
	Scan func([]store.Range) ([][]store.Entry, error)
	// Count is like store.Rows.Count.
	Count func(store.Range) (int, error)
)

// Compute answers reads of indexes from their sources, while owners may not have them. That takes time in proportion to the sources.
func (s *Set) Compute(reads []store.Read, scan Scan, count Count) (answers [][]store.Entry, _ error) {
	var last []Source
	var derived []store.Entry // from the last sources
	for some := range slices.Chunk(reads, computedAtOnce) {
		var ranges []store.Range
		for _, read := range some {
			for _, source := range s.Sources(read.Range) {
				source.Limit = firstRows
				ranges = append(ranges, source.Range)
			}
		}
		found, err := scan(ranges)
		for i := 0; i < len(some) && err == nil; i++ {
			if sources := s.Sources(some[i].Range); !slices.Equal(sources, last) {
				last = sources
				derived, err = s.fromSources(sources, slices.Clone(found[:len(sources)]), scan, count)
			}
			answers, found = append(answers, selected(derived, some[i])), found[len(last):]
		}
		if err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// fromSources returns what is derived from some sources, given their first rows.
func (s *Set) fromSources(sources []Source, found [][]store.Entry, scan Scan, count Count) (_ []store.Entry, err error) {
	known, totals := map[store.Key]crdt.Row{}, make([]int, len(sources))
	for i, source := range sources {
		if len(found[i]) == firstRows {
			more, err := scan([]store.Range{source.Range})
			if err != nil {
				return nil, err
			}
			found[i] = more[0]
		}
		if totals[i] = len(found[i]); source.IsSample && totals[i] == source.Limit {
			source.Limit = math.MaxInt32
			if totals[i], err = count(source.Range); err != nil {
				return nil, err
			}
		}
		for _, e := range found[i] {
			known[e.Key] = e.Row
		}
	}
	var out Changes
	for i, entries := range found {
		for n, e := range entries {
			times := max((totals[i]+n)/len(entries), 1) // these add up to the total
			s.Derive(e, times, func(k store.Key) crdt.Row { return known[k] }, &out)
		}
	}
	return out.rows(), nil
}

// selected returns the result of a read, given sorted rows that include it.
func selected(all []store.Entry, r store.Read) []store.Entry {
	all = slices.DeleteFunc(slices.Clone(all), func(e store.Entry) bool {
		sort := e.Key.Sort
		return e.Key.Family != r.Family || !strings.HasPrefix(sort, r.Prefix) || r.Kind == store.ReadRow && sort != r.Prefix ||
			r.After != "" && (sort == r.After || sort < r.After != r.Reverse)
	})
	if r.Reverse {
		slices.Reverse(all)
	}
	return slices.Clone(all[:min(len(all), r.Limit)])
}
