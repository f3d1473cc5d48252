package rules

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// The store merges the attempts of a post, and deletes all but one. The rows under a deleted attempt are then not
// removed but moved to the post that stays, whenever they arrive.

// mergedInto returns the post into which an attempt was merged, or "".
func (d *derivation) mergedInto(attempt string) (string, error) {
	found, err := d.rows.Scan(consistency.Everyone(d.reads), schema.MergedInto(attempt))
	if err != nil || len(found) == 0 {
		return "", err
	}
	return schema.Other(found[0].Key), nil
}

// move moves rows under an attempt to a post. It removes them only once their replacements are durable.
func (d *derivation) move(ctx context.Context, to string, rows ...store.Entry) error {
	var removals []store.Mutation
	for _, e := range rows {
		ms, err := d.replacement(ctx, e, to)
		switch source, reverse, isPaired := schema.Pair(e.Key); {
		case errors.Is(err, errInDoubt):
			ms = []store.Mutation{doubt(e.Key)}
		case err != nil:
			return err
		case isPaired:
			removals = append(removals, present(source, false), present(reverse, false))
		default:
			removals = append(removals, present(e.Key, false))
		}
		if err := d.add(ctx, ms...); err != nil {
			return err
		}
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.add(ctx, removals...)
}

// replacement returns the mutations that make a row's action one on another post. Its consequences follow as usual.
func (d *derivation) replacement(ctx context.Context, e store.Entry, to string) ([]store.Mutation, error) {
	_, other, _ := schema.Split(e.Key)
	moved := store.Key{Slot: e.Key.Slot, Family: e.Key.Family, Sort: to + e.Key.Sort[len(to):]}
	switch kind := schema.KindOf(e.Key.Family); {
	case e.Key.Family == schema.FamilyReply:
		return nil, d.referTo(ctx, other, to, schema.FieldLateParent, schema.FieldReplyTo)
	case e.Key.Family == schema.FamilyQuote:
		return nil, d.referTo(ctx, other, to, schema.FieldQuote, schema.FieldQuoted)
	case kind.NamesActor() && e.Key.Family != schema.FamilyRemoteReader: // it follows from the reply or quote
		return nil, nil
	case e.Key.Family == schema.FamilyPostMedia: // the merge has handed over the files that the post shows
		if use, err := d.getFromAnyOwner(moved); err != nil || use.Exists() {
			return nil, err
		}
		return []store.Mutation{present(schema.File(other), false)}, nil
	case kind.IsReverse():
		return d.movedAction(ctx, e.Key, moved)
	case e.Key.Family == schema.FamilyFormerID: // its reverse row must not be missing for a moment
		_, reverse, _ := schema.Pair(moved)
		return []store.Mutation{present(moved, true), present(reverse, true)}, nil
	}
	there, err := d.get(moved)
	if err != nil || there.Exists() {
		return nil, err
	}
	return []store.Mutation{copyOf(e.Row, moved)}, nil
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

// referTo makes a reply or quote refer to another post, by the given fields of its post row and its author post row.
func (d *derivation) referTo(ctx context.Context, id, to string, ofPost, ofListed uint8) error {
	post, err := d.getFromAnyNode(schema.Post(id))
	if err != nil || !post.Exists() || ofPost == schema.FieldQuote && schema.IsSet(post, schema.FieldQuoteRevoked) {
		return err
	}
	p, err := schema.DecodePost(id, post)
	if err != nil {
		return err
	}
	listed := schema.Set(schema.AuthorPost(p.Author, id), schema.Text(ofListed, to))
	return d.set(ctx, schema.Set(schema.Post(id), schema.Text(ofPost, to)), listed)
}

// set makes results of schema.Set. It bypasses add, where an update has no effect if its coordinator lacks the row.
func (d *derivation) set(ctx context.Context, ms ...store.Mutation) error {
	_, err := d.rows.Write(ctx, store.Write{Mutations: ms})
	if errors.Is(err, store.ErrNotFound) {
		return errInDoubt
	}
	return err
}

// movedAction is replacement for a like, bookmark or repost, given its reverse index rows under the two posts.
func (d *derivation) movedAction(ctx context.Context, old, moved store.Key) ([]store.Mutation, error) {
	source := otherSide(moved)
	action, unread := d.getFromAnyNode(otherSide(old))
	found, err := d.rows.GetMany(consistency.Everyone(d.reads), []store.Key{source}) // Get has no time of a removal
	if err = cmp.Or(unread, err); err != nil || !action.Exists() {
		return nil, err
	}
	there := found[0]
	if schema.ActedAt(there) <= action.RemovedAt { // it is about to end
		there.Births = nil
	}
	var ms []store.Mutation
	if !there.Exists() && there.RemovedAt < schema.ActedAt(action) { // otherwise it was done, or undone since, there
		ms = []store.Mutation{movedSource(action, old, source)}
	}
	if old.Family != schema.FamilyRepost && old.Family != schema.FamilyPrivateRepost {
		return ms, nil
	}
	stays, isRepeated := there.First()
	if !isRepeated && ms == nil {
		return schema.RepostRemoval(otherSide(old), action), nil
	} else if !isRepeated {
		stays, _ = action.First()
		ms[0].Value = stays.Value
	}
	id := string(stays.Value)
	post, err := d.getFromAnyNode(schema.Post(id))
	if post.Exists() { // otherwise a removal has deleted it, and then lost to a repeat: see restoreRepost
		err = d.set(ctx, schema.Set(schema.Post(id), schema.Text(schema.FieldRepostOf, schema.First(moved))))
	}
	return append(ms, duplicateReposts(source, action, id)...), err
}

// movedSource is copyOf for an action whose reverse index row was old. The copy causes the same notification.
func movedSource(action crdt.Row, old, source store.Key) store.Mutation {
	m := copyOf(action, source)
	isOutdated := func(f store.FieldValue) bool { return f.ID == schema.FieldMoved || f.ID == schema.FieldAttempts }
	m.Fields = slices.DeleteFunc(m.Fields, isOutdated)
	if schema.KindOf(source.Family).Switched {
		m.Fields = append(m.Fields, schema.MovedFrom(store.Entry{Key: otherSide(old), Row: action}))
	}
	if notifies(old) {
		cause := schema.CauseOf(action)
		cause.Attempt = cmp.Or(cause.Attempt, schema.First(old))
		m.Fields = append(m.Fields, store.FieldValue{ID: schema.FieldMoved, Value: schema.EncodeCause(cause)})
	}
	return m
}

// undoable are the families under a post that list the actions which a later removal on any attempt ends.
var undoable = []store.Family{schema.FamilyLike, schema.FamilyBookmark, schema.FamilyRepost, schema.FamilyPrivateRepost}

// nameAttempts makes the actions on a merged post name its other attempts, given a new action or former ID.
func (d *derivation) nameAttempts(ctx context.Context, k store.Key, row crdt.Row) error {
	name := func(action store.Key, attempts []string) error {
		source, err := d.getFromAnyOwner(otherSide(action))
		if ms := schema.NameAttempts(store.Entry{Key: otherSide(action), Row: source}, attempts); len(ms) > 0 {
			_, err = d.rows.Write(ctx, store.Write{Mutations: ms})
		}
		if errors.Is(err, store.ErrNotFound) {
			return nil // it has been undone
		}
		return err
	}
	switch id, attempt, _ := schema.Split(k); {
	case !row.Exists():
	case slices.Contains(undoable, k.Family):
		post, err := d.get(schema.Post(id))
		if attempts := schema.FormerIDs(post); len(attempts) > 0 {
			return name(k, attempts)
		}
		return err
	case k.Family == schema.FamilyFormerID:
		for _, family := range undoable {
			err := d.each(family, schema.Post(id), func(e store.Entry) error { return name(e.Key, []string{attempt}) })
			if err != nil {
				return err
			}
		}
	}
	return nil
}
