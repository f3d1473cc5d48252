package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// restoreAccount runs restore --account.
func (v *restoreVerb) restoreAccount(c *console, api *client.Client, file io.ReadSeeker) error {
	var declined error
	done, err := api.RestoreAccount(c.ctx, file, client.AccountChoice{
		Account: v.Account, Username: v.Username, Progress: c.progress("rows"),
		Confirm: func(u social.User, taken time.Time) error {
			declined = v.confirm(c, "restore @%s (%s) from the backup of %s, including what it has deleted since", u.Username, u.ID, taken.Format(time.RFC3339))
			return declined
		},
	})
	switch {
	case declined != nil:
		return declined
	case err != nil:
		return v.accountFailed(c, err)
	case c.json:
		return c.encode(done)
	case done.Rows+done.Requested+done.Blocks == 0:
		fmt.Fprintf(c.out, "Nothing of @%s (%s) that %s can bring back is missing.\n", done.Username, done.Account, v.File)
	case done.Rows+done.Requested > 0:
		fmt.Fprintf(c.out, "Restored @%s (%s) from %s: %s, %s and %s, among %s.\n", done.Username, done.Account, v.File,
			count(done.Posts, "post"), count(done.Following, "follow"), count(done.Followers, "follower"), count(done.Rows, "row"))
	}
	if done.Blocks > 0 {
		fmt.Fprintf(c.out, "Restored %s of the files of @%s, which no node had.\n", count(done.Blocks, "block"), done.Username)
	}
	if done.Requested > 0 {
		fmt.Fprintf(c.out, "It has asked again to follow %s, locked or on other servers.\n", count(done.Requested, "account"))
	}
	if done.Deleted {
		fmt.Fprintln(c.out, "Its logins, apps and keys are not restored. Posts and files that its owner deleted or edited after the backup are back as they were.")
	}
	for _, note := range done.Notes {
		fmt.Fprintf(c.out, "Note: %s.\n", c.adaptAdvice(note))
	}
	c.mentionOverdue(api)
	return nil
}

// accountFailed adds advice to the error of restoring an account.
func (v *restoreVerb) accountFailed(c *console, err error) error {
	if explained := withInvalidBackupAdvice(v.File, err); !errors.Is(err, explained) {
		return explained
	}
	p, isProblem := errors.AsType[*client.Problem](err)
	switch {
	case !isProblem && social.KindOf(err) == social.NotFound:
		return &hinted{err, "specify the name that the account had then, or its ID; or use a backup from before its deletion"}
	case isProblem && p.Status == http.StatusConflict && p.Field == "username":
		return &hinted{err, "run it again with --username NEW_NAME"}
	case isProblem && p.Status == http.StatusConflict && strings.Contains(p.Detail, "; "):
		what, do, _ := strings.Cut(p.Detail, "; ")
		return &hinted{reworded{err, what}, do}
	case isProblem && p.Status < 500:
		return c.withAdvice(err)
	}
	return &hinted{err, "see `grapevine status`, then run the same command again to continue"}
}
