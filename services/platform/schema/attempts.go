package schema

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

// Nodes that do not reach each other can each store an attempt of one request. The attempts meet as births of the row
// of their idempotency key, and one stays. See "One key, one post" in services/DESIGN.md.

const (
	// KeyLife is how long an idempotency key stands for the same request. Some apps send a hash of the text as the key,
	// so a later post can use it again.
	KeyLife = 48 * time.Hour
	// AttemptLife is how long each use of a post's key is remembered, for an attempt on a node that is away.
	AttemptLife = 365 * 24 * time.Hour
)

// KeyHash returns the social.Post.KeyHash for an idempotency key, which may be empty.
func KeyHash(user, key string) string {
	if key == "" {
		return ""
	}
	return Other(Idempotency(user, key))
}

// DeletedAttempt returns the mutations, if any, that make the deletion of a post hold for its other attempts.
func DeletedAttempt(p social.Post) []store.Mutation {
	if p.KeyHash == "" {
		return nil
	}
	deletion := AddBirth(pair(FamilyIdempotency, p.Author, p.KeyHash), []byte(p.ID))
	deletion.Fields = []store.FieldValue{Flag(FieldDeletedAttempt, true)}
	return []store.Mutation{deletion}
}

// HeldAttempt returns the mutation that makes the report on a user's held post meet the others for its job.
func HeldAttempt(user string, r social.Report) store.Mutation {
	attempt := AddBirth(heldAttempts(user, r.Job), []byte(r.ID))
	attempt.Fields = []store.FieldValue{Flag(FieldOfPost, true)}
	return attempt
}

func heldAttempts(user, job string) store.Key { return Idempotency(user, "report\x00"+job) }

// FormerID is the key that records that an attempt was merged into a post.
func FormerID(post, attempt string) store.Key { return pair(FamilyFormerID, post, attempt) }

// FormerIDs returns the IDs of a post's other attempts. Mutes, filters and hidden replies that name one are not moved,
// since nothing lists them under the post.
func FormerIDs(post crdt.Row) []string { return strings.Fields(TextOf(post, FieldFormerIDs)) }

// MergedInto selects the row whose second half is the post into which an attempt was merged, if it was.
func MergedInto(attempt string) store.Range { return Of(FamilyMergedInto, attempt, "", true, 1) }

// Reconcile is the replica.Config.Reconcile that leaves one attempt of a post, of a message in a channel, or of the
// report on a held post. It returns the mutations that end one of the others, or carry over what was done to it.
func (v ClusterVersion) Reconcile(changed store.Entry, get func(store.Key) crdt.Row) []store.Mutation {
	if ms := settleAction(changed, get); len(ms) > 0 {
		return ms
	}
	key := changed
	if k, isAttempt := keyOfAttempt(changed); isAttempt { // it can arrive or change after the row of its key
		key = store.Entry{Key: k, Row: get(k)}
	}
	if key.Key.Family != FamilyIdempotency || len(key.Row.Births) < 2 || fault.KeepAttempts.IsOn() {
		return nil
	}
	for _, ids := range requestsIn(key) {
		if ms := forgetChanges(key, ids); len(ms) > 0 {
			return ms
		}
		if len(ids) == 1 {
			continue
		}
		if ms := duplicateReports(ids, get); len(ms) > 0 {
			return ms
		}
		if ms := v.settle(key, ids, get); len(ms) > 0 {
			return ms
		}
	}
	return nil
}

// keyOfAttempt returns the row that lists the attempts of a post or of the report on a held one.
func keyOfAttempt(e store.Entry) (store.Key, bool) {
	switch {
	case e.Key.Family == FamilyPost && IsSet(e.Row, FieldKeyHash):
		var rec postRecord
		if value, err := birthValue(e.Row); err == nil && decode(value, &rec, &rec.Version, postVersion) == nil {
			return pair(FamilyIdempotency, rec.Author, TextOf(e.Row, FieldKeyHash)), true
		}
	case e.Key.Family == FamilyReport:
		if r, err := DecodeReport(e.Row); err == nil && r.Job != "" {
			return heldAttempts(r.User, r.Job), true
		}
	}
	return store.Key{}, false
}

