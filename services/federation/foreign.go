package federation

import (
	"cmp"
	"context"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// If the community has taken over another server, other servers know its accounts and posts by that server's
// URIs. Those are translated where documents come and go, so the rest of this package sees only our own.

// Takeover describes the server that the community has taken over.
func (s *Service) Takeover(ctx context.Context) schema.Takeover { return s.cfg.Foreign.Takeover(ctx) }

// OwnPath returns our path for one of that server, and any other unchanged.
func (s *Service) OwnPath(ctx context.Context, path string) (string, error) {
	return s.cfg.Foreign.Path(ctx, path)
}

// Publish returns a document with the URIs that other servers know.
func (r Reader) Publish(ctx context.Context, d Document) (_ Document, err error) {
	page := []string{d.Page}
	if d.JSON, err = r.outward(ctx, d.JSON); err == nil {
		err = r.cfg.Foreign.ShowURIs(ctx, r.base, page)
	}
	d.Page = page[0]
	return d, err
}

func (c *scope) outward(ctx context.Context, document []byte) ([]byte, error) {
	if !c.Foreign.Exists() {
		return document, nil
	}
	return c.cfg.Foreign.Show(ctx, c.base, document)
}

// published is outward for URIs.
func (c *scope) published(ctx context.Context, uris ...string) ([]string, error) {
	if !c.Foreign.Exists() {
		return uris, nil
	}
	return uris, c.cfg.Foreign.ShowURIs(ctx, c.base, uris)
}

// inward replaces the URIs in a document of another server with our own.
func (c *scope) inward(ctx context.Context, o *activitypub.Object) (err error) {
	if c.Foreign.Exists() {
		o.EachURI(func(uri *string) {
			if err == nil {
				*uri, err = c.cfg.Foreign.URI(ctx, c.base, *uri)
			}
		})
	}
	return err
}

// handleDomain returns the domain in the addresses of members.
func (c *scope) handleDomain() string { return cmp.Or(c.Foreign.HandleDomain, c.Domain) }

// Translator turns what another program has stored of other servers into our accounts and posts, as if it had
// just arrived. It reads and fetches nothing.
type Translator struct{ c translator }

// NewTranslator returns the translator for the community at a domain.
func NewTranslator(domain string, now time.Time) Translator {
	cfg := &RemoteConfig{Now: func() time.Time { return now }}
	return Translator{translator{newScope(cfg, policy.Federation{Mode: social.FederationOpen, Domain: domain})}}
}

// Account translates an actor. It also returns the account's pictures.
func (t Translator) Account(o *activitypub.Object) (social.User, schema.Actor, []schema.RemoteFile, error) {
	a, pictures, err := t.c.accountOf(social.RemoteID(o.ID), o)
	return a.User, a.Actor, pictures, err
}

// Post translates the content of a post, given the accounts that it mentions.
func (t Translator) Post(o *activitypub.Object, mentioned []social.User) (r posts.RemotePost) {
	m := mentions{byLink: map[string]social.User{}}
	for _, u := range mentioned {
		m.add(t.c.uris, u, activitypub.Tag{Href: t.c.userURI(u), Name: "@" + u.Username})
	}
	r.Author = social.RemoteID(o.Author)
	t.c.translate(&r, o, account{User: social.User{ID: r.Author}}, m, nil)
	return r
}

// Sent returns what is remembered of a member's Follow, Like, Block or Announce, so that it can be undone. id is
// its URI, or what follows the member's.
func (t Translator) Sent(kind, member, id, object string, to ...string) schema.SentActivity {
	if activitypub.Host(id) == "" {
		id = t.c.actorURI(member) + id
	}
	return sent{ID: id, Activity: schema.Document(t.c.activity(kind, member, id, object, to...))}
}

// Audience returns those to whom a member's post or repost is addressed first.
func (t Translator) Audience(p social.Post) []string {
	to, _ := t.c.address(p, nil)
	return to
}

// PostURI returns the URI of a member's post.
func (t Translator) PostURI(id string) string { return t.c.postURI(id) }
