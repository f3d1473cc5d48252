package graph

import (
	"sort"
	"strings"
)

// idLength is the length of every ID.
const idLength = 26

// idSet is sorted IDs, one after another. Unlike a map or a slice, it has no pointers for the garbage
// collector to follow.
type idSet string

func newIDSet(sorted []string) idSet { return idSet(strings.Join(sorted, "")) }

func (s idSet) len() int { return len(s) / idLength }

func (s idSet) at(i int) string { return string(s[i*idLength:][:idLength]) }

func (s idSet) all() []string {
	ids := make([]string, s.len())
	for i := range ids {
		ids[i] = s.at(i)
	}
	return ids
}

// among returns those of ids that are in the set.
func (s idSet) among(ids []string) map[string]bool {
	if s == "" {
		return nil
	}
	found := make(map[string]bool, min(len(ids), s.len()))
	for _, id := range ids {
		if _, ok := sort.Find(s.len(), func(i int) int { return strings.Compare(id, s.at(i)) }); ok {
			found[id] = true
		}
	}
	return found
}
