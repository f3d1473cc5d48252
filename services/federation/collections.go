package federation

import (
	"context"
	"errors"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

// Limits of what is fetched from a collection.
const (
	maxPages    = 5
	maxBackfill = 20 // recent posts of an account
)

// items visits up to limit items of a collection, which is a reference or embedded. Its pages must be on
// the server of origin.
func (c fetcher) items(
	ctx context.Context, collection *activitypub.Object, origin string, limit int, visit func(*activitypub.Object) error,
) (err error) {
	page := collection
	for fetched := 0; page != nil && limit > 0; {
		if page.Type == "" && len(page.Items) == 0 {
			if fetched++; fetched > maxPages || !activitypub.SameOrigin(page.ID, origin) {
				return nil
			}
			if page, err = c.fetch(ctx, page.ID); err != nil {
				return err
			}
		}
		for _, item := range page.Items[:min(limit, len(page.Items))] {
			if err := visit(item); err != nil {
				return err
			}
		}
		switch limit -= len(page.Items); {
		case page.First != nil && len(page.Items) == 0:
			page = page.First
		case page.Next != "":
			page = &activitypub.Object{ID: page.Next}
		default:
			page = nil
		}
	}
	return nil
}

// fetchIDs returns the distinct items of a collection.
func (c fetcher) fetchIDs(ctx context.Context, url string) (all []string, _ error) {
	page := url
	for fetched := 0; page != "" && fetched < maxSyncPages; fetched++ {
		if !activitypub.SameOrigin(page, url) {
			break
		}
		d, err := c.read(ctx, social.Operators, page, acceptObject)
		if err != nil {
			return nil, err
		}
		var ids []string
		ids, page, err = activitypub.ParseIDs(d.body)
		isAuthentic := activitypub.SameOrigin(d.url, url) && activitypub.IsMediaType(d.contentType)
		if err != nil || !isAuthentic {
			return nil, social.Errorf(social.NotFound, "%.100q is not a collection of that server", d.url)
		}
		all = append(all, ids...)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// fetchOutbox fetches the recent and the pinned posts of an account.
func (c remotePosts) fetchOutbox(ctx context.Context, a account) error {
	// own returns the account's post in an item of one of its collections.
	own := func(ctx context.Context, item *activitypub.Object) (p social.Post, err error) {
		if item.Type == "" && activitypub.SameOrigin(item.ID, a.Origin.URI) {
			if item, err = c.fetcher.fetch(ctx, item.ID); err != nil {
				return p, err
			}
		}
		switch o := announced(item); {
		case o == nil || !activitypub.SameOrigin(o.ID, a.Origin.URI) || o.Type != "" && o.Author != a.Origin.URI:
			return p, social.Errorf(social.NotFound, "the item is not a post of the account")
		case o.Type == "":
			return c.referred(ctx, o.ID, maxDepth-1)
		default:
			return c.storePost(ctx, o, arrival{fetched: true, depth: maxDepth - 1})
		}
	}
	return withinJob(ctx, func(ctx context.Context) error {
		var featured []string
		pinned, latest := &activitypub.Object{ID: a.Featured}, &activitypub.Object{ID: a.Outbox}
		err := c.fetcher.items(ctx, pinned, a.Origin.URI, social.MaxPins, func(item *activitypub.Object) error {
			p, err := own(ctx, item)
			featured = append(featured, p.ID)
			return unlessRefused(err)
		})
		if err == nil && a.Featured != "" {
			err = c.setPins(ctx, a.ID, featured)
		}
		latestErr := c.fetcher.items(ctx, latest, a.Origin.URI, maxBackfill, func(item *activitypub.Object) error {
			_, err := own(ctx, item)
			return skipped(err)
		})
		return errors.Join(unlessRefused(err), unlessRefused(latestErr))
	})
}

// setPins makes the pinned posts of a remote account match a list, which begins with the latest pin.
func (c remotePosts) setPins(ctx context.Context, user string, featured []string) error {
	pinned, err := c.posts.Pinned(ctx, social.Identity{}, user, social.PostFilter{}, social.PageRequest{Limit: social.MaxPage})
	for _, p := range pinned.Items {
		if i := slices.Index(featured, p.ID); i >= 0 {
			featured[i] = ""
		} else {
			err = errors.Join(err, unlessRefused(c.posts.Unpin(ctx, as(user), p.ID)))
		}
	}
	for _, id := range slices.Backward(featured) {
		if id != "" {
			err = errors.Join(err, unlessRefused(c.posts.Pin(ctx, as(user), id)))
		}
	}
	return err
}
