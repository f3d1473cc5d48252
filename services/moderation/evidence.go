package moderation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A report gets its own copies of the post's media, which share the blocks of the originals. So the
// author can delete and edit as usual, and cannot infer that the post was reported.

// preserve copies the files of a post for a report, unless copies has them.
func (s *Service) preserve(ctx context.Context, report string, p social.Post, copies map[string]string) error {
	files := slices.DeleteFunc(filesOf(p), func(m social.Media) bool { return copies[m.ID] != "" })
	ids, errs := make([]string, len(files)), make([]error, len(files))
	var copying sync.WaitGroup // each may wait for another server
	for i, m := range files {
		copying.Go(func() { ids[i], errs[i] = s.Media.Preserve(ctx, p.Author, m, report) })
	}
	copying.Wait()
	for i, err := range errs {
		if err == nil {
			copies[files[i].ID] = ids[i]
		} else if social.KindOf(err) != social.NotFound {
			return err
		}
	}
	return nil
}

// evidenceFields returns the fields of a new report that name its copies, and limit how long it keeps them.
func (s *Service) evidenceFields(r *social.Report, copies map[string]string) []store.FieldValue {
	r.ExpiresAt = s.Now().AddDate(0, 0, social.EvidenceDays).UTC().Truncate(time.Second)
	fields := []store.FieldValue{schema.Time(schema.FieldReportExpires, r.ExpiresAt)}
	if len(copies) > 0 {
		fields = append(fields, store.FieldValue{ID: schema.FieldEvidence, Value: schema.Document(copies)})
	}
	return fields
}

// keptEvidence is the part of an action's write that keeps what the action was based on.
type keptEvidence struct {
	mutations []store.Mutation
	logged    []store.FieldValue
	bytes     int
	hasCase   bool
	from      string // the report whose evidence is in the case itself
}

// keepEvidence keeps the hashes of the files that an action concerns and, if it can be appealed, a schema.Case.
// That has the report that it names, or else the first that it resolves. used is the size of the rest of the write.
func (s *Service) keepEvidence(ctx, tx context.Context, in scope, m target, used int) (k keptEvidence, err error) {
	a, report, p := in.action, m.report, m.content.asPost()
	if !a.Action.Penalizes() && a.Action != social.ActDelete {
		return k, nil
	}
	if report.ID == "" && in.covers != nil {
		if report, err = s.complaint(tx, social.Identity{}, a.User, func(c complaint) bool { return c.User == a.User && in.covers(c.Report) }); err != nil {
			return k, err
		}
	}
	post := m.post
	if a.Action == social.ActPurge && m.isNamedByReport() { // the files that it has now were not shown
		p.Media, p.Card, post = nil, nil, ""
	}
	hashes, err := s.hashesToLog(ctx, post, fileIDs(p, report))
	if hashes = schema.Union(hashes, report.files); len(hashes.Files) > 0 {
		k.logged = []store.FieldValue{hashes.Field(schema.FieldFileHashes)}
		k.bytes = len(k.logged[0].Value)
	}
	if err != nil || !m.isToldOf(a.Action) || a.Action == social.ActDelete {
		return k, err
	}
	c := schema.Case{
		Text: cmp.Or(report.Text, textOf(p)), Data: cmp.Or(report.Data, p.Data), Copies: map[string]string{},
	}
	maps.Copy(c.Copies, report.copies)
	if a.Action != social.ActPurge {
		err = s.preserve(ctx, a.ID, p, c.Copies)
	}
	if err != nil || report.ID == "" && m.content == (content{}) {
		return k, err
	}
	if a.Action == social.ActRemove {
		if c.Removed = schema.Publishable(m.content); c.Text == textOf(p) {
			c.Text = ""
		}
	}
	put := store.Mutation{Key: schema.ActionEvidence(a.User, a.ID), Op: store.Put, Value: schema.Document(c)}
	if used+k.bytes+len(put.Value) > maxCaseBytes { // the action matters more than undoing it
		c.Text, c.Removed = cmp.Or(c.Text, textOf(p)), schema.Publishable{}
		put.Value = schema.Document(c)
	}
	k.mutations, k.bytes = append(holdCopies(a, c.Copies), put), k.bytes+len(put.Value)
	k.hasCase, k.from = true, report.ID
	return k, nil
}

