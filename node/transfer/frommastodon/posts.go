package frommastodon

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// reportedColumn has the likes and reposts that another server has reported for its post s, and how many of each are members'.
const reportedColumn = `{{if has "status_stats.untrusted_favourites_count"}} (select json_build_object(
		'likes', json_build_object('reported', untrusted_favourites_count,
			'members', (select count(*) from favourites join users using (account_id) where status_id = s.id)),
		'reposts', json_build_object('reported', untrusted_reblogs_count,
			'members', (select count(*) from statuses where reblog_of_id = s.id and local and visibility < 2 and deleted_at is null)))
	from status_stats where status_id = s.id and a.domain is not null and (untrusted_favourites_count > 0 or untrusted_reblogs_count > 0) order by id limit 1) {{else}} null {{end}} as reported`

var postQuery = `select s.id, {{post "s" "a"}} as post, s.text, s.spoiler_text as warning, s.sensitive, {{column "s" "statuses" "content_type" "null"}} as format, coalesce(s.visibility, -1) as visibility, s.language,
		s.url, s.edited_at as edited, s.reply and s.in_reply_to_account_id is distinct from a.id as answers_other,
		{{column "s" "statuses" "local_only" "null"}} as local_only, {{column "s" "statuses" "quote_approval_policy" "null"}} as quote_policy,
		s.ordered_media_attachment_ids as media_order, media.all as media, mentions.all as mentions, edits.all as edits, pin.at as pinned, hashtags.all as hashtags,
		case when p.id is not null then {{post "p" "pa"}} end as parent,
		{{if has "quotes"}} case when qs.id is not null then row(q.id, q.approval_uri, {{post "qs" "qa"}}) end {{else}} null {{end}} as quote,
		case when poll.id is not null then row(poll.id, poll.options, poll.multiple, poll.hide_totals, poll.expires_at,
			case when a.domain is not null then poll.cached_tallies end, case when a.domain is not null then poll.voters_count end,
			case when a.domain is not null then (select json_agg(row(account_id, choice) order by id) from poll_votes where poll_id = poll.id) end) end as poll,
		` + reportedColumn + `,
		` + emojiIn(`s.text || ' ' || s.spoiler_text`) + `
	from statuses s left join accounts a on a.id = s.account_id left join polls poll on poll.id = s.poll_id` + wantedJoin + `
		left join statuses p on p.id = {{same "statuses" "s.in_reply_to_id"}} and p.id <> s.id and p.deleted_at is null and p.reblog_of_id is null left join accounts pa on pa.id = p.account_id
		left join (select status_id, min(created_at) as at from status_pins where {{chunk "status_id"}} group by 1) pin on pin.status_id = s.id
		left join (select status_id, json_agg(` + mediaColumn + ` order by m.id) as all from media_attachments m where {{chunk "status_id"}} group by 1) media on media.status_id = s.id
		left join (select status_id, json_agg(row({{account "ma"}}, ma.url, m.silent) order by m.id) as all from mentions m join accounts ma on ma.id = m.account_id
			where {{chunk "status_id"}} group by 1) mentions on mentions.status_id = s.id
		left join (select status_id, json_agg(row(created_at, text, spoiler_text, sensitive, ordered_media_attachment_ids, poll_options,
			{{column "e" "status_edits" "content_type" "null"}}) order by id) as all from status_edits e
			where {{chunk "status_id"}} group by 1) edits on edits.status_id = s.id
		left join (select status_id, json_agg(coalesce(nullif(t.display_name, ''), t.name) order by t.id) as all from statuses_tags join tags t on t.id = tag_id
			where {{chunk "status_id"}} group by 1) hashtags on hashtags.status_id = s.id and a.domain is not null
		{{if has "quotes"}} left join quotes q on q.status_id = s.id and q.state = 1
			left join statuses qs on qs.id = {{same "statuses" "q.quoted_status_id"}} and qs.deleted_at is null left join accounts qa on qa.id = qs.account_id {{end}}
	where s.deleted_at is null and s.reblog_of_id is null and ` + isKept + ` and {{chunk "s.id"}}`

