package client

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/services/transfer/restore/plan"
	"grapevine/store"
	"grapevine/store/archive"
)

// The types of restoring. Their comments are in services/social.

type (
	AccountRestore  = social.AccountRestore
	BackupRow       = social.BackupRow
	RestoreStep     = social.RestoreStep
	RestoredAccount = social.RestoredAccount
	Overdue         = social.Overdue
	OverdueKind     = social.OverdueKind
	OverdueQuery    = social.OverdueQuery
)

// The steps of restoring an account, and the kinds of overdue work.
const (
	RestoreBegin  = social.RestoreBegin
	RestoreRows   = social.RestoreRows
	RestoreFinish = social.RestoreFinish

	OverduePosts      = social.OverduePosts
	OverdueMail       = social.OverdueMail
	OverduePush       = social.OverduePush
	OverdueJobs       = social.OverdueJobs
	OverdueWebhooks   = social.OverdueWebhooks
	OverdueFederation = social.OverdueFederation
)

// Overdue counts the work that came due before a restore, and waits for ReleaseOverdue or DropOverdue. Like those, it
// needs the operator token.
func (c *Client) Overdue(ctx context.Context) (out social.Page[social.Overdue], err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/overdue", nil, &out)
}

// ReleaseOverdue lets overdue work run, and returns how much that was.
func (c *Client) ReleaseOverdue(ctx context.Context, q social.OverdueQuery) (int, error) {
	return c.settleOverdue(ctx, "release", q)
}

// DropOverdue drops overdue work, and returns how much that was.
func (c *Client) DropOverdue(ctx context.Context, q social.OverdueQuery) (int, error) {
	return c.settleOverdue(ctx, "drop", q)
}

func (c *Client) settleOverdue(ctx context.Context, verb string, q social.OverdueQuery) (count int, _ error) {
	for {
		var done social.SettledOverdue
		err := c.call(ctx, "POST", "/v1/cluster/overdue/"+verb, q, &done)
		if count, q.After = count+done.Count, done.Next; err != nil || done.Next == "" {
			return count, err
		}
	}
}

// RestoreAccountStep performs one step of RestoreAccount.
func (c *Client) RestoreAccountStep(ctx context.Context, in social.AccountRestore) (out social.RestoredAccount, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/restore/account", in, &out)
}

// AccountChoice says which account RestoreAccount restores.
type AccountChoice struct {
	// Account is its name at the time of the backup, or its ID.
	Account string
	// Username, if not empty, is another name for a deleted account.
	Username string
	// Confirm, if not nil, is called before anything is written, with the account as it was. An error ends the restore.
	Confirm  func(u social.User, taken time.Time) error
	Progress Progress
}

// RestoreAccount brings what is missing of one account back from an archive, into a cluster that is in use. It
// verifies the whole archive first, and can be repeated. It fails with a social.Error if the archive lacks the
// account, and with 409 if its name is taken. It needs the operator token.
func (c *Client) RestoreAccount(ctx context.Context, file io.ReadSeeker, r AccountChoice) (sum social.RestoredAccount, _ error) {
	file, err := c.decrypted(ctx, file)
	if err != nil {
		return sum, err
	}
	account, taken, err := findAccount(file, r.Account)
	if err == nil && r.Confirm != nil {
		err = r.Confirm(account.User, taken)
	}
	if err == nil {
		err = account.Gather()
	}
	if err != nil {
		return sum, err
	}
	send := func(in social.AccountRestore) error {
		return c.patiently(ctx, func() error {
			done, err := c.RestoreAccountStep(ctx, in)
			if err == nil {
				sum.Account, sum.Username, sum.Deleted = done.Account, done.Username, sum.Deleted || done.Deleted
				done.Notes = slices.DeleteFunc(done.Notes, func(note string) bool { return slices.Contains(sum.Notes, note) })
				sum.Rows, sum.Posts, sum.Notes = sum.Rows+done.Rows, sum.Posts+done.Posts, append(sum.Notes, done.Notes...)
				sum.Following, sum.Followers, sum.Requested = sum.Following+done.Following, sum.Followers+done.Followers, sum.Requested+done.Requested
			}
			return err
		})
	}
	// The contents come first, so that the account is not seen without its posts for long.
	lacking := account.Blocks()
	if sum.Blocks, err = c.restoreContents(ctx, file, lacking); err != nil {
		return sum, err
	}
	if len(lacking) > 0 {
		sum.Notes = append(sum.Notes, "the backup lacks the contents of some of its files, which are unreadable unless the cluster still has them")
	}
	begin := account.Step(social.RestoreBegin)
	begin.Username = r.Username
	if err := send(begin); err != nil {
		return sum, err
	}
	step, sent := account.Step(social.RestoreRows), 0
	for step.Rows = range account.Batches() {
		if err := send(step); err != nil {
			return sum, err
		}
		if sent += len(step.Rows); r.Progress != nil {
			r.Progress(sent, account.Len(), int64(sum.Rows))
		}
	}
	err = send(account.Step(social.RestoreFinish))
	return sum, err
}

