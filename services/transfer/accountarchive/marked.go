package accountarchive

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// uris returns the URIs of the posts that the account has marked or voted on, by id, since a post has another id in
// another community. It is empty unless the community federates.
func (s *Service) uris(ctx context.Context, ids []string) (map[string]string, error) {
	uris := map[string]string{}
	if len(ids) == 0 || !s.isFederating(ctx) {
		return uris, nil
	}
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.Post(id)
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read marked posts: %w", err)
	}
	for i, id := range ids {
		switch p, err := schema.DecodePost(id, rows[i]); {
		case err != nil: // it is deleted
		case p.Origin != nil:
			uris[id] = p.Origin.URI
		default:
			uris[id] = s.Federation.PostURI(id)
		}
	}
	return uris, nil
}

// onPost acts on the post with an id or, if there is none, on the one that is stored here with a URI. It asks no other
// server, or an import would fetch every post that the account has ever liked, and notify its author again.
func (im *importer) onPost(ctx context.Context, id, uri string, act func(id string) error) error {
	err := act(id)
	if social.KindOf(err) != social.NotFound || uri == "" || !im.federates {
		return err
	}
	if stored := im.Federation.Posts(ctx, []string{uri}, 0)[uri]; stored != "" {
		return act(stored)
	}
	return err
}