// A post is listed under the one that it replies to or quotes, and fan-out would take that for deleted if it is
// not there yet. So the author post rows of such posts are written after all posts.
func postTables() []table {
	const live = `statuses where deleted_at is null and reblog_of_id is null`
	return []table{{
		name: "posts", needs: "statuses", keys: live, skips: expired, excludes: repeatedPosts, query: postQuery,
		build: from(func(m *Migration, in post, r *record) error {
			listed, err := m.post(in, r)
			if !in.isLinked() {
				r.add(listed)
			}
			return err
		}),
	}, {
		name: "replies and quotes", needs: "statuses", keys: live + ` and (in_reply_to_id is not null {{if has "quotes"}} or id in (select status_id from quotes) {{end}})`,
		excludes: repeatedPosts, query: postQuery + ` and (p.id is not null {{if has "quotes"}} or qs.id is not null {{end}})`,
		build: from(func(m *Migration, in post, r *record) error {
			listed, err := m.post(in, &record{number: r.number})
			r.add(listed)
			r.addReader(in.Parent, in.Post.Author)
			r.addReader(in.Quote.Post, in.Post.Author)
			return err
		}),
	}, {
		name: "open polls", needs: "polls", keys: `polls where expires_at > {{now}}`, isLive: true,
		query: `select poll.id, poll.expires_at, {{post "s" "a"}} as post from polls poll join statuses s on s.id = poll.status_id join accounts a on a.id = s.account_id
			where poll.expires_at > {{now}} and s.deleted_at is null and {{chunk "poll.id"}}`,
		build: from(func(_ *Migration, in struct {
			Expires stamp `json:"expires_at"`
			Post    postRef
		}, r *record,
		) error {
			r.add(store.Mutation{Key: schema.PollDeadline(in.Post.id(), cmp.Or(in.Expires.Time, never)), Op: store.Put})
			return usable(in.Post.id())
		}),
	}}
}

// never is the end of a poll that has none.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// version is a post as it is, or as it was before an edit.
type version struct {
	At          stamp        `json:"f1"`
	Text        string       `json:"f2"`
	Warning     string       `json:"f3"`
	Sensitive   bool         `json:"f4"`
	MediaOrder  flat[int64]  `json:"f5"`
	PollOptions flat[string] `json:"f6"`
	Format      string       `json:"f7"`
}

type post struct {
	Post, Parent   postRef
	Text, Warning  string
	Sensitive      bool
	Format         string   // the media type of Text, in some forks
	AnswersOther   bool     `json:"answers_other"`
	Hashtags       []string // that a remote post declares
	Visibility     int
	Language, URL  string
	Edited, Pinned stamp
	LocalOnly      bool        `json:"local_only"` // in some forks
	QuotePolicy    *int        `json:"quote_policy"`
	MediaOrder     flat[int64] `json:"media_order"`
	Media          []attachment
	Edits          []version // all versions, if there are several
	Emoji          remoteEmoji
	Reported       schema.PostTotals
	Mentions       []struct {
		Account accountRef `json:"f1"`
		URL     string     `json:"f2"`
		Silent  bool       `json:"f3"`
	}
	Quote struct {
		Number   int64   `json:"f1"`
		Approval string  `json:"f2"`
		Post     postRef `json:"f3"`
	}
	Poll *struct {
		Number     int64        `json:"f1"`
		Options    flat[string] `json:"f2"`
		Multiple   bool         `json:"f3"`
		HideTotals bool         `json:"f4"`
		Expires    stamp        `json:"f5"`
		Votes      flat[int]    `json:"f6"`
		Voters     int          `json:"f7"`
		// Ballots are members' votes in a remote poll.
		Ballots []struct {
			Voter  int64 `json:"f1"`
			Choice int   `json:"f2"`
		} `json:"f8"`
	}
}

