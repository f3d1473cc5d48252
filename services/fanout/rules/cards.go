package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// firstCard is like card for a new post, given its author post row. Only a post with a link is read.
func (d *derivation) firstCard(ctx context.Context, id string, listed crdt.Row) error {
	if d.wantedCard == nil || !schema.IsSet(listed, schema.FieldHasLink) {
		return nil
	}
	row, err := d.get(schema.Post(id))
	if err != nil || !row.Exists() {
		return err
	}
	p, err := schema.DecodePost(id, row)
	if err != nil {
		return err
	}
	return d.card(ctx, p)
}

// card asks services/content/previews for the card that a post lacks.
func (d *derivation) card(ctx context.Context, p social.Post) error {
	if d.wantedCard == nil {
		return nil
	}
	if link := d.wantedCard(p); link != "" {
		return d.add(ctx, schema.RequestPreview(link, p.ID))
	}
	return nil
}
