package notify

import (
	"slices"
	"time"

	"grapevine/services/social"
)

// item is one or more notifications shown as one, newest first.
type item struct {
	key     string
	entries []entry
}

func (i item) id() string { return i.entries[0].id }

// post returns the id of the post that an item shows, "" for none.
func (i item) post() string { return i.entries[0].stored.Post }

// groupKey returns the same key for notifications that are grouped into one item, and ""
// for one that is never grouped.
func groupKey(e entry) string {
	switch social.NotificationInfo(e.stored.Kind).Grouping {
	case social.GroupByPost:
		return string(e.stored.Kind) + ":" + e.stored.Post
	case social.GroupByDay:
		return string(e.stored.Kind) + ":" + social.TimeOf(e.id).Format(time.DateOnly)
	}
	return ""
}

// items are ordered by id, greatest first.
type items []item

// scan returns the ids of up to limit items before or after an id.
func (all items) scan(idOf func(item) string, after string, older bool, limit int) []string {
	var ids []string
	for i := range all {
		id := idOf(all[i])
		if !older {
			id = idOf(all[len(all)-1-i])
		}
		if beyond := after == "" || id != after && id < after == older; beyond && len(ids) < limit {
			ids = append(ids, id)
		}
	}
	return ids
}

// of returns the items with ids that scan returned.
func (all items) of(idOf func(item) string, ids []string) items {
	found := make(items, len(ids))
	for i, id := range ids {
		found[i] = all[slices.IndexFunc(all, func(it item) bool { return idOf(it) == id })]
	}
	return found
}

// selected returns the items that a query selects from the notifications, newest first.
func selected(all []entry, q social.NotificationQuery) items {
	found := make(items, 0, len(all))
	at := map[string]int{}
	for i, e := range all {
		key := groupKey(e)
		if !q.Filtered.Selects(e.filtered) {
			continue
		}
		if q.Kinds != nil && !slices.Contains(q.Kinds, e.stored.Kind) || q.Actor != "" && q.Actor != e.stored.Actor || q.Group != "" && q.Group != key {
			continue
		}
		if key != "" && slices.Contains(q.Grouped, e.stored.Kind) {
			if first, known := at[key]; known {
				found[first].entries = append(found[first].entries, e)
				continue
			}
			at[key] = len(found)
		}
		found = append(found, item{key, all[i : i+1 : i+1]})
	}
	return found
}
