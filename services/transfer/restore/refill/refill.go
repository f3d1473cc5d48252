// Package refill has the rules for restoring lost partitions into a cluster that is in use. See "Lost partitions" in
// ../DESIGN.md.
package refill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Loss is a restore of lost partitions. What the other partitions have is newer than the backup, and so decides.
type Loss struct {
	Rows store.Rows
	// IsLost reports whether a slot is being restored.
	IsLost func(store.Slot) bool
	Taken  time.Time // when the backup was made
	Now    time.Time
	// Hold is restore.Hold.
	Hold func([]store.Entry, time.Time) []store.Entry
}

// partner returns the other row of a source and its reverse index row.
func partner(k store.Key) (_ store.Key, ok bool) {
	source, reverse, ok := schema.Pair(k)
	if k == source {
		return reverse, ok
	}
	return source, ok
}

// partnerOf is partner for a row that needs one.
func partnerOf(e store.Entry) (_ store.Key, ok bool) {
	if schema.IsUnindexed(e.Key, e.Row) {
		return store.Key{}, false
	}
	return partner(e.Key)
}

// Select returns the rows to restore for some rows of the backup. It leaves out ended relations and roles, and
// the links of deleted posts.
func (l Loss) Select(ctx context.Context, saved []store.Entry) ([]store.Entry, error) {
	var deciding []store.Key
	for _, e := range saved {
		if k, ok := decidedBy(e); ok {
			deciding = append(deciding, k)
		}
	}
	known, err := l.read(ctx, deciding)
	if err != nil {
		return nil, err
	}
	var rows []store.Entry
	for _, e := range saved {
		k, _ := decidedBy(e)
		row, isKnown := known[k]
		switch hasEnded := isKnown && !row.Exists(); {
		case hasEnded && e.Key.Family == schema.FamilyUser:
			e.Row = schema.WithFields(e.Row, schema.Text(schema.FieldRole, ""))
		case hasEnded, e.Key.Family == schema.FamilyRestored:
			continue
		case e.Key.Family == schema.FamilyWebhook:
			e.Row = schema.WithFields(e.Row, schema.Time(schema.FieldWebhookRestored, l.Now))
		}
		rows = append(rows, e)
	}
	return append(schema.RestoreMarks(saved, l.Now), l.Hold(rows, l.Now)...), nil
}

// decidedBy returns the row that exists as long as a relation does, a post's link, or an account's role.
func decidedBy(e store.Entry) (_ store.Key, ok bool) {
	switch {
	case e.Key.Family == schema.FamilyUser && schema.TextOf(e.Row, schema.FieldRole) != "":
		return partner(schema.Role(e.Key.Sort))
	case e.Key.Family == schema.FamilyPiece: // a file comes back whole
		return store.Key{}, false
	case slices.Contains(linkFamilies, e.Key.Family):
		return schema.Post(schema.Last(e.Key)), true
	}
	return partnerOf(e)
}

// linkFamilies are those of rules.Links. Their keys end with the post that they list.
var linkFamilies = []store.Family{
	schema.FamilyTagged, schema.FamilyMentioned, schema.FamilyReply, schema.FamilyUncounted,
	schema.FamilyQuote, schema.FamilyCountedQuote,
}

// fanoutLag is how long before a backup a post may have been made, and still lack its links there.
const fanoutLag = 24 * time.Hour

// IsNewPost reports whether a row stands for a post whose links a backup may lack.
func IsNewPost(e store.Entry, taken time.Time) bool {
	isPost := e.Key.Family == schema.FamilyAuthorPost && e.Row.Exists() && !schema.IsGone(e.Row)
	return isPost && e.Row.Time().Time().After(taken.Add(-fanoutLag))
}

// read returns those of some rows that are not lost, even if they do not exist.
func (l Loss) read(ctx context.Context, keys []store.Key) (map[store.Key]crdt.Row, error) {
	keys = slices.DeleteFunc(keys, func(k store.Key) bool { return l.IsLost(k.Slot) })
	rows, err := l.Rows.GetMany(consistency.Majority(ctx), keys)
	if err != nil {
		return nil, fmt.Errorf("read what has changed since the backup: %w", err)
	}
	known := make(map[store.Key]crdt.Row, len(keys))
	for i, k := range keys {
		known[k] = rows[i]
	}
	return known, nil
}

// Counterpart returns the row in another slot that a row belongs with: its partner, or the account that has a name.
func Counterpart(e store.Entry) (_ store.Key, ok bool) {
	if e.Key.Family != schema.FamilyName {
		return partnerOf(e)
	}
	claim, _ := e.Row.First()
	_, _, isSuccession := schema.Split(e.Key)
	return schema.User(string(claim.Value)), !isSuccession
}

