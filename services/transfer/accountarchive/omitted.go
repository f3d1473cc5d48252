package accountarchive

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// An import sees only the file. So the export names what it leaves out in its last line, and the import repeats that.

// findOmitted records the kinds of rows that the account has, and that are declared to be reported instead of exported.
func (s *Service) findOmitted(ctx context.Context, out *writer, who social.Identity) error {
	for _, f := range schema.Under(schema.FamilyUser) {
		kind, limit := schema.KindOf(f), 1
		if !kind.Export.IsReported() {
			continue
		}
		if f == schema.FamilyQueue { // the built-in ones are no loss
			limit = batch
		}
		rows, err := s.Rows.Scan(ctx, schema.Of(f, who.User, "", false, limit))
		if err != nil {
			return fmt.Errorf("look for the %s of %s: %w", kind.Name, who.User, err)
		}
		if slices.ContainsFunc(schema.Others(rows), func(name string) bool {
			return f != schema.FamilyQueue || !strings.HasPrefix(name, social.BuiltinQueuePrefix)
		}) {
			out.omitted = append(out.omitted, kind.Name)
		}
	}
	// These are named for every account, because whether it has any would reveal what is hidden from it.
	out.omitted = append(out.omitted, "any notifications and read markers", "any relations to suspended accounts")
	return nil
}

// maxOmitted limits the names that a file can put into the result.
const maxOmitted = 48

func (im *importer) omitIf(had bool, name string) {
	if had && len(im.done.Omitted) < maxOmitted && !slices.Contains(im.done.Omitted, name) {
		im.done.Omitted = append(im.done.Omitted, name)
	}
}

func (im *importer) end(_ context.Context, l endLine) error {
	im.done.Complete = im.lines > l.Lines
	im.omitIf(l.Omitted == nil, "whatever an earlier release did not export: notification settings, scheduled posts, follow requests, "+
		"the email address, details of earlier versions of posts, and the data of programs")
	for _, name := range l.Omitted {
		im.omitIf(true, fmt.Sprintf("%.40s", name))
	}
	return nil
}
