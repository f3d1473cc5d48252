package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/store"
	"grapevine/store/index"
)

// Index declares a secondary index or maintained counts, in one of the files indexes_*.go. Of its Kind,
// it needs Number, Name and Key, and may have Indexed, Cached and Stream.
type Index struct {
	Kind
	// From has the rule for each family whose rows contribute to it, which gets the index's number. It is nil if
	// the rule of another index does the work.
	From map[store.Family]rule
	// Joins are the other families that its rules get: see dependents.
	Joins []store.Family
	// Computed is how many of the newest rows of each family it is computed from until all nodes have built it.
	// With IsSample they stand for all. If it is 0, the index must not be read until then.
	Computed int
	IsSample bool
}

type rule func(into store.Family, e store.Entry, get index.Get, out *index.Changes)

// indexVersion must be raised whenever a rule changes.
const indexVersion = 1

// sampleRows is the usual value of Index.Computed.
const sampleRows = 1000

// indexes is complete once the package is initialized.
var indexes [256]Index

// indexFamily adds a declaration, and returns its number.
func indexFamily(x Index) store.Family {
	if !x.Number.IsIndex() {
		panic(fmt.Sprintf("schema: %d is not the number of an index", x.Number))
	}
	indexes[x.Number] = x
	return family(x.Kind)
}

// Indexes returns all indexes, as a store needs them.
func Indexes() *index.Set {
	set := &index.Set{Version: indexVersion, Sources: sources}
	for _, x := range &indexes {
		for f, derive := range x.From {
			if derive != nil {
				set.Rules[f] = append(set.Rules[f], func(e store.Entry, get index.Get, out *index.Changes) { derive(x.Number, e, get, out) })
			}
		}
		for _, f := range x.Joins {
			set.Dependents[f] = dependents
		}
	}
	return set
}

// dependents returns the rows whose rules get a row.
func dependents(k store.Key) []store.Key {
	switch k.Family {
	case FamilyDiscounted:
		_, counted := SplitWithheld(k)
		return []store.Key{counted}
	case FamilyUncounted:
		return []store.Key{inFamily(k, FamilyReply)}
	}
	return []store.Key{inFamily(k, FamilyFollowing), inFamily(k, FamilyAsked)} // see isFriendship
}

func inFamily(k store.Key, f store.Family) store.Key {
	k.Family = f
	return k
}

// sources implements index.Set.Sources. The key of an index begins like those of its sources, except for posts.
func sources(r store.Range) (all []index.Source) {
	x := &indexes[r.Family]
	for _, f := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(x.Joins), maps.Keys(x.From))))) {
		source := index.Source{Range: Of(f, First(store.Key{Sort: r.Prefix}), "", true, x.Computed), IsSample: x.IsSample}
		if f == FamilyPost {
			source.Prefix = ""
		}
		all = append(all, source)
	}
	return all
}

// join returns the Sort of a key with some parts.
func join(parts ...string) string { return strings.Join(parts, separator) }

// Sublist selects the rows of an index with the key owner/name/id, like Of.
func Sublist(f store.Family, owner, name, after string, reverse bool, limit int) store.Range {
	return ofIn(slot(owner), f, join(owner, name), after, reverse, limit)
}

// Lasts returns the last parts of the keys of entries.
func Lasts(entries []store.Entry) []string {
	ids := make([]string, len(entries))
	for i, e := range entries {
		ids[i] = Last(e.Key)
	}
	return ids
}
