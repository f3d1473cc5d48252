package moderation

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits on the reports that an action resolves. Those that do not fit in its own write follow in others.
const (
	maxResolved       = 200
	maxResolvedBytes  = store.MaxWrite / 2
	maxResolvedWrites = 100
	keyBytes          = 64 // about, for each mutation
)

// scope says which open reports an action resolves.
type scope struct {
	action social.Action
	// covers selects among the account's reports. It is nil if the action resolves at most the one that it names.
	covers func(social.Report) bool
	// hasCase means that the action keeps the evidence of the reports. inCase is the one that its schema.Case has itself.
	hasCase bool
	inCase  string
}

// scopeOf follows Mastodon: a restriction of an account answers all complaints about it, and a warning only the one
// that it names. Appeals and held posts need decisions of their own.
func scopeOf(a social.Action, m target, allComplaints bool) scope {
	in := scope{action: a}
	var related func(social.Report) bool
	switch {
	case a.Action.OnReport():
		return in
	case a.Action == social.ActDelete: // fan-out deletes them, but they should leave the queue now
		related = func(social.Report) bool { return true }
	case a.Action.Restricts(), allComplaints:
		related = func(r social.Report) bool { return r.Kind == social.ReportComplaint }
	case removes(a.Action) && m.namesContent():
		related = func(r social.Report) bool {
			isSame := r.Kind == social.ReportComplaint && m.isAbout(r.Post, r.Item) && (!r.Profile || r.ID == a.Report)
			isAboutFiles := a.Action == social.ActPurge || r.Object != ""
			return isSame && (!isAboutFiles || m.hasShown(r))
		}
	case a.Action == social.ActApprove && a.ReportKind == social.ReportSignUp:
		related = func(r social.Report) bool { return r.Kind == social.ReportSignUp }
	case len(m.selected) < 2:
		return in
	}
	in.covers = func(r social.Report) bool { return slices.Contains(m.selected, r.ID) || related != nil && related(r) }
	return in
}

// resolutions is the part of a write that resolves reports.
type resolutions struct {
	mutations    []store.Mutation
	count, bytes int
	jobs         []string // of held posts
	mailboxes    []string // that the account had when it was reported
	isPartial    bool     // further reports are left
}

// add resolves a report, and keeps or deletes its evidence, unless the write is full.
func (w *resolutions) add(c complaint, in scope) {
	r := c.Report
	r.State, r.Outcome, r.ExpiresAt = social.ReportResolved, &in.action, time.Time{}
	r.Text, r.HTML, r.Data, r.Media = "", "", "", nil
	dequeue := store.Mutation{Key: schema.Report(social.ReportOpen, r.ID), Op: store.Remove}
	ms := append(in.evidenceOf(c), dequeue, c.putAs(r))
	if w.count == maxResolved || w.count > 0 && w.bytes+sizeOf(ms) > maxResolvedBytes {
		w.isPartial = true
		return
	}
	w.count, w.bytes = w.count+1, w.bytes+sizeOf(ms)
	w.mutations, w.mailboxes = append(w.mutations, ms...), append(w.mailboxes, c.mailboxes...)
	if r.Kind == social.ReportAppeal {
		w.mutations = append(w.mutations, store.Mutation{Key: schema.ActionEvidence(r.User, r.Against), Op: store.Remove})
	}
	if r.Job != "" {
		w.jobs = append(w.jobs, r.Job)
	}
}

// evidenceOf returns the mutations that move the evidence of a report to the action's case, or else delete it.
func (in scope) evidenceOf(c complaint) []store.Mutation {
	a, entry := in.action, schema.Case{Text: c.Text, Data: c.Data, Copies: c.copies}
	switch {
	case c.ID == in.inCase:
		return nil
	case !in.hasCase:
		return schema.RemoveCopies(c.copies)
	}
	put := store.Mutation{Key: schema.CaseEntry(a.User, a.ID, c.ID), Op: store.Put, Value: schema.Document(entry)}
	return append(holdCopies(a, c.copies), put)
}

// sizeOf estimates the bytes of some mutations in a write.
func sizeOf(ms []store.Mutation) (bytes int) {
	for _, m := range ms {
		bytes += keyBytes + len(m.Value)
		for _, f := range m.Fields {
			bytes += len(f.Value)
		}
	}
	return bytes
}

// resolve returns what resolves the named report, which may be zero, and as many others as fit in a write beside the bytes used. Since it reads
// them in the write's transaction, it misses none that is filed meanwhile, and resolves none twice.
func (s *Service) resolve(tx context.Context, in scope, named complaint, used int) (w resolutions, err error) {
	w.bytes = used
	if named.State == social.ReportOpen && !in.action.Action.OnReport() {
		w.add(named, in)
	}
	if in.covers != nil {
		_, err = s.firstOpen(tx, in.action.User, func(c complaint) bool {
			if c.User == in.action.User && c.ID != named.ID && in.covers(c.Report) {
				w.add(c, in)
			}
			return w.isPartial
		})
	}
	return w, err
}

// finishResolving follows the write of an action. It returns no error, because the action is done: a report that it
// fails to resolve stays in the queue, and the job of a held post expires.
func (s *Service) finishResolving(ctx context.Context, in scope, written resolutions) {
	for writes := 1; ; writes++ {
		for _, job := range written.jobs {
			_ = s.Jobs.Delete(ctx, social.Identity{User: in.action.User}, job)
		}
		if !written.isPartial || writes == maxResolvedWrites {
			return
		}
		err := txn.Run(ctx, in.action.User, func(tx context.Context) (err error) {
			if written, err = s.resolve(tx, in, complaint{}, 0); err != nil || written.count == 0 {
				return err
			}
			_, err = s.Rows.Write(tx, store.Write{Mutations: written.mutations})
			return err
		})
		if err != nil {
			return
		}
	}
}
