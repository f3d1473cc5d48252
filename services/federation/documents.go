package federation

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// The documents that other servers fetch. Those that anyone may read need no signature, unless the
// community requires signed fetches.

const pageSize = 20

// ErrDeleted is returned for a member who has deleted the account.
var ErrDeleted = social.Errorf(social.NotFound, "the account was deleted")

// Document is a document for another server.
type Document struct {
	JSON []byte
	Page string // the URL of the web page that shows the same, if there is one
	// Private is set if only the signer of the request may see it.
	Private bool
}

// Reader serves the documents that one request may see.
type Reader struct {
	*scope
	posts    *posts.Service
	verifier verifier
	renderer renderer
	request  activitypub.Request
}

// Reader returns the reader for a request. It fails with Forbidden if the request says that it comes
// from a server that the community does not federate with.
func (s *Service) Reader(ctx context.Context, r activitypub.Request) (Reader, error) {
	c, err := s.open(ctx)
	if err == nil && r.IsSigned() {
		if signature, _ := r.Signature(c.Domain, s.cfg.Now()); social.KindOf(c.admit(signature.KeyID)) == social.Forbidden {
			err = c.admit(signature.KeyID)
		}
	}
	return Reader{c, s.cfg.Posts, s.verifier.within(c), s.renderer.within(c), r}, err
}

// viewer returns who asks. That is a visitor unless the community requires signed fetches.
func (r Reader) viewer(ctx context.Context) (social.Identity, error) {
	if !r.SignedFetches {
		return social.Identity{}, nil
	}
	signer, err := r.requester(ctx)
	return as(signer.ID), err
}

// requester returns the account that has signed the request, unless it is suspended.
func (r Reader) requester(ctx context.Context) (account, error) {
	signature, err := r.request.Signature(r.Domain, r.cfg.Now())
	if err != nil {
		return account{}, unauthenticated("this is served only to signed requests: %v", err)
	}
	signer, err := r.verifier.signer(ctx, signature, "")
	if err == nil && signer.Standing.Hidden() {
		err = social.Errorf(social.Forbidden, "the account is %s here", signer.Standing)
	}
	return signer, err
}

func public(d doc, err error) (Document, error) {
	if err != nil {
		return Document{}, err
	}
	page, _ := d["url"].(string)
	return Document{JSON: encode(d), Page: page}, nil
}

func (r Reader) instanceActor() social.User {
	return social.User{ID: social.Operators, Username: cmp.Or(r.Foreign.InstanceName, InstanceName), Locked: true}
}

// member returns a member by id or @name, or the instance actor. It may be suspended.
func (r Reader) member(ctx context.Context, ref string) (social.User, error) {
	if instance := r.instanceActor(); ref == social.Operators || ref == "@"+InstanceName || ref == "@"+instance.Username {
		return instance, nil
	}
	u, err := r.renderer.publicUser(ctx, ref)
	if social.KindOf(err) == social.NotFound && !social.IsRemote(ref) {
		if deleted, _ := r.users.IsDeleted(ctx, ref); deleted {
			return u, ErrDeleted
		}
		// Other servers do not ask again after a 404, so it needs a majority.
		u, err = r.users.Find(consistency.Majority(ctx), ref)
	}
	if u.Origin != nil {
		err = social.Errorf(social.NotFound, "there is no user %.40q", ref)
	}
	return u, err
}

// WebFinger returns the document for an address, a URI or a profile's URL.
func (r Reader) WebFinger(ctx context.Context, resource string) (Document, error) {
	resource, err := r.cfg.Foreign.URI(ctx, r.base, resource)
	if err != nil {
		return Document{}, err
	}
	handle := strings.TrimPrefix(strings.TrimPrefix(resource, "acct:"), "@")
	ref := "@" + handle
	if name, ok := text.LocalName(handle, r.Domain, r.handleDomain()); ok {
		ref = "@" + name
	}
	if name, ok := strings.CutPrefix(resource, r.base+"/@"); ok {
		ref = "@" + name
	} else if id := r.memberOf(resource); id != "" {
		ref = id
	} else if resource == r.actorURI(social.Operators) {
		ref = social.Operators
	}
	u, err := r.member(ctx, ref)
	if err != nil {
		return Document{}, err
	}
	page := r.profileURL(u.Username)
	if u.ID == social.Operators {
		page = r.base + "/about"
	}
	return Document{JSON: schema.Document(doc{
		"subject": "acct:" + u.Username + "@" + r.handleDomain(), "aliases": []string{page, r.actorURI(u.ID)},
		"links": []doc{
			{"rel": "http://webfinger.net/rel/profile-page", "type": "text/html", "href": page},
			{"rel": "self", "type": activitypub.MediaType, "href": r.actorURI(u.ID)},
			{"rel": "http://ostatus.org/schema/1.0/subscribe", "template": r.base + "/search?q={uri}"},
		},
	})}, nil
}

