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

// restoreLost runs restore --lost.
func (v *restoreVerb) restoreLost(c *console, api *client.Client, file io.ReadSeeker) error {
	var declined error
	confirm := func(lost client.RestoredLoss, taken time.Time) error {
		declined = v.confirm(c, "restore %s as of %s, without what was written there since",
			count(len(lost.Partitions), "lost partition"), taken.Format(time.RFC3339))
		return declined
	}
	done, err := api.RestoreLost(c.ctx, file, confirm, c.progress("rows"))
	switch {
	case declined != nil:
		return declined
	case err != nil:
		return v.lostFailed(c, err)
	case len(done.Partitions) == 0:
		return c.say(done, "no partition is lost; nothing was changed")
	}
	fmt.Fprintln(c.err, "Warning: the accounts in these partitions are as they were at the backup. Posts that they have "+
		"deleted since are back. Later locks, privacy settings, suspensions, password changes and logouts are undone, "+
		"and so are blocks among them. Tell members and moderators.")
	if len(done.Deleted) > 0 {
		fmt.Fprintf(c.err, "Note: these accounts stay deleted: %s.\n", strings.Join(done.Deleted, ", "))
	}
	if done.Settings {
		const settings = "Warning: the community's settings, rules and keys are as they were at the backup too. " +
			"Sign-up is now closed. Check them with `grapevine community show`, and then open it with " +
			"`grapevine community set --sign-up invite --secret-file FILE`, or another mode."
		fmt.Fprintln(c.err, c.adaptAdvice(settings))
	}
	err = c.say(done, fmt.Sprintf("Restored %s of %s from %s. `grapevine status` shows when they are served.",
		count(done.Rows, "row"), count(len(done.Partitions), "partition"), v.File))
	if !c.json {
		c.mentionOverdue(api)
	}
	return err
}

// lostFailed adds advice to the error of restoring lost partitions.
func (v *restoreVerb) lostFailed(c *console, err error) error {
	if explained := withInvalidBackupAdvice(v.File, err); !errors.Is(err, explained) {
		return explained
	}
	p, isProblem := errors.AsType[*client.Problem](err)
	switch {
	case !isProblem && social.KindOf(err) == social.NotFound, isProblem && p.Field == "cluster":
		return &hinted{err, "use a backup of this whole cluster"}
	case isProblem && p.Status < 500 && p.Status != http.StatusConflict:
		return c.withAdvice(err)
	}
	return &hinted{err, "see `grapevine status`, then run the same command again"}
}
