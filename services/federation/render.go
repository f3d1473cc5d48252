package federation

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/content/emoji"
	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store/memo"
)

// doc is a document for other servers.
type doc = map[string]any

// renderer builds what other servers are shown of members: their actors, posts and followers.
type renderer struct {
	*scope
	keys  *keyring
	posts *posts.Service
	media Media
	emoji func() *emoji.Set

	rendered        memo.Table[rendered]
	remoteFollowers *memo.Memo[[]string]
	followerIndexes memo.Table[followerIndex]
}

func newRenderer(cfg fullConfig, keys *keyring) renderer {
	readFollowers := func(ctx context.Context, member string) ([]string, error) {
		return readRemoteFollowers(ctx, cfg.Rows, member)
	}
	return renderer{
		keys: keys, posts: cfg.Posts, media: cfg.Media, emoji: cfg.Emoji,
		rendered:        memo.NewTable(cfg.Cache, "activitypub_documents", rendered.size),
		followerIndexes: memo.NewTable(cfg.Cache, "follower_hosts", followerIndex.size),
		remoteFollowers: memo.New(cfg.Cache, memo.Func[[]string]{
			Name: "remote_followers", Compute: memo.Each(readFollowers),
			Size: func(ids []string) int { return 48 * len(ids) },
		}),
	}
}

func (c renderer) within(s *scope) renderer {
	c.scope = s
	return c
}

// encode returns the JSON of a document, with the context that defines its names.
func encode(d doc) []byte {
	const toot, gts = "http://joinmastodon.org/ns#", "https://gotosocial.org/ns#"
	link := func(name string) doc { return doc{"@id": name, "@type": "@id"} }
	whole := doc{"@context": []any{activitypub.Context, activitypub.SecurityContext, doc{
		"toot": toot, "gts": gts, "schema": "http://schema.org#",
		"manuallyApprovesFollowers": "as:manuallyApprovesFollowers", "sensitive": "as:sensitive", "Hashtag": "as:Hashtag",
		"alsoKnownAs": link("as:alsoKnownAs"), "movedTo": link("as:movedTo"),
		"Emoji": "toot:Emoji", "blurhash": "toot:blurhash", "discoverable": "toot:discoverable", "indexable": "toot:indexable", "suspended": "toot:suspended", "votersCount": "toot:votersCount",
		"featured": link("toot:featured"), "focalPoint": doc{"@id": "toot:focalPoint", "@container": "@list"},
		"PropertyValue": "schema:PropertyValue", "value": "schema:value",
		"quote": link("https://w3id.org/fep/044f#quote"), "quoteUri": "http://fedibird.com/ns#quoteUri", "_misskey_quote": "https://misskey-hub.net/ns#_misskey_quote",
		"QuoteRequest": "https://w3id.org/fep/044f#QuoteRequest", "QuoteAuthorization": "https://w3id.org/fep/044f#QuoteAuthorization",
		"quoteAuthorization": link("https://w3id.org/fep/044f#quoteAuthorization"),
		"interactionPolicy":  link("gts:interactionPolicy"), "canQuote": link("gts:canQuote"), "automaticApproval": link("gts:automaticApproval"),
		"canReply": link("gts:canReply"), "always": link("gts:always"), "ReplyRequest": "gts:ReplyRequest", "ReplyAuthorization": "gts:ReplyAuthorization",
		"interactingObject": link("gts:interactingObject"), "interactionTarget": link("gts:interactionTarget"),
	}}}
	maps.Copy(whole, d)
	return schema.Document(whole)
}

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// pathOf returns the name under which activities of a type have their URIs.
func pathOf(kind string) string { return strings.ToLower(kind) + "s" }

// activity returns an activity of a member.
func (u uris) activity(kind, actor, id string, object any, to ...string) doc {
	a := doc{"id": id, "type": kind, "actor": u.actorURI(actor), "object": object}
	if len(to) > 0 {
		a["to"] = to
	}
	return a
}

// html renders texts whose mentions are among some accounts.
func (u uris) html(accounts []social.User) text.HTML {
	return text.HTML{TagURL: u.tagURL, ProfileURL: func(e text.Entity) string {
		if i := slices.IndexFunc(accounts, func(a social.User) bool { return a.ID == e.User && a.Origin != nil }); i >= 0 {
			return accounts[i].Origin.URL
		}
		return u.profileURL(e.Username)
	}}
}
