package model

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// question is a query to a node, with the model's answer.
type question struct {
	what     string
	ask      func(c *client.Client) (any, error)
	expected any
}

// gone is the model's answer for something that a viewer does not find.
const gone = "nothing"

// differs queries a node, and returns how its answer differs from the model's, or "".
func (q question) differs(c *client.Client) (string, error) {
	got, err := q.ask(c)
	if client.StatusOf(err) == http.StatusNotFound {
		got, err = gone, nil
	}
	if err != nil || fmt.Sprint(got) == fmt.Sprint(q.expected) {
		return "", err
	}
	want, lists := q.expected.([]string)
	have, both := got.([]string)
	if !lists || !both {
		return fmt.Sprintf("got %v, want %v", got, q.expected), nil
	}
	missing, extra := difference(want, have), difference(have, want)
	if len(missing)+len(extra) > 0 {
		return fmt.Sprintf("got %d items, want %d; missing %s; not expected or repeated %s", len(have), len(want), some(missing), some(extra)), nil
	}
	for i := range want {
		if want[i] != have[i] {
			return fmt.Sprintf("wrong order: place %d should be %q and is %q", i, want[i], have[i]), nil
		}
	}
	return "", nil
}

// difference returns the items of a that are not in b. Duplicates count separately.
func difference(a, b []string) (only []string) {
	count := map[string]int{}
	for _, item := range b {
		count[item]++
	}
	for _, item := range a {
		if count[item]--; count[item] < 0 {
			only = append(only, item)
		}
	}
	return only
}

// some formats the beginning of a list.
func some(items []string) string {
	if len(items) <= 3 {
		return fmt.Sprintf("%q", items)
	}
	return fmt.Sprintf("%q and %d more", items[:3], len(items)-3)
}

// Lists are the lists of a user that Differs compares.
var Lists = []string{"following", "followers", "posts", "home"}

// MaxHome is the number of newest posts of a home timeline that are compared.
const MaxHome = 800

// Differs queries a node, as a user, for one of their Lists, and returns how the answer differs
// from the model's, or "".
func (m *Model) Differs(ctx context.Context, c *client.Client, user, what string) (string, error) {
	return m.list(ctx, user, user, what).differs(c)
}

func (m *Model) list(ctx context.Context, viewer, id, what string) question {
	switch what {
	case "following":
		return m.people(ctx, what+" of "+id, sorted(m.users[id].follows), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Following(ctx, id, pageReq)
		})
	case "followers":
		return m.people(ctx, what+" of "+id, m.followers(id), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Followers(ctx, id, pageReq)
		})
	case "posts":
		return m.timeline(ctx, what+" of "+id, m.by(viewer, id), func(c *client.Client, pageReq social.PageRequest) (posts, error) {
			return c.UserPosts(ctx, id, pageReq)
		})
	default:
		home := m.home(id)
		return m.timeline(ctx, what+" of "+id, home[:min(len(home), MaxHome)], func(c *client.Client, pageReq social.PageRequest) (posts, error) { return c.Home(ctx, pageReq) })
	}
}

// Pages of the lists that are compared.
type (
	users = social.Page[social.User]
	posts = social.Page[social.Post]
)

// read returns the question for a list whose items are compared by key, up to most items (0 means
// all). Items with the key "" are ignored.
func read[T any](ctx context.Context, m *Model, what string, most int, expected []string, key func(T) string, page func(*client.Client, social.PageRequest) (social.Page[T], error)) question {
	return question{what, func(c *client.Client) (any, error) {
		items, err := loadgen.All(ctx, m.PageSize, most, func(pageReq social.PageRequest) (social.Page[T], error) { return page(c, pageReq) })
		keys := []string{}
		for _, item := range items {
			if k := key(item); k != "" {
				keys = append(keys, k)
			}
		}
		return keys, err
	}, expected}
}

// people returns the question for a list of accounts.
func (m *Model) people(ctx context.Context, what string, expected []string, page func(*client.Client, social.PageRequest) (users, error)) question {
	guest := func(id, name string) bool { return m.Guest != nil && m.Guest(id, name) }
	expected = slices.DeleteFunc(expected, func(id string) bool { return guest(id, m.users[id].name) || m.users[id].suspended })
	return read(ctx, m, what, 0, expected, func(u social.User) string {
		if guest(u.ID, u.Username) {
			return ""
		}
		return u.ID
	}, page)
}

