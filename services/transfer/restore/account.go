package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
)

// cleanUpTime is how long the owners of a deleted account may go on cleaning its slot after the deletion is recorded.
const cleanUpTime = 10 * time.Second

var errCleaning = social.Errorf(social.Unavailable, "the cluster is still removing what was deleted; try again in a minute")

// progress is the Document in schema.FieldRestoring. It lets a restore that is repeated go on as it began.
type progress struct {
	// Run is written to the posts that the restore brings back.
	Run     string `json:"run"`
	Deleted bool   `json:"deleted,omitempty"`
	// Notes says what the first step has closed.
	Notes []string `json:"notes,omitempty"`
}

func (p progress) field() store.FieldValue {
	return store.FieldValue{ID: schema.FieldRestoring, Value: schema.Document(p)}
}

// state is what the cluster has of an account.
type state struct {
	id                         string
	user, credential, departed crdt.Row
	progress                   progress         // zero unless a restore is under way
	ties                       schema.Ties      // zero unless it was deleted after the backup
	last                       schema.LastState // zero unless it is deleted, or this restore began when it was
}

func (s *Service) state(ctx context.Context, in social.AccountRestore) (now state, _ error) {
	id := in.Account
	rows, err := s.Store.GetMany(consistency.Majority(ctx), []store.Key{schema.User(id), schema.Credential(id), schema.Departed(id), schema.TiesOf(id), schema.LastStateOf(id)})
	if err != nil {
		return now, fmt.Errorf("read account %s: %w", id, err)
	}
	now = state{id: id, user: rows[0], credential: rows[1], departed: rows[2]}
	if f, _ := now.credential.Field(schema.FieldRestoring); len(f.Value) > 0 {
		now.progress, err = schema.DecodeDocumentValue[progress](f.Value)
	}
	if err == nil && rows[3].Exists() && rows[3].Time().Time().After(in.Taken) {
		now.ties, err = schema.DecodeTies(rows[3])
	}
	isOutdated := rows[3].Time().Time().Sub(rows[4].Time().Time()) > 5*time.Minute // a release without it has deleted the account again
	if err == nil && rows[4].Exists() && !isOutdated && (now.progress.Deleted || !now.user.Exists()) {
		now.last, err = schema.DecodeLastState(rows[4])
	}
	return now, err
}

// RestoreAccount performs a step of restoring one account. It adds what is missing, and changes no row that exists.
// It fails with Conflict if the name of a deleted account is taken, and with Unavailable if it should be repeated later.
func (s *Service) RestoreAccount(ctx context.Context, in social.AccountRestore) (out social.RestoredAccount, _ error) {
	if _, isID := social.SlotOf(in.Account); !isID || social.IsRemote(in.Account) {
		return out, social.InvalidField("account", "must be the ID of a member")
	}
	rows, err := plan.Decode(in.Rows)
	if err != nil {
		return out, err
	}
	ctx = store.ConfirmReads(ctx)
	now, err := s.state(ctx, in)
	if err == nil && in.Step == social.RestoreBegin {
		if !now.credential.Exists() {
			out.Notes = s.checkFactor(rows)
		}
		if out.Rows, err = s.begin(ctx, in, rows, now); err == nil {
			now, err = s.state(ctx, in)
		}
	}
	if err != nil {
		return out, err
	}
	u, err := schema.DecodeUser(in.Account, now.user)
	if err != nil || now.progress.Run == "" && in.Step == social.RestoreRows {
		return out, social.Errorf(social.Conflict, "the account is not being restored: it was deleted meanwhile, or another restore has finished; run the restore again")
	}
	out.Account, out.Username, out.Deleted = u.ID, u.Username, now.progress.Deleted
	switch in.Step {
	case social.RestoreBegin:
		out.Notes = append(out.Notes, now.progress.Notes...)
	case social.RestoreRows:
		began := time.Now()
		err = s.restoreRows(ctx, account{Service: s, state: now, User: u}, rows, &out)
		s.Store.Pace(ctx, time.Since(began)) // the client sends the next rows after the reply
	case social.RestoreFinish:
		err = s.write(ctx, schema.Set(schema.Credential(u.ID), schema.Flag(schema.FieldRestoring, false)))
		s.Log.Info("restored an account from a backup", "account", u.ID, "taken", in.Taken)
	}
	return out, err
}

