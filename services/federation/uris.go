package federation

import (
	"net/url"
	"strings"

	"grapevine/services/social"
)

// The paths of ActivityPub.
const (
	PathPrefix   = social.ActivityPubPath
	UsersPath    = social.ActorsPath
	PostsPath    = social.ObjectsPath
	InboxPath    = social.InboxPath
	InstancePath = social.InstancePath
	SyncSuffix   = "/followers_synchronization" // follows the path of a member
)

// InstanceName is the username of the actor that signs fetches. No member's name has a dot.
const InstanceName = "instance.actor"

// uris builds and reads the community's own URIs.
type uris struct{ base string }

func urisOf(domain string) uris { return uris{"https://" + domain} }

// actorURI returns the URI of a member or, for social.Operators, that of the instance actor.
func (u uris) actorURI(user string) string {
	if user == social.Operators {
		return u.base + InstancePath
	}
	return u.base + UsersPath + user
}

func (u uris) keyURI(user string) string       { return u.actorURI(user) + "#main-key" }
func (u uris) followersURI(user string) string { return u.actorURI(user) + "/followers" }
func (u uris) syncURI(user string) string      { return u.actorURI(user) + SyncSuffix }
func (u uris) featuredURI(user string) string  { return u.actorURI(user) + "/featured" }
func (u uris) postURI(post string) string      { return u.base + PostsPath + post }

// approvalURI returns the URI of the authorization to quote a member's post in another.
func (u uris) approvalURI(quoted, quote string) string { return u.postURI(quoted) + "/quotes/" + quote }

func (u uris) profileURL(name string) string { return u.base + "/@" + url.PathEscape(name) }
func (u uris) tagURL(tag string) string      { return u.base + "/tags/" + url.PathEscape(tag) }

// userURI returns the URI of any account.
func (u uris) userURI(user social.User) string {
	if user.Origin != nil {
		return user.Origin.URI
	}
	return u.actorURI(user.ID)
}

// objectURI returns the URI of any post.
func (u uris) objectURI(p social.Post) string {
	if p.Origin != nil {
		return p.Origin.URI
	}
	return u.postURI(p.ID)
}

// ownID returns the id in one of the community's URIs below a path, and what follows it. The id is "" for
// any other URI.
func (u uris) ownID(uri, path string) (id, rest string) {
	rest, ok := strings.CutPrefix(uri, u.base+path)
	if _, isID := social.SlotOf(rest[:min(len(rest), len(social.Operators))]); !ok || !isID || social.IsRemote(rest) {
		return "", ""
	}
	return rest[:len(social.Operators)], rest[len(social.Operators):]
}

// memberOf returns the id of the member with a URI, or "".
func (u uris) memberOf(uri string) string {
	if id, rest := u.ownID(uri, UsersPath); rest == "" {
		return id
	}
	return ""
}

// ownPost returns the id of the member's post with a URI or at a URL, or "".
func (u uris) ownPost(uri string) string {
	if page, ok := strings.CutPrefix(uri, u.base+"/@"); ok {
		_, id, _ := strings.Cut(page, "/")
		uri = u.postURI(id)
	}
	if id, rest := u.ownID(uri, PostsPath); rest == "" {
		return id
	}
	return ""
}