// timeline returns the question for a list of posts, which are compared with their
// authors and texts.
func (m *Model) timeline(ctx context.Context, what string, expected []string, page func(*client.Client, social.PageRequest) (posts, error)) question {
	line := func(id, author, text string) string { return id + " by " + author + ": " + text }
	lines := []string{}
	for _, id := range expected[:min(len(expected), MaxHome)] {
		lines = append(lines, line(id, m.posts[id].author, m.originalOf(id).text()))
	}
	return read(ctx, m, what, MaxHome, lines, func(p social.Post) string {
		if p.Reposted != nil {
			return line(p.ID, p.Author, p.Reposted.Text)
		}
		return line(p.ID, p.Author, p.Text)
	}, page)
}

// Sample is the number of random viewers who query a node, besides an anonymous one, and
// of random users and posts that they ask about. 0 means all.
type Sample struct{ Viewers, Users, Posts int }

// Compare asks a node all questions about a sample. It returns the number of correct
// answers, and the first difference from the model as an error.
func (p *Player) Compare(ctx context.Context, node *loadgen.Node, s Sample) (answers int, err error) {
	all := p.Model.usersWhere(func(*user) bool { return true })
	users, posts := p.draw(all, s.Users), p.draw(p.made, s.Posts)
	for _, viewer := range append(p.draw(p.Model.active(), s.Viewers), "") {
		for _, q := range p.Model.questions(ctx, viewer, users, posts) {
			wrong, err := q.differs(p.as(viewer, node.Client))
			if err != nil {
				return answers, fmt.Errorf("node %d: %s for %s: %w", node.Index, q.what, viewer, err)
			}
			if wrong != "" {
				return answers, fmt.Errorf("node %d: %s for %s: %s", node.Index, q.what, viewer, wrong)
			}
			answers++
		}
	}
	return answers, nil
}

// draw returns n random ids, or all if n is 0.
func (p *Player) draw(ids []string, n int) []string {
	ids = slices.Clone(ids)
	p.rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	if n > 0 && n < len(ids) {
		return ids[:n:n]
	}
	return slices.Clip(ids)
}

// prefixes are prefixes of generated usernames and display names.
var prefixes = []string{"user1", "user2", "w00", "w013x"}

func (m *Model) questions(ctx context.Context, viewer string, about, made []string) []question {
	qs := []question{
		m.timeline(ctx, "public timeline", m.all(viewer), func(c *client.Client, pageReq social.PageRequest) (posts, error) {
			page, err := c.Public(ctx, pageReq)
			return page.Page, err
		}),
		{"trends", func(c *client.Client) (any, error) {
			t, err := c.TrendingTags(ctx, social.MaxPage)
			return trending(t.Items), err
		}, m.trends()},
	}
	for n := range tags {
		qs = append(qs, m.timeline(ctx, "tag "+tag(n), m.tagged(viewer, tag(n)), func(c *client.Client, pageReq social.PageRequest) (posts, error) {
			return c.Tagged(ctx, tag(n), pageReq)
		}))
	}
	// The model does not rank by relevance, so results are compared in id order.
	for _, prefix := range prefixes {
		qs = append(qs, question{"users " + prefix, func(c *client.Client) (any, error) {
			found, err := loadgen.All(ctx, m.PageSize, 0, func(pageReq social.PageRequest) (users, error) {
				page, err := c.SearchUsers(ctx, social.Search{Query: prefix}, pageReq)
				return page.Page, err
			})
			return keys(found, func(u social.User) string { return u.ID }), err
		}, m.usersByPrefix(viewer, prefix)})
	}
	for n := range words {
		qs = append(qs, question{"search for " + word(n), func(c *client.Client) (any, error) {
			found, err := loadgen.All(ctx, m.PageSize, 0, func(pageReq social.PageRequest) (social.Page[client.FoundPost], error) {
				page, err := c.SearchPosts(ctx, social.Search{Query: word(n)}, pageReq)
				return page.Page, err
			})
			return keys(found, func(f client.FoundPost) string { return f.Post.ID }), err
		}, m.searchPosts(viewer, word(n))})
	}
	if viewer != "" {
		qs = append(qs, m.ownQuestions(ctx, viewer)...)
	}
	for _, id := range about {
		qs = append(qs, m.aboutUser(ctx, viewer, id)...)
	}
	for _, id := range made {
		qs = append(qs, m.aboutPost(ctx, viewer, id)...)
	}
	return qs
}

