package model

import (
	"cmp"
	"slices"
	"time"

	"grapevine/services/social"
)

// cause identifies a notification: its kind, the actor, and the post. For a reply, answers is the
// user's post that it replies to.
type cause struct {
	kind                 social.NotificationKind
	actor, post, answers string
}

// noticeState is the state of a notification: its position in the order of all notifications, its
// day, and whether it was read.
type told struct {
	at   int
	day  string
	read bool
}

// notice is a notification with its state.
type notice struct {
	cause
	told
}

// notify notifies a user. It has no effect if the user already has that notification, or is the
// actor.
func (m *Model) tell(user string, c cause) {
	u := m.users[user]
	if u == nil || c.actor == user {
		return
	}
	if _, known := u.told[c]; !known {
		m.tick++
		u.ever++
		u.told[c] = told{at: m.tick, day: today()}
	}
}

// removeNotification removes a notification of a user.
func (m *Model) untell(user string, c cause) {
	if u := m.users[user]; u != nil {
		delete(u.told, c)
	}
}

// removeNotifications removes all notifications that match the predicate.
func (m *Model) untellAll(of func(c cause) bool) {
	for _, u := range m.users {
		for c := range u.told {
			if of(c) {
				delete(u.told, c)
			}
		}
	}
}

// notifyOfPost notifies the users whom a new post concerns. The author of the parent post does not
// also get a mention notification.
func (m *Model) tellOfPost(p *post) {
	before := m.tick
	switch {
	case p.repostOf != "":
		m.tell(m.posts[p.repostOf].author, cause{kind: social.NotifyRepost, actor: p.author, post: p.repostOf})
		return
	case p.replyTo != "":
		m.tell(m.posts[p.replyTo].author, cause{kind: social.NotifyReply, actor: p.author, post: p.id, answers: p.replyTo})
	}
	m.tellOfMentions(p, nil)
	if quoted := m.posts[p.quote]; quoted != nil {
		m.tellAlso(quoted.author, cause{kind: social.NotifyQuote, actor: p.author, post: p.id, answers: p.quote}, before)
	}
}

// notifyOfEdit notifies the users who have reposted a post, replacing the notification of an
// earlier edit. Before is the number of notifications before the edit.
func (m *Model) tellOfEdit(p *post, before int) {
	c := cause{kind: social.NotifyEdit, actor: p.author, post: p.id}
	for user := range p.reposts {
		m.untell(user, c)
		m.tellAlso(user, c, before)
	}
}

// notifyAlso is like notify, for an action that may already have notified the user; before is the
// number of notifications before the action. The two notifications have the same time, so the rest
// of their ids decides their order.
func (m *Model) tellAlso(user string, c cause, before int) {
	m.tell(user, c)
	rest := func(c cause) string { return social.DerivedID(0, time.UnixMilli(0), string(c.kind), c.post, c.actor) }
	if u := m.users[user]; u != nil && c.actor != user {
		for other, t := range u.told {
			if t.at > before && rest(other) > rest(c) {
				u.told[other], u.told[c] = u.told[c], t
				return
			}
		}
	}
}

// notifyOfMentions notifies the users whom a post mentions, and removes the notifications of those
// whom only its previous text mentioned. A user who is mentioned again gets the earlier
// notification back, with its state.
func (m *Model) tellOfMentions(p *post, before []string) {
	c := cause{kind: social.NotifyMention, actor: p.author, post: p.id}
	for _, user := range before {
		if u := m.users[user]; u != nil && !slices.Contains(p.mentions, user) {
			if t, was := u.told[c]; was {
				p.named[user] = t
			}
			m.untell(user, c)
		}
	}
	for _, user := range p.mentions {
		if p.answered == user {
			continue
		}
		if t, was := p.named[user]; was && m.users[user] != nil {
			m.users[user].told[c] = t
			continue
		}
		m.tell(user, c)
	}
}

// inbox returns the notifications that a user sees, newest first. It leaves out those
// from blocked or muted users, about posts that the user may not see, and of kinds that
// the user's preferences exclude.
func (m *Model) inbox(user string) []notice {
	u := m.users[user]
	var all []notice
	for c, t := range u.told {
		from := u.prefers[c.kind]
		hidden := m.blocked(user, c.actor) || m.withheld(user, c.actor) || u.mutes[c.actor] || c.post != "" && (!m.sees(user, c.post) || !m.unmuted(user, c.post))
		if p := m.posts[c.post]; p != nil {
			since, muted := u.mutedThreads[p.thread]
			hidden = hidden || muted && t.at > since
		}
		if !hidden && from != social.NotifyOff && (from != social.NotifyFollowing || u.follows[c.actor]) {
			all = append(all, notice{c, t})
		}
	}
	slices.SortFunc(all, func(a, b notice) int { return cmp.Compare(b.at, a.at) })
	return all
}

// unread returns the number of unread notifications, at most social.MaxUnread.
func (m *Model) unread(user string) int {
	n := 0
	for _, told := range m.inbox(user) {
		if !told.read {
			n++
		}
	}
	return min(n, social.MaxUnread)
}

// group returns the key under which notices are grouped, or "" if the kind is not
// grouped.
func (n notice) group() string {
	switch n.kind {
	case social.NotifyLike, social.NotifyRepost:
		return string(n.kind) + ":" + n.post
	case social.NotifyFollow:
		return string(n.kind) + ":" + n.day
	}
	return ""
}

// groups merges notices of the same group, at the position of the newest.
func groups(all []notice) [][]notice {
	var out [][]notice
	at := map[string]int{}
	for _, n := range all {
		i, known := at[n.group()]
		if !known || n.group() == "" {
			i = len(out)
			at[n.group()], out = i, append(out, nil)
		}
		out[i] = append(out[i], n)
	}
	return out
}

// singles makes a group of each notice.
func singles(all []notice) [][]notice {
	out := make([][]notice, len(all))
	for i, n := range all {
		out[i] = []notice{n}
	}
	return out
}

// readUpTo marks all notifications up to a position as read, including hidden ones. A
// mention that was removed is unread if it comes back.
func (m *Model) readUpTo(user string, at int) {
	for _, p := range m.posts {
		if t, was := p.named[user]; was {
			t.read = false
			p.named[user] = t
		}
	}
	u := m.users[user]
	for c, t := range u.told {
		if t.at <= at {
			t.read = true
			u.told[c] = t
		}
	}
}