// totals returns what the server of a remote post has reported, so that members' later actions are added to it.
func (in post) totals(p social.Post) schema.PostTotals {
	t := in.Reported
	if p.Origin != nil && p.Poll != nil {
		voters := map[int64]bool{}
		for _, b := range in.Poll.Ballots {
			if voters[b.Voter] = true; b.Choice >= 0 && b.Choice < social.MaxOptions {
				t.Poll.Votes[b.Choice]++
			}
		}
		t.Poll.IsKnown, t.Poll.Voters = true, schema.Total{Reported: p.Poll.Voters, Members: len(voters)}
	}
	return t
}

func (in post) isLinked() bool { return in.Parent.Number != 0 || in.Quote.Post.Number != 0 }

// visibilityOf returns the visibility with a number. A limited post is for the accounts that it names, as is any unknown kind.
func visibilityOf(n int) social.Visibility {
	return pick(n+1, social.Direct, social.Public, social.Unlisted, social.Followers)
}

// visibilityNamed is like visibilityOf for a name. Without one, it returns "".
func visibilityNamed(name string) social.Visibility {
	if name == "" {
		return ""
	}
	return visibilityOf(slices.Index([]string{"public", "unlisted", "private"}, name))
}

// quotePolicyOf reads who may quote without approval.
func quotePolicyOf(flags int) social.QuotePolicy {
	switch {
	case flags>>16&2 != 0:
		return social.QuotePublic
	case flags>>16&4 != 0:
		return social.QuoteFollowers
	}
	return social.QuoteNobody
}

// fit shortens a post that could not be stored.
func (in *post) fit(r *record) {
	r.shorten("posts", maxText, &in.Text)
	r.shorten("posts", maxText/10, &in.Warning)
	if in.Visibility > 3 || in.Visibility < 0 {
		r.note("limited posts, and those with an unknown visibility, become direct posts to their audience")
	}
	in.Mentions = firstOf(r, "posts with more than %d mentions", 500, in.Mentions)
	in.Media = firstOf(r, "posts with more than %d attachments", 50, ordered(in.Media, in.MediaOrder))
	for i := range in.Media {
		r.shorten("posts", 80_000/max(len(in.Media), 2), &in.Media[i].Description)
	}
	slices.Reverse(in.Edits)
	in.Edits = firstOf(r, "posts with more than %d versions", 100, in.Edits)
	slices.Reverse(in.Edits)
	for i := range in.Edits {
		r.shorten("posts", maxText, &in.Edits[i].Text)
	}
	if in.Poll != nil && !in.Post.Author.isRemote() {
		in.Poll.Options = firstOf(r, "posts with more than %d options in their poll", social.MaxOptions, in.Poll.Options)
	}
}

// noteCuts reports what the limits for other servers' posts have taken from one.
func (in post) noteCuts(r *record, made posts.RemotePost) {
	switch {
	case isFormatted(in.Format) && strings.HasSuffix(made.Text, "…") && !strings.Contains(in.Text, "…"):
		r.note("shortened: long posts in Markdown or HTML")
	case made.Origin != nil && (len(made.Files) < len(in.Media) || made.Poll == nil && in.Poll != nil):
		r.note("shortened: posts of other servers whose poll or attachments are not valid here")
	}
}