// keys returns the keys of items, ascending.
func keys[T any](items []T, key func(T) string) []string {
	out := []string{}
	for _, item := range items {
		out = append(out, key(item))
	}
	slices.Sort(out)
	return out
}

// ownQuestions returns the questions about data that only the viewer can read, and about
// channels.
func (m *Model) ownQuestions(ctx context.Context, viewer string) []question {
	u := m.users[viewer]
	qs := []question{
		m.list(ctx, viewer, viewer, "home"),
		m.timeline(ctx, "mentions", m.mentioning(viewer), func(c *client.Client, pageReq social.PageRequest) (posts, error) { return c.Mentions(ctx, pageReq) }),
		m.people(ctx, "friend requests", m.requests(viewer), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.FriendRequests(ctx, viewer, social.Incoming, pageReq)
		}),
		m.people(ctx, "follow requests", m.applicants(viewer), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.FollowRequests(ctx, pageReq)
		}),
		m.timeline(ctx, "bookmarks", m.where(viewer, func(p *post) bool { return p.bookmarks[viewer] }),
			func(c *client.Client, pageReq social.PageRequest) (posts, error) {
				return c.Bookmarks(ctx, pageReq, client.SavedOptions{})
			}),
		m.timeline(ctx, "likes", m.where(viewer, func(p *post) bool { return p.likes[viewer] }),
			func(c *client.Client, pageReq social.PageRequest) (posts, error) {
				return c.Liked(ctx, pageReq, client.SavedOptions{})
			}),
		{"muted words", func(c *client.Client) (any, error) { return c.MutedWords(ctx) }, client.MutedWords{Words: []string{u.mutedWord}}},
		m.people(ctx, "blocks", sorted(u.blocks), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Blocks(ctx, viewer, pageReq)
		}),
		m.people(ctx, "mutes", sorted(u.mutes), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Mutes(ctx, viewer, pageReq)
		}),
		read(ctx, m, "lists", 0, m.titles(viewer), func(l social.List) string {
			if m.uncertainLists[l.Title] {
				return ""
			}
			return l.Title
		}, func(c *client.Client, pageReq social.PageRequest) (social.Page[social.List], error) {
			return c.Lists(ctx, pageReq)
		}),
		{"preferences", func(c *client.Client) (any, error) { return c.NotificationPreferences(ctx) }, m.preferences(viewer)},
		{"export", func(c *client.Client) (any, error) {
			var file bytes.Buffer
			if err := c.Export(ctx, viewer, "", &file); err != nil {
				return nil, err
			}
			return exported(&file)
		}, m.exports(viewer)},
	}
	for _, l := range u.lists {
		qs = append(qs,
			m.people(ctx, "members of "+l.title, m.shown(viewer, l.members), func(c *client.Client, pageReq social.PageRequest) (users, error) {
				return c.ListMembers(ctx, l.id, pageReq)
			}),
			m.timeline(ctx, "timeline of "+l.title, m.listTimeline(viewer, l), func(c *client.Client, pageReq social.PageRequest) (posts, error) {
				return c.ListTimeline(ctx, l.id, pageReq)
			}))
	}
	for n := range channels {
		qs = append(qs, read(ctx, m, channel(n), 0, m.channelMessages(viewer, channel(n)), func(msg social.ChannelMessage) string { return msg.Message },
			func(c *client.Client, pageReq social.PageRequest) (social.Page[social.ChannelMessage], error) {
				return c.Channel(ctx, channel(n), pageReq)
			}))
	}
	if u.notificationCount > social.MaxNotifications { // beyond that, fan-out removes the oldest at some later time
		return qs
	}
	inbox, unread := m.inbox(viewer), m.unread(viewer)
	list := func(what string, o client.NotificationOptions, expected [][]notice) question {
		return question{what, func(c *client.Client) (any, error) {
			shown, err := m.notices(ctx, c, o)
			return shownViews(shown), err
		}, views(expected)}
	}
	return append(qs,
		list("notifications", client.NotificationOptions{}, groups(inbox)),
		list("each notification", client.NotificationOptions{Ungrouped: true}, singles(inbox)),
		question{"unread", func(c *client.Client) (any, error) {
			page, err := c.Notifications(ctx, social.PageRequest{Limit: 1}, client.NotificationOptions{})
			if err != nil {
				return nil, err
			}
			n, err := c.UnreadNotifications(ctx)
			return []int{page.Unread, n.Count}, err
		}, []int{unread, unread}})
}

