package frommastodon

import (
	"slices"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// mark is what an account has done with a post. Each table has some of the other columns.
type mark struct {
	Created    stamp `json:"created_at"`
	Account    accountRef
	Post       postRef
	URI        string
	Visibility int
	LocalOnly  bool `json:"local_only"`
	Choices    flat[int]
}

// markTable returns the table of a mark. rows are its records, with the column status_id.
func markTable(name, needs, keys, rows, columns string, build func(m *Migration, in mark, user, post string, r *record) error) table {
	return table{
		name: name, needs: needs, keys: keys, skips: orphans, excludes: repeats(keys, `{{same "accounts" "account_id"}}, {{same "statuses" "status_id"}}`),
		query: `select r.id, r.created_at, {{account "a"}} as account, {{post "s" "sa"}} as post` + columns + ` from ` + rows + ` r join accounts a on a.id = r.account_id
			join statuses s on s.id = {{same "statuses" "r.status_id"}} and s.deleted_at is null and s.reblog_of_id is null join accounts sa on sa.id = s.account_id where {{chunk "r.id"}}`,
		build: from(func(m *Migration, in mark, r *record) error {
			user, post := in.Account.id(), in.Post.id()
			if err := usable(user, post); err != nil {
				return err
			}
			return build(m, in, user, post, r)
		}),
	}
}

func markTables() []table {
	const reposts = `statuses where reblog_of_id is not null and deleted_at is null`
	const votes = `(select v.id, v.created_at, v.account_id, poll.status_id, array_agg(other.choice order by other.choice) as choices
		from poll_votes v join poll_votes other using (poll_id, account_id) join polls poll on poll.id = v.poll_id
		where {{chunk "v.id"}} group by 1, 2, 3, 4 having v.id = min(other.id))`
	shared := markTable("reposts", "statuses", reposts, `(select id, created_at, account_id, reblog_of_id as status_id, uri, visibility,
				{{column "statuses" "statuses" "local_only" "false"}} as local_only from `+reposts+`)`,
		`, r.uri, r.visibility, r.local_only or {{column "s" "statuses" "local_only" "false"}} as local_only`, (*Migration).repost)
	shared.query, shared.skips = shared.query+" and "+isKeptRepost, "of deleted posts, or "+expired
	const firstVotes = `poll_votes v where not exists (select from poll_votes where poll_id = v.poll_id and account_id = v.account_id and id < v.id)`
	return []table{
		shared.unique(`{{same "accounts" "account_id"}}, {{same "statuses" "reblog_of_id"}}`),
		markTable("likes", "favourites", "favourites", "favourites", "", (*Migration).like),
		markTable("bookmarks", "bookmarks", "bookmarks", "bookmarks", "", func(_ *Migration, in mark, user, post string, r *record) error {
			r.addSaved(schema.ForeignBookmark, schema.Bookmarked(user, post), in)
			return nil
		}),
		markTable("votes", "poll_votes", firstVotes, votes, ", r.choices", func(_ *Migration, in mark, user, post string, r *record) error {
			var choices []byte
			for _, c := range slices.Compact(in.Choices) {
				if c >= 0 && c < social.MaxOptions {
					choices = append(choices, byte(c))
				} else {
					r.note("left out: votes for an option that their poll does not have here")
				}
			}
			if len(choices) == 0 {
				return leftOut("for an option that their poll does not have here")
			}
			r.put(schema.Vote(post, user), schema.Ballot(choices, ""))
			r.addReader(in.Post, in.Account)
			return nil
		}).unique(`{{same "accounts" "account_id"}}, poll_id`),
	}
}

// addSaved adds a like or a bookmark. Its number is a bound of the member's list of them.
func (r *record) addSaved(kind schema.ForeignKind, k store.Key, in mark, fields ...store.FieldValue) {
	if r.put(k, nil, append(fields, schema.Time(schema.FieldSince, in.Created.Time))...); !in.Account.isRemote() {
		r.numbers(kind, schema.SavedPosition(k, in.Created.Time))
	}
}

func (m *Migration) like(in mark, user, post string, r *record) error {
	r.addSaved(schema.ForeignLike, schema.Liked(user, post), in, r.position())
	r.addReader(in.Post, in.Account)
	if author := in.Post.Author; author.isRemote() && !in.Account.isRemote() {
		sent := m.translator.Sent("Like", user, "#likes/"+r.name(), in.Post.URI, author.URI)
		sent.To = []string{author.id()}
		r.put(schema.Sent(user, schema.SendLike, post), schema.Document(sent))
	}
	return nil
}

func (m *Migration) repost(in mark, user, original string, r *record) error {
	self := postRef{Number: r.number, Created: in.Created, URI: in.URI, Author: in.Account}
	p := social.Post{
		ID: self.id(), Author: user, RepostOf: original, CreatedAt: in.Created.Time,
		Visibility: visibilityOf(in.Visibility), LocalOnly: in.LocalOnly,
	}
	if p.Visibility == social.Direct {
		return leftOut("that are direct")
	}
	if err := usable(p.ID); err != nil {
		return err
	}
	ms := posts.Whole(posts.RemotePost{Post: p}, nil, m.began)
	ms[1].Fields = append(ms[1].Fields, schema.Flag(schema.FieldIsRepost, true))
	r.undoWith(schema.PostRemoval(user, p.ID)...)
	if r.addPostRows(p, ms); p.Visibility == social.Followers {
		r.put(schema.PrivatelyReposted(user, original), []byte(p.ID))
		r.flag(user, schema.FieldRepostsPrivately)
	} else {
		r.put(schema.Reposted(user, original), []byte(p.ID), r.position())
	}
	r.add(schema.PutForeign(schema.ForeignPost, r.name(), self.entry()))
	r.addReader(in.Post, in.Account)
	switch object, author := m.translator.PostURI(original), in.Post.Author; {
	case in.Account.isRemote():
		r.addReceived(user, schema.ReceivedActivity{ID: in.URI, Type: "Announce", Target: original})
	case !p.LocalOnly:
		var to []string
		if author.isRemote() {
			object, to = in.Post.URI, []string{author.id()}
		}
		sent := m.translator.Sent("Announce", user, m.translator.PostURI(p.ID)+"/activity", object, m.translator.Audience(p)...)
		sent.Followers, sent.To = true, to
		r.put(schema.Sent(user, schema.SendPost, p.ID), schema.Document(sent))
	}
	return nil
}
