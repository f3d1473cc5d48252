package plan

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxBatch is the size, in bytes, at which a batch of rows ends.
const maxBatch = 256 << 10

// Backup is a backup that can be read more than once.
type Backup struct {
	Taken time.Time
	// Rows visits all its rows. Those of a slot are adjacent, and in order.
	Rows func(visit func(store.Entry)) error
}

// Account is an account in a backup. Its rows are held in memory, but not the contents of its files.
type Account struct {
	User social.User // as it was then

	backup   Backup
	identity []social.BackupRow // the account and its credential
	newest   time.Time
	owns     map[store.Key]bool   // the account and its posts
	files    map[string]store.Key // the row that uses each
	blocks   map[string]bool
	rows     []Row
}

// Find finds a member in a backup, by the name that it had then or by its ID. It fails with NotFound if there is none.
func Find(b Backup, ref string) (*Account, error) {
	name := social.FoldName(strings.TrimPrefix(ref, "@"))
	var found []social.User
	var slot []store.Entry // accounts are the first rows of their slot
	err := b.Rows(func(e store.Entry) {
		if e.Key.Family == schema.FamilyUser && !social.IsRemote(e.Key.Sort) {
			if u, err := schema.DecodeUser(e.Key.Sort, e.Row); err == nil && (u.ID == ref || u.Name() == name) {
				found = append(found, u)
			}
		}
		if len(found) > 0 && e.Key.Slot == schema.User(found[0].ID).Slot {
			slot = append(slot, e)
		}
	})
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return nil, social.Errorf(social.NotFound, "the backup of %s has no member %q", b.Taken.Format(time.RFC3339), ref)
	case len(found) > 1:
		return nil, social.Errorf(social.NotFound, "the backup has several members called %s: %s and %s", name, found[0].ID, found[1].ID)
	}
	a := &Account{User: found[0], backup: b, owns: map[store.Key]bool{schema.User(found[0].ID): true}, files: map[string]store.Key{}, blocks: map[string]bool{}}
	a.survey(slot)
	return a, nil
}

// survey finds the account's posts, files and blocks among the rows of its slot, which other accounts may share.
func (a *Account) survey(slot []store.Entry) {
	id := a.User.ID
	of := func(families ...store.Family) iter.Seq[store.Entry] {
		return func(yield func(store.Entry) bool) {
			for _, e := range slot {
				if slices.Contains(families, e.Key.Family) && !yield(e) {
					return
				}
			}
		}
	}
	for _, e := range slot {
		if at := e.Row.Time().Time(); at.After(a.newest) {
			a.newest = at
		}
		if e.Key == schema.User(id) || e.Key == schema.Credential(id) {
			a.identity = append(a.identity, Row{Entry: e}.Encode())
		}
	}
	for e := range of(schema.FamilyAuthorPost) {
		if schema.First(e.Key) == id && !schema.IsGone(e.Row) {
			a.owns[schema.Post(schema.Other(e.Key))] = true
		}
	}
	for e := range of(schema.FamilyFile) {
		if job, held := schema.Holder(e.Row); held && schema.Account(job) == id {
			a.files[e.Key.Sort] = job
		}
	}
	for e := range of(schema.FamilyPostMedia, schema.FamilyProfilePicture) {
		if by := schema.First(e.Key); by == id || a.owns[schema.Post(by)] {
			a.files[schema.Other(e.Key)] = e.Key
		}
	}
	for e := range of(schema.FamilyObject) {
		last, _ := e.Row.Last()
		if file, err := schema.FileIn(e.Key.Family, last); err == nil && schema.First(e.Key) == id {
			a.files[file] = e.Key
		}
	}
	for e := range of(schema.FamilyThumbnail) {
		if a.hasFile(e.Key) {
			a.files[schema.Other(e.Key)] = e.Key
		}
	}
	for e := range of(schema.FamilyPiece) {
		if _, _, block, err := schema.SplitPiece(e.Key); err == nil && a.hasFile(e.Key) {
			a.blocks[block] = true
		}
	}
}

func (a *Account) hasFile(k store.Key) bool {
	_, has := a.files[schema.First(k)]
	return has
}

// Blocks returns the names of the blocks of the account's files.
func (a *Account) Blocks() map[string]bool { return maps.Clone(a.blocks) }

