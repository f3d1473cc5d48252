package moderation

import (
	"cmp"
	"context"
	"slices"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxNamedBackups keeps an entry of the audit log small.
const maxNamedBackups = 200

// purge destroys the files of a target: those that it has, those that reports have copied, and those that earlier actions have logged.
// It comes before the action's write, which removes what names them. So a purge that is interrupted can be repeated.
func (s *Service) purge(ctx context.Context, m target, only string) (*social.Purged, error) {
	if !m.namesContent() && m.report.Kind != social.ReportHeld {
		return nil, social.InvalidField("post", "is required for purge, unless you set object or profile")
	}
	ids, err := s.filesToPurge(ctx, m, only)
	history, unread := lookup.History(ctx, s.Rows, m.user.ID)
	hashes, unhashed := s.Media.Hashes(ctx, true, ids...)
	if err := cmp.Or(err, unread, unhashed); err != nil {
		return nil, err
	}
	for _, e := range history {
		isSame := m.isAbout(e.Post, e.Item) && (m.post != "" || len(ids) == 0 && m.report.ID == "")
		if only == "" && (isSame || m.report.ID != "" && e.Report == m.report.ID) {
			hashes.Add(e.Files)
		}
	}
	if len(hashes.Files) == 0 {
		return nil, social.Errorf(social.Conflict, "it has no files that are still known; use remove instead")
	}
	if hashes, err = s.Media.Purge(ctx, hashes); err != nil {
		return nil, err
	}
	return s.whereKept(ctx, hashes), nil
}

// filesToPurge returns the files of a target that may still exist: all, or only one with its copies.
func (s *Service) filesToPurge(ctx context.Context, m target, only string) (ids []string, _ error) {
	if m.post != "" || m.report.ID == "" { // a profile or an object may since have other files than were reported
		ids = fileIDs(m.content.asPost(), complaint{})
	}
	ids = append(ids, fileIDs(social.Post{}, m.report)...)
	chosen := []string{only, m.report.copies[only]}
	_, err := s.firstOpen(ctx, m.user.ID, func(c complaint) bool {
		if m.post != "" && c.Post == m.post {
			ids, chosen = append(ids, fileIDs(social.Post{}, c)...), append(chosen, c.copies[only])
		}
		return false
	})
	if only != "" && !slices.Contains(ids, only) {
		return nil, cmp.Or(err, error(social.InvalidField("media", "is not among its files now; omit it to purge all that it has had")))
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return only != "" && !slices.Contains(chosen, id) })
	return slices.Compact(slices.Sorted(slices.Values(ids))), err
}

func (s *Service) whereKept(ctx context.Context, hashes schema.FileHashes) *social.Purged {
	p := &social.Purged{Files: len(hashes.Files), Since: s.Now().UTC()}
	for _, id := range hashes.Files {
		if at := social.TimeOf(id); at.Unix() > 0 && at.Before(p.Since) { // the ID of a remote file has no time
			p.Since = at
		}
	}
	blocks := make([]store.BlockID, len(hashes.Blocks))
	for i, name := range hashes.Blocks {
		blocks[i], _ = store.ParseBlockID(name) // a malformed one matches nothing
	}
	names, err := s.Backups(ctx, blocks, p.Since)
	if p.Backups = append([]string{}, names[:min(len(names), maxNamedBackups)]...); err != nil {
		p.Warning = err.Error()
	} else if len(names) > maxNamedBackups {
		p.Warning = count(len(names)-maxNamedBackups, "further backup") + " may hold it"
	}
	return p
}
