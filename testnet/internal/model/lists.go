package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"grapevine/services/social"
)

// list is a list of accounts.
type list struct {
	id, title string
	members   set
}

// message is a message in a channel.
type message struct{ author, text string }

func without(lists []*list, l *list) []*list {
	return slices.DeleteFunc(lists, func(other *list) bool { return other == l })
}

// titles returns the titles of a user's lists, oldest first.
func (m *Model) titles(user string) []string {
	var out []string
	for _, l := range m.users[user].lists {
		out = append(out, l.title)
	}
	return out
}

// listTimeline returns the timeline of a list: the posts of its members that the owner may see and
// has not muted.
func (m *Model) listTimeline(owner string, l *list) []string {
	return m.where(owner, func(p *post) bool { return l.members[p.author] && m.unmuted(owner, p.id) })
}

// channelMessages returns the messages of a channel, newest first, without those of authors whom
// the viewer mutes or a block hides.
func (m *Model) channelMessages(viewer, channel string) []string {
	var out []string
	for _, msg := range slices.Backward(m.messages[channel]) {
		if !m.blocked(viewer, msg.author) && !m.withheld(viewer, msg.author) && !m.users[viewer].mutes[msg.author] {
			out = append(out, msg.text)
		}
	}
	return out
}

// trends returns the top trending hashtags. The score compares the number of authors who use a tag
// with the usual number. In a network younger than the window, that is one in seven days for every
// tag.
func (m *Model) trends() []string {
	posts, authors := map[string]int{}, map[string]set{}
	for _, p := range m.posts {
		if p.visibility != social.Public || p.repostOf != "" || m.withheld("", p.author) {
			continue
		}
		for _, tag := range p.tags() {
			posts[tag]++
			if authors[tag] == nil {
				authors[tag] = set{}
			}
			authors[tag][p.author] = true
		}
	}
	var all []social.TrendingTag
	for tag, by := range authors {
		k, usual := float64(len(by)), 1.0/7
		all = append(all, social.TrendingTag{Tag: tag, Posts: posts[tag], Authors: len(by), Score: k*math.Log(k/usual) - (k - usual)})
	}
	slices.SortFunc(all, func(a, b social.TrendingTag) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), b.Posts-a.Posts, cmp.Compare(a.Tag, b.Tag))
	})
	return trending(all[:min(len(all), social.MaxPage)])
}

// trending returns the compared fields of trending hashtags.
func trending(tags []social.TrendingTag) []string {
	var out []string
	for _, t := range tags {
		out = append(out, fmt.Sprintf("%s: %d by %d", t.Tag, t.Posts, t.Authors))
	}
	return out
}

// usersByPrefix returns the users whose username, or a word of whose display name, begins with
// prefix. They are sorted by id, since the model does not rank by relevance.
func (m *Model) usersByPrefix(viewer, prefix string) []string {
	found := set{}
	for id, u := range m.users {
		found[id] = slices.ContainsFunc(append(strings.Fields(u.display), u.name), func(word string) bool {
			return strings.HasPrefix(strings.ToLower(word), prefix)
		})
		if !found[id] || u.unsearchable || m.withheld("", id) {
			delete(found, id)
		}
	}
	return m.shown(viewer, found)
}