func (m *Model) aboutUser(ctx context.Context, viewer, id string) []question {
	u := m.users[id]
	if u.suspended {
		return []question{{"account " + id, func(c *client.Client) (any, error) { return c.Account(ctx, id) }, gone}}
	}
	qs := []question{
		m.timeline(ctx, "pins of "+id, m.pins(viewer, id), func(c *client.Client, _ social.PageRequest) (posts, error) { return c.Pins(ctx, id) }),
		{"account " + id, func(c *client.Client) (any, error) {
			a, err := c.Account(ctx, "@"+u.name)
			return []any{a.ID, a.Username, a.DisplayName, a.Bio, a.Following, a.Followers, a.Friends}, err
		}, []any{id, u.name, u.display, u.bio, m.count(sorted(u.follows)), m.count(m.followers(id)), m.count(m.friends(id))}},
		m.list(ctx, viewer, id, "following"), m.list(ctx, viewer, id, "followers"), m.list(ctx, viewer, id, "posts"),
		m.people(ctx, "friends of "+id, m.friends(id), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Friends(ctx, "@"+u.name, pageReq)
		}),
	}
	if viewer == "" || viewer == id {
		return qs
	}
	me := m.users[viewer]
	expected := social.Relation{
		Following: me.follows[id], FollowedBy: u.follows[viewer], Friends: me.agreed[id] && u.agreed[viewer],
		Requested: me.agreed[id] && !u.agreed[viewer], Asked: !me.agreed[id] && u.agreed[viewer],
		Blocking: me.blocks[id], Muting: me.mutes[id], FollowRequested: me.followRequests[id], FollowAsked: u.followRequests[viewer],
	}
	return append(qs,
		m.people(ctx, "mutuals with "+id, m.mutuals(viewer, id), func(c *client.Client, pageReq social.PageRequest) (users, error) {
			return c.Mutuals(ctx, viewer, id, pageReq)
		}),
		question{"relation to " + id, func(c *client.Client) (any, error) { return c.Relation(ctx, viewer, id) }, expected},
		question{"path to " + id, func(c *client.Client) (any, error) {
			path, err := c.Path(ctx, viewer, id)
			return len(path.Path) - 1, err
		}, m.steps(viewer, id)},
	)
}

func (m *Model) aboutPost(ctx context.Context, viewer, id string) []question {
	if !m.sees(viewer, id) {
		return []question{{"post " + id, func(c *client.Client) (any, error) { return c.GetPost(ctx, id) }, gone}}
	}
	post, w := m.posts[id], m.originalOf(id)
	reposters := set{}
	for user := range w.reposts {
		reposters[user] = true
	}
	texts := slices.Clone(w.versions)
	slices.Reverse(texts)
	return []question{
		{"post " + id, func(c *client.Client) (any, error) {
			got, err := c.GetPost(ctx, id)
			return view(got), err
		}, []any{
			post.author, w.text(), m.parent(viewer, w), post.repostOf, m.count(sorted(w.likes)), m.count(sorted(reposters)), m.publicReplies(w.id),
			w.likes[viewer], w.reposts[viewer] != "", m.extras(viewer, w),
		}},
		m.people(ctx, "likes of "+id, m.shown(viewer, w.likes), func(c *client.Client, pageReq social.PageRequest) (users, error) { return c.Likes(ctx, id, pageReq) }),
		m.people(ctx, "reposts of "+id, m.shown(viewer, reposters), func(c *client.Client, pageReq social.PageRequest) (users, error) { return c.Reposts(ctx, id, pageReq) }),
		{"thread of " + id, func(c *client.Client) (any, error) {
			var t social.Thread[social.Post]
			down, err := loadgen.All(ctx, m.PageSize, 0, func(pageReq social.PageRequest) (page posts, err error) {
				t, err = c.Thread(ctx, id, pageReq)
				return posts{Items: t.Descendants, Next: t.Next}, err
			})
			return []any{ids(t.Ancestors), t.Post.ID, ids(down)}, err
		}, []any{m.ancestors(viewer, w.id), w.id, m.descendants(viewer, w.id)}},
		{"history of " + id, func(c *client.Client) (any, error) {
			versions, err := loadgen.All(ctx, m.PageSize, 0, func(pageReq social.PageRequest) (social.Page[social.PostVersion], error) {
				return c.PostHistory(ctx, id, pageReq)
			})
			var texts []string
			for _, v := range versions {
				texts = append(texts, v.Text)
			}
			return slices.Compact(texts), err // a retried edit may have been stored twice
		}, slices.Compact(texts)},
	}
}

