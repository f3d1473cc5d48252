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
type noticeState struct {
	at   int
	day  string
	read bool
}

// notice is a notification with its state.
type notice struct {
	cause
	noticeState
}

// notify notifies a user. It has no effect if the user already has that notification, or is the
// actor.
func (m *Model) notify(user string, c cause) {
	u := m.users[user]
	if u == nil || c.actor == user {
		return
	}
	if _, known := u.notifications[c]; !known {
		m.tick++
		u.notificationCount++
		u.notifications[c] = noticeState{at: m.tick, day: today()}
	}
}

// removeNotification removes a notification of a user.
func (m *Model) removeNotification(user string, c cause) {
	if u := m.users[user]; u != nil {
		delete(u.notifications, c)
	}
}

// removeNotifications removes all notifications that match the predicate.
func (m *Model) removeNotifications(of func(c cause) bool) {
	for _, u := range m.users {
		for c := range u.notifications {
			if of(c) {
				delete(u.notifications, c)
			}
		}
	}
}

// notifyOfPost notifies the users whom a new post concerns. The author of the parent post does not
// also get a mention notification.
func (m *Model) notifyOfPost(p *post) {
	before := m.tick
	switch {
	case p.repostOf != "":
		m.notify(m.posts[p.repostOf].author, cause{kind: social.NotifyRepost, actor: p.author, post: p.repostOf})
		return
	case p.replyTo != "":
		m.notify(m.posts[p.replyTo].author, cause{kind: social.NotifyReply, actor: p.author, post: p.id, answers: p.replyTo})
	}
	m.notifyOfMentions(p, nil)
	if quoted := m.posts[p.quote]; quoted != nil {
		m.notifyAlso(quoted.author, cause{kind: social.NotifyQuote, actor: p.author, post: p.id, answers: p.quote}, before)
	}
}

// notifyOfEdit notifies the users who have reposted a post, replacing the notification of an
// earlier edit. Before is the number of notifications before the edit.
func (m *Model) notifyOfEdit(p *post, before int) {
	c := cause{kind: social.NotifyEdit, actor: p.author, post: p.id}
	for user := range p.reposts {
		m.removeNotification(user, c)
		m.notifyAlso(user, c, before)
	}
}

// notifyAlso is like notify, for an action that may already have notified the user; before is the
// number of notifications before the action. The two notifications have the same time, so the rest
// of their ids decides their order.
func (m *Model) notifyAlso(user string, c cause, before int) {
	m.notify(user, c)
	rest := func(c cause) string { return social.DerivedID(0, time.UnixMilli(0), string(c.kind), c.post, c.actor) }
	if u := m.users[user]; u != nil && c.actor != user {
		for other, t := range u.notifications {
			if t.at > before && rest(other) > rest(c) {
				u.notifications[other], u.notifications[c] = u.notifications[c], t
				return
			}
		}
	}
}

// notifyOfMentions notifies the users whom a post mentions, and removes the notifications of those
// whom only its previous text mentioned. A user who is mentioned again gets the earlier
// notification back, with its state.
func (m *Model) notifyOfMentions(p *post, before []string) {
	c := cause{kind: social.NotifyMention, actor: p.author, post: p.id}
	for _, user := range before {
		if u := m.users[user]; u != nil && !slices.Contains(p.mentions, user) {
			if t, was := u.notifications[c]; was {
				p.formerMentions[user] = t
			}
			m.removeNotification(user, c)
		}
	}
	for _, user := range p.mentions {
		if p.parentAuthor == user {
			continue
		}
		if t, was := p.formerMentions[user]; was && m.users[user] != nil {
			m.users[user].notifications[c] = t
			continue
		}
		m.notify(user, c)
	}
}

// inbox returns the notifications that a user sees, newest first. It leaves out those
// from blocked or muted users, about posts that the user may not see, and of kinds that
// the user's preferences exclude.
func (m *Model) inbox(user string) []notice {
	u := m.users[user]
	var all []notice
	for c, t := range u.notifications {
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
	for _, noticeState := range m.inbox(user) {
		if !noticeState.read {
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
		if t, was := p.formerMentions[user]; was {
			t.read = false
			p.formerMentions[user] = t
		}
	}
	u := m.users[user]
	for c, t := range u.notifications {
		if t.at <= at {
			t.read = true
			u.notifications[c] = t
		}
	}
}
