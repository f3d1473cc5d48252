// Package model is the reference model of the social network: one small in-memory program without
// replicas or caches, which defines the correct answers. A player applies the same actions to the
// model and, through the HTTP API, to a cluster. Once the cluster is idle, every answer of every
// node must equal the model's.
package model

import (
	"cmp"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// set is a set of ids.
type set map[string]bool

// user is an account. A relation between two accounts is stored with the one that created
// it.
type user struct {
	id, name, display, bio string
	follows, blocks, mutes set // ids of users
	agreed                 set // users with whom this one has agreed to be friends
	lists                  []*list
	notifications          map[cause]noticeState
	notificationCount      int // number of notifications ever received
	prefers                map[social.NotificationKind]social.NotifyFrom

	silenced, suspended  bool
	locked, unsearchable bool
	followRequests       set            // locked users whom this one has requested to follow
	mutedThreads         map[string]int // with the number of notifications when each was muted
	mutedWord            string
	renames              int
	followedTags         set
}

// post is a post with its reactions.
type post struct {
	id, author, replyTo, repostOf string
	versions                      []string // all versions, oldest first
	visibility                    social.Visibility
	mentions                      []string
	to                            []string               // users who see a followers-only post without following
	parentAuthor                  string                 // the author of replyTo
	formerMentions                map[string]noticeState // notifications of users who are no longer mentioned
	likes                         set                    // ids of users
	reposts                       map[string]string      // by user, the id of the repost

	warning, quote    string
	sensitive, pinned bool
	bookmarks         set            // ids of users
	thread            string         // the id of its first post
	votes             map[string]int // by user; nil without a poll
}

func (p *post) text() string   { return p.versions[len(p.versions)-1] }
func (p *post) tags() []string { return social.Tags(p.text()) }

// Model is the network. Its methods apply actions unconditionally; the caller checks
// first whether an action is allowed.
type Model struct {
	users map[string]*user
	posts map[string]*post
	// authored holds the ids of posts by author.
	authored       map[string]set
	uncertainLists set                  // titles of lists that may have been created
	messages       map[string][]message // by channel, oldest first
	tick           int                  // number of notifications so far
	// PageSize is the page size for reading lists from nodes.
	PageSize int
	// Guest, if not nil, reports whether an account is ignored: no list of the Model contains it.
	Guest func(id, name string) bool
}

func today() string { return time.Now().UTC().Format(time.DateOnly) }

// New returns a network without users. Its PageSize is small, so that most lists have
// several pages.
func New() *Model {
	return &Model{PageSize: 7, users: map[string]*user{}, posts: map[string]*post{}, authored: map[string]set{}, uncertainLists: set{}, messages: map[string][]message{}}
}

// SignUp adds an account.
func (m *Model) SignUp(u social.User) {
	m.authored[u.ID] = set{}
	m.users[u.ID] = &user{
		id: u.ID, name: u.Username, display: u.DisplayName, bio: u.Bio,
		follows: set{}, blocks: set{}, mutes: set{}, agreed: set{}, followRequests: set{},
		followedTags: set{}, mutedThreads: map[string]int{}, notifications: map[cause]noticeState{}, prefers: map[social.NotificationKind]social.NotifyFrom{},
	}
}

// mentionedUsers returns the ids of the users that a text mentions.
func (m *Model) mentionedUsers(text string) []string {
	names := mentioned(text)
	if len(names) == 0 {
		return nil
	}
	return m.usersWhere(func(u *user) bool { return slices.Contains(names, u.name) })
}

// readers returns the ids of the users that a post mentions. For a direct reply to a direct post,
// these include the participants of that conversation.
func (m *Model) readers(p social.Post) []string {
	named, to := m.mentionedUsers(p.Text), m.posts[p.ReplyTo]
	if p.Visibility != social.Direct || to == nil || to.visibility != social.Direct {
		return named
	}
	return m.usersWhere(func(u *user) bool {
		participant := u.id == to.author || slices.Contains(to.mentions, u.id)
		return slices.Contains(named, u.id) || participant && u.id != p.Author && !m.blocked(p.Author, u.id)
	})
}

// audience returns the visibility of a new post and the ids of its addressees, if any. Without a
// visibility, a reply inherits its parent's and is addressed to the parent's author, or to all
// participants if the parent is direct.
func (m *Model) audience(author string, in client.NewPost) (social.Visibility, []string) {
	parent := m.posts[in.ReplyTo]
	switch {
	case in.Visibility != "" || parent == nil:
		return cmp.Or(in.Visibility, social.Public), in.To
	case parent.visibility == social.Direct:
		people := slices.DeleteFunc(append([]string{parent.author}, parent.mentions...), func(id string) bool { return id == author || m.blocked(author, id) })
		if len(people) == 0 {
			people = []string{author}
		}
		return social.Direct, people
	case parent.visibility == social.Followers && parent.author != author:
		return social.Followers, []string{parent.author}
	}
	return parent.visibility, nil
}

// mentionsOf returns the users that a post mentions, given those in its text and its addressees.
func mentionsOf(visibility social.Visibility, named, to []string) []string {
	if visibility == social.Direct && to != nil {
		named = nil
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(named, to))))
}