// checkFactor encrypts the second factor among some rows, if an earlier release has not. It returns a note if that cannot be read.
func (s *Service) checkFactor(rows []plan.Row) (notes []string) {
	for i, row := range rows {
		if row.Key.Family != schema.FamilyCredential {
			continue
		}
		var readable bool
		if rows[i].Entry, readable = s.Users.Restored(row.Entry); !readable {
			notes = append(notes, "its second factor is encrypted with a secret that this cluster never had, so its owner needs a recovery code, or a reset by an admin")
		}
	}
	return notes
}

// begin makes the account exist, with its progress, and returns the number of rows that it has restored.
func (s *Service) begin(ctx context.Context, in social.AccountRestore, rows []plan.Row, now state) (int, error) {
	if len(rows) != 2 || rows[0].Key != schema.User(in.Account) || rows[1].Key != schema.Credential(in.Account) {
		return 0, social.InvalidField("rows", "must be the account and its credential; use grapevine restore --account")
	}
	history, err := lookup.History(consistency.Majority(ctx), s.Store, in.Account)
	if err != nil {
		return 0, err
	}
	user := store.Entry{Key: rows[0].Key, Row: withoutRemovedProfile(rows[0].Row, history, in.Taken)}
	saved, err := schema.DecodeUser(in.Account, user.Row)
	if err != nil {
		return 0, social.InvalidField("rows", "has an account that cannot be read; use another backup")
	}
	switch {
	case schema.IsGone(now.credential), now.departed.Exists() && s.Now().Sub(now.departed.Time().Time()) < cleanUpTime:
		return 0, errCleaning
	case now.departed.Exists() && !s.Store.Steady(): // a node that is cut off could repeat the clean-up
		return 0, social.Errorf(social.Conflict, "a deleted account can be restored only while all nodes are up; "+
			"start or forget those that `grapevine status` names")
	}
	slot, _ := social.SlotOf(in.Account)
	run := progress{Run: social.NewID(slot, s.Now()), Deleted: !now.user.Exists() || !now.credential.Exists()}
	if !run.Deleted {
		if err = s.resume(ctx, in, saved, now, run); err == nil {
			err = s.markRestored(ctx, in, rows[0].Entry)
		}
		return 0, err
	}
	name := saved.Name()
	if in.Username != "" {
		name = social.FoldName(in.Username)
	}
	switch err := s.Users.Reclaim(ctx, name, in.Account); {
	case social.KindOf(err) == social.Conflict:
		return 0, &social.Error{Kind: social.Conflict, Field: "username", Detail: fmt.Sprintf("@%s now belongs to another account; restore this one under another name", name)}
	case err != nil:
		return 0, err
	}
	if name != saved.Name() {
		if err := s.write(ctx, schema.KeepName(in.Account, saved.Name())); err != nil {
			return 0, fmt.Errorf("keep the former name of %s: %w", in.Account, err)
		}
	}
	if err := s.markRestored(ctx, in, rows[0].Entry); err != nil {
		return 0, err
	}
	return s.revive(ctx, in, user, rows[1].Entry, name, now, history, run)
}

// revive undoes the deletion of an account, and restores its user row and its credential.
func (s *Service) revive(
	ctx context.Context, in social.AccountRestore, user, credential store.Entry, name string, now state,
	history schema.History, run progress,
) (int, error) {
	named := schema.Text(schema.FieldUsername, name)
	closed, canLogIn := now.closeCredential(credential.Row, name, &run)
	if now.last.WasLoggedOutSince(in.Account, credential.Row) {
		closed = append(closed, schema.Mark(schema.FieldLoggedOut, social.EventLogOutEverywhere, s.Now()))
	}
	user.Row = schema.WithFields(now.closeUser(user.Row, history, in.Taken, canLogIn, &run), named)
	credential.Row = schema.WithFields(credential.Row, schema.NextGeneration(in.Account, s.Now(), append(closed, named, run.field())...).Fields...)

	for _, k := range schema.DeletionsOf(in.Account) {
		if err := s.write(ctx, store.Mutation{Key: k, Op: store.Remove}); err != nil {
			return 0, fmt.Errorf("undo the deletion of %s: %w", in.Account, err)
		}
	}
	// Until every owner has this, fan-out would remove what is restored.
	undo := store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Departed(in.Account), Op: store.Remove}}}
	if _, err := s.Store.Write(ctx, undo); err != nil {
		return 0, fmt.Errorf("undo the deletion of %s: %w", in.Account, err)
	}
	group, blocking := errgroup.WithContext(ctx)
	group.SetLimit(4 * atOnce)
	for _, blocker := range now.ties.Blockers {
		group.Go(func() error {
			return s.write(blocking, store.Mutation{Key: schema.Block(blocker, in.Account), Op: store.Put})
		})
	}
	if err := group.Wait(); err != nil {
		return 0, fmt.Errorf("restore the blocks of %s by others: %w", in.Account, err)
	}
	for puts := range slices.Chunk(now.last.Restrictions(in.Account), social.MaxRestoredRows) {
		var rows []store.Entry
		for _, put := range puts {
			rows = append(rows, schema.Beside(user.Row, put))
		}
		if _, _, err := s.Store.Restore(ctx, rows); err != nil {
			return 0, fmt.Errorf("restore the blocks and mutes of %s: %w", in.Account, err)
		}
	}
	rows := []store.Entry{user, credential}
	if schema.IsSet(user.Row, schema.FieldRole) {
		rows = append(rows, schema.Beside(user.Row, store.Mutation{Key: schema.Role(in.Account)}))
	}
	restored, _, err := s.Store.Restore(ctx, rows)
	if err != nil {
		return 0, fmt.Errorf("restore account %s: %w", in.Account, err)
	}
	return restored, s.recordProgress(ctx, in.Account, run) // a credential that was left has none
}