// duplicateReports returns the removals of the open reports with these IDs, except the latest if none is resolved.
func duplicateReports(ids []string, get func(store.Key) crdt.Row) (ms []store.Mutation) {
	isResolved := false
	for _, id := range ids {
		isResolved = isResolved || get(Report(social.ReportResolved, id)).Exists()
		if open := Report(social.ReportOpen, id); get(open).Exists() {
			ms = append(ms, store.Mutation{Key: open, Op: store.Remove})
		}
	}
	if isResolved || len(ms) == 0 {
		return ms
	}
	return ms[:len(ms)-1]
}

// settle is Reconcile for the attempts of one post or message.
func (v ClusterVersion) settle(key store.Entry, ids []string, get func(store.Key) crdt.Row) []store.Mutation {
	author := First(key.Key)
	stays, isDeleted := keptAttempt(key.Row, ids)
	others := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == stays })
	kept, missing := attemptOf(stays, get)
	merges := missing == nil && v.Enables(mergedAttempts)
	for _, id := range others {
		if message := get(Published(author, id)); message.Exists() && !IsGone(message) {
			return []store.Mutation{Gone(Published(author, id))}
		}
		switch other, unread := attemptOf(id, get); {
		case unread != nil:
		case merges:
			return other.mergeInto(kept)
		case missing != nil && isDeleted: // otherwise it is still on its way
			return other.removal(stays, func(file string) bool { return get(PostMedia(stays, file)).Exists() })
		}
	}
	switch former := FormerIDs(kept.row); {
	case !merges:
		return nil
	case slices.ContainsFunc(others, func(id string) bool { return !slices.Contains(former, id) }):
		ms, _ := kept.take(nil, others)
		return ms
	}
	return kept.takeLateChanges(changesIn(key.Row, ids))
}