// findAccount verifies an archive, and returns an account in it and when it was taken.
func findAccount(file io.ReadSeeker, ref string) (_ *plan.Account, taken time.Time, _ error) {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return nil, taken, err
	}
	summary, err := archive.Verify(file)
	if err != nil {
		return nil, taken, err
	}
	account, err := plan.Find(plan.Backup{Taken: summary.Header.Taken, Rows: func(visit func(store.Entry)) error {
		return eachBlock(file, false, func(block archive.Block) error {
			rows, err := archive.Rows(block.Frame)
			for _, e := range rows {
				visit(e)
			}
			return err
		})
	}}, ref)
	return account, summary.Header.Taken, err
}

// restoreContents sends the wanted blocks of files, and removes them from wanted. It returns how many of them were lost.
func (c *Client) restoreContents(ctx context.Context, file io.ReadSeeker, wanted map[string]bool) (healed int, _ error) {
	if len(wanted) == 0 {
		return 0, nil
	}
	err := eachBlock(file, true, func(block archive.Block) error {
		data, isContent, err := archive.Content(block.Frame)
		name := store.BlockIDOf(data).String()
		if !isContent || !wanted[name] {
			return err
		}
		delete(wanted, name)
		return c.patiently(ctx, func() error {
			done, err := c.restore(ctx, block.Frame, true, apitypes.RestoreFiles)
			healed += done.Restored
			return err
		})
	})
	return healed, err
}

// eachBlock visits the blocks of an archive, from its start.
func eachBlock(file io.ReadSeeker, withContent bool, visit func(archive.Block) error) error {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	in, err := archive.NewReader(file)
	if err != nil {
		return err
	}
	defer in.Close()
	if !withContent {
		in.SkipContent()
	}
	for {
		block, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = visit(block)
		}
		if err != nil {
			return err
		}
	}
}

// A step of restoring an account is attempted for about two minutes, which lets most deletions finish their clean-up.
const (
	stepAttempts = 120
	stepPause    = time.Second
)

// WithWaitNotice has RestoreAccount and RestoreLost call notice with each refusal after which they wait and try again.
func WithWaitNotice(notice func(why error)) Option { return func(c *Client) { c.waitNotice = notice } }

// patiently repeats a request while the cluster asks for that.
func (c *Client) patiently(ctx context.Context, request func() error) error {
	for attempt := 1; ; attempt++ {
		err := request()
		if p, ok := errors.AsType[*Problem](err); !ok || p.RetryAfter == 0 || attempt == stepAttempts {
			return err
		}
		if c.waitNotice != nil {
			c.waitNotice(err)
		}
		select {
		case <-time.After(stepPause):
		case <-ctx.Done():
			return err
		}
	}
}
