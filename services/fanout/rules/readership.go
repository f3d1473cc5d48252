package rules

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

// readership says who must be told of an author's posts. Other followers find them when they read.
type readership struct {
	subscribers bool // some followers want notifications of new posts
	remote      bool // some followers are on other servers
}

func (d *derivation) readership(author string) (readership, error) {
	return d.readerships.Get(d.reads, author)
}

// newReaderships caches each author's readership. The store invalidates an entry before it logs the
// change, so a lane sees everything here that it would see in the rows.
func newReaderships(rows store.Rows, cache *memo.Cache) *memo.Memo[readership] {
	read := func(ctx context.Context, author string) (readership, error) {
		found, err := rows.ScanMany(ctx, schema.Of(schema.FamilySubscriber, author, "", false, 1), schema.RemoteAccounts(schema.FamilyFollower, author, "", 1))
		if err != nil {
			return readership{}, err
		}
		return readership{subscribers: len(found[0]) > 0, remote: len(found[1]) > 0}, nil
	}
	return memo.New(cache, memo.Func[readership]{Name: "followers", Compute: memo.Each(read), Size: func(readership) int { return 2 }})
}