// requestsIn returns the IDs in the row of an idempotency key, ascending. Those within KeyLife of the first are the
// attempts of one request, and the next begins another.
func requestsIn(key store.Entry) (requests [][]string) {
	var ids []string
	for _, b := range key.Row.Births {
		if s, isID := social.SlotOf(string(b.Value)); isID && store.Slot(s) == key.Key.Slot {
			ids = append(ids, string(b.Value))
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if last := len(requests) - 1; last >= 0 && MayBeAttempts(requests[last][0], id) {
			requests[last] = append(requests[last], id)
		} else {
			requests = append(requests, []string{id})
		}
	}
	return requests
}

// MayBeAttempts reports whether two IDs of a slot are close enough in time to be different attempts of one request.
func MayBeAttempts(a, b string) bool {
	return a != b && social.TimeOf(a).Sub(social.TimeOf(b)).Abs() <= KeyLife
}

// keptAttempt returns the attempt that decides what becomes of all: a deleted one, or else the latest. That is
// usually the one whose response the client got.
func keptAttempt(key crdt.Row, ids []string) (id string, isDeleted bool) {
	for _, b := range key.Births {
		if _, isDeletion := fieldOf(key, b, FieldDeletedAttempt); isDeletion && slices.Contains(ids, string(b.Value)) {
			id = max(id, string(b.Value))
		}
	}
	return cmp.Or(id, ids[len(ids)-1]), id != ""
}

// fieldOf returns the value of a field under one birth of a row.
func fieldOf(row crdt.Row, b crdt.Birth, id uint8) ([]byte, bool) {
	for _, f := range row.Fields {
		if f.ID == id && f.Birth == b.Dot {
			return f.Value, true
		}
	}
	return nil, false
}

// attempt is a post with its row.
type attempt struct {
	social.Post
	row crdt.Row
}

func attemptOf(id string, get func(store.Key) crdt.Row) (a attempt, err error) {
	if a.row = get(Post(id)); !a.row.Exists() {
		return a, store.ErrNotFound
	}
	a.Post, err = DecodePost(id, a.row)
	return a, err
}

// isCopied reports whether a field was last written by a merge.
func (a attempt) isCopied(f crdt.Field) bool {
	merge, isMerged := a.row.Field(FieldFormerIDs)
	return isMerged && f.Dot == merge.Dot
}

// mergeInto returns the mutations that replace an attempt with another, which gets its later changes. Fan-out
// moves the rows under it.
func (a attempt) mergeInto(kept attempt) []store.Mutation {
	former, reverse, _ := Pair(FormerID(kept.ID, a.ID))
	ms := []store.Mutation{{Key: former, Op: store.Put}, {Key: reverse, Op: store.Put}}
	var changes []store.FieldValue
	for _, f := range currentFields(a.row) {
		theirs, _ := kept.row.Field(f.ID)
		if isChange := f.Dot != f.Birth; isChange && (theirs.Dot == theirs.Birth || theirs.Time < f.Time) {
			changes = append(changes, store.FieldValue{ID: f.ID, Value: f.Value})
		}
	}
	taken, files := kept.take(changes, append(FormerIDs(a.row), a.ID))
	shows := func(file string) bool { return slices.Contains(files, file) }
	return slices.Concat(ms, taken, a.removal(kept.ID, shows, Text(FieldMergedInto, kept.ID)))
}

// take returns the mutations that give a post the changes of other attempts and their IDs, and the files that it
// shows then.
func (a attempt) take(changes []store.FieldValue, ids []string) (ms []store.Mutation, files []string) {
	media := a.Media
	for _, f := range changes {
		switch f.ID {
		case FieldMedia:
			media, _ = decodeMedia(f.Value, crdt.Row{}, nil) // this build has encoded it
		case FieldPinned:
			pin := store.Mutation{Key: Pinned(a.Author, a.ID), Op: store.Remove}
			if len(f.Value) > 0 {
				pin.Op = store.Put
			}
			ms = append(ms, pin)
		}
	}
	for _, m := range media {
		files = append(files, m.ID)
	}
	for _, m := range a.Media {
		if !slices.Contains(files, m.ID) {
			ms = append(ms, EndMedia(PostMedia(a.ID, m.ID))...)
		}
	}
	newer := changes
	for _, f := range currentFields(a.row) { // so that they still count as copied
		if a.isCopied(f) && !slices.ContainsFunc(newer, func(c store.FieldValue) bool { return replaces(c.ID, f.ID) }) {
			changes = append(changes, store.FieldValue{ID: f.ID, Value: f.Value})
		}
	}
	ids = slices.Compact(slices.Sorted(slices.Values(slices.Concat(ids, FormerIDs(a.row)))))
	changes = slices.DeleteFunc(changes, func(f store.FieldValue) bool { return f.ID == FieldFormerIDs })
	changes = append(changes, Text(FieldFormerIDs, strings.Join(ids, " ")))
	slices.SortFunc(changes, func(f, g store.FieldValue) int { return cmp.Compare(f.ID, g.ID) })
	return append(ms, Set(Post(a.ID), changes...)), files
}

// removal returns the mutations that delete an attempt, and leave to another the files that this keeps. The
// author post row gets further fields.
func (a attempt) removal(other string, keeps func(file string) bool, further ...store.FieldValue) []store.Mutation {
	gone := Gone(AuthorPost(a.Author, a.ID))
	gone.Fields = append(gone.Fields, further...)
	unpin := store.Mutation{Key: Pinned(a.Author, a.ID), Op: store.Remove, OnlySeen: true}
	ms := []store.Mutation{{Key: Post(a.ID), Op: store.Remove}, gone, unpin}
	if !a.IsPublic() {
		ms = append(ms, store.Mutation{Key: NeverPublic(a.ID), Op: store.Put})
	}
	for _, m := range a.Media {
		if keeps(m.ID) {
			ms = append(ms, store.Mutation{Key: PostMedia(a.ID, m.ID), Op: store.Remove})
			ms = append(ms, UseMedia(PostMedia(other, m.ID))...)
		}
	}
	return ms
}