// Actor returns the document of a member, by id or @name, or that of the instance actor for social.Operators.
func (r Reader) Actor(ctx context.Context, ref string) (Document, error) {
	u, err := r.member(ctx, ref)
	if err != nil {
		return Document{}, err
	}
	if u.ID == social.Operators || r.SignedFetches && !r.request.IsSigned() { // or two such servers could never check each other
		return public(r.renderer.keyHolder(ctx, u))
	}
	if _, err := r.viewer(ctx); err != nil {
		return Document{}, err
	}
	return public(r.renderer.actor(ctx, u))
}

// readable returns a member's post or repost if the request may see it, and the viewer. The signature is checked
// unless anyone may. So a hidden post looks like a missing one, also to the server that is asked for the key.
func (r Reader) readable(ctx context.Context, id string) (p social.Post, viewer social.Identity, err error) {
	if viewer, err = r.viewer(ctx); err != nil {
		return p, viewer, err
	}
	if p, err = r.shownTo(ctx, viewer, id); isRefusal(err) && viewer.Anonymous() {
		var signer account
		if signer, err = r.requester(ctx); err == nil {
			p, err = r.shownTo(ctx, as(signer.ID), id)
		}
	}
	if isRefusal(err) {
		return social.Post{}, viewer, social.Errorf(social.NotFound, "there is no post %.40q", id)
	}
	return p, viewer, err
}

// shownTo returns a member's post or repost that may leave the community, if a viewer may see it.
func (r Reader) shownTo(ctx context.Context, viewer social.Identity, id string) (social.Post, error) {
	p, err := r.posts.Inspect(ctx, id)
	switch {
	case err != nil:
	case social.IsRemote(p.Author):
		err = errMissing
	default:
		_, err = r.posts.Get(ctx, viewer, id)
	}
	return p, err
}

// Post returns the document of a member's post or, with asActivity, its Create. For a repost it is the Announce.
func (r Reader) Post(ctx context.Context, id string, asActivity bool) (Document, error) {
	p, _, err := r.readable(ctx, id)
	if err != nil {
		return Document{}, err
	}
	build := func() (Document, error) { return public(r.item(ctx, p, asActivity)) }
	document, err := r.renderer.render(p, fmt.Sprint("activity ", asActivity), build)
	document.Private = !p.Visibility.Open()
	return document, err
}

func (r Reader) item(ctx context.Context, p social.Post, asActivity bool) (doc, error) {
	if p.RepostOf != "" {
		activity, _, err := r.renderer.announce(ctx, p)
		return activity, err
	}
	note, err := r.renderer.note(ctx, p)
	if err != nil || !asActivity {
		return note, err
	}
	return wrap(note, 0), nil
}

// Approval returns the authorization to quote a member's post in another, for as long as that quotes it, or to reply to it.
func (r Reader) Approval(ctx context.Context, id, quoteID string) (Document, error) {
	quoted, _, err := r.readable(ctx, id)
	if err != nil {
		return Document{}, err
	}
	if reply, ok := strings.CutPrefix(quoteID, replyPrefix); ok {
		return r.replyApproval(ctx, quoted, reply)
	}
	quote, err := r.posts.Inspect(ctx, quoteID)
	if isRefusal(err) || err == nil && (quote.Quote != id || quote.LocalOnly) {
		err = social.Errorf(social.NotFound, "there is no such quote")
	}
	document, err := public(r.renderer.approval(quoted, quote), err)
	document.Private = !quoted.Visibility.Open() || !quote.Visibility.Open()
	return document, err
}

// firstPage is the cursor of a collection's first page.
const firstPage = "first"

// collection returns a collection or, if page is not empty, one of its pages. total is left out if it is
// negative, and the pages if read is nil.
func collection(id string, total int, page string, read func(social.PageRequest) (items []any, next string, err error)) (Document, error) {
	pageURI := func(cursor string) string { return id + "?page=" + url.QueryEscape(cursor) }
	d := doc{"id": id, "type": "OrderedCollection"}
	if total >= 0 {
		d["totalItems"] = total
	}
	if read == nil {
		return public(d, nil)
	}
	if page == "" {
		d["first"] = pageURI(firstPage)
		return public(d, nil)
	}
	cursor := page
	if slices.Contains([]string{firstPage, "true", "1"}, page) { // the others are Mastodon's
		cursor = ""
	}
	items, next, err := read(social.PageRequest{Cursor: cursor, Limit: pageSize})
	d["id"], d["type"], d["partOf"], d["orderedItems"] = pageURI(page), "OrderedCollectionPage", id, append([]any{}, items...)
	if next != "" {
		d["next"] = pageURI(next)
	}
	return public(d, err)
}

