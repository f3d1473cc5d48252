package rules

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The actions of a hidden account are not counted. Its standing, its actions and its
// schema.Withheld rows are all in its slot, so whichever changes last sees the others.

// countedActions are the families in an account's slot that have a counted row in the slot of
// another account or a post.
var countedActions = []store.Family{
	schema.FamilyFollowing, schema.FamilyFollower, schema.FamilyAgreed,
	schema.FamilyLiked, schema.FamilyReposted, schema.FamilyVoted, schema.FamilyAuthorPost,
}

// otherSide returns the other row of a pair.
func otherSide(k store.Key) store.Key {
	source, reverse, _ := schema.Pair(k)
	if k == source {
		return reverse
	}
	return source
}

// countedRow returns the row that is counted for an action, and false if there is none.
func countedRow(action store.Key, row crdt.Row) (store.Key, bool) {
	if action.Family != schema.FamilyAuthorPost {
		return otherSide(action), slices.Contains(countedActions, action.Family)
	}
	parent := schema.TextOf(row, schema.FieldReplyTo)
	if parent == "" {
		return store.Key{}, false
	}
	audience, err := schema.DecodeAudience(row)
	return schema.Reply(parent, schema.Other(action)), err == nil && audience.Visibility.Open()
}

// withholds reports whether an action is excluded from counts. Lists show the likes and follows of
// a silenced account, but not its replies.
func withholds(standing social.Standing, action store.Entry) bool {
	hidden := standing.Hidden() || standing == social.Silenced && action.Key.Family == schema.FamilyAuthorPost
	return hidden && action.Row.Exists() && (action.Key.Family != schema.FamilyAuthorPost || !schema.IsGone(action.Row))
}

// withhold makes the schema.Withheld row match an action that has changed.
func (d *derivation) withhold(ctx context.Context, action store.Entry) error {
	if !slices.Contains(countedActions, action.Key.Family) {
		return nil
	}
	counted, ok := countedRow(action.Key, action.Row)
	if !ok {
		return nil
	}
	actor := schema.First(action.Key)
	account, err := d.get(schema.User(actor))
	if standing := schema.StandingOf(account); err == nil && standing != "" {
		err = d.add(ctx, present(schema.Withheld(actor, counted), withholds(standing, action)))
	}
	return err
}

// withholdAll makes the rows of schema.Withheld match an account's new standing.
func (d *derivation) withholdAll(ctx context.Context, user string) error {
	account, err := d.get(schema.User(user))
	if err != nil {
		return err
	}
	if err := d.recountQuotes(ctx, user); err != nil {
		return err
	}
	standing := schema.StandingOf(account)
	if standing == "" {
		return d.each(schema.FamilyWithheld, schema.User(user), func(e store.Entry) error { return d.add(ctx, present(e.Key, false)) })
	}
	for _, family := range countedActions {
		err := d.each(family, schema.User(user), func(action store.Entry) error {
			if counted, ok := countedRow(action.Key, action.Row); ok {
				return d.add(ctx, present(schema.Withheld(user, counted), withholds(standing, action)))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// withheld checks a row of schema.Withheld that has changed, since a node with an older view of the
// account may have written it, and makes its reverse row match.
func (d *derivation) withheld(ctx context.Context, k store.Key, row crdt.Row) error {
	actor, counted := schema.SplitWithheld(k)
	action := otherSide(counted)
	if counted.Family == schema.FamilyReply {
		action = schema.AuthorPost(actor, schema.Other(counted))
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.User(actor), action})
	if err != nil {
		return err
	}
	if wanted := withholds(schema.StandingOf(rows[0]), store.Entry{Key: action, Row: rows[1]}); wanted != row.Exists() {
		return d.add(ctx, present(k, wanted))
	}
	return d.add(ctx, present(otherSide(k), row.Exists()))
}
