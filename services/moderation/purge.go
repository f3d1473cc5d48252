package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"grapevine/services/platform/files"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxNamedBackups keeps an entry of the audit log small.
	maxNamedBackups = 200
	maxListedUses   = 100
)

// purgePlan is a social.PurgePlan with what it destroys.
type purgePlan struct {
	social.PurgePlan
	hashes schema.FileHashes
	// isEditable means that the author can still change which files it covers.
	isEditable bool
}

// PlanPurge says what the action purge would destroy now. Only the subject of n counts.
func (s *Service) PlanPurge(ctx context.Context, who social.Identity, n social.NewAction) (social.PurgePlan, error) {
	n.Action = social.ActPurge
	by, err := s.staff(ctx, who, social.RoleModerator)
	if err != nil {
		return social.PurgePlan{}, err
	}
	m, err := s.find(ctx, who, n)
	if err == nil {
		err = by.checkOutranks(m.user)
	}
	if err != nil {
		return social.PurgePlan{}, err
	}
	plan, err := s.planPurge(ctx, who, m)
	return plan.PurgePlan, err
}

// purge destroys the files of a target. It comes before the action's write, which removes what names them. So a purge
// that is interrupted can be repeated.
func (s *Service) purge(ctx context.Context, o order, m target) (*social.Purged, error) {
	plan, err := s.planPurge(ctx, o.who, m)
	if err == nil {
		err = plan.checkConfirmed(o.Confirm)
	}
	subject := m.post
	if m.item.Profile {
		subject = m.user.ID
	}
	if err == nil {
		err = s.Media.Purge(ctx, plan.hashes, subject)
	}
	if err != nil {
		return nil, err
	}
	return s.whereKept(ctx, plan.hashes), nil
}

func (s *Service) planPurge(ctx context.Context, who social.Identity, m target) (plan purgePlan, _ error) {
	if !m.namesContent() && m.report.Profile {
		return plan, social.InvalidField("profile", "is required to purge the pictures of a reported account")
	}
	if !m.namesContent() && m.report.Kind != social.ReportHeld {
		return plan, social.InvalidField("post", "is required for purge, unless you set object or profile")
	}
	shown, err := s.shownFiles(ctx, who, m)
	if err == nil && m.onlyFile != "" {
		err = s.keepOnly(ctx, &shown, m.onlyFile)
	}
	if err != nil {
		return plan, err
	}
	hashes, err := s.hashesOfShown(ctx, shown)
	if err != nil {
		return plan, err
	}
	if len(hashes.Files) == 0 {
		return plan, social.Errorf(social.Conflict, "it has no files that are still known; use remove instead")
	}
	var uses []files.Use
	if plan.hashes, uses, err = s.Media.FindCopies(ctx, hashes); err != nil {
		return plan, err
	}
	viewable, err := s.viewable(ctx, m, shown, uses)
	if err != nil {
		return plan, err
	}
	plan.Media, plan.isEditable = []string{}, shown.isEditable
	for _, id := range viewable {
		plan.Media = append(plan.Media, social.MediaURL(id, false))
	}
	others := slices.DeleteFunc(uses, func(u files.Use) bool { return u.Owner == m.user.ID })
	plan.Files, plan.OtherFiles = len(plan.hashes.Files), len(others)
	plan.Confirm = fingerprint(shown.ids()) + fingerprint(others)
	plan.Others, err = s.describeUses(ctx, others[:min(len(others), maxListedUses)])
	return plan, err
}

// viewable returns the shown files, and one of each further content that still exists, if the target has it or reports
// or actions have named it. It never returns another copy, which may be private.
func (s *Service) viewable(ctx context.Context, m target, shown shownFiles, existing []files.Use) ([]string, error) {
	ids := shown.ids()
	named := append(schema.Union(shown.logged...).Files, fileIDs(m.content.asPost(), complaint{})...)
	listed, err := s.Media.Hashes(ctx, false, slices.Concat(ids, slices.Collect(maps.Values(shown.copies)))...)
	for i := 0; i < len(existing) && len(ids) < maxListedUses && err == nil; i++ {
		id := existing[i].File
		if existing[i].Kind == social.UseObject || !slices.Contains(named, id) || slices.Contains(listed.Files, id) {
			continue
		}
		var file schema.FileHashes
		if file, err = s.Media.Hashes(ctx, false, id); !listed.Covers(file) {
			ids, listed = append(ids, id), schema.Union(listed, file)
		}
	}
	return ids, err
}

const fingerprintLength = 8

func fingerprint(v any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, v)))[:fingerprintLength]
}

func (s *Service) describeUses(ctx context.Context, uses []files.Use) ([]social.FileUse, error) {
	described := make([]social.FileUse, len(uses))
	for i, use := range uses {
		described[i] = social.FileUse{Kind: use.Kind, Post: use.Post}
		if use.Kind == social.UseCommunity || use.Owner == "" {
			continue
		}
		u, _, err := s.Users.Inspect(ctx, use.Owner)
		if described[i].User, described[i].Username = use.Owner, u.Username; unlessMissing(err) != nil {
			return nil, err
		}
	}
	return described, nil
}

