package frommastodon

import (
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// What members have arranged for their own reading.

// owned is a record that belongs to an account.
type owned struct {
	Created stamp `json:"created_at"`
	Account accountRef
}

// ownedTable returns the table of a member's records r. joins may add the tables of further columns.
func ownedTable[T any](name, source, columns, joins string, build func(*Migration, T, *record) error) table {
	return table{
		name: name, needs: source, keys: source, skips: orphans, build: from(build),
		query: `select r.id, {{column "r" "` + source + `" "created_at" "null"}} as created_at, {{account "a"}} as account` + columns + `
			from ` + source + ` r join accounts a on a.id = r.account_id ` + joins + ` where a.domain is null and a.id > 0 and {{member "a.id"}} and {{chunk "r.id"}}`,
	}
}

// parentRef is a list or a filter.
type parentRef struct {
	Number  int64 `json:"f1"`
	Created stamp `json:"f2"`
}

// part is a record that belongs to a list or a filter.
type part struct {
	owned
	Parent    parentRef
	Member    accountRef
	Post      postRef
	Keyword   string
	WholeWord bool `json:"whole_word"`
}

// partTable returns the table of the parts r of the lists or filters p.
func partTable(name, source, parents, column, columns, joins string, build func(in part, user string, r *record) error) table {
	return table{
		name: name, needs: source, keys: source, skips: orphans,
		query: `select r.id, {{column "r" "` + source + `" "created_at" "null"}} as created_at, {{account "a"}} as account, row(p.id, p.created_at) as parent` + columns + `
			from ` + source + ` r join ` + parents + ` p on p.id = r.` + column + ` join accounts a on a.id = p.account_id ` + joins + ` where a.domain is null and {{member "a.id"}} and {{chunk "r.id"}}`,
		build: from(func(_ *Migration, in part, r *record) error { return build(in, in.Account.id(), r) }),
	}
}

// filterID returns the id of a filter. It is a moment earlier than that of a keyword with the same number and time.
func filterID(user string, f parentRef) string {
	return idWith(user, f.Number, stamp{Time: f.Created.Add(-time.Millisecond)})
}

func (r *record) addFilterPart(kind schema.ForeignKind, user, filter, id string, content any) {
	r.put(schema.FilterPart(user, filter, id), nil, store.FieldValue{ID: schema.FieldFilterPart, Value: schema.Document(content)})
	r.numbers(kind, id)
}

func readerTables() []table {
	const tag, sameTag = `join tags t on t.id = r.tag_id`, `account_id, (select lower(min(name)) from tags where id = tag_id)`
	return []table{
		ownedTable("lists", "lists", `, r.title, r.replies_policy, {{column "r" "lists" "exclusive" "false"}} or {{column "r" "lists" "is_exclusive" "false"}} as exclusive`, "", (*Migration).list),
		partTable("members of lists", "list_accounts", "lists", "list_id", `, {{account "m"}} as member`, `join accounts m on m.id = r.account_id`, func(in part, user string, r *record) error {
			r.put(schema.ListMember(user, idWith(user, in.Parent.Number, in.Parent.Created), in.Member.id()), nil, schema.ForeignPosition(in.Member.Number))
			return usable(in.Member.id())
		}).unique(`list_id, {{same "accounts" "account_id"}}`),
		ownedTable("filters", "custom_filters", `, r.phrase, r.context, r.action, r.expires_at`, "", (*Migration).filter),
		partTable("keywords of filters", "custom_filter_keywords", "custom_filters", "custom_filter_id", `, r.keyword, r.whole_word`, "", func(in part, user string, r *record) error {
			k := social.FilterKeyword{ID: r.idWith(user, in.Created), Keyword: in.Keyword, WholeWord: in.WholeWord && text.NewPhrases([]string{in.Keyword}).Len() > 0}
			r.addFilterPart(schema.ForeignKeyword, user, filterID(user, in.Parent), k.ID, k)
			return nil
		}),
		partTable("posts of filters", "custom_filter_statuses", "custom_filters", "custom_filter_id", `, {{post "s" "sa"}} as post`,
			`join statuses s on s.id = r.status_id join accounts sa on sa.id = s.account_id`, func(in part, user string, r *record) error {
				p := social.FilteredPost{ID: r.idWith(user, in.Created), Post: in.Post.id()}
				r.addFilterPart(schema.ForeignFilteredPost, user, filterID(user, in.Parent), p.ID, p)
				return usable(p.Post)
			}),
		ownedTable("muted threads", "conversation_mutes", `, first.post`, `join (select distinct on (s.conversation_id) s.conversation_id, row_to_json({{post "s" "sa"}}) as post
			from statuses s join accounts sa on sa.id = s.account_id
			where s.deleted_at is null and s.reblog_of_id is null and s.conversation_id in (select conversation_id from conversation_mutes where {{chunk "id"}})
			order by s.conversation_id, s.in_reply_to_id is not null, s.id) first on first.conversation_id = r.conversation_id`, func(_ *Migration, in part, r *record) error {
			r.put(schema.MutedThread(in.Account.id(), in.Post.id()), nil)
			r.flag(in.Account.id(), schema.FieldFilters)
			return usable(in.Post.id())
		}).unique("account_id, conversation_id"),
		ownedTable("followed hashtags", "tag_follows", `, t.name, t.display_name as spelling`, tag, func(_ *Migration, in hashtag, r *record) error {
			folded := social.FoldTag(in.Name)
			if social.FoldTag(in.Spelling) != folded {
				in.Spelling = in.Name
			}
			r.put(schema.FollowedTag(in.Account.id(), folded), nil, r.position(), schema.Text(schema.FieldTagSpelling, in.Spelling))
			r.flag(in.Account.id(), schema.FieldFollowsTags)
			return in.check()
		}).unique(sameTag),
		ownedTable("featured hashtags", "featured_tags", `, coalesce(nullif(r.name, ''), nullif(t.display_name, ''), t.name) as name`, tag, func(_ *Migration, in hashtag, r *record) error {
			user, folded := in.Account.id(), social.FoldTag(in.Name)
			r.put(schema.FeaturedTag(user, folded), nil, schema.Text(schema.FieldSpelling, strings.TrimPrefix(in.Name, "#")))
			r.own(oldids.PutShown(user, folded, r.number))
			r.numbers(schema.ForeignFeaturedTag, folded)
			return in.check()
		}).unique(sameTag),
		scheduledTable(), uploadTable(), deletionTable(),
	}
}

type hashtag struct {
	owned
	Name, Spelling string
}

func (in hashtag) check() error {
	if social.FoldTag(in.Name) == "" {
		return leftOut("that are no hashtags here")
	}
	return nil
}

type list struct {
	owned
	Title     string
	Replies   int `json:"replies_policy"`
	Exclusive bool
}

func (*Migration) list(in list, r *record) error {
	user := in.Account.id()
	id, replies := r.idWith(user, in.Created), pick(in.Replies, social.RepliesList, social.RepliesFollowed, social.RepliesNone)
	r.put(schema.UserList(user, id), schema.EncodeList(social.List{Title: in.Title}), set(schema.Text(schema.FieldRepliesPolicy, string(replies)), schema.Flag(schema.FieldExclusive, in.Exclusive))...)
	if r.numbers(schema.ForeignList, id); in.Exclusive {
		r.flag(user, schema.FieldExclusiveLists)
	}
	return nil
}

type filter struct {
	owned
	Phrase  string
	Context flat[social.FilterContext]
	Action  int
	Expires stamp `json:"expires_at"`
}

func (*Migration) filter(in filter, r *record) error {
	user := in.Account.id()
	rule := social.FilterRule{
		ID: filterID(user, parentRef{r.number, in.Created}), Title: in.Phrase, Contexts: in.Context, ExpiresAt: in.Expires.orNil(),
		Action: pick(in.Action, social.FilterWarn, social.FilterHide, social.FilterBlur),
	}
	r.addFilterPart(schema.ForeignFilter, user, rule.ID, rule.ID, rule)
	r.flag(user, schema.FieldFilters)
	return nil
}
