package previews

import (
	"context"
	"errors"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Kind returns the requests for previews as a kind of delivery. Each request is its own parent.
func (s *Service) Kind() delivery.Kind {
	family := schema.FamilyPreviewRequest
	return delivery.Kind{
		Name: "previews", Limits: delivery.Limits{Total: 32, PerHost: 4, PerDestination: 1}, Family: family, Parent: family,
		Under: func(k store.Key) (store.Range, bool) {
			return store.Range{Slot: k.Slot, Family: family, Prefix: k.Sort}, true
		},
		Has: func(k store.Key) bool { return k.Family == family },
		Route: func(_ context.Context, e store.Entry) (*delivery.Route, error) {
			request, _ := e.Row.Last()
			return &delivery.Route{Destination: schema.First(e.Key), Host: hostOf(string(request.Value)), Created: request.Time.Time()}, nil
		},
		Attempt: func(ctx context.Context, k store.Key, _ int) (delivery.Result, error) {
			return delivery.Result{}, s.handle(store.WithRequest(ctx, &store.Request{}), k)
		},
	}
}

// handle fulfils a request and removes it. One that was repeated meanwhile stays.
func (s *Service) handle(ctx context.Context, k store.Key) error {
	rows, err := s.Rows.GetMany(ctx, []store.Key{k})
	if err != nil || !rows[0].Exists() {
		return err
	}
	if request, _ := rows[0].Last(); s.isOn() {
		if err := s.attach(ctx, schema.Other(k), string(request.Value)); err != nil && !errors.Is(err, schema.ErrMalformed) {
			return err
		}
	}
	return s.write(ctx, schema.RemoveAsRead(k, rows[0]))
}

// attach stores the preview of a link in a post, unless the post has it or no longer needs it.
func (s *Service) attach(ctx context.Context, id, link string) error {
	p, stored, err := s.post(ctx, id)
	if err != nil || !s.needs(p, stored, link) {
		return err
	}
	fetched, err := s.previewFor(ctx, p, link)
	if err != nil {
		return err
	}
	// During the fetch, the post may have been edited, or got its preview from the slot's previous leader.
	// Replacing that would delete an image whose URL readers already have.
	p, stored, err = s.post(ctx, id)
	if err != nil || !s.needs(p, stored, link) {
		return err
	}
	_, isCard := s.choose(p)
	fetched.IsCard = isCard && fetched.Missing == ""
	ms := []store.Mutation{schema.Set(schema.Post(id), store.FieldValue{ID: schema.FieldPreview, Value: schema.Document(fetched)})}
	if stored.Image != nil {
		ms = append(ms, schema.EndMedia(schema.PostMedia(id, stored.Image.ID))...)
	}
	if stored.Image != nil && stored.IsCard {
		former, err := s.Media.Remember(ctx, id, stored.Image.ID)
		if err != nil {
			return err
		}
		ms = append(ms, former...)
	}
	if fetched.Image != nil {
		ms = append(ms, schema.UseMedia(schema.PostMedia(id, fetched.Image.ID))...)
	}
	return s.write(ctx, ms...)
}

// needs reports whether a post with a stored preview should get a new one of link.
func (s *Service) needs(p social.Post, stored schema.FetchedPreview, link string) bool {
	wanted, isCard := s.choose(p)
	becomesCard := isCard && !stored.IsCard && stored.Missing == ""
	return wanted == link && (!s.isFinal(stored, link) || becomesCard)
}

// previewFor returns the preview of a link for a post, from the cache or else from the website. Its
// image is a new upload of the post's author.
func (s *Service) previewFor(ctx context.Context, p social.Post, link string) (schema.FetchedPreview, error) {
	key := schema.CachedPreview(link)
	rows, err := s.Rows.GetMany(ctx, []store.Key{key})
	if err != nil {
		return schema.FetchedPreview{}, err
	}
	if cached, err := schema.DecodeDocument[schema.FetchedPreview](rows[0]); err == nil && s.isFresh(cached, link) {
		if cached.Image != nil {
			*cached.Image, err = s.Media.CopyCardPicture(ctx, p.Author, cached.Image.ID)
		}
		if social.KindOf(err) != social.NotFound { // otherwise the image was deleted with its post
			return cached, err
		}
	}
	fetched := schema.FetchedPreview{Preview: s.fetch(ctx, link, p.Author), At: s.Now()}
	if ctx.Err() != nil || !p.Visibility.Open() {
		return fetched, ctx.Err()
	}
	return fetched, s.write(ctx, store.Mutation{Key: key, Op: store.Put, Value: schema.Document(fetched)})
}
