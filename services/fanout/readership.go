package fanout

import (
	"context"

	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

// readership describes which home timelines receive an author's posts.
type readership struct {
	highFollower hlc.Timestamp   // when the author became high-follower; 0 if never
	restored     hlc.Timestamp   // when a backup was restored into the author's slot; 0 if never
	followers    []string        // empty if many is set
	paused       map[string]bool // the followers who are away; empty if many is set
	many         bool            // followers must be scanned: the author is high-follower, or they fill a page
	subscribers  bool            // some followers want notifications of new posts
}

func (r readership) size() int { return 80 * (len(r.followers) + len(r.paused)) }

// newReaderships caches each author's readership. The store invalidates an entry before it logs the
// change, so a lane sees everything here that it would see in the rows.
func newReaderships(cfg Config) *memo.Memo[readership] {
	read := func(ctx context.Context, author string) (readership, error) {
		return readReadership(ctx, cfg.Rows, author)
	}
	return memo.New(cfg.Cache, memo.Func[readership]{Name: "followers", Compute: memo.Each(read), Size: readership.size})
}

func readReadership(ctx context.Context, rows store.Rows, author string) (readership, error) {
	marks, err := rows.GetMany(ctx, []store.Key{schema.HighFollower(author), schema.Restored(schema.User(author).Slot)})
	if err != nil {
		return readership{}, err
	}
	anySubscriber := schema.Of(schema.FamilySubscriber, author, "", false, 1)
	if first, ok := marks[0].First(); ok {
		found, err := rows.Scan(ctx, anySubscriber)
		return readership{highFollower: first.Time, many: true, subscribers: len(found) > 0}, err
	}
	of := func(f store.Family) store.Range { return schema.Of(f, author, "", false, pageRows) }
	pages, err := rows.ScanMany(ctx, of(schema.FamilyFollower), of(schema.FamilyPausedFollower), anySubscriber)
	if err != nil {
		return readership{}, err
	}
	r := readership{restored: marks[1].Time(), many: len(pages[0]) == pageRows, subscribers: len(pages[2]) > 0}
	if !r.many {
		r.followers, r.paused = schema.Others(pages[0]), map[string]bool{}
		for _, follower := range schema.Others(pages[1]) {
			r.paused[follower] = true
		}
	}
	return r, nil
}
