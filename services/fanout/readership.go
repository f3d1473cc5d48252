package fanout

import (
	"context"

	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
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
	remote       bool            // some followers are on other servers; they are not in followers
}

type authorsReadership struct {
	author string
	readership
}

// readership returns an author's readership. Several rules for one row share a lookup.
func (d *derivation) readership(author string) (readership, error) {
	if d.lastReadership.author == author {
		return d.lastReadership.readership, nil
	}
	r, err := d.readerships.Get(d.reads, author)
	if err == nil {
		d.lastReadership = authorsReadership{author, r}
	}
	return r, err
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
		found, err := rows.ScanMany(ctx, anySubscriber, schema.RemoteAccounts(schema.FamilyFollower, author, "", 1))
		if err != nil {
			return readership{}, err
		}
		return readership{highFollower: first.Time, many: true, subscribers: len(found[0]) > 0, remote: len(found[1]) > 0}, nil
	}
	of := func(f store.Family) store.Range { return schema.Of(f, author, "", false, pageRows) }
	pages, err := rows.ScanMany(ctx, of(schema.FamilyFollower), of(schema.FamilyPausedFollower), anySubscriber)
	if err != nil {
		return readership{}, err
	}
	local := localFollowers(pages[0])
	r := readership{restored: marks[1].Time(), many: len(local) == pageRows, subscribers: len(pages[2]) > 0, remote: len(local) < len(pages[0])}
	if r.many {
		remote, err := rows.Scan(ctx, schema.RemoteAccounts(schema.FamilyFollower, author, "", 1))
		r.remote = len(remote) > 0
		return r, err
	}
	r.followers, r.paused = schema.Others(local), map[string]bool{}
	for _, follower := range schema.Others(pages[1]) {
		r.paused[follower] = true
	}
	return r, nil
}

// localFollowers returns a page of follower rows without the remote followers, who come last and have no
// home timeline here.
func localFollowers(page []store.Entry) []store.Entry {
	for len(page) > 0 && social.IsRemote(schema.Other(page[len(page)-1].Key)) {
		page = page[:len(page)-1]
	}
	return page
}

// followerPages visits the rows of an author's followers in this community, a page at a time.
func (d *derivation) followerPages(author string, visit func([]store.Entry) error) error {
	for after := ""; ; {
		page, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyFollower, author, after, false, pageRows))
		if page = localFollowers(page); err == nil {
			err = visit(page)
		}
		if err != nil || len(page) < pageRows {
			return err
		}
		after = schema.Other(page[len(page)-1].Key)
	}
}

// eachFollower is like followerPages, but visits one id at a time.
func (d *derivation) eachFollower(author string, visit func(follower string) error) error {
	return d.followerPages(author, func(page []store.Entry) error {
		for _, e := range page {
			if err := visit(schema.Other(e.Key)); err != nil {
				return err
			}
		}
		return nil
	})
}
