package moderation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// maxComment is the maximum length of a report's comment in characters.
const maxComment = 2000

// Report reports an account, or a post that the user may see, to the moderators. If the user
// already has an open report on the same target, it returns that one.
func (s *Service) Report(ctx context.Context, who social.Identity, n social.NewReport) (social.Report, error) {
	r := social.Report{Kind: social.ReportComplaint, Reporter: who.User, Reason: n.Reason, Comment: text.Lines(n.Comment)}
	var p social.Post
	var err error
	switch {
	case !text.Visible(n.Reason):
		return r, social.InvalidField("reason", "must describe the problem")
	case utf8.RuneCountInString(n.Comment) > maxComment:
		return r, social.InvalidField("comment", "must have at most %d characters", maxComment)
	case n.Post != "":
		if p, err = s.Posts.Subject(ctx, who, n.Post); err != nil {
			return r, err
		}
		n.User = p.Author
	case n.User == "":
		return r, social.InvalidField("post", "is required unless you set user")
	}
	u, err := s.Users.Get(ctx, n.User)
	if err == nil {
		err = s.cite(ctx, &r, n.Rules)
	}
	if err != nil {
		return r, err
	}
	r.Forwarded = n.Forward && u.Origin != nil && s.Policy.KnownFederation().Allows(u.Origin.Domain)
	return s.complain(ctx, u, p, r, n.Distinct)
}

// complain files a complaint about an account and, unless p is the zero post, its post. It returns an open one
// by the same reporter instead, unless the new one is to be forwarded, or distinct is set and it says something else.
func (s *Service) complain(ctx context.Context, u social.User, p social.Post, r social.Report, distinct bool) (social.Report, error) {
	if r.User, r.Post = u.ID, p.ID; p.ID != "" {
		attachPost(&r, p)
	}
	return txn.Result(ctx, u.ID, func(tx context.Context) (social.Report, error) {
		earlier, err := s.open(tx, schema.LatestDuplicate(r))
		switch {
		case err != nil:
			return r, err
		case len(earlier) > 0 && (earlier[0].Forwarded || !r.Forwarded) && (!distinct || earlier[0].Reason == r.Reason && earlier[0].Comment == r.Comment):
			return s.describe(ctx, earlier[0]), nil
		}
		r.ID = s.newID(u.ID)
		evidence, err := s.preserve(ctx, r.ID, p.Media)
		if err != nil {
			return r, err
		}
		if r.Forwarded {
			return s.file(tx, u, r, evidence, forwarding(r, p))
		}
		return s.file(tx, u, r, evidence)
	})
}

// maxEvidenceHTML is the size in bytes up to which a report keeps a post's HTML. It must fit in one write with the
// text and, for a held post, the whole document.
const maxEvidenceHTML = 12 << 10

// attachPost copies a post into a report, since its author may change or delete it.
func attachPost(r *social.Report, p social.Post) {
	r.Text = strings.TrimSpace(strings.Join(p.Texts(), "\n"))
	if p.HTML != "" && len(p.HTML) <= maxEvidenceHTML {
		attached := social.Post{Media: p.Media, Poll: p.Poll}.OtherTexts()
		r.HTML = text.HTML{}.Paragraphs(p.ContentWarning, nil) + p.HTML + text.HTML{}.Paragraphs(strings.TrimSpace(strings.Join(attached, "\n")), nil)
	}
	for _, m := range p.Media {
		r.Media = append(r.Media, social.MediaURL(m.ID, false))
	}
}

// file opens a report about an account. It fails with store.ErrExists if r has the id of an earlier one.
func (s *Service) file(ctx context.Context, u social.User, r social.Report, fields []store.FieldValue, further ...store.Mutation) (social.Report, error) {
	id := s.newID(u.ID)
	r.ID, r.CreatedAt, r.State, r.User, r.Username = cmp.Or(r.ID, id), social.TimeOf(id), social.ReportOpen, u.ID, u.Username
	notifications, err := s.notifyStaff(ctx, r)
	if err != nil {
		return r, err
	}
	if _, err := s.Rows.Write(ctx, store.Write{Mutations: slices.Concat(schema.FileReport(r, fields...), notifications, further)}); err != nil {
		return r, fmt.Errorf("write report %s: %w", r.ID, err)
	}
	return s.describe(ctx, r), nil
}

