package fanout_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/notify"
	"grapevine/services/integrations/changes"
	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/services/transfer/restore"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
)

// These tests compare what each family declares about copies with what happens to the account of populate.

// settled is populate, after fan-out has finished.
func (w *fixture) settled() population {
	l := newLog(w)
	w.start(l, true, nil)
	p := w.populate(l)
	l.hold(false)
	w.signUp("late") // a write wakes the worker
	w.expireUploads()
	return p
}

// deleteAccount returns the rows that were deleted with the account.
func (w *fixture) deleteAccount(who social.Identity) []store.Entry {
	had := w.entries(nil)
	w.must(w.users.Delete(w.t.Context(), who, who.User))
	w.expireUploads()
	return slices.DeleteFunc(had, func(e store.Entry) bool { return slices.Contains(w.rows.Keys(e.Key.Family), e.Key) })
}

// without returns a fixture that has some rows, except for those of a family.
func (w *fixture) without(f store.Family, rows []store.Entry) *fixture {
	fresh := newFixture(w.t)
	fresh.rows.Restore(slices.DeleteFunc(slices.Clone(rows), func(e store.Entry) bool { return e.Key.Family == f })...)
	return fresh
}

// describe returns the key, the value and the fields of a row, except for some fields and the empty ones.
func describe(e store.Entry, except []uint8) string {
	last, _ := e.Row.Last()
	s := e.Key.Sort + " = " + string(last.Value)
	for n := range uint8(255) {
		if value := schema.TextOf(e.Row, n); value != "" && !slices.Contains(except, n) {
			s += "; " + schema.KindOf(e.Key.Family).Field(n).Name + ": " + value
		}
	}
	return s
}

func (w *fixture) archives(p population) *accountarchive.Service {
	return &accountarchive.Service{
		Rows: w.rows, Users: w.users, Posts: w.posts, Graph: w.graph, Lists: w.lists(), Filters: &filters.Service{Rows: w.rows, Now: time.Now}, Media: p.media,
		Notifications: notify.New(notify.Config{Rows: w.rows, Users: w.users}), Jobs: jobs.New(jobs.Config{Rows: w.rows}), Now: time.Now,
	}
}

func (w *fixture) export(p population) (string, error) {
	var file strings.Builder
	err := w.archives(p).Export(w.t.Context(), &file, p.ann, p.ann.User)
	return file.String(), err
}

// notImported has the fields that an import does not copy. populate must set all others.
var notImported = map[store.Family][]uint8{
	schema.FamilyUser: {
		schema.FieldUsername, schema.FieldSignedUp, schema.FieldRepostsPrivately, // of the account that imports
		schema.FieldRole, schema.FieldSilenced, schema.FieldSuspended, schema.FieldPending, // given by others
		schema.FieldDisabled, schema.FieldSensitized, schema.FieldUnconfirmed, schema.FieldHidesReplies,
		schema.FieldAliases, schema.FieldMovedTo, // reported as omitted
		schema.FieldOrigin, schema.FieldActor, schema.FieldJoined, schema.FieldDomainStanding, schema.FieldSuspendedThere, // of other servers
		schema.FieldMarkup, schema.FieldTotals, schema.FieldGroup, schema.FieldSpelledName,
		schema.FieldVerifiedLinks, // their pages link to the old profile
	},
	schema.FamilyFollowedTag: {schema.FieldTagSpelling},
	schema.FamilyPost: {
		schema.FieldEditMentions, schema.FieldNamed, schema.FieldTo, schema.FieldLateNames, // a copy mentions nobody
		schema.FieldImported, schema.FieldRestoredBy, schema.FieldThread, schema.FieldHasQuotes, schema.FieldPreview, // written by the cluster
		schema.FieldMarked, schema.FieldDecided, schema.FieldEditedAt, schema.FieldLateParent, schema.FieldQuoteRevoked, // other fields get their result
		schema.FieldRepostOf,                                                                                                             // reported as skipped
		schema.FieldOrigin, schema.FieldMarkup, schema.FieldTotals, schema.FieldFindings, schema.FieldQuoteApproval, schema.FieldAmended, // of other servers
		schema.FieldPublished, schema.FieldInGroup, schema.FieldMissingParent,
		schema.FieldFirstWritten, schema.FieldKeyHash, schema.FieldFormerIDs, // written by the cluster
	},
	schema.FamilyEdit: {schema.FieldEditMentions, schema.FieldPollEnd, schema.FieldFederates, schema.FieldReplacedMarkup, schema.FieldEditTags}, // for fan-out and other servers
	schema.FamilyFile: {
		schema.FieldConversion, schema.FieldPlayback, schema.FieldHashes, // follows from the content
		schema.FieldDue, schema.FieldReport, schema.FieldAction, schema.FieldSource, schema.FieldCopy, // of files that are not the account's media
	},
	schema.FamilyFollowing:  {schema.FieldSince}, // the import follows anew
	schema.FamilyLiked:      {schema.FieldMoved, schema.FieldAttempts, schema.FieldSince, schema.FieldFederates},
	schema.FamilyBookmarked: {schema.FieldAttempts},
	schema.FamilyJob: { // the job is new
		schema.FieldResult, schema.FieldJobErrors, schema.FieldJobErrorCode, schema.FieldJobProgress,
		schema.FieldJobOrigin, schema.FieldAuthorized, schema.FieldIssuer,
		130, // "post has data", which is no longer written
	},
	schema.FamilyJobPlace: {schema.FieldUntil},
	// These hold later changes. A copy is created with their result.
	schema.FamilyList:          {schema.FieldTitle},
	schema.FamilyContentFilter: {schema.FieldFilterTitle, schema.FieldFilterContexts, schema.FieldFilterAction, schema.FieldFilterExpiry},
}