// post adds the rows of a post, except its author post row, which it returns.
func (m *Migration) post(in post, r *record) (listed store.Mutation, _ error) {
	id, author := in.Post.id(), in.Post.Author
	if err := usable(id); err != nil {
		return listed, err
	}
	in.fit(r)
	r.undoWith(schema.PostRemoval(author.id(), id)...)
	current := m.version(in, version{Text: in.Text, Warning: in.Warning, Sensitive: in.Sensitive, Format: in.Format})
	in.noteCuts(r, current)
	p := &current.Post
	p.ID, p.Author, p.Visibility, p.LocalOnly = id, author.id(), visibilityOf(in.Visibility), in.LocalOnly
	p.CreatedAt, p.EditedAt = cmp.Or(in.Post.Created.Time, social.TimeOf(id)), in.Edited.orNil()
	p.ReplyTo, p.Quote, p.QuoteApproval = in.Parent.id(), in.Quote.Post.id(), in.Quote.Approval
	if p.MissingParent = in.AnswersOther && p.ReplyTo == ""; p.ReplyTo != "" {
		p.ReplyToAuthor = in.Parent.Author.id()
	}
	if p.Language, _ = social.ParseLanguage(in.Language); in.QuotePolicy != nil || !author.isRemote() {
		p.QuotePolicy = quotePolicyOf(*cmp.Or(in.QuotePolicy, new(0)))
	}
	for _, mention := range in.Mentions {
		if user := mention.Account.id(); user != "" && (!mention.Silent || !p.Visibility.Open()) && !slices.Contains(p.Mentions, user) {
			p.Mentions = append(p.Mentions, user)
		}
	}
	if p.Visibility == social.Followers {
		p.To = p.Mentions
	}
	attached := record{number: r.number}
	attached.addMedia(&current, in)
	ms := posts.Whole(current, m.earlierVersions(in, current.Post), m.began)
	listed = ms[1]
	ms = slices.Delete(ms, 1, 2)
	if totals := in.totals(*p); totals != (schema.PostTotals{}) {
		ms[0].Fields = append(ms[0].Fields, schema.TotalsField(totals))
	}
	if in.Pinned.isSet {
		ms[0].Fields = append(ms[0].Fields, schema.Flag(schema.FieldPinned, true))
		ms = append(ms, store.Mutation{Key: schema.Pinned(p.Author, id), Op: store.Put, Fields: []store.FieldValue{schema.Time(schema.FieldSince, in.Pinned.Time)}})
	}
	r.addPostRows(*p, append(ms, attached.Rows...))
	attached.Rows = nil
	r.include(attached)
	for _, mention := range in.Mentions {
		if !in.LocalOnly {
			r.addReader(in.Post, mention.Account)
		}
	}
	r.namePost(in)
	return listed, nil
}

// addPostRows adds the rows of a post. Fan-out removes most of them with it.
func (r *record) addPostRows(p social.Post, ms []store.Mutation) {
	for _, m := range ms {
		switch m.Key.Family {
		case schema.FamilyPinned, schema.FamilyAlias, schema.FamilyPostMedia:
			r.own(m)
		default:
			r.add(m)
		}
	}
	if !p.IsPublic() {
		r.undoWith(store.Mutation{Key: schema.NeverPublic(p.ID), Op: store.Put})
	}
}

// namePost makes the numbers and the paths of a post, its poll and its quote stand for them.
func (r *record) namePost(in post) {
	e := in.Post.entry()
	if in.Poll != nil {
		e.Number = in.Poll.Number
		r.add(schema.PutForeign(schema.ForeignPoll, strconv.FormatInt(e.Number, 10), schema.ForeignEntry{ID: e.ID}))
	}
	if quoted := in.Quote.Post; quoted.id() != "" && !quoted.Author.isRemote() {
		e.Approval = quoted.Author.path() + "/quote_authorizations/" + strconv.FormatInt(in.Quote.Number, 10)
		r.add(oldids.PutPath(e.Approval, social.ObjectsPath+quoted.id()+"/quotes/"+e.ID))
	}
	r.add(schema.PutForeign(schema.ForeignPost, r.name(), e))
}

// entry returns what the number of a post or a repost stands for.
func (p postRef) entry() schema.ForeignEntry {
	if p.Author.isRemote() {
		return schema.ForeignEntry{ID: p.id()}
	}
	return schema.ForeignEntry{ID: p.id(), Path: p.Author.path() + "/statuses/" + strconv.FormatInt(p.Number, 10)}
}

// addReader records that an account of another server has a member's post, so that it is told of edits and of the deletion.
func (r *record) addReader(p postRef, reader accountRef) {
	if reader.isRemote() && !p.Author.isRemote() && usable(p.id(), reader.id()) == nil {
		r.add(store.Mutation{Key: schema.RemoteReader(p.id(), reader.id()), Op: store.Put})
	}
}