func ids(posts []social.Post) (ids []string) {
	for _, p := range posts {
		ids = append(ids, p.ID)
	}
	return ids
}

// view returns the fields of a post that are compared: of a repost, most of them are
// those of the original.
func view(p social.Post) []any {
	shown := &p
	if p.Reposted != nil {
		shown = p.Reposted
	}
	var counts social.PostCounts
	var mine social.PostViewer
	if shown.Counts != nil {
		counts = *shown.Counts
	}
	if shown.Viewer != nil {
		mine = *shown.Viewer
	}
	return []any{
		p.Author, shown.Text, shown.ReplyTo, p.RepostOf, counts.Likes, counts.Reposts, counts.Replies,
		mine.Liked, mine.Reposted, extrasOf(shown),
	}
}

// notices reads all pages of an inbox.
func (m *Model) notices(
	ctx context.Context, c *client.Client, o client.NotificationOptions,
) ([]social.Notification[*social.Post], error) {
	return loadgen.All(ctx, m.PageSize, 0, func(pageReq social.PageRequest) (social.Page[social.Notification[*social.Post]], error) {
		page, err := c.Notifications(ctx, pageReq, o)
		return page.Page, err
	})
}

// shownViews returns the compared fields of an inbox as a node shows it.
func shownViews(all []social.Notification[*social.Post]) []string {
	var out []string
	for _, n := range all {
		var actors []string
		for _, u := range n.Actors {
			actors = append(actors, u.ID)
		}
		post := ""
		if n.Post != nil {
			post = n.Post.ID
		}
		out = append(out, fmt.Sprint(n.Kind, n.GroupKey, actors, n.Count, post, n.Read))
	}
	return out
}

// views returns the compared fields of an inbox as the model has it.
func views(all [][]notice) []string {
	var out []string
	for _, group := range all {
		var actors []string
		read := true
		for _, n := range group {
			read = read && n.read
			if len(actors) < social.MaxActors {
				actors = append(actors, n.actor)
			}
		}
		first := group[0]
		out = append(out, fmt.Sprint(first.kind, first.group(), actors, len(group), first.post, read))
	}
	return out
}

func (m *Model) preferences(user string) (p social.NotificationPreferences) {
	for _, kind := range social.NotificationKinds() {
		*p.Of(kind) = social.NotifyAll
		if from := m.users[user].prefers[kind]; from != "" {
			*p.Of(kind) = from
		}
	}
	return p
}

// exports returns the compared lines of an account's export: its posts, whom it follows,
// and its followers.
func (m *Model) exports(user string) []string {
	var out []string
	for id, p := range m.posts {
		if p.author == user {
			out = append(out, "post "+id)
		}
	}
	for _, id := range m.active() {
		if m.users[user].follows[id] {
			out = append(out, "following "+id)
		}
		if m.users[id].follows[user] {
			out = append(out, "follower "+id)
		}
	}
	slices.Sort(out)
	return out
}

func exported(file io.Reader) (any, error) {
	var out []string
	whole := false
	for lines := json.NewDecoder(file); ; {
		var line struct{ Type, ID string }
		err := lines.Decode(&line)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("line of an export: %w", err)
		}
		switch line.Type {
		case "post", "following", "follower":
			out = append(out, line.Type+" "+line.ID)
		case "end":
			whole = true
		}
	}
	if !whole {
		return nil, errors.New("an export lacks its last line")
	}
	slices.Sort(out)
	return out, nil
}