// servable returns those of the posts that a visitor sees whose authors do not block the viewer.
func (r Reader) servable(ctx context.Context, viewer social.Identity, page []*social.Post) ([]*social.Post, error) {
	authors := make([]string, len(page))
	for i, p := range page {
		authors[i] = p.Author
	}
	blocked, err := r.graph.Blocked(ctx, viewer.User, authors)
	return slices.DeleteFunc(slices.Clone(page), func(p *social.Post) bool { return err != nil || blocked[p.Author] }), err
}

// items returns the documents of some posts.
func (r Reader) items(ctx context.Context, page []*social.Post, asActivities bool) (all []any, _ error) {
	for _, p := range page {
		item, err := r.item(ctx, *p, asActivities)
		if err == nil {
			all = append(all, item)
		} else if !isRefusal(err) {
			return nil, err
		}
	}
	return all, nil
}

// Collection returns one of an actor's collections: outbox, featured, followers or following. It has what
// a visitor may see.
func (r Reader) Collection(ctx context.Context, user, name, page string) (Document, error) {
	u, err := r.member(ctx, user)
	var viewer social.Identity
	if u.Standing.Hidden() {
		err = social.Errorf(social.NotFound, "there is no user %.40q", user)
	} else if err == nil && u.ID != social.Operators {
		viewer, err = r.viewer(ctx)
	}
	if err != nil {
		return Document{}, err
	}
	id, visitor := r.actorURI(u.ID)+"/"+name, social.Identity{}
	switch {
	case u.ID == social.Operators:
		return public(doc{"id": id, "type": "OrderedCollection", "totalItems": 0, "orderedItems": []any{}}, nil)
	case name == "featured":
		pinned, err := r.posts.Pinned(ctx, visitor, u.ID, social.PostFilter{Concise: true}, social.PageRequest{Limit: pageSize})
		if err == nil {
			pinned.Items, err = r.servable(ctx, viewer, pinned.Items)
		}
		if err != nil {
			return Document{}, err
		}
		items, err := r.items(ctx, pinned.Items, false)
		return public(doc{"id": id, "type": "OrderedCollection", "totalItems": len(items), "orderedItems": append([]any{}, items...)}, err)
	case name == "outbox":
		totals, err := r.posts.Totals(ctx, u.ID)
		if err != nil {
			return Document{}, err
		}
		return collection(id, totals.Open, page, func(pageReq social.PageRequest) ([]any, string, error) {
			found, err := r.posts.ByAuthor(ctx, visitor, u.ID, social.PostFilter{}, pageReq)
			if err == nil {
				found.Items, err = r.servable(ctx, viewer, found.Items)
			}
			if err != nil {
				return nil, "", err
			}
			if len(found.Items) == 0 { // then the cursor is the id of a hidden post
				found.Next = ""
			}
			items, err := r.items(ctx, found.Items, true)
			return items, found.Next, err
		})
	}
	return r.follows(ctx, u, id, name == "followers", page)
}

func (r Reader) follows(ctx context.Context, u social.User, id string, followers bool, page string) (Document, error) {
	counts, err := r.graph.Counts(ctx, u.ID)
	if err != nil {
		return Document{}, fmt.Errorf("count the follows of %s: %w", u.ID, err)
	}
	total, list := counts.Following, r.graph.Following
	if followers {
		total, list = counts.Followers, r.graph.Followers
	}
	if u.PrivateFollows {
		return collection(id, total, "", nil)
	}
	return collection(id, total, page, func(pageReq social.PageRequest) (items []any, next string, err error) {
		found, err := list(ctx, social.Identity{}, u.ID, pageReq)
		for _, other := range found.Items {
			items = append(items, r.userURI(other))
		}
		return items, found.Next, err
	})
}

// Replies returns the collection of the posts below a member's post that a visitor may see.
func (r Reader) Replies(ctx context.Context, id, page string) (Document, error) {
	p, viewer, err := r.readable(ctx, id)
	if err != nil {
		return Document{}, err
	}
	document, err := collection(r.postURI(id)+"/replies", -1, page, func(pageReq social.PageRequest) (items []any, next string, err error) {
		pageReq.AuthorFirst, pageReq.Limit = true, social.MaxPage // that order's cursor names no post
		thread, err := r.posts.Thread(ctx, social.Identity{}, id, pageReq)
		if err != nil {
			return nil, "", unlessRefused(err)
		}
		replies, err := r.servable(ctx, viewer, thread.Descendants)
		for _, reply := range replies {
			if reply.ReplyTo == id {
				items = append(items, r.objectURI(*reply))
			}
		}
		return items, thread.Next, err
	})
	document.Private = !p.Visibility.Open()
	return document, err
}
