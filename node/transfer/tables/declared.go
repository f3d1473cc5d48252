package tables

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"grapevine/services/social"
)

// appData is text, because a JSON column may respell numbers and reorder keys.
var appData = Column{Name: "data", Kind: Text, Optional: true, Doc: "An app's own JSON object, as text."}

// all declares the tables. Column names and kinds must not change, since external programs read
// them; new columns are optional and come last.
var all = []*Table{
	{
		Name: "users", Doc: "The accounts, including those of other servers.", Type: social.TypeUser, ID: 1, Key: 1,
		Columns: []Column{
			{Name: "id", Kind: Text},
			{Name: "username", Kind: Text, Doc: "The username without @, or the address of an account of another server. Unique, except briefly while two accounts swap names."},
			{Name: "display_name", Kind: Text},
			{Name: "bio", Kind: Text},
			{Name: "avatar", Kind: Text, Optional: true, Doc: "A path on any node, or a URL."},
			{Name: "header", Kind: Text, Optional: true, Doc: "A path on any node, or a URL."},
			created("When the account was created."),
			{Name: "standing", Kind: Text, Optional: true, Doc: "silenced, suspended or pending; null for a normal account. A suspended account's posts are included here, although the API hides them."},
			{Name: "locked", Kind: Boolean, Optional: true, Doc: "Whether new followers must be approved."},
			{Name: "unsearchable", Kind: Boolean, Optional: true, Doc: "Whether the account and its posts are excluded from search."},
			{Name: "role", Kind: Text, Optional: true, Doc: "admin, moderator or member."},
			{Name: "undiscoverable", Kind: Boolean, Optional: true, Doc: "Whether the account is excluded from suggestions, trending posts and the directory of Mastodon apps."},
			{Name: "unindexed", Kind: Boolean, Optional: true, Doc: "Whether its posts are excluded from other people's search results."},
			{Name: "private_follows", Kind: Boolean, Optional: true, Doc: "Whether only the account can list its followers, follows and friends."},
			{Name: "bot", Kind: Boolean, Optional: true, Doc: "Whether the account says that it is automated."},
			{Name: "origin_uri", Kind: Text, Optional: true, Doc: "The ActivityPub ID of an account of another server. Null for a member."},
			{Name: "origin_url", Kind: Text, Optional: true, Doc: "Its web page on that server."},
			{Name: "origin_domain", Kind: Text, Optional: true, Doc: "The host name of that server. Null for a member."},
			{Name: "moved_to", Kind: Text, Optional: true, Doc: "The ID of the account to which this one has moved."},
			{Name: "is_group", Kind: Boolean, Optional: true, Doc: "Whether it is a group on another server."},
			{Name: "bio_html", Kind: Text, Optional: true, Doc: "The bio as sanitized HTML, for an account of another server. Null if that would add nothing."},
			appData,
		},
		Indexes: []string{"username", "created_at"},
		rows: of(func(u *social.User) [][]any {
			origin := cmp.Or(u.Origin, new(social.Origin))
			return one(u.ID, u.Username, u.DisplayName, u.Bio, optional(u.Avatar), optional(u.Header), u.CreatedAt,
				optional(string(u.Standing)), u.Locked, u.Unsearchable, cmp.Or(string(u.Role), "member"),
				u.Undiscoverable, u.Unindexed, u.PrivateFollows, u.Bot,
				optional(origin.URI), optional(origin.URL), optional(origin.Domain), optional(u.MovedTo), u.Group,
				optional(u.BioHTML), optional(string(u.Data)))
		}),
	},
	{
		Name: "user_fields", Doc: "Extra profile fields, such as a website.", Type: social.TypeUser, ID: 1, Key: 2,
		Columns: []Column{owner("user_id"), {Name: "position", Kind: Integer, Doc: "From 0."}, {Name: "name", Kind: Text}, {Name: "value", Kind: Text},
			{Name: "value_html", Kind: Text, Optional: true, Doc: "The value as sanitized HTML, for an account of another server. Null if that would add nothing."}},
		rows: of(func(u *social.User) (rows [][]any) {
			if u.Fields != nil {
				for i, f := range *u.Fields {
					rows = append(rows, []any{u.ID, int64(i), f.Name, f.Value, optional(u.FieldHTML(i))})
				}
			}
			return rows
		}),
	},
	relationTable("follows", "Following and followers.", social.TypeFollow, "follower_id", "followed_id"),
	relationTable("friends", "Accepted friendships, with one row for each side.", social.TypeFriend, "user_id", "friend_id"),
	relationTable("blocks", "Who blocks whom.", social.TypeBlock, "blocker_id", "blocked_id"),
	relationTable("mutes", "Who mutes whom, including mutes that have expired.", social.TypeMute, "muter_id", "muted_id"),
	{
		Name: "posts", Doc: "Posts, including replies. Reposts are in their own table. Join users to exclude suspended accounts.", Type: social.TypePost, ID: 1, Key: 1,
		Columns: []Column{
			{Name: "id", Kind: Text, Doc: "IDs sort by time."},
			owner("author_id"),
			{Name: "text", Kind: Text, Doc: "The current text."},
			{Name: "visibility", Kind: Text, Doc: "public, unlisted, followers or direct."},
			{Name: "reply_to_id", Kind: Text, Optional: true, Doc: "The post that this one replies to, which may have been deleted."},
			created("When it was posted."),
			{Name: "edited_at", Kind: Time, Optional: true},
			{Name: "imported_at", Kind: Time, Optional: true, Doc: "When the post was imported from an archive."},
			{Name: "quote_id", Kind: Text, Optional: true, Doc: "The post that this one quotes, which may have been deleted."},
			{Name: "content_warning", Kind: Text, Optional: true},
			{Name: "sensitive", Kind: Boolean, Optional: true, Doc: "Whether the author or a moderator marked the post as sensitive."},
			{Name: "pinned", Kind: Boolean, Optional: true, Doc: "Whether the post is pinned to the author's profile."},
			{Name: "language", Kind: Text, Optional: true, Doc: "The BCP 47 tag that the author gave."},
			{Name: "quote_policy", Kind: Text, Optional: true, Doc: "Who may quote the post: followers or nobody. Null for everyone."},
			{Name: "origin_uri", Kind: Text, Optional: true, Doc: "The ActivityPub ID of a post of another server. Null for a member's post."},
			{Name: "origin_url", Kind: Text, Optional: true, Doc: "Its web page on that server."},
			{Name: "origin_domain", Kind: Text, Optional: true, Doc: "The host name of that server. Null for a member's post."},
			{Name: "local_only", Kind: Boolean, Optional: true, Doc: "Whether only members can read the post."},
			{Name: "html", Kind: Text, Optional: true, Doc: "The current text as sanitized HTML, for a post of another server. Null if that would add nothing."},
			{Name: "reply_policy", Kind: Text, Optional: true, Doc: "Who may reply to the post: followers or mentioned. Null for everyone."},
			appData,
		},
		Indexes: []string{"author_id", "created_at", "reply_to_id", "quote_id"},
		rows: of(func(p *social.Post) [][]any {
			origin := cmp.Or(p.Origin, new(social.Origin))
			return one(p.ID, p.Author, p.Text, string(p.Visibility), optional(p.ReplyTo), p.CreatedAt, when(p.EditedAt), when(p.ImportedAt),
				optional(p.Quote), optional(p.ContentWarning), p.Sensitive, p.Pinned, optional(p.Language), optional(string(p.QuotePolicy)),
				optional(origin.URI), optional(origin.URL), optional(origin.Domain), p.LocalOnly, optional(p.HTML),
				optional(string(p.ReplyPolicy)), optional(string(p.Data)))
		}),
	},
	{
		Name: "post_tags", Doc: "The hashtags of the posts.", Type: social.TypePost, ID: 1, Key: 2,
		Columns: []Column{partOf("posts", "post_id"), {Name: "tag", Kind: Text, Doc: "Normalized, without #."}},
		Indexes: []string{"tag"},
		rows:    of(func(p *social.Post) [][]any { return each(p.ID, p.Tags) }),
	},
	{
		Name: "mentions", Doc: "Users mentioned in posts, and the recipients of direct and followers-only posts.", Type: social.TypePost, ID: 1, Key: 2,
		Columns: []Column{
			partOf("posts", "post_id"),
			{Name: "user_id", Kind: Text},
			{Name: "recipient", Kind: Boolean, Optional: true, Doc: "Whether the post is addressed to the user, who can then see it without following its author."},
		},
		Indexes: []string{"user_id"},
		rows: of(func(p *social.Post) (rows [][]any) {
			for _, user := range p.Mentions {
				rows = append(rows, []any{p.ID, user, slices.Contains(p.Recipients(), user)})
			}
			return rows
		}),
	},
	{
		Name: "post_media", Doc: "Images, video and audio attached to posts.", Type: social.TypePost, ID: 1, Key: 2,
		Columns: []Column{
			partOf("posts", "post_id"),
			{Name: "id", Kind: Text},
			{Name: "position", Kind: Integer, Doc: "From 0."},
			{Name: "type", Kind: Text, Doc: "The media type, such as image/jpeg."},
			{Name: "size", Kind: Integer, Doc: "In bytes. May be 0 for a file of another server."},
			{Name: "width", Kind: Integer, Optional: true, Doc: "In pixels, for an image or video."},
			{Name: "height", Kind: Integer, Optional: true},
			{Name: "url", Kind: Text, Doc: "A path on any node."},
			{Name: "description", Kind: Text},
			{Name: "preview_url", Kind: Text, Optional: true, Doc: "A path on any node."},
			{Name: "blurhash", Kind: Text, Optional: true},
			{Name: "duration_ms", Kind: Integer, Optional: true, Doc: "In milliseconds, for video or audio."},
			{Name: "focus", Kind: Text, Optional: true, Doc: "The focal point as x,y, each from -1 to 1."},
			{Name: "silent", Kind: Boolean, Optional: true, Doc: "Whether it is a video without sound."},
			{Name: "video_url", Kind: Text, Optional: true, Doc: "A path on any node, for an animated GIF."},
		},
		rows: of(func(p *social.Post) (rows [][]any) {
			for i, m := range p.Media {
				var focus any
				if m.Focus != nil {
					focus = fmt.Sprintf("%g,%g", m.Focus.X, m.Focus.Y)
				}
				rows = append(rows, []any{p.ID, m.ID, int64(i), m.Type, m.Size, positive(m.Width), positive(m.Height), m.URL, m.Description,
					optional(m.PreviewURL), optional(m.BlurHash), positive(int(math.Round(m.Duration * 1000))), focus, m.Silent, optional(m.VideoURL)})
			}
			return rows
		}),
	},
	{
		Name: "polls", Doc: "Polls attached to posts. Individual votes are not exported.", Type: social.TypePost, ID: 1, Key: 1,
		Columns: []Column{
			partOf("posts", "post_id"),
			{Name: "multiple", Kind: Boolean, Doc: "Whether voters can choose several options."},
			{Name: "ends_at", Kind: Time, Doc: "In the year 9999 if a poll of another server has no end."},
			{Name: "voters", Kind: Integer},
			{Name: "hide_totals", Kind: Boolean, Optional: true, Doc: "Whether readers see the votes of each option only after the poll ends."},
		},
		rows: of(func(p *social.Post) [][]any {
			if p.Poll == nil {
				return nil
			}
			return one(p.ID, p.Poll.Multiple, p.Poll.EndsAt.Truncate(time.Millisecond), int64(p.Poll.Voters), p.Poll.HideTotals)
		}),
	},
	{
		Name: "poll_options", Doc: "The options of the polls.", Type: social.TypePost, ID: 1, Key: 2,
		Columns: []Column{partOf("posts", "post_id"), {Name: "position", Kind: Integer, Doc: "From 0."}, {Name: "text", Kind: Text}, {Name: "votes", Kind: Integer}},
		rows: of(func(p *social.Post) (rows [][]any) {
			if p.Poll != nil {
				for i, o := range p.Poll.Options {
					rows = append(rows, []any{p.ID, int64(i), o.Text, int64(o.Votes)})
				}
			}
			return rows
		}),
	},
	{
		Name: "likes", Doc: "Who likes which post.", Type: social.TypeLike, ID: 2, Key: 2,
		Columns: []Column{owner("user_id"), {Name: "post_id", Kind: Text}, created("")},
		Indexes: []string{"post_id", "created_at"},
		rows:    of(func(r *social.Reaction) [][]any { return one(r.User, r.Post, r.CreatedAt) }),
	},
	{
		Name: "reposts", Doc: "Who reposted which post.", Type: social.TypeRepost, ID: 2, Key: 2,
		Columns: []Column{owner("user_id"), {Name: "post_id", Kind: Text}, {Name: "id", Kind: Text, Doc: "The ID of the repost in timelines."}, created("")},
		Indexes: []string{"post_id", "created_at"},
		rows:    of(func(r *social.Reaction) [][]any { return one(r.User, r.Post, r.Repost, r.CreatedAt) }),
	},
	{
		Name: "lists", Doc: "Users' private lists of accounts.", Type: social.TypeList, ID: 1, Key: 1,
		Columns: []Column{{Name: "id", Kind: Text}, owner("owner_id"), {Name: "title", Kind: Text}, created(""),
			{Name: "replies_policy", Kind: Text, Optional: true, Doc: "Which replies its timeline has: all, followed, list or none."},
			{Name: "exclusive", Kind: Boolean, Optional: true, Doc: "Whether its members are left out of the owner's home timeline."},
		},
		Indexes: []string{"owner_id"},
		rows: of(func(l *social.OwnedList) [][]any {
			return one(l.ID, l.User, l.Title, l.CreatedAt, optional(string(l.RepliesPolicy)), l.Exclusive)
		}),
	},
	{
		Name: "list_members", Doc: "Who is on which list.", Type: social.TypeListMember, ID: 2, Key: 2,
		Columns: []Column{partOf("lists", "list_id"), {Name: "user_id", Kind: Text}, created("")},
		Indexes: []string{"user_id"},
		rows:    of(func(l *social.Listing) [][]any { return one(l.List, l.Member, l.CreatedAt) }),
	},
}