// Gather reads the backup again for the account's rows, and for those of others that refer to it.
func (a *Account) Gather() error {
	a.rows = nil
	var slot store.Slot
	reported := map[store.Family]bool{}
	others := map[store.Key]store.Entry{} // the posts in the current slot, which come before the rows that show them to be reposts
	err := a.backup.Rows(func(e store.Entry) {
		if e.Key.Slot != slot {
			slot = e.Key.Slot
			clear(others)
		}
		if f := e.Key.Family; !reported[f] && schema.KindOf(f).Restore.IsReported() && schema.Account(e.Key) == a.User.ID {
			reported[f], a.rows = true, append(a.rows, Row{Entry: e}) // one is enough for the node to say that they are left out
		}
		if !a.wants(e) {
			if e.Key.Family == schema.FamilyPost || e.Key.Family == schema.FamilyAuthorPost {
				others[e.Key] = e
			}
			return
		}
		row := Row{Entry: e}
		if e.Key.Family == schema.FamilyFile {
			row.Needs = a.files[e.Key.Sort]
		}
		a.rows = append(a.rows, row)
		if repost := RepostIn(e); repost != "" {
			for _, k := range []store.Key{schema.Post(repost), schema.AuthorPost(schema.First(e.Key), repost)} {
				if other, ok := others[k]; ok {
					a.rows = append(a.rows, Row{Entry: other})
				}
			}
		}
	})
	if err != nil {
		return fmt.Errorf("read the rows of @%s: %w", a.User.Username, err)
	}
	slices.SortStableFunc(a.rows, func(x, y Row) int { return cmp.Compare(x.phase(), y.phase()) })
	return nil
}

// RepostIn returns the ID of the repost that a row records, or "" if it is another kind of row.
func RepostIn(e store.Entry) string {
	if e.Key.Family != schema.FamilyReposted && e.Key.Family != schema.FamilyPrivatelyReposted {
		return ""
	}
	first, _ := e.Row.First()
	return string(first.Value)
}

// wants reports whether a row belongs to the account, or refers to it or to one of its posts.
func (a *Account) wants(e store.Entry) bool {
	rule := schema.KindOf(e.Key.Family).Restore
	if rule.Phase == 0 {
		return false
	}
	switch e.Key.Family {
	case schema.FamilyPost:
		return a.owns[e.Key]
	case schema.FamilyFile, schema.FamilyThumbnail, schema.FamilyPiece, schema.FamilyUnreferencedFile:
		return a.hasFile(e.Key)
	case schema.FamilyNotification:
		n, _ := schema.DecodeNotification(e.Row) // a malformed one names nobody
		return n.Actor == a.User.ID || schema.First(e.Key) == a.User.ID
	}
	named := schema.References(e.Key)
	if rule.Received {
		named = named[:min(1, len(named))] // what others received is derived again
	}
	return slices.ContainsFunc(named, func(k store.Key) bool { return a.owns[k] })
}

func (r Row) phase() schema.Phase {
	switch {
	case r.Key.Family == schema.FamilyPost && schema.IsSet(r.Row, schema.FieldRepostOf):
		return schema.PhaseUses
	case r.Needs.Family == schema.FamilyThumbnail:
		return schema.PhaseThumbnailFiles
	}
	return schema.KindOf(r.Key.Family).Restore.Phase
}

// Step returns the input for a step. That of social.RestoreRows lacks its rows.
func (a *Account) Step(step social.RestoreStep) social.AccountRestore {
	in := social.AccountRestore{Step: step, Account: a.User.ID, Taken: a.backup.Taken}
	if step == social.RestoreBegin {
		in.Newest, in.Rows = a.newest, a.identity
	}
	return in
}

// Len returns the number of rows that Gather has found.
func (a *Account) Len() int { return len(a.rows) }

// Batches yields the rows that Gather has found. Each batch must be restored before the next.
func (a *Account) Batches() iter.Seq[[]social.BackupRow] {
	return func(yield func([]social.BackupRow) bool) {
		var batch []social.BackupRow
		size := 0
		for i, r := range a.rows {
			encoded := r.Encode()
			batch, size = append(batch, encoded), size+len(encoded.Key)+len(encoded.Row)
			if i+1 < len(a.rows) && a.rows[i+1].phase() == r.phase() && len(batch) < social.MaxRestoredRows && size < maxBatch {
				continue
			}
			if !yield(batch) {
				return
			}
			batch, size = nil, 0
		}
	}
}