// isOwn reports whether a row that was deleted with an account is its own, and not that of another account or of a program.
func (w *fixture) isOwn(e store.Entry, user string) bool {
	switch e.Key.Family {
	case schema.FamilyPost:
		return !schema.IsSet(e.Row, schema.FieldRepostOf)
	case schema.FamilyVote:
		return schema.Last(e.Key) == user
	case schema.FamilyFile, schema.FamilyPiece:
		file, err := w.rows.Get(w.t.Context(), schema.File(schema.First(e.Key)))
		return err == nil && schema.IsSet(file, schema.FieldMedium)
	case schema.FamilyJob:
		return schema.IsScheduledPost(e)
	case schema.FamilyJobPlace:
		return strings.Contains(e.Key.Sort, social.PostsQueue)
	case schema.FamilyQueue: // it comes with its first job
		return schema.Other(e.Key) != social.PostsQueue
	}
	return cmp.Or(schema.Account(e.Key), user) == user
}

// portable describes an account's own rows by family, with names in place of the ids that an import changes.
func (w *fixture) portable(rows []store.Entry, user string, others []store.Entry) map[store.Family][]string {
	names, ids := map[string]string{user: "me"}, regexp.MustCompile(`[0-7][0-9A-Z]{25}`)
	for _, e := range others {
		names[e.Key.Sort] = e.Key.Sort
	}
	for _, e := range rows {
		switch e.Key.Family {
		case schema.FamilyPost:
			names[e.Key.Sort] = "post of " + social.TimeOf(e.Key.Sort).Format(time.StampMilli)
		case schema.FamilyFile:
			names[e.Key.Sort] = "file " + schema.TextOf(e.Row, schema.FieldDescription)
		}
	}
	all := map[store.Family][]string{}
	for _, e := range rows {
		if !w.isOwn(e, user) {
			continue
		}
		switch e.Row.Births = slices.Clone(e.Row.Births); e.Key.Family {
		case schema.FamilyUser:
			e.Row.Births[0].Value = nil // the name at the sign-up
		case schema.FamilyPost:
			p, err := schema.DecodePost(e.Key.Sort, e.Row)
			w.must(err)
			p.Text, err = schema.OriginalText(e.Row)
			w.must(err)
			p.Mentions = nil
			e.Row.Births[0].Value = schema.EncodePost(p)
		}
		f := e.Key.Family
		all[f] = append(all[f], ids.ReplaceAllStringFunc(describe(e, notImported[f]), func(id string) string { return cmp.Or(names[id], "id") }))
		slices.Sort(all[f])
	}
	return all
}