// resume begins to restore an account that exists. It fills in the parts of the profile that are empty.
func (s *Service) resume(ctx context.Context, in social.AccountRestore, saved social.User, now state, run progress) error {
	u, err := schema.DecodeUser(in.Account, now.user)
	if err != nil {
		return err
	}
	if in.Username != "" && social.FoldName(in.Username) != u.Name() {
		return social.InvalidField("username", "applies only to a deleted account, and this one exists as @%s; omit it", u.Username)
	}
	if err := s.Users.Reclaim(ctx, u.Name(), u.ID); err != nil {
		return err
	}
	var fields []store.FieldValue
	fill := func(field uint8, isEmpty bool, was string) {
		if isEmpty && was != "" {
			fields = append(fields, schema.Text(field, was))
		}
	}
	fill(schema.FieldDisplayName, u.DisplayName == u.Username && saved.DisplayName != saved.Username, saved.DisplayName)
	fill(schema.FieldBio, u.Bio == "", saved.Bio)
	fill(schema.FieldAvatar, u.Avatar == "", saved.Avatar)
	fill(schema.FieldHeader, u.Header == "", saved.Header)
	fill(schema.FieldData, u.Data == "", string(saved.Data))
	if saved.Fields != nil {
		fill(schema.FieldProfile, u.Fields == nil, string(schema.EncodeProfile(*saved.Fields)))
	}
	if len(fields) > 0 {
		if err := s.write(ctx, schema.Set(schema.User(u.ID), fields...)); err != nil {
			return fmt.Errorf("restore the profile of %s: %w", u.ID, err)
		}
	}
	return s.recordProgress(ctx, u.ID, run)
}

// recordProgress records that a restore has begun, unless an earlier one has not finished.
func (s *Service) recordProgress(ctx context.Context, id string, run progress) error {
	return txn.RunSerial(ctx, id, func(tx context.Context) error {
		row, err := s.Store.Get(tx, schema.Credential(id))
		if err != nil || schema.IsSet(row, schema.FieldRestoring) {
			return err
		}
		return s.write(tx, schema.Set(schema.Credential(id), run.field()))
	})
}

// markRestored tells fan-out that the rows of the backup are not new, so that it sends them nowhere. The mark has the
// backup's time, because newer rows of other accounts in the slot may still await fan-out.
func (s *Service) markRestored(ctx context.Context, in social.AccountRestore, user store.Entry) error {
	until := slices.MaxFunc([]time.Time{in.Taken, in.Newest}, time.Time.Compare).Add(time.Millisecond)
	mark := schema.RestoreMarks([]store.Entry{user}, slices.MinFunc([]time.Time{until, s.Now()}, time.Time.Compare))
	old, err := s.Store.Get(consistency.Majority(ctx), mark[0].Key)
	if err == nil && old.Time() < mark[0].Row.Time() {
		err = s.write(ctx, store.Mutation{Key: mark[0].Key, Op: store.Remove})
	}
	if err == nil || errors.Is(err, store.ErrNotFound) {
		_, _, err = s.Store.Restore(ctx, mark)
	}
	if err != nil {
		return fmt.Errorf("mark the rows of %s as restored: %w", in.Account, err)
	}
	return nil
}
