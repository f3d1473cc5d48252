package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// deliver writes a post's rows in the slots of its readers, or removes them if exists is false: those of the
// recipients of a direct post, and of the subscribers to any other. listed is its author post row.
func (d *derivation) deliver(ctx context.Context, author, id string, listed crdt.Row, a schema.Audience, exists bool) error {
	if a.Visibility == social.Direct {
		return d.deliverDirect(ctx, author, id, listed, a.Mentions, exists)
	}
	if r, err := d.readership(author); err != nil || !r.subscribers {
		return err
	}
	return d.tellSubscribers(ctx, author, id, listed, exists)
}

// deliverDirect adds a direct post to its recipients' conversations, or removes it. The author's own entry
// is written with the post, except by a build with rules version 1.
func (d *derivation) deliverDirect(ctx context.Context, author, id string, listed crdt.Row, readers []string, exists bool) (err error) {
	for _, reader := range readers {
		if reader == author || social.IsRemote(reader) {
			continue
		}
		entry := present(schema.Direct(reader, id), false)
		if exists {
			if entry, err = d.screen().newDirect(reader, id, author, readers, listed); err != nil {
				return err
			}
		}
		if err := d.add(ctx, entry); err != nil {
			return err
		}
	}
	switch {
	case len(readers) == 0 || social.IsRemote(author):
		return nil
	case exists:
		return d.addAbsent(ctx, []store.Mutation{schema.NewDirect(author, id, author, readers)})
	}
	return d.add(ctx, present(schema.Direct(author, id), false))
}
