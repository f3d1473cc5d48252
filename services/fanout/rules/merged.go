package rules

import (
	"cmp"
	"context"
	"errors"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// The store merges the attempts of a post, and deletes all but one. The rows under a deleted attempt are then not
// removed but moved to the post that stays, whenever they arrive.

// mergedInto returns the post into which an attempt was merged, or "".
func (d *derivation) mergedInto(reads context.Context, attempt string) (string, error) {
	found, err := d.rows.Scan(reads, schema.MergedInto(attempt))
	if err != nil || len(found) == 0 {
		return "", err
	}
	return schema.Other(found[0].Key), nil
}

// move moves rows under an attempt to a post. It removes them only once their replacements are durable.
func (d *derivation) move(ctx context.Context, to string, rows ...store.Entry) error {
	var removals []store.Mutation
	for _, e := range rows {
		ms, err := d.replacement(e, to)
		isInDoubt := errors.Is(err, errInDoubt)
		if isInDoubt {
			ms = []store.Mutation{doubt(e.Key)}
		} else if err != nil {
			return err
		}
		if err := d.add(ctx, ms...); err != nil {
			return err
		}
		if isInDoubt {
			continue
		}
		removals = append(removals, present(e.Key, false))
		if source, reverse, isPaired := schema.Pair(e.Key); isPaired && source == e.Key {
			removals = append(removals, present(reverse, false))
		} else if isPaired {
			removals = append(removals, present(source, false))
		}
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.add(ctx, removals...)
}

// replacement returns the mutations that make a row's action one on another post. Its consequences follow as usual.
func (d *derivation) replacement(e store.Entry, to string) ([]store.Mutation, error) {
	_, other, _ := schema.Split(e.Key)
	moved := store.Key{Slot: e.Key.Slot, Family: e.Key.Family, Sort: to + e.Key.Sort[len(to):]}
	switch kind := schema.KindOf(e.Key.Family); {
	case e.Key.Family == schema.FamilyReply:
		return d.referTo(e, to, schema.FieldLateParent, schema.FieldReplyTo)
	case e.Key.Family == schema.FamilyQuote:
		return d.referTo(e, to, schema.FieldQuote, schema.FieldQuoted)
	case kind.NamesActor() && e.Key.Family != schema.FamilyRemoteReader: // it follows from the reply or quote
		return nil, nil
	case e.Key.Family == schema.FamilyPostMedia: // the merge has handed over the files that the post shows
		if use, err := d.getFromAnyOwner(moved); err != nil || use.Exists() {
			return nil, err
		}
		return []store.Mutation{present(schema.File(other), false)}, nil
	case kind.IsReverse():
		return d.movedAction(e.Key, moved, to)
	case e.Key.Family == schema.FamilyFormerID: // its reverse row must not be missing for a moment
		_, reverse, _ := schema.Pair(moved)
		return []store.Mutation{present(moved, true), present(reverse, true)}, nil
	}
	there, err := d.get(moved)
	if err != nil || there.Exists() {
		return nil, err
	}
	ms := []store.Mutation{copyOf(e.Row, moved)}
	if e.Key.Family == schema.FamilyEdit {
		text, err := d.lateEdit(e.Row, to)
		return append(ms, text...), err
	}
	return ms, nil
}

// copyOf returns the mutation that puts an existing row's value and fields under another key.
func copyOf(row crdt.Row, k store.Key) store.Mutation {
	last, _ := row.Last()
	m := store.Mutation{Key: k, Op: store.Put, Value: last.Value}
	for _, f := range row.Fields {
		if f.Birth == last.Dot {
			m.Fields = append(m.Fields, store.FieldValue{ID: f.ID, Value: f.Value})
		}
	}
	return m
}

// referTo returns the mutations that make the reply or quote in a row refer to another post, by the given fields of
// its post row and its author post row.
func (d *derivation) referTo(e store.Entry, to string, ofPost, ofListed uint8) ([]store.Mutation, error) {
	id := schema.Other(e.Key)
	post, err := d.getFromAnyNode(schema.Post(id))
	if err != nil || !post.Exists() || ofPost == schema.FieldQuote && schema.IsSet(post, schema.FieldQuoteRevoked) {
		return nil, err
	}
	p, err := schema.DecodePost(id, post)
	return []store.Mutation{
		update(schema.Post(id), schema.Text(ofPost, to)), update(schema.AuthorPost(p.Author, id), schema.Text(ofListed, to)),
	}, err
}

func update(k store.Key, fields ...store.FieldValue) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, Fields: fields}
}

// movedAction is replacement for a like, bookmark or repost, given its reverse index rows under the two posts.
func (d *derivation) movedAction(old, moved store.Key, to string) (ms []store.Mutation, _ error) {
	oldSource, _, _ := schema.Pair(old)
	source, _, _ := schema.Pair(moved)
	action, unread := d.getFromAnyNode(oldSource)
	there, err := d.getFromAnyOwner(source)
	if err = cmp.Or(unread, err); err != nil || !action.Exists() {
		return nil, err
	}
	isReplaced := there.Exists() || there.RemovedAt >= action.Time() // or undone since
	if old.Family == schema.FamilyRepost || old.Family == schema.FamilyPrivateRepost {
		stays, _ := action.First()
		if isReplaced {
			stays, _ = there.First()
		}
		for _, b := range action.Births {
			if id := string(b.Value); id == string(stays.Value) {
				ms = append(ms, update(schema.Post(id), schema.Text(schema.FieldRepostOf, to)))
			} else {
				ms = append(ms, schema.PostRemoval(schema.First(source), id)...)
			}
		}
		action.Births = []crdt.Birth{stays}
	}
	if isReplaced {
		return ms, nil
	}
	return append(ms, copyOf(action, source)), nil
}

// lateEdit returns the mutation that gives a post the text of an edit row, if that was written after its own. The edit
// was then made on a node that had not heard of the merge.
func (d *derivation) lateEdit(edit crdt.Row, to string) ([]store.Mutation, error) {
	post, err := d.getFromAnyOwner(schema.Post(to))
	if err != nil || !post.Exists() {
		return nil, err
	}
	p, unread := schema.DecodePost(to, post)
	revision, err := schema.DecodeEdit(edit)
	if err = cmp.Or(unread, err); err != nil || p.EditedAt != nil && !revision.At.After(*p.EditedAt) {
		return nil, err
	}
	last, _ := edit.Last()
	m := update(schema.Post(to), store.FieldValue{ID: schema.FieldEdit, Value: last.Value})
	if mentions, ok := edit.Field(schema.FieldEditMentions); ok {
		m.Fields = append(m.Fields, store.FieldValue{ID: schema.FieldEditMentions, Value: mentions.Value})
	}
	return []store.Mutation{m}, nil
}
