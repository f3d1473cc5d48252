package rowcache

import (
	"slices"
	"sort"
	"strings"

	"grapevine/store"
)

// span is the sort keys from lo, inclusive, to hi, exclusive.
type span struct{ lo, hi string }

// infinity is greater than every sort key.
var infinity = strings.Repeat("\xff", store.MaxSort+1)

// next returns the least string that is greater than s.
func next(s string) string { return s + "\x00" }

// only returns the span of one key.
func only(key string) span { return span{key, next(key)} }

// spanOf returns the keys that a range selects, whatever its limit.
func spanOf(r store.Range) span {
	s := span{r.Prefix, infinity}
	for i := len(r.Prefix) - 1; i >= 0; i-- {
		if r.Prefix[i] != 0xff {
			s.hi = r.Prefix[:i] + string([]byte{r.Prefix[i] + 1})
			break
		}
	}
	switch {
	case r.After == "":
	case r.Reverse:
		s.hi = min(s.hi, r.After)
	default:
		s.lo = max(s.lo, next(r.After))
	}
	return s
}

// examined returns the keys that a scan had to look at to return these entries.
func examined(r store.Range, found []store.Entry) span {
	s := spanOf(r)
	switch {
	case len(found) < r.Limit:
	case r.Reverse:
		s.lo = found[len(found)-1].Key.Sort
	default:
		s.hi = next(found[len(found)-1].Key.Sort)
	}
	return s
}

// spans is a set of keys: sorted spans that neither overlap nor touch.
type spans []span

func (all spans) with(s span) spans {
	if s.lo >= s.hi {
		return all
	}
	from := sort.Search(len(all), func(i int) bool { return all[i].hi >= s.lo })
	to := sort.Search(len(all), func(i int) bool { return all[i].lo > s.hi })
	if from < to {
		s = span{min(s.lo, all[from].lo), max(s.hi, all[to-1].hi)}
	}
	return slices.Replace(all, from, to, s)
}

func (all spans) has(key string) bool {
	i := sort.Search(len(all), func(i int) bool { return all[i].hi > key })
	return i < len(all) && all[i].lo <= key
}

// covers reports whether all keys of s are in the set.
func (all spans) covers(s span) bool {
	i := sort.Search(len(all), func(i int) bool { return all[i].hi > s.lo })
	return s.lo >= s.hi || i < len(all) && all[i].lo <= s.lo && s.hi <= all[i].hi
}