func TestAnImportBringsBackTheValuesOfExactlyTheFamiliesThatDeclareIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		p := w.settled()
		file, err := w.export(p)
		w.must(err)
		old := w.without(0, w.entries(nil))
		want := old.portable(w.deleteAccount(p.ann), p.ann.User, p.before)
		mia := w.signUp("mia")
		others := slices.DeleteFunc(w.entries(nil), func(e store.Entry) bool { return e.Key == schema.User(mia.User) })
		done, err := w.archives(p).Import(w.t.Context(), strings.NewReader(file), mia, mia.User, "")
		w.must(err)
		w.expireUploads()
		got := w.portable(w.entries(others), mia.User, p.before)

		for f, kind := range schema.Kinds() {
			switch {
			case kind.Export.Imported:
				if len(want[f]) == 0 || !slices.Equal(got[f], want[f]) {
					t.Errorf("%s:\n got %q\nwant %q", kind.Name, got[f], want[f])
				}
				for n := range uint8(255) {
					name := kind.Field(n).Name
					isExempt := slices.Contains(notImported[f], n) || n == schema.FieldQuiet || n == schema.FieldPosition // of a takeover
					if name != "" && !isExempt && !strings.Contains(strings.Join(want[f], ""), "; "+name+": ") {
						t.Errorf("%s: set the field %q in populate, or add it to notImported", kind.Name, name)
					}
				}
			case f == schema.FamilyIdempotency, f == schema.FamilyReach, f == schema.FamilyFederationJob,
				f == schema.FamilyFileSum: // side effects of other writes
			case kind.IsSource() && len(got[f]) > 0:
				t.Errorf("%s are not declared as imported, but the import wrote %q", kind.Name, got[f])
			}
			if kind.Export.IsReported() != slices.Contains(done.Omitted, kind.Name) {
				t.Errorf("%s: the declaration is %+v, but the import reports as omitted %q", kind.Name, kind.Export, done.Omitted)
			}
		}
		var skipped []string
		for _, s := range done.Skipped {
			skipped = append(skipped, s.Type)
		}
		const notImportable = "announcement-reaction appeal channel channel-message email follower post " +
			"received-follow-request received-friend-request recipients"
		if slices.Sort(skipped); !done.Complete || strings.Join(skipped, " ") != notImportable {
			t.Errorf("the import reports %+v", done)
		}
	})
}

// The test above covers the families that are imported. Another is exported if the file changes without it.
func TestAnExportHasExactlyTheFamiliesThatDeclareIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		p := w.settled()
		rows := w.entries(nil)
		whole, err := w.without(0, rows).export(p)
		w.must(err)
		content, _, _ := strings.Cut(whole, `"omitted"`)
		for f, kind := range schema.Kinds() {
			if kind.Export.Imported || kind.Export == (schema.Export{}) {
				continue
			}
			file, err := w.without(f, rows).export(p)
			if strings.HasPrefix(file, content) == kind.Export.Exported {
				t.Errorf("%s: the export contradicts %+v (%v)", kind.Name, kind.Export, err)
			}
			if strings.Contains(kind.Export.WhyNot, "moderators") && file != whole {
				t.Errorf("the export reveals that there are %s", kind.Name)
			}
		}
	})
}

// oneNode is a cluster in which one node holds all rows.
type oneNode struct {
	*servicetest.Store
	changes.Nodes
}

func (oneNode) Steady() bool                                          { return true }
func (oneNode) InUse() bool                                           { return false }
func (oneNode) Pace(context.Context, time.Duration)                   {}
func (oneNode) Cluster() string                                       { return "one" }
func (oneNode) Partitions() int                                       { return servicetest.Partitions }
func (oneNode) Hosts(store.Partition) []string                        { return []string{""} }
func (oneNode) IsMember(causal.Replica) bool                          { return true }
func (oneNode) ScanIndexHeld(store.IndexRange) ([]store.Entry, error) { return nil, nil }

func (n oneNode) Restore(_ context.Context, rows []store.Entry) (int, int, error) {
	n.Store.Restore(rows...)
	return len(rows), 1, nil
}

// restoreAccount returns the notes of the restore.
func (w *fixture) restoreAccount(id string, backup []store.Entry, taken time.Time) (notes string) {
	slices.SortStableFunc(backup, func(a, b store.Entry) int { return cmp.Compare(a.Key.Slot, b.Key.Slot) })
	account, err := plan.Find(plan.Backup{Taken: taken, Rows: func(visit func(store.Entry)) error {
		for _, e := range backup {
			visit(e)
		}
		return nil
	}}, id)
	w.must(err)
	w.must(account.Gather())
	s := &restore.Service{Store: oneNode{Store: w.rows}, Users: w.users, Graph: w.graph, Buckets: w.objects(), Now: time.Now, Log: slog.New(slog.DiscardHandler)}
	send := func(in social.AccountRestore) {
		done, err := s.RestoreAccount(w.t.Context(), in)
		w.must(err)
		notes += fmt.Sprintln(done.Notes)
		time.Sleep(time.Millisecond)
	}
	send(account.Step(social.RestoreBegin))
	step := account.Step(social.RestoreRows)
	for step.Rows = range account.Batches() {
		send(step)
	}
	send(account.Step(social.RestoreFinish))
	time.Sleep(time.Minute)
	return notes
}

