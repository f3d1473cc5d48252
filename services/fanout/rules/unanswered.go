package rules

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/fault"
)

// removeUnanswered removes the posts that were made with an idempotency key, and whose response nobody got, if another
// post has the same key. Each birth of the key's row names one.
func (d *derivation) removeUnanswered(ctx context.Context, k store.Key, row crdt.Row) error {
	if isKey := k == schema.IdempotencyOf(k); isKey && len(row.Births) < 2 || fault.KeepUnanswered.IsOn() {
		return nil
	}
	k = schema.IdempotencyOf(k)
	row, err := d.withFailures(d.reads, k)
	if lost, _ := unanswered(row); err != nil || len(lost) == 0 {
		return err
	}
	everyone := consistency.Everyone(d.reads) // any owner may have answered a retry with one of them
	row, err = d.withFailures(everyone, k)
	switch missed := store.RequestOf(everyone).Missed(); {
	case err != nil, missed && d.overdue:
		return err
	case missed:
		return errPostponed
	}
	lost, kept := unanswered(row)
	for _, b := range lost {
		if err := d.removeDuplicate(ctx, k, b, kept); err != nil {
			return err
		}
	}
	return nil
}

// withFailures returns the row of an idempotency key, with the fields of the requests that have failed with it.
func (d *derivation) withFailures(ctx context.Context, k store.Key) (crdt.Row, error) {
	rows, err := d.rows.GetMany(ctx, []store.Key{k})
	if err != nil {
		return crdt.Row{}, err
	}
	row := rows[0]
	failed, err := d.rows.Scan(ctx, schema.FailedRequests(k, pageRows))
	for _, e := range failed {
		row.Fields = slices.Concat(row.Fields, e.Row.Fields)
	}
	return row, err
}

// removeDuplicate deletes the post of a key's birth, but not the files that it shares with the post that is kept.
func (d *derivation) removeDuplicate(ctx context.Context, k store.Key, b crdt.Birth, kept string) error {
	id := string(b.Value)
	post, err := d.get(schema.Post(id))
	if err != nil || !post.Exists() {
		return err
	}
	err = d.each(schema.FamilyPostMedia, schema.Post(kept), func(e store.Entry) error {
		return d.add(ctx, present(schema.PostMedia(id, schema.Other(e.Key)), false))
	})
	if err = cmp.Or(err, d.flush(ctx)); err == nil {
		err = d.deletePost(ctx, id, post)
	}
	if err != nil {
		return err
	}
	return d.add(ctx, store.Mutation{Key: k, Op: store.Remove, Ends: []causal.Dot{b.Dot}})
}

// unanswered returns the births of an idempotency key that no client knows of, provided that there is another, and
// the id in that one.
func unanswered(key crdt.Row) (lost []crdt.Birth, kept string) {
	for _, b := range key.Births {
		if isUnanswered(key, b) {
			lost = append(lost, b)
		} else {
			kept = string(b.Value)
		}
	}
	if kept == "" {
		return nil, ""
	}
	return lost, kept
}

// isUnanswered reports whether a birth is marked as unanswered, or the node that forwarded its request has
// made a later attempt. Neither counts once a retry has returned it.
func isUnanswered(key crdt.Row, b crdt.Birth) bool {
	var attempt []byte
	for _, f := range key.Fields {
		switch {
		case f.Birth != b.Dot:
		case f.ID == schema.FieldRepeated:
			return false
		case f.ID == schema.FieldAttempt:
			attempt = f.Value
		}
	}
	return slices.ContainsFunc(key.Fields, func(f crdt.Field) bool {
		return f.ID == schema.FieldUnanswered && bytes.Contains(f.Value, b.Value) ||
			f.ID == schema.FieldAttempt && len(attempt) > 0 && bytes.HasPrefix(f.Value, attempt[:len(attempt)-1]) && bytes.Compare(f.Value, attempt) > 0
	})
}
