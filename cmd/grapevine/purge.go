package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// purging has the flag for the second step of a purge.
type purging struct {
	Confirm string `placeholder:"CODE" help:"With purge: also destroy the files of others that a first try has listed."`
}

// confirmPurge shows what a purge covers, asks for confirmation, and returns the value of NewAction.Confirm. Files of
// others need --confirm: --yes is given before they are known.
func confirmPurge(c *console, d destructive, as *client.Client, n social.NewAction) (confirm string, _ error) {
	if n.Message != "" || n.Channel != "" {
		return "", usage{errors.New("a message or a channel has no files to purge; use remove")}
	}
	reports := strings.Split(n.Report, ",")
	isBulk := len(reports) > 1
	for _, report := range reports {
		one := n
		one.Report = report
		plan, err := as.PlanPurge(c.ctx, one)
		switch p, isProblem := errors.AsType[*client.Problem](err); {
		case isProblem && isBulk && p.Status < http.StatusTooManyRequests:
			continue // its result will say so
		case isProblem && p.Field == "profile":
			return "", usage{errors.New("the report is about an account; add --profile to purge its pictures")}
		case err != nil:
			return "", err
		}
		needsConfirm := plan.OtherFiles > 0 && n.Confirm != plan.Confirm
		if !c.json || needsConfirm {
			showPlan(c, plan)
		}
		switch {
		case needsConfirm && isBulk:
			return "", &hinted{errOthersFiles, "purge report " + report + " alone, or leave it out"}
		case needsConfirm:
			return "", &hinted{errOthersFiles, "if they must go too, run it again with --confirm " + plan.Confirm +
				"; otherwise use remove"}
		case n.Confirm == "":
			confirm = plan.Confirm
		default:
			confirm = n.Confirm
		}
	}
	return confirm, d.confirm(c, "%s", describeLoss(n))
}

var errOthersFiles = errors.New("nothing was purged, because others have the same files")

func showPlan(c *console, plan social.PurgePlan) {
	fmt.Fprintf(c.err, "Files that the purge covers, with their copies and earlier versions: %d\n", plan.Files)
	for _, path := range plan.Media {
		fmt.Fprintf(c.err, "  %s%s\n", c.client.Base(), path)
	}
	fmt.Fprintf(c.err, "Of these, files of others: %d\n", plan.OtherFiles)
	for _, use := range plan.Others {
		where := strings.TrimSpace(string(use.Kind) + " " + use.Post)
		fmt.Fprintf(c.err, "  %s: %s\n", oneLine(use.OwnerName(), maxWorded), where)
	}
}