// relationTable declares the table of a relation between accounts.
func relationTable(name, doc, kind, user, other string) *Table {
	return &Table{
		Name: name, Doc: doc, Type: kind, ID: 2, Key: 2,
		Columns: []Column{owner(user), {Name: other, Kind: Text}, created("")},
		Indexes: []string{other},
		rows:    of(func(t *social.Tie) [][]any { return one(t.User, t.Other, t.CreatedAt) }),
	}
}

func created(doc string) Column { return Column{Name: "created_at", Kind: Time, Doc: doc} }

func owner(name string) Column { return partOf("users", name) }

func partOf(table, name string) Column { return Column{Name: name, Kind: Text, Refers: table} }

// of adapts a function on one object type to the signature that all tables share.
func of[T any](rows func(*T) [][]any) func(any) [][]any {
	return func(o any) [][]any { return rows(o.(*T)) }
}

func one(values ...any) [][]any { return [][]any{values} }

func each(id string, texts []string) (rows [][]any) {
	for _, t := range texts {
		rows = append(rows, []any{id, t})
	}
	return rows
}

func optional(s string) any {
	if s == "" {
		return nil
	}
	return s
}

func positive(n int) any {
	if n == 0 {
		return nil
	}
	return int64(n)
}

func when(at *time.Time) any {
	if at == nil {
		return nil
	}
	return *at
}
