package accountarchive

import (
	"cmp"
	"fmt"
	"slices"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
)

// failureReasons words the reasons for skipping a row whose detail is only its own value.
var failureReasons = map[string]string{
	social.SkipNoSuchUser: "there is no such account, or its server did not answer",
	social.SkipNoSuchPost: "there is no such post, or its server did not answer",
	social.SkipNoSuchList: "the list no longer exists",
	social.SkipYourself:   "it is your own account",
	social.SkipInvalid:    "it is not allowed: one of you blocks the other, the account has moved, or a limit is reached",
}

// failure is a row of the table that was skipped.
type failure struct {
	row    int
	reason string
}

// noteFailure records that the row of the table that starts at a line was skipped.
func (im *importer) noteFailure(reason, detail string, line int) {
	if row, ok := slices.BinarySearch(im.table.Lines, line); ok {
		if detail == im.table.value(im.table.Rows[row]) {
			detail = ""
		}
		if reason == social.SkipNoSuchUser && !im.federates {
			detail = "it is not a member here, and this community does not federate"
		}
		im.failures = append(im.failures, failure{row, cmp.Or(detail, failureReasons[reason], reason)})
	}
}

// reportFailures lists the first failed rows in the result, and returns all as a file that can be imported again.
func (im *importer) reportFailures() []byte {
	if len(im.failures) == 0 {
		return nil
	}
	slices.SortStableFunc(im.failures, func(a, b failure) int { return a.row - b.row })
	var rows [][]string
	if im.table.header != nil {
		rows = append(rows, im.table.header)
	}
	for _, f := range im.failures {
		row := im.table.Rows[f.row]
		if rows = append(rows, row); len(im.done.Failed) < social.MaxFailedRows {
			im.done.Failed = append(im.done.Failed, social.FailedRow{Line: im.table.Lines[f.row], Value: fmt.Sprintf("%.300s", im.table.value(row)), Reason: f.reason})
		}
	}
	im.done.FailedRows = len(im.failures)
	return sheet.Encode(rows)
}
