package posts

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"grapevine/crdt/hlc"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// savedAtOnce is the maximum number of likes or bookmarks per scan.
const savedAtOnce = 1000

// Saved lists the posts that who has liked or bookmarked and may still see, the latest like or
// bookmark first. The cursors are positions, not post ids, but look and sort like ids. Since, if
// not empty, is a position at which the list ends; it is not included.
//
// The rows are keyed by post, so each page reads and sorts them all, up to those of the
// social.MaxCount newest posts. An index by time would make every like cost more instead.
func (s *Service) Saved(ctx context.Context, who social.Identity, mark social.MarkKind, since string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	postAt := map[string]string{} // by position
	sorted := sync.OnceValues(func() ([]string, error) {
		var positions []string
		for after, read := "", 0; read < social.MaxCount; read += savedAtOnce {
			entries, err := s.rows.Scan(ctx, schema.Of(archivedMarks[mark].family, who.User, after, true, savedAtOnce))
			if err != nil {
				return nil, fmt.Errorf("list %ss of %s: %w", mark, who.User, err)
			}
			for _, e := range entries {
				after = schema.Other(e.Key)
				if at := position(e); at > since {
					postAt[at], positions = after, append(positions, at)
				}
			}
			if len(entries) < savedAtOnce {
				break
			}
		}
		slices.Sort(positions)
		return positions, nil
	})
	return paging.Timeline[*social.Post]{
		Scan: func(_ context.Context, after string, older bool, limit int) ([]string, error) {
			positions, err := sorted()
			return neighbours(positions, after, older, limit), err
		},
		Load: func(ctx context.Context, positions []string) ([]*social.Post, error) {
			ids := make([]string, len(positions))
			for i, at := range positions {
				ids[i] = postAt[at]
			}
			return s.Views(ctx, who, ids)
		},
		Hidden: func(shown *social.Post) bool { return shown == nil },
	}.Page(ctx, pageReq)
}

// position returns an id that sorts by the time at which a like or bookmark was made. The clock's
// logical counter takes the place of the slot, and orders those of one millisecond.
func position(e store.Entry) string {
	birth, _ := e.Row.First()
	at := birth.Time
	if imported := schema.TimeOf(e.Row, schema.FieldSince); imported.UnixMilli() > 0 {
		return schema.SavedPosition(e.Key, imported)
	}
	return social.DerivedID(uint16(at-hlc.At(at.Time())), at.Time(), e.Key.Sort)
}

// neighbours returns up to limit of the sorted ids that come before or after one, nearest first.
func neighbours(sorted []string, of string, before bool, limit int) []string {
	i, found := slices.BinarySearch(sorted, of)
	if !before {
		if found {
			i++
		}
		return sorted[i:min(i+limit, len(sorted))]
	}
	if of == "" {
		i = len(sorted)
	}
	ids := slices.Clone(sorted[max(0, i-limit):i])
	slices.Reverse(ids)
	return ids
}
