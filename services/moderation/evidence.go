package moderation

import (
	"cmp"
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A report gets its own copies of the post's media, which share the blocks of the originals. So the
// author can delete and edit as usual, and cannot infer that the post was reported.

// preserve copies media for a report, and returns the fields of its row that name the copies.
func (s *Service) preserve(ctx context.Context, report string, media []social.Media) ([]store.FieldValue, error) {
	copies := map[string]string{}
	for _, m := range media {
		id, err := s.Media.Preserve(ctx, m.ID, report)
		if err == nil {
			copies[m.ID] = id
		} else if social.KindOf(err) != social.NotFound {
			return nil, err
		}
	}
	if len(copies) == 0 {
		return nil, nil
	}
	return []store.FieldValue{{ID: schema.FieldEvidence, Value: schema.Document(copies)}}, nil
}

// File returns the id of the file to serve to a moderator for media that others cannot load: an
// open report's copy, or else the original, whose owner may be hidden.
func (s *Service) File(ctx context.Context, who social.Identity, media string) (string, error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return "", err
	}
	if err := who.Need("admin:read:reports"); err != nil {
		return "", err
	}
	c, err := s.complaint(ctx, who, media, func(c complaint) bool { return c.copies[media] != "" })
	return cmp.Or(c.copies[media], media), err
}

// complaint is an open report with the ids of its media copies, keyed by the ids of the originals.
type complaint struct {
	social.Report
	copies map[string]string
}

// complaintsAtOnce is the number of reports read per scan.
const complaintsAtOnce = 100

// complaint returns the first matching open complaint that the user may read, among those in the
// slot of a post or a file, which may be deleted. It returns the zero complaint if there is none.
func (s *Service) complaint(ctx context.Context, who social.Identity, relatedID string, matches func(complaint) bool) (complaint, error) {
	return s.firstOpen(ctx, relatedID, func(c complaint) bool {
		return c.Kind == social.ReportComplaint && !against(c.Report, who) && matches(c)
	})
}

// firstOpen is like complaint, for open reports of every kind. It tries the oldest first.
func (s *Service) firstOpen(ctx context.Context, relatedID string, matches func(complaint) bool) (complaint, error) {
	if _, ok := social.SlotOf(relatedID); !ok {
		return complaint{}, nil
	}
	for after := ""; ; {
		entries, err := s.Rows.Scan(ctx, schema.OpenReportsInSlot(relatedID, after, complaintsAtOnce))
		if err != nil {
			return complaint{}, fmt.Errorf("read the reports about %s: %w", relatedID, err)
		}
		for _, e := range entries {
			var c complaint
			if c.Report, err = schema.DecodeReport(e.Row); err == nil {
				c.copies, err = schema.Evidence(e.Row)
			}
			if err != nil || matches(c) {
				return c, err
			}
			after = c.ID
		}
		if len(entries) < complaintsAtOnce {
			return complaint{}, nil
		}
	}
}