// Post adds a post or repost. Its To may also list the recipients of a direct post.
func (m *Model) Post(p social.Post) {
	parentAuthor, thread := "", p.ID
	if to := m.posts[p.ReplyTo]; to != nil {
		parentAuthor, thread = to.author, to.thread
	}
	m.posts[p.ID] = &post{
		id: p.ID, author: p.Author, replyTo: p.ReplyTo, repostOf: p.RepostOf, versions: []string{p.Text},
		visibility: p.Visibility, mentions: mentionsOf(p.Visibility, m.readers(p), p.To), to: p.To, parentAuthor: parentAuthor, formerMentions: map[string]noticeState{}, likes: set{}, reposts: map[string]string{},
		warning: p.ContentWarning, quote: p.Quote, thread: thread, bookmarks: set{},
	}
	if p.Poll != nil {
		m.posts[p.ID].votes = map[string]int{}
	}
	m.authored[p.Author][p.ID] = true
	if original := m.posts[p.RepostOf]; original != nil {
		original.reposts[p.Author] = p.ID
	}
	m.notifyOfPost(m.posts[p.ID])
}

// edit changes the text of a post. A direct post stays visible to the users whom its
// first text mentioned.
func (m *Model) edit(id, text string) {
	p := m.posts[id]
	p.versions = append(p.versions, text)
	defer m.notifyOfEdit(p, m.tick)
	if p.visibility == social.Direct {
		return
	}
	before := p.mentions
	p.mentions = mentionsOf(p.visibility, m.mentionedUsers(text), p.to)
	m.notifyOfMentions(p, before)
}

// deletePost deletes a post and its reposts. Replies to it stay.
func (m *Model) deletePost(id string) {
	p := m.posts[id]
	if original := m.posts[p.repostOf]; original != nil {
		delete(original.reposts, p.author)
		m.removeNotification(original.author, cause{kind: social.NotifyRepost, actor: p.author, post: original.id})
		m.removeNotification(p.author, cause{kind: social.NotifyEdit, actor: original.author, post: original.id})
	}
	for author, repost := range p.reposts {
		delete(m.posts, repost)
		delete(m.authored[author], repost)
	}
	delete(m.posts, id)
	delete(m.authored[p.author], id)
	m.removeNotifications(func(c cause) bool { return c.post == id || c.answers == id })
}

func (m *Model) deleteUser(id string) {
	for _, p := range sorted(m.authored[id]) {
		if m.posts[p] != nil { // unless it was a repost of a post deleted above
			m.deletePost(p)
		}
	}
	for _, p := range m.posts {
		delete(p.likes, id)
		delete(p.votes, id)
		delete(p.reposts, id)
	}
	delete(m.users, id)
	for _, u := range m.users {
		for _, s := range []set{u.follows, u.blocks, u.mutes, u.agreed, u.followRequests} {
			delete(s, id)
		}
		for _, l := range u.lists {
			delete(l.members, id)
		}
	}
	for channel, all := range m.messages {
		m.messages[channel] = slices.DeleteFunc(all, func(msg message) bool { return msg.author == id })
	}
	m.removeNotifications(func(c cause) bool { return c.actor == id })
}