// checkConfirmed fails with Conflict if the plan would destroy more than the moderator has seen.
func (p purgePlan) checkConfirmed(confirm string) error {
	hasOtherFiles := confirm != "" && p.isEditable && !strings.HasPrefix(confirm, p.Confirm[:fingerprintLength])
	switch {
	case hasOtherFiles:
		return &social.Error{
			Kind: social.Conflict, Code: social.CodePreviewOutdated, Field: "confirm",
			Detail: "is outdated, because its files have changed since you looked; look at them again",
		}
	case p.OtherFiles == 0 || confirm == p.Confirm:
		return nil
	}
	var owners []string
	for _, use := range p.Others {
		if name := use.OwnerName(); !slices.Contains(owners, name) {
			owners = append(owners, name)
		}
	}
	return &social.Error{Kind: social.Conflict, Field: "confirm", Detail: fmt.Sprintf(
		"must be %s, because the purge also destroys %s of %s; check that first, or use remove",
		p.Confirm, count(p.OtherFiles, "file"), strings.Join(owners, ", "))}
}

// shownFiles are the files that a moderator who purges has had before them.
type shownFiles struct {
	// copies maps each to the file that has its content as it was shown: a report's copy, or else itself.
	copies map[string]string
	// logged identifies those that were fixed earlier, and may be gone.
	logged     []schema.FileHashes
	isEditable bool
}

func (f *shownFiles) ids() []string { return slices.Sorted(maps.Keys(f.copies)) }

func (f *shownFiles) addReport(c complaint) {
	for _, url := range c.Media {
		id := social.MediaOf(url)
		f.copies[id] = cmp.Or(c.copies[id], id)
	}
	f.logged = append(f.logged, c.files)
}

// keepOnly limits the files to one, which must have been shown, or else have been logged and still exist.
func (s *Service) keepOnly(ctx context.Context, f *shownFiles, id string) error {
	content := f.copies[id]
	if content == "" && slices.Contains(schema.Union(f.logged...).Files, id) {
		if _, err := s.first(ctx, schema.File(id)); err == nil {
			content = id
		} else if unlessMissing(err) != nil {
			return err
		}
	}
	if content == "" {
		return social.InvalidField("media", "is not among its files now; omit it to purge all that it has had")
	}
	f.copies, f.logged = map[string]string{id: content}, nil
	return nil
}

// shownFiles returns the files of the reports that a purge names, whatever the author has put in their place since.
// Without a report, it returns those that the target has or was edited to lose, and those of its reports and earlier
// actions.
func (s *Service) shownFiles(ctx context.Context, who social.Identity, m target) (f shownFiles, err error) {
	f.copies = map[string]string{}
	isSameReport := func(e schema.LoggedAction) bool { return e.Report == m.report.ID }
	if m.isNamedByReport() {
		f.addReport(m.report)
		for _, id := range m.selected {
			c, err := s.reportWithCopies(ctx, who, id)
			if err != nil {
				return f, err
			}
			f.addReport(c)
		}
		if m.report.State == social.ReportOpen || len(m.report.files.Files) > 0 {
			return f, nil
		}
		err = s.addLogged(ctx, &f, m, isSameReport) // an earlier release has filed it
		return f, err
	}
	for _, id := range fileIDs(m.content.asPost(), complaint{}) {
		f.copies[id], f.isEditable = id, true
	}
	if m.post == "" && f.isEditable { // what a profile or a key has had before is a different matter
		return f, nil
	}
	if m.post != "" {
		former, err := s.Media.FormerFiles(ctx, m.post, math.MaxInt)
		if err != nil {
			return f, err
		}
		f.logged = append(f.logged, former)
	}
	for _, state := range []string{social.ReportOpen, social.ReportResolved} {
		_, err = s.firstIn(ctx, state, m.user.ID, func(c complaint) bool {
			isDismissed := c.Outcome != nil && c.Outcome.Action == social.ActDismiss
			if c.User == m.user.ID && m.isAbout(c.Post, c.Item) && !isDismissed {
				f.addReport(c)
			}
			return false
		})
		if err != nil {
			return f, err
		}
	}
	err = s.addLogged(ctx, &f, m, func(e schema.LoggedAction) bool { return m.isAbout(e.Post, e.Item) })
	return f, err
}

func (s *Service) addLogged(
	ctx context.Context, f *shownFiles, m target, matches func(schema.LoggedAction) bool,
) error {
	history, err := lookup.History(ctx, s.Rows, m.user.ID)
	for _, e := range history {
		if matches(e) {
			f.logged = append(f.logged, e.Files)
		}
	}
	return err
}

func (s *Service) hashesOfShown(ctx context.Context, f shownFiles) (schema.FileHashes, error) {
	hashes, err := s.Media.Hashes(ctx, true, slices.Sorted(maps.Values(f.copies))...)
	return schema.Union(append(f.logged, hashes, schema.FileHashes{Files: f.ids()})...), err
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