// HasCounterpart reports whether the rows of a family can have one.
func HasCounterpart(f store.Family) bool {
	_, isPaired := partner(store.Key{Family: f})
	return isPaired || f == schema.FamilyName
}

// renameTime is how long before a rename its name may have been claimed.
const renameTime = time.Minute

// Reconcile compares a row of another partition with its Counterpart from the backup. It returns what the
// restored partition needs: a newer name, a reverse index row, or the source of a block or mute.
//
// Other sources cannot be told from their reverse rows. Such a row is written again, so that fan-out reviews
// it once the partitions are served.
func (l Loss) Reconcile(ctx context.Context, e, saved store.Entry) ([]store.Mutation, error) {
	first, _ := e.Row.First()
	switch {
	case e.Key.Family == schema.FamilyName && !saved.Row.Exists(): // the mark keeps the name from counting as abandoned
		return []store.Mutation{{Key: schema.Restored(saved.Key.Slot), Op: store.Put}}, nil
	case e.Key.Family == schema.FamilyName:
		if nameOf(saved) != e.Key && first.Time.Time().After(l.Taken.Add(-renameTime)) {
			return l.addName(ctx, saved, e.Key.Sort, first)
		}
		return nil, nil
	case saved.Row.Exists():
		return nil, nil
	case schema.KindOf(saved.Key.Family).IsReverse(), saved.Key.Family == schema.FamilyBlock,
		saved.Key.Family == schema.FamilyMute:
		return []store.Mutation{{Key: saved.Key, Op: store.Put}}, nil
	}
	again := store.Mutation{Key: e.Key, Op: store.Put, If: store.IfExists, Value: first.Value}
	_, err := l.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{again}})
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, fmt.Errorf("have %s reviewed: %w", e.Key, err)
	}
	return nil, nil
}

// addName gives an account a name that it has claimed since the backup. The last of several is its username.
func (l Loss) addName(
	ctx context.Context, account store.Entry, name string, claim crdt.Birth,
) ([]store.Mutation, error) {
	user, present := account.Key.Sort, nameOf(account)
	known, err := l.read(ctx, []store.Key{present})
	if err != nil {
		return nil, err
	}
	ms := []store.Mutation{schema.KeepName(user, name)}
	if other, _ := known[present].First(); string(other.Value) == user && other.Time > claim.Time {
		return ms, nil
	}
	return slices.Concat(schema.Rename(user, name), ms, []store.Mutation{schema.KeepName(user, present.Sort)}), nil
}

func nameOf(account store.Entry) store.Key {
	u, _ := schema.DecodeUser(account.Key.Sort, account.Row) // a malformed one has no name
	return schema.Name(u.Name())
}

// Settle takes reconciled accounts. It returns the names and the deletions of those that were deleted after the backup.
//
// An account whose name an earlier release has freed claims it again. If it has been taken, fan-out renames the
// account, as after a split.
func (l Loss) Settle(ctx context.Context, accounts []store.Entry) (deleted []string, ms []store.Mutation, _ error) {
	accounts = slices.DeleteFunc(accounts, func(e store.Entry) bool { return social.IsRemote(e.Key.Sort) })
	var keys []store.Key
	for _, e := range accounts {
		keys = append(append(keys, nameOf(e)), schema.DeletionsOf(e.Key.Sort)...)
	}
	known, err := l.read(ctx, keys)
	if err != nil {
		return nil, nil, err
	}
	isRecorded := func(k store.Key) bool { return known[k].Time().Time().After(l.Taken) }
	for _, e := range accounts {
		user, name := e.Key.Sort, nameOf(e)
		claims, isKnown := known[name]
		isOwn := func(b crdt.Birth) bool { return string(b.Value) == user }
		switch {
		case slices.ContainsFunc(schema.DeletionsOf(user), isRecorded):
			deleted = append(deleted, name.Sort)
			ms = append(ms, schema.Gone(schema.Credential(user)), store.Mutation{Key: e.Key, Op: store.Remove})
		case isKnown && name.Sort != "" && !slices.ContainsFunc(claims.Births, isOwn):
			claim := store.Mutation{Key: name, Op: store.Put, Value: []byte(user), Ends: []causal.Dot{}}
			if _, err := l.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{claim}}); err != nil {
				return nil, nil, fmt.Errorf("claim the name %s: %w", name.Sort, err)
			}
		}
	}
	return deleted, ms, nil
}