// Follow makes a user follow another.
func (m *Model) Follow(user, other string) {
	m.withdraw(user, other)
	m.users[user].follows[other] = true
	m.notify(other, cause{kind: social.NotifyFollow, actor: user})
}

func (m *Model) unfollow(user, other string) {
	m.withdraw(user, other)
	delete(m.users[user].follows, other)
	m.removeNotification(other, cause{kind: social.NotifyFollow, actor: user})
}

func (m *Model) like(user string, w *post) {
	w.likes[user] = true
	m.notify(w.author, cause{kind: social.NotifyLike, actor: user, post: w.id})
}

func (m *Model) unlike(user string, w *post) {
	delete(w.likes, user)
	m.removeNotification(w.author, cause{kind: social.NotifyLike, actor: user, post: w.id})
}

func (m *Model) unrepost(user string, w *post) {
	if id := w.reposts[user]; id != "" {
		m.deletePost(id)
	}
}

// befriend sends a friend request, or accepts the other user's.
func (m *Model) befriend(user, other string) {
	if m.users[user].agreed[other] {
		return
	}
	m.users[user].agreed[other] = true
	kind := social.NotifyFriendRequest
	if m.users[other].agreed[user] {
		kind = social.NotifyFriendAccept
	}
	m.notify(other, cause{kind: kind, actor: user})
}

// block blocks a user, and ends the follows and the friendship between the two.
func (m *Model) block(user, other string) {
	m.users[user].blocks[other] = true
	m.unfollow(user, other)
	m.unfollow(other, user)
	m.unfriend(user, other)
}

func (m *Model) unfriend(user, other string) {
	for _, pair := range [][2]string{{user, other}, {other, user}} {
		delete(m.users[pair[0]].agreed, pair[1])
		m.removeNotification(pair[1], cause{kind: social.NotifyFriendRequest, actor: pair[0]})
		m.removeNotification(pair[1], cause{kind: social.NotifyFriendAccept, actor: pair[0]})
	}
}

// blocked reports whether either of two users blocks the other. It is false for an
// anonymous viewer.
func (m *Model) blocked(a, b string) bool {
	ua, ub := m.users[a], m.users[b]
	return ua != nil && ub != nil && (ua.blocks[b] || ub.blocks[a])
}

// originalOf returns the post with an id, or the original if that is a repost.
func (m *Model) originalOf(id string) *post {
	p := m.posts[id]
	if p != nil && p.repostOf != "" {
		return m.posts[p.repostOf]
	}
	return p
}

// sees reports whether a viewer, "" for an anonymous one, may see a post.
func (m *Model) sees(viewer, id string) bool {
	p := m.posts[id]
	if p == nil || viewer != p.author && m.blocked(viewer, p.author) || m.withheld(viewer, p.author) {
		return false
	}
	if p.repostOf != "" && !m.sees(viewer, p.repostOf) {
		return false
	}
	switch {
	case p.author == viewer, p.visibility.Open():
		return true
	case viewer == "":
		return false
	case p.visibility == social.Followers:
		return m.users[viewer].follows[p.author] || slices.Contains(p.to, viewer)
	default:
		return slices.Contains(p.mentions, viewer)
	}
}

// parent returns the post that p replies to, or "" if a viewer may not see it.
func (m *Model) parent(viewer string, p *post) string {
	if !m.sees(viewer, p.replyTo) {
		return ""
	}
	return p.replyTo
}

// unmuted reports whether a post passes a viewer's mutes: of its author, of the original's author
// if it is a repost, and of its words. If another user's post quotes a post, that must pass too.
func (m *Model) unmuted(viewer, id string) bool {
	u := m.users[viewer]
	if u == nil {
		return true
	}
	unwanted, w := func(p *post) bool { return u.mutes[p.author] || u.mutesWordIn(p) }, m.originalOf(id)
	return !u.mutes[m.posts[id].author] && !unwanted(w) && (w.author == viewer || !m.sees(viewer, w.quote) || !unwanted(m.posts[w.quote]))
}
