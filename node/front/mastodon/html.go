package mastodon

import (
	"slices"

	"grapevine/services/federation"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// html renders texts whose mentions of remote accounts are among people, which may be nil.
func (c *call) html(people map[string]person) text.HTML {
	return text.HTML{TagURL: c.tagURL, ProfileURL: func(e text.Entity) string { return c.mentionURL(e.Username, people[e.User].user) }}
}

// paragraphs returns a text as HTML paragraphs, with links for its entities.
func (c *call) paragraphs(s string, entities []text.Entity) string {
	return c.html(nil).Paragraphs(s, entities)
}

// entitiesIn finds the entities of a text that has none stored. In a text of another server, whose origin
// is not nil, @name does not mean a member.
func entitiesIn(s string, origin *social.Origin) []text.Entity {
	return slices.DeleteFunc(text.Entities(s), func(e text.Entity) bool { return origin != nil && e.Type == text.Mention })
}

// mentionURL returns the page of a mentioned account. u is needed only if that is remote.
func (c *call) mentionURL(username string, u social.User) string {
	if u.Origin != nil {
		return u.Origin.URL
	}
	return c.profileURL(username)
}

// uriOf returns the ActivityPub ID of a member's account or post, or else its page if the community does
// not federate. path is federation.UsersPath or federation.PostsPath.
func (c *call) uriOf(path, id, page string) string {
	if social.IsForeign(id) { // it had one, whether or not the community federates now
		return c.base + path + id
	}
	if base := c.f.Federation.Base(); base != "" {
		return base + path + id
	}
	return page
}

// locate returns the URI and the URL of a post.
func (c *call) locate(p *social.Post, author social.User) (uri, url string) {
	if p.Origin != nil {
		return p.Origin.URI, p.Origin.URL
	}
	url = c.profileURL(author.Username) + "/" + p.ID
	if author.Origin != nil || p.LocalOnly {
		return url, url
	}
	if uri = c.uriOf(federation.PostsPath, p.ID, url); p.RepostOf != "" && social.IsForeign(p.ID) {
		return uri + "/activity", uri + "/activity"
	}
	return uri, url
}