// maxLoggedFormer is the number of a post's former files that a report or an action keeps.
const maxLoggedFormer = 40

// hashesToLog identifies some files and, unless post is "", those that were edited out of that. So they can be purged
// after it is deleted.
func (s *Service) hashesToLog(ctx context.Context, post string, files []string) (schema.FileHashes, error) {
	hashes, err := s.Media.Hashes(ctx, false, files...)
	if err != nil || post == "" {
		return hashes, err
	}
	former, err := s.Media.FormerFiles(ctx, post, maxLoggedFormer)
	return schema.Union(hashes, former), err
}

// holdCopies returns the mutations that keep copies of files for as long as the case of an action.
func holdCopies(a social.Action, copies map[string]string) (ms []store.Mutation) {
	holder := []store.FieldValue{schema.Text(schema.FieldAction, schema.ActionEvidence(a.User, a.ID).Sort)}
	for _, id := range slices.Sorted(maps.Values(copies)) {
		ms = append(ms, store.Mutation{Key: schema.File(id), Op: store.Update, Fields: holder})
	}
	return ms
}

const maxCaseBytes = store.MaxWrite * 3 / 4

// fileIDs returns the files of a post and of a report, with their copies.
func fileIDs(p social.Post, report complaint) (ids []string) {
	for _, m := range filesOf(p) {
		ids = append(ids, m.ID)
	}
	if p.Card != nil && p.Card.Image != nil {
		ids = append(ids, p.Card.Image.ID)
	}
	for _, url := range report.Media {
		ids = append(ids, social.MediaOf(url))
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(ids, maps.Values(report.copies)))))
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
	c, err := s.firstOpen(ctx, media, func(c complaint) bool { return c.copies[media] != "" && !against(c.Report, who) })
	return cmp.Or(c.copies[media], media), err
}

// complaint is a report with the ids of its media copies, keyed by the ids of the originals.
type complaint struct {
	social.Report
	copies    map[string]string
	mailboxes []string // the hashes of its account's addresses
	files     schema.FileHashes
	filed     *social.Report // as the reporter wrote it, if a moderator has given it another reason
}

// putAs returns the mutation that stores the complaint in another state, as r. A moderator's reason stays in its own
// field, so that an export can still tell it from the reporter's words.
func (c complaint) putAs(r social.Report) store.Mutation {
	fields := c.filesField()
	if c.filed != nil {
		fields = append(fields, schema.Text(schema.FieldReportReason, r.Reason))
		r.Reason, r.Comment = c.filed.Reason, c.filed.Comment
	}
	return store.Mutation{Key: schema.Report(r.State, r.ID), Op: store.Put, Value: schema.Document(r), Fields: fields}
}

// filesField returns the field that lets the files be purged after their copies are gone.
func (c complaint) filesField() []store.FieldValue {
	if len(c.files.Files) == 0 {
		return nil
	}
	return []store.FieldValue{c.files.Field(schema.FieldReportedFiles)}
}

func decodeComplaint(row crdt.Row) (c complaint, err error) {
	if c.Report, err = schema.DecodeReport(row); err == nil {
		c.copies, err = schema.Evidence(row)
	}
	if err == nil {
		c.files, err = schema.DecodeFileHashes(row, schema.FieldReportedFiles)
	}
	if err == nil && schema.TextOf(row, schema.FieldReportReason) != "" {
		c.filed = new(social.Report)
		*c.filed, err = schema.DecodeDocument[social.Report](row)
	}
	c.mailboxes = schema.Mailboxes(row)
	return c, err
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
	return s.firstIn(ctx, social.ReportOpen, relatedID, matches)
}

// firstIn is firstOpen for any state.
func (s *Service) firstIn(
	ctx context.Context, state, relatedID string, matches func(complaint) bool,
) (complaint, error) {
	if _, ok := social.SlotOf(relatedID); !ok {
		return complaint{}, nil
	}
	for after := ""; ; {
		entries, err := s.Rows.Scan(ctx, schema.OldestReportsInSlot(relatedID, state, after, complaintsAtOnce))
		if err != nil {
			return complaint{}, fmt.Errorf("read the reports about %s: %w", relatedID, err)
		}
		for _, e := range entries {
			c, err := decodeComplaint(e.Row)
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
