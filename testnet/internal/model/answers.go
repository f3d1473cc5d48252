package model

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"grapevine/services/social"
)

// where returns the ids of the posts that a viewer may see and that keep accepts, newest first. If
// among is given, only those posts are considered.
func (m *Model) where(viewer string, keep func(p *post) bool, among ...set) []string {
	var ids []string
	consider := func(p *post) {
		if m.sees(viewer, p.id) && keep(p) {
			ids = append(ids, p.id)
		}
	}
	for _, some := range among {
		for id := range some {
			consider(m.posts[id])
		}
	}
	if among == nil {
		for _, p := range m.posts {
			consider(p)
		}
	}
	slices.SortFunc(ids, func(a, b string) int { return cmp.Compare(b, a) })
	return slices.Compact(ids)
}

func (m *Model) home(viewer string) []string {
	near := []set{m.authored[viewer]}
	u := m.users[viewer]
	for followed := range u.follows {
		near = append(near, m.authored[followed])
	}
	if len(u.followedTags) > 0 {
		near = nil // all posts
	}
	return m.where(viewer, func(p *post) bool {
		tagged := p.visibility == social.Public && p.repostOf == "" && slices.ContainsFunc(p.tags(), func(tag string) bool { return u.followedTags[tag] })
		return (p.author == viewer || u.follows[p.author] || tagged) && m.unmuted(viewer, p.id)
	}, near...)
}

func (m *Model) by(viewer, author string) []string {
	return m.where(viewer, func(*post) bool { return true }, m.authored[author])
}

// public returns the public posts that keep accepts, without those that the viewer mutes.
func (m *Model) public(viewer string, keep func(p *post) bool) []string {
	return m.where(viewer, func(p *post) bool {
		return p.visibility == social.Public && p.repostOf == "" && m.unmuted(viewer, p.id) && keep(p)
	})
}

func (m *Model) all(viewer string) []string {
	return m.public(viewer, func(*post) bool { return true })
}

func (m *Model) tagged(viewer, tag string) []string {
	return m.public(viewer, func(p *post) bool { return slices.Contains(p.tags(), tag) })
}

func (m *Model) mentioning(viewer string) []string {
	return m.where(viewer, func(p *post) bool {
		return p.author != viewer && slices.Contains(p.mentions, viewer) && m.unmuted(viewer, p.id)
	})
}

// searchPosts returns the posts that contain a word, sorted by id, since the model does not rank by
// relevance.
func (m *Model) searchPosts(viewer, word string) []string {
	ids := m.where(viewer, func(p *post) bool {
		followed := p.author == viewer || viewer != "" && m.users[viewer].follows[p.author]
		return (p.visibility == social.Public || p.visibility == social.Followers && followed) && p.repostOf == "" && m.unmuted(viewer, p.id) &&
			!m.users[p.author].unsearchable && slices.Contains(strings.Fields(p.text()), word)
	})
	slices.Sort(ids)
	return ids
}

// isDetached reports whether a block keeps a reply out of a thread that first has begun.
func (m *Model) isDetached(first string, reply *post) bool {
	return reply.author != first && (m.blocked(first, reply.author) || m.blocked(m.posts[reply.replyTo].author, reply.author))
}

// lineage returns the posts from the first of a thread down to one. It begins below a deleted post, or with a detached reply.
func (m *Model) lineage(id string) []string {
	if p := m.posts[id]; m.posts[p.replyTo] != nil {
		if above := m.lineage(p.replyTo); !m.isDetached(m.posts[above[0]].author, p) {
			return append(above, id)
		}
	}
	return []string{id}
}

// ancestors returns the posts above a post in its thread that the viewer may see, the most distant first.
func (m *Model) ancestors(viewer, id string) []string {
	return slices.DeleteFunc(m.lineage(id), func(above string) bool { return above == id || !m.sees(viewer, above) })
}

// descendants returns the replies to a post and to its replies, depth first. It omits replies that
// the viewer may not see, and muted or detached ones with everything below them.
func (m *Model) descendants(viewer, id string) []string {
	var down []string
	for _, reply := range m.replies(id) {
		switch {
		case len(m.lineage(reply)) == 1:
		case !m.sees(viewer, reply):
			down = append(down, m.descendants(viewer, reply)...)
		case m.unmuted(viewer, reply):
			down = append(append(down, reply), m.descendants(viewer, reply)...)
		}
	}
	return down
}

func (m *Model) replies(id string) []string {
	var ids []string
	for _, p := range m.posts {
		if p.replyTo == id {
			ids = append(ids, p.id)
		}
	}
	slices.Sort(ids)
	return ids
}

// count returns how many of the given users are not suspended.
func (m *Model) count(users []string) int {
	return len(slices.DeleteFunc(users, func(id string) bool { return m.users[id].suspended }))
}

// publicReplies returns the number of replies to a post that a visitor sees, which is the
// reply count that the API shows.
func (m *Model) publicReplies(id string) int {
	n := 0
	for _, reply := range m.replies(id) {
		if m.sees("", reply) {
			n++
		}
	}
	return n
}

// shown returns, sorted by id, the users whom no block hides from a viewer.
func (m *Model) shown(viewer string, users set) []string {
	var ids []string
	for id := range users {
		if id == viewer || !m.blocked(viewer, id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func sorted(users set) []string { return slices.Sorted(maps.Keys(users)) }

func (m *Model) usersWhere(holds func(u *user) bool) []string {
	var ids []string
	for id, u := range m.users {
		if holds(u) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func (m *Model) followers(of string) []string {
	return m.usersWhere(func(u *user) bool { return u.follows[of] })
}

func (m *Model) friends(of string) []string {
	me := m.users[of]
	return m.usersWhere(func(u *user) bool {
		return u.id != of && (me.follows[u.id] && u.follows[of] || me.agreed[u.id] && u.agreed[of])
	})
}

func (m *Model) requests(of string) []string {
	return m.usersWhere(func(u *user) bool { return u.agreed[of] && !m.users[of].agreed[u.id] })
}

func (m *Model) mutuals(a, b string) []string {
	return m.usersWhere(func(u *user) bool { return u.follows[a] && u.follows[b] })
}

// steps returns the length of the shortest path of follows from one user to another, or
// gone if it is longer than social.MaxPathSteps.
func (m *Model) steps(from, to string) any {
	reached, frontier := set{from: true}, []string{from}
	for n := 0; n <= social.MaxPathSteps && len(frontier) > 0; n++ {
		if reached[to] {
			return n
		}
		var next []string
		for _, id := range frontier {
			for followed := range m.users[id].follows {
				if !reached[followed] && !m.users[followed].suspended {
					reached[followed] = true
					next = append(next, followed)
				}
			}
		}
		frontier = next
	}
	return gone
}