// open returns the open reports that an account's index rows refer to.
func (s *Service) open(ctx context.Context, under store.Range) (found []social.Report, _ error) {
	entries, err := s.Rows.Scan(ctx, under)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	keys := make([]store.Key, len(entries))
	for i, e := range entries {
		keys[i] = schema.Report(social.ReportOpen, schema.Last(e.Key))
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	for _, row := range rows {
		if r, err := schema.DecodeReport(row); err == nil {
			found = append(found, r)
		}
	}
	return found, err
}

// against reports whether r is a complaint about the user. It is hidden from that user, whatever
// their role, because its text may identify the reporter.
func against(r social.Report, who social.Identity) bool {
	return r.Kind == social.ReportComplaint && r.User == who.User
}

// Reports lists the reports in a state, newest first, without complaints about the requesting user.
func (s *Service) Reports(ctx context.Context, who social.Identity, state string, pageReq social.PageRequest) (social.Page[social.Report], store.Coverage, error) {
	page, coverage, err := s.reports(ctx, who, state, nil, pageReq)
	page.Prev = ""
	return page, coverage, err
}

// reports lists the reports in a state: all, or the complaints that q selects.
func (s *Service) reports(ctx context.Context, who social.Identity, state string, q *ComplaintQuery, pageReq social.PageRequest) (page social.Page[social.Report], coverage store.Coverage, err error) {
	if _, err := s.staff(ctx, who, social.RoleModerator); err != nil {
		return social.Page[social.Report]{}, store.Coverage{}, err
	}
	decode := func(e store.Entry) (social.Report, error) { return schema.DecodeReport(e.Row) }
	hidden := func(r social.Report) bool { return against(r, who) || q != nil && !q.matches(r) }
	if q != nil && s.Rows.UsesIndexes() {
		rowOf := func(id string) store.Key { return schema.Report(state, id) }
		page, coverage, err = paging.Listed(ctx, s.Rows, schema.ComplaintList(state, cmp.Or(q.User, q.Reporter)), pageReq, rowOf, decode, hidden)
	} else {
		page, coverage, err = paging.Index(ctx, s.Rows, schema.Report(state, ""), pageReq, decode, hidden)
	}
	rules := s.lazyRules(ctx)
	for i, r := range page.Items {
		page.Items[i] = describeReport(r, rules)
	}
	return page, coverage, err
}

// report returns a report in any state. It fails with NotFound for a complaint about the user.
func (s *Service) report(ctx context.Context, who social.Identity, id string) (social.Report, error) {
	if _, ok := social.SlotOf(id); !ok {
		return social.Report{}, missing(schema.Report(social.ReportOpen, id))
	}
	row, err := s.first(ctx, schema.Report(social.ReportResolved, id), schema.Report(social.ReportOpen, id))
	if err != nil {
		return social.Report{}, err
	}
	r, err := schema.DecodeReport(row)
	if against(r, who) {
		return social.Report{}, missing(schema.Report(social.ReportOpen, id))
	}
	return r, err
}

// Appeal appeals an action that the user was notified of. Each action can be appealed once.
func (s *Service) Appeal(ctx context.Context, who social.Identity, action, answer string) (social.Report, error) {
	if !text.Visible(answer) {
		return social.Report{}, social.InvalidField("text", "must not be blank")
	}
	u, _, err := s.Users.Inspect(ctx, who.User)
	if err != nil {
		return social.Report{}, err
	}
	a, err := s.action(ctx, action)
	if social.KindOf(err) == social.NotFound || err == nil && (a.User != u.ID || a.Action == social.ActDismiss || a.Action.OnReport()) {
		err = &social.Error{Kind: social.NotFound, Field: "action", Detail: "must be the id of one of your notices"}
	}
	if err != nil {
		return social.Report{}, err
	}
	if a.Action == social.ActSilence || a.Action == social.ActSuspend {
		a.Post = "" // the action was on the account, not the post
	}
	slot, _ := social.SlotOf(u.ID)
	r, err := s.file(ctx, u, social.Report{
		ID: social.DerivedID(slot, a.CreatedAt, "appeal", a.ID), Kind: social.ReportAppeal, Against: a.ID, Post: a.Post,
		Reason: string(a.Action) + ": " + a.Reason, Comment: text.Lines(answer),
	}, nil)
	if errors.Is(err, store.ErrExists) {
		err = social.Errorf(social.Conflict, "you have already appealed this; moderators will review your appeal")
	}
	return r, err
}