// comesBack reports whether a restore must bring back the rows of a family, or fan-out derive them again.
func comesBack(f store.Family) bool {
	if source, _, isPaired := schema.Pair(store.Key{Family: f, Sort: "a/b"}); isPaired {
		f = source.Family
	}
	if declared := schema.KindOf(f).Restore; declared != (schema.Restore{}) {
		return declared.IsRestored()
	}
	// The source of the first is not restored, and populate writes the others without theirs.
	return f != schema.FamilyChannelMessage && f != schema.FamilyRemotePublic && f != schema.FamilyCrossFollow
}

func TestARestoreBringsBackTheValuesOfExactlyTheFamiliesThatDeclareIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		p := w.settled()
		backup, taken := w.entries(nil), time.Now()
		time.Sleep(time.Second)
		lost := w.deleteAccount(p.ann)
		others := w.entries(nil)
		notes := w.restoreAccount(p.ann.User, backup, taken)
		back := w.entries(others)
		part, _ := lost[slices.IndexFunc(lost, func(e store.Entry) bool { return e.Key.Family == schema.FamilyUploadPart })].Row.Last()
		unfinished, err := schema.FileIn(schema.FamilyUploadPart, part)
		w.must(err)
		lost = slices.DeleteFunc(lost, func(e store.Entry) bool { // these belong to rows that are not restored
			n, _ := schema.DecodeNotification(e.Row)
			return e.Key.Family == schema.FamilyNotification && n.Kind == social.NotifyReport || strings.Contains(e.Key.Sort, unfinished)
		})

		written := map[store.Family][]uint8{ // by the restore
			schema.FamilyCredential: {schema.FieldGeneration}, schema.FamilyPost: {schema.FieldRestoredBy}, schema.FamilyWebhook: {schema.FieldWebhookRestored},
		}
		for f, kind := range schema.Kinds() {
			of := func(rows []store.Entry) (all []string) {
				for _, e := range rows {
					if e.Key.Family == f {
						all = append(all, strings.TrimSuffix(describe(e, written[f]), string(schema.Approved))) // as the followers of a locked account are
					}
				}
				return all
			}
			switch got, want := of(back), of(lost); {
			case f == schema.FamilyName, f == schema.FamilyFormerName: // they outlive the account
			case f == schema.FamilyRestored: // the restore writes it
			case comesBack(f):
				if !slices.Equal(got, want) || len(want) == 0 && kind.IsSource() {
					t.Errorf("%s:\n got %q\nwant %q", kind.Name, got, want)
				}
			case len(got) > 0:
				t.Errorf("%s are not declared as restored, but the restore wrote %q", kind.Name, got)
			}
			if kind.Restore.IsReported() != strings.Contains(notes, fmt.Sprintf("%q", kind.Name)) && f != schema.FamilyReport { // FamilyReported stands for it
				t.Errorf("%s: the declaration is %+v, but the notes are %s", kind.Name, kind.Restore, notes)
			}
		}
	})
}

// feed returns the objects that the change feed sends from its beginning, by type and id.
func (w *fixture) feed() map[[2]string]string {
	r, err := changes.New(changes.Config{Store: w.rows, Nodes: oneNode{}, Rows: w.rows, Announce: func([]byte) {}}).Open(changes.Beginning, changes.Filter{Direct: true}, "")
	w.must(err)
	defer r.Close()
	for objects := map[[2]string]string{}; ; {
		all, err := r.Next(w.t.Context())
		w.must(err)
		for _, c := range all {
			if c.Op == social.OpPut {
				objects[[2]string{c.Type, c.ID}] = string(c.Object)
			} else if c.Op == social.OpMark && string(c.Object) == `{"behind":0}` {
				return objects
			}
		}
	}
}

func TestTheFeedSendsExactlyTheFamiliesThatDeclareIt(t *testing.T) {
	inBubble(t, func(w *fixture) {
		w.settled()
		rows := w.entries(nil)
		whole := w.without(0, rows).feed()
		for f, kind := range schema.Kinds() {
			if kind.Feed == (schema.Feed{}) {
				continue
			}
			hasType := func(objects map[[2]string]string) bool {
				return slices.ContainsFunc(slices.Collect(maps.Keys(objects)), func(k [2]string) bool { return k[0] == kind.Feed.Type })
			}
			switch rest := w.without(f, rows).feed(); {
			case kind.Feed.Type != "" && (!hasType(whole) || hasType(rest)):
				t.Errorf("%s are not what the feed sends as %s", kind.Name, kind.Feed.Type)
			case kind.Feed.Type == "" && !maps.Equal(rest, whole) && f != schema.FamilyVote: // a post has the totals of its poll
				t.Errorf("%s change the feed, although %s", kind.Name, kind.Feed.WhyNot)
			}
		}
	})
}