// version returns the content of a version of a post.
func (m *Migration) version(in post, v version) posts.RemotePost {
	if in.Post.Author.isRemote() {
		return m.remoteVersion(in, v)
	}
	p := social.Post{Text: text.Lines(v.Text), ContentWarning: v.Warning, Sensitive: v.Sensitive}
	users := map[string]string{}
	for _, mention := range in.Mentions {
		users[strings.ToLower(mention.Account.address())] = mention.Account.id()
	}
	p.Entities = text.ResolveAddresses(p.Text, text.Entities(p.Text, m.cfg.Env.Domain, m.cfg.Env.handleDomain), users)
	if isFormatted(v.Format) {
		m.format(&p, v.Format, in.mentioned())
	}
	if poll := in.Poll; poll != nil {
		p.Poll = (&social.NewPoll{Options: poll.Options, Multiple: poll.Multiple, HideTotals: poll.HideTotals, EndsAt: cmp.Or(poll.Expires.Time, never)}).Poll()
	}
	return posts.RemotePost{Post: p}
}

// remoteVersion translates the document from which Mastodon would have made a post.
func (m *Migration) remoteVersion(in post, v version) posts.RemotePost {
	o := &activitypub.Object{
		ID: in.Post.URI, Type: "Note", Author: in.Post.Author.URI, URL: https(in.URL), Content: v.Text, Summary: v.Warning, Sensitive: v.Sensitive, Tags: in.Emoji.tags(),
	}
	for _, name := range in.Hashtags {
		o.Tags = append(o.Tags, activitypub.Tag{Type: "Hashtag", Name: name})
	}
	if in.Quote.Post.id() != "" {
		o.Quote.Of = in.Quote.Post.URI
	}
	for _, a := range ordered(in.Media, in.MediaOrder) {
		o.Attachments = append(o.Attachments, a.document())
	}
	if poll := in.Poll; poll != nil {
		o.Poll = &activitypub.Poll{Multiple: poll.Multiple, Ends: poll.Expires.Time, Voters: poll.Voters}
		for i, name := range poll.Options {
			o.Poll.Options = append(o.Poll.Options, activitypub.Option{Name: name, Votes: pick(i+1, append([]int{0}, poll.Votes...)...)})
		}
	}
	return m.translator.Post(o, in.mentioned())
}

func (in post) mentioned() (mentioned []social.User) {
	for _, mention := range in.Mentions {
		a := mention.Account
		u := social.User{ID: a.id(), Username: a.address()}
		if a.isRemote() {
			u.Origin = &social.Origin{URI: a.URI, URL: mention.URL}
		}
		if u.ID != "" {
			mentioned = append(mentioned, u)
		}
	}
	return mentioned
}

// earlierVersions returns the versions of a post before the current one, oldest first.
func (m *Migration) earlierVersions(in post, current social.Post) (all []social.Post) {
	for _, v := range in.Edits[:max(0, len(in.Edits)-1)] {
		p := m.version(in, v).Post
		if p.CreatedAt, p.Poll = v.At.Time, nil; v.At.After(in.Edited.Time) {
			p.CreatedAt = in.Edited.Time
		}
		if v.PollOptions != nil && current.Poll != nil {
			p.Poll = (&social.NewPoll{Options: v.PollOptions, Multiple: current.Poll.Multiple, EndsAt: current.Poll.EndsAt}).Poll()
		}
		p.Media = slices.DeleteFunc(slices.Clone(current.Media), func(kept social.Media) bool {
			return v.MediaOrder != nil && !slices.ContainsFunc(ordered(in.Media, v.MediaOrder), func(a attachment) bool {
				return a.Number == social.NumberOf(kept.ID) || a.RemoteURL != "" && a.RemoteURL == kept.RemoteURL
			})
		})
		all = append(all, p)
	}
	return all
}
