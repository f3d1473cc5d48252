package moderation

import (
	"cmp"
	"context"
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

// Report reports an account, or something that the user may see, to the moderators. If the user
// already has an open report on the same target, and that has not changed since, it returns that one.
func (s *Service) Report(ctx context.Context, who social.Identity, n social.NewReport) (social.Report, error) {
	r := social.Report{Kind: social.ReportComplaint, Reporter: who.User, Reason: n.Reason, Comment: text.Lines(n.Comment)}
	switch {
	case !text.Visible(n.Reason):
		return r, social.InvalidField("reason", "must describe the problem")
	case utf8.RuneCountInString(n.Comment) > maxComment:
		return r, social.InvalidField("comment", "must have at most %d characters", maxComment).
			WithCode(social.CodeTooLong).WithLimit(maxComment)
	}
	p, isShown, err := s.reported(ctx, who, &n)
	if err != nil {
		return r, err
	}
	u, err := s.Users.Get(ctx, cmp.Or(p.Author, n.User))
	if err == nil {
		err = s.cite(ctx, &r, n.Rules)
	}
	if err != nil {
		return r, err
	}
	r.Item, r.Forwarded = n.Item, n.Forward && u.Origin != nil && s.Policy.KnownFederation().Allows(u.Origin.Domain)
	if r, err = s.complain(ctx, u, p, r, n.Distinct); !isShown { // or reporting would be a way around a block
		r.Text, r.HTML, r.Data, r.Media = "", "", "", nil
	}
	return r, err
}

// reported returns the content that a new report names, which is zero for an account, and whether who certainly sees it.
func (s *Service) reported(ctx context.Context, who social.Identity, n *social.NewReport) (p social.Post, isShown bool, err error) {
	switch {
	case n.Post != "" && n.Item != social.Item{}:
		return p, false, errSeveralSubjects
	case n.Post != "":
		p, isShown, err = s.Posts.Reportable(ctx, who, n.Post)
		if c, ok := s.messageInstead(ctx, n.Post, err); ok && s.Inbox.CheckReader(ctx, who, c.Message.Channel) == nil {
			n.Message, p, err = n.Post, c.asPost(), nil
		}
		return p, isShown, err
	case n.Item == social.Item{Profile: n.Profile} && n.User == "":
		return p, false, social.InvalidField("post", "is required unless you set user, message, channel or object")
	case n.Item == social.Item{Profile: n.Profile}:
		return p, false, nil
	}
	c, err := s.findItem(ctx, n.Item, "", false)
	switch {
	case err != nil:
	case c.Message != nil:
		if err = s.Inbox.CheckReader(ctx, who, c.Message.Channel); social.KindOf(err) == social.NotFound {
			err = social.Errorf(social.NotFound, "there is no message %.40q", n.Message)
		}
	case c.Channel != nil:
		n.Channel, err = c.Channel.Name, s.Inbox.CheckReader(ctx, who, c.Channel.Name)
	}
	return c.asPost(), false, err
}

// complain files a complaint about an account's post or item or, if p is the zero post, its profile. It returns an open one
// by the same reporter instead, unless the new one adds to that.
func (s *Service) complain(ctx context.Context, u social.User, p social.Post, r social.Report, distinct bool) (social.Report, error) {
	if r.User, r.Post = u.ID, p.ID; p.Author == "" {
		r.Profile, p = true, content{Profile: &u}.asPost()
	}
	attachPost(&r, p)
	_, mailbox, err := s.Users.Inspect(ctx, u.ID)
	if err != nil {
		return r, err
	}
	hashes, err := s.hashesOfAccount(ctx, u.ID, mailbox)
	if err != nil {
		return r, err
	}
	r.ID = s.newID(u.ID)
	copies := map[string]string{}
	return txn.Result(ctx, u.ID, func(tx context.Context) (social.Report, error) {
		earlier, err := s.open(tx, schema.LatestDuplicate(r))
		switch {
		case err != nil:
			return r, err
		case len(earlier) > 0 && !addsTo(earlier[0], r, distinct):
			return s.describe(ctx, earlier[0]), nil
		}
		if err := s.preserve(ctx, r.ID, p, copies); err != nil {
			return r, err
		}
		files, err := s.hashesToLog(ctx, r.Post, fileIDs(social.Post{}, complaint{Report: r, copies: copies}))
		if err != nil {
			return r, err
		}
		evidence := append(s.evidenceFields(&r, copies), schema.MailboxesField(hashes))
		evidence = append(evidence, complaint{files: files}.filesField()...)
		if r.Forwarded {
			return s.file(tx, u, r, evidence, forwarding(r, p))
		}
		return s.file(tx, u, r, evidence)
	})
}

// addsTo reports whether a report is more than a repetition: its subject was edited, it is to be forwarded, or distinct
// is set and it says something else.
func addsTo(earlier, r social.Report, distinct bool) bool {
	isEdited := earlier.Text != r.Text || earlier.Data != r.Data || !slices.Equal(earlier.Media, r.Media)
	saysMore := earlier.Reason != r.Reason || earlier.Comment != r.Comment
	return isEdited || r.Forwarded && !earlier.Forwarded || distinct && saysMore
}

// maxEvidenceHTML is the size in bytes up to which a report keeps a post's HTML. It must fit in one write with the
// text and, for a held post, the whole document.
const maxEvidenceHTML = 12 << 10

// attachPost copies a post into a report, since its author may change or delete it.
func attachPost(r *social.Report, p social.Post) {
	r.Text, r.Data = textOf(p), p.Data
	if p.HTML != "" && len(p.HTML) <= maxEvidenceHTML {
		attached := social.Post{Media: p.Media, Poll: p.Poll}.OtherTexts()
		r.HTML = text.HTML{}.Paragraphs(p.ContentWarning, nil) + p.HTML + text.HTML{}.Paragraphs(strings.TrimSpace(strings.Join(attached, "\n")), nil)
	}
	for _, m := range filesOf(p) {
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
	notifications = append(notifications, schema.Timer{At: r.CreatedAt, Kind: schema.ReportFiled, Subject: r.ID}.Put())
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
	c, err := s.reportWithCopies(ctx, who, id)
	return c.Report, err
}

func (s *Service) reportWithCopies(ctx context.Context, who social.Identity, id string) (none complaint, _ error) {
	if _, ok := social.SlotOf(id); !ok {
		return none, missing(schema.Report(social.ReportOpen, id))
	}
	row, err := s.first(ctx, schema.Report(social.ReportResolved, id), schema.Report(social.ReportOpen, id))
	if err != nil {
		return none, err
	}
	c, err := decodeComplaint(row)
	if against(c.Report, who) {
		return none, missing(schema.Report(social.ReportOpen, id))
	}
	return c, err
}
