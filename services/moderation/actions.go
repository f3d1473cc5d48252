package moderation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// target is the subject of an action. post and report may be zero.
type target struct {
	user     social.User
	mailbox  social.Mailbox
	actor    schema.Actor // of a remote account
	post     social.Post
	deleted  bool // the author has deleted the post, so only its id and author are known
	report   social.Report
	selected []string // as in order
}

// maxExcerpt is the number of characters of a removed post that are quoted in the notice to its
// author.
const maxExcerpt = 140

// excerpt identifies the post that an action removes or rejects, since its author can no longer
// look it up. It is empty for other actions, and for a post that the author has deleted.
func (m target) excerpt(act social.Act) string {
	var whole string
	switch {
	case act == social.ActRemove && m.post.ID != "":
		whole = strings.Join(m.post.Texts(), " ")
		if n := len(m.post.Media); n > 0 && !text.Visible(whole) {
			return fmt.Sprintf("[%s, posted on %s]", count(n, "attachment"), m.post.CreatedAt.UTC().Format("2 January 2006 at 15:04 MST"))
		}
	case m.report.Kind == social.ReportHeld && (act == social.ActRemove || act == social.ActDismiss):
		whole = m.report.Text
	}
	chars := []rune(strings.Join(strings.Fields(whole), " "))
	if len(chars) > maxExcerpt {
		chars = append(chars[:maxExcerpt], '…')
	}
	return string(chars)
}

// decidedBy returns the kind of request that an action approves or rejects, or "".
func (m target) decidedBy(act social.Act) string {
	switch kind := m.report.Kind; {
	case kind == social.ReportHeld && (act == social.ActApprove || act == social.ActDismiss || act == social.ActRemove && m.post.ID == ""),
		kind == social.ReportAppeal && (act == social.ActDismiss || act == social.ActRestore):
		return kind
	case m.user.Standing == social.Pending && (act == social.ActApprove || act == social.ActDelete):
		return social.ReportSignUp
	}
	return ""
}

// isToldOf reports whether the account's owner is notified of an action.
func (m target) isToldOf(act social.Act) bool {
	return !act.OnReport() && !social.IsRemote(m.user.ID) && (act != social.ActDismiss || m.report.Kind != social.ReportComplaint)
}

// Act performs a moderation action on an account, a post or a report, and notifies the owner.
func (s *Service) Act(ctx context.Context, who social.Identity, n social.NewAction) (social.Action, error) {
	if n.Action == social.ActDelete && n.Post != "" {
		n.Action = social.ActRemove
	}
	o, err := s.authorize(ctx, who, n)
	if err != nil {
		return social.Action{}, err
	}
	return s.act(ctx, o)
}

// order is a request for an action, by someone who may moderate.
type order struct {
	social.NewAction
	who          social.Identity
	by, assignee staff
	// selected has the reports of a bulk action that this one is for, including Report.
	selected []string
}

// authorize checks what does not depend on an action's target.
func (s *Service) authorize(ctx context.Context, who social.Identity, n social.NewAction) (order, error) {
	by, err := s.staff(ctx, who, social.RoleModerator)
	o := order{NewAction: n, who: who, by: by, assignee: by}
	optional := n.ReasonOptional || n.Action.OnReport() || slices.Contains([]social.Act{social.ActRestore, social.ActApprove, social.ActDismiss}, n.Action)
	switch {
	case err != nil:
	case !text.Visible(n.Reason) && !optional:
		err = social.InvalidField("reason", "is required, because it is shown to the user")
	case n.Assignee != "" && n.Action != social.ActAssign:
		err = social.InvalidField("assignee", "must be empty unless the action is assign")
	case n.Assignee != "":
		o.assignee, err = s.assignee(ctx, n.Assignee)
	}
	return o, err
}

func (s *Service) act(ctx context.Context, o order) (social.Action, error) {
	by, n := o.by, o.NewAction
	check := func(tx context.Context) (target, error) {
		m, err := s.find(tx, o.who, n)
		if err != nil {
			return m, err
		}
		if m.selected = o.selected; n.Action == social.ActDelete && m.user.Standing != social.Pending {
			err = s.checkUnrestricted(ctx, by)
		}
		return m, cmp.Or(by.checkOutranks(m.user), err, o.assignee.checkCanHandle(m.user), checkInput(n, m.user), s.checkRestorable(n, m))
	}
	m, err := check(ctx) // finds the account, whose slot has the post and the report too
	if err != nil {
		return social.Action{}, err
	}
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: m.user.ID, Scope: "action " + by.id, Key: n.Key}
	a, err := txn.Perform(ctx, once, s.action, func(remember txn.Remember) (social.Action, error) {
		return txn.Result(ctx, m.user.ID, func(tx context.Context) (social.Action, error) {
			m, err := check(tx)
			if err == nil && o.selected != nil && n.Action != social.ActReopen {
				err = checkOpen(m.report)
			}
			if err != nil {
				return social.Action{}, err
			}
			a := s.entryOn(by, n.Action, m.user, text.Lines(n.Reason))
			a.Post, a.Report, a.ReportKind = m.post.ID, m.report.ID, m.decidedBy(n.Action)
			if a.Action == social.ActRestore {
				a.Undoes = m.report.Against
			}
			if o.assignee.id != by.id {
				a.Assignee, a.AssigneeName = o.assignee.id, o.assignee.name
			}
			err = s.perform(ctx, tx, &a, n, m, remember)
			return a, err
		})
	})
	if err == nil && m.isToldOf(a.Action) && !n.NoEmail {
		s.sendMail(ctx, a, m.mailbox) // also for a repeated request, in case the first ended before this
	}
	return describeAction(a), err
}

// checkInput checks the length of an action's reason, and the standing that the action requires.
func checkInput(n social.NewAction, u social.User) error {
	switch {
	case utf8.RuneCountInString(n.Reason) > maxComment:
		return social.InvalidField("reason", "must have at most %d characters", maxComment)
	case n.Action == social.ActWarn && social.IsRemote(u.ID):
		return social.Errorf(social.Conflict, "@%s is on another server, and would not get a warning; choose another action, or dismiss the report", u.Username)
	case n.Standing.Hidden() && u.Standing != n.Standing:
		return social.Errorf(social.Forbidden, "this applies only to an account that is %s, and @%s is not", n.Standing, u.Username)
	}
	return nil
}

// checkRestorable refuses to restore an account whose standing would remain, because of its domain or its server.
func (s *Service) checkRestorable(n social.NewAction, m target) error {
	switch standing := s.Policy.KnownFederation().RuleFor(m.user.Domains()...).Action.Standing(); {
	case n.Action != social.ActRestore || m.post.ID != "":
	case standing != "" && standing == m.user.Standing:
		return social.Errorf(social.Conflict, "@%s is %s because its domain is; change the rule for the domain first", m.user.Username, standing)
	case m.actor.SuspendedThere && !m.actor.SuspendedHere():
		return social.Errorf(social.Conflict, "@%s is suspended by its own server, and returns when that lifts the suspension", m.user.Username)
	}
	return nil
}

// find loads the target of an action.
func (s *Service) find(ctx context.Context, who social.Identity, n social.NewAction) (m target, err error) {
	if n.Report != "" {
		if m.report, err = s.report(ctx, who, n.Report); err != nil {
			return m, err
		}
		if n.Action == social.ActRemove || n.Action == social.ActMarkSensitive {
			n.Post = cmp.Or(n.Post, m.report.Post)
		}
		if n.Action == social.ActRestore && m.report.Kind == social.ReportAppeal {
			if n.Post, err = s.appealedPost(ctx, m.report); err != nil {
				return m, err
			}
		}
	}
	if n.Post != "" {
		if m.post, m.deleted, err = s.post(ctx, who, n); err != nil {
			return m, err
		}
		if m.post.RepostOf != "" {
			return m, social.InvalidField("post", "is a repost; use the original post, %s", m.post.RepostOf)
		}
	}
	ref := cmp.Or(n.User, m.post.Author, m.report.User)
	if ref == "" {
		return m, social.InvalidField("user", "is required unless you set post or report")
	}
	switch m.user, m.mailbox, err = s.Users.Inspect(ctx, ref); {
	case err != nil:
	case n.Post != "" && m.post.Author != m.user.ID:
		err = social.InvalidField("post", "is not by @%s; omit user", m.user.Username)
	case n.Report != "" && m.report.User != m.user.ID:
		err = social.InvalidField("report", "is not about @%s; omit it", m.user.Username)
	case m.user.Origin != nil:
		_, m.actor, err = s.Users.Remote(ctx, m.user.ID)
	}
	return m, err
}

// post returns the post that an action names. A deleted one can be named while a report on it is open,
// unless the action would change it.
func (s *Service) post(ctx context.Context, who social.Identity, n social.NewAction) (p social.Post, deleted bool, _ error) {
	p, gone := s.Posts.Inspect(ctx, n.Post)
	if social.KindOf(gone) != social.NotFound || n.Action == social.ActMarkSensitive || n.Action == social.ActRestore {
		return p, false, gone
	}
	c, err := s.complaint(ctx, who, n.Post, func(c complaint) bool { return c.Post == n.Post })
	if err != nil || c.ID == "" {
		return p, false, cmp.Or(err, gone)
	}
	return social.Post{ID: c.Post, Author: c.User}, true, nil
}

// perform commits an action with tx. A held post is published before that, with ctx; another run finds it published.
func (s *Service) perform(ctx, tx context.Context, a *social.Action, n social.NewAction, m target, remember txn.Remember) (err error) {
	var w store.Write
	held := m.report.Kind == social.ReportHeld && m.report.State == social.ReportOpen
	var logged []store.FieldValue
	switch sanctions := sanctionsOf(*a, n.Standing); {
	case sanctions != nil:
		w.Mutations, logged, err = s.sanction(ctx, tx, *a, m, sanctions)
	case a.Action.OnReport():
		w.Mutations, err = s.changeReport(*a, m.report)
	case held && a.Action == social.ActApprove && social.IsRemote(a.User):
		w.Mutations, err = s.releasing(ctx, m.report)
	case held && a.Action == social.ActApprove:
		a.Post, err = s.release(ctx, m.report)
	case held && a.Action == social.ActRemove && a.Post == "": // its job is deleted below
	case m.deleted && a.Action == social.ActRemove: // only its reports remain to be resolved
	default:
		w.Mutations, err = s.effect(tx, *a, m)
	}
	if err != nil {
		return err
	}
	scope := scopeOf(*a, m, n.ResolveAll)
	resolved, err := s.resolve(tx, scope, m.report)
	if err != nil {
		return err
	}
	w.Mutations = append(w.Mutations, resolved.mutations...)
	if m.isToldOf(a.Action) {
		w.Mutations = append(append(w.Mutations, schema.PutActionNotice(*a, m.excerpt(a.Action))), s.notifyUser(*a)...)
	}
	if err := remember(&w, a.ID); err != nil {
		return err
	}
	if err := s.commitWith(tx, *a, logged, w.Mutations); err != nil {
		return err
	}
	if a.Action == social.ActSuspend || a.Action == social.ActDelete {
		s.Ended(ctx, a.User)
	}
	s.finishResolving(ctx, scope, resolved)
	return nil
}

// effect returns the mutations that any other action than a sanction applies to its account or post.
func (s *Service) effect(tx context.Context, a social.Action, m target) ([]store.Mutation, error) {
	if a.Post == "" && (a.Action == social.ActRemove || a.Action == social.ActMarkSensitive) {
		return nil, social.InvalidField("post", "is required for %s", a.Action)
	}
	switch a.Action {
	case social.ActWarn:
		return nil, nil
	case social.ActRemove:
		return posts.Removal(m.post), nil
	case social.ActDelete:
		if m.user.Origin != nil {
			return schema.RemoteRemoval(m.user, m.actor), nil
		}
		row, err := s.Rows.Get(tx, schema.User(a.User))
		return schema.MemberRemoval(m.user, row), err
	case social.ActApprove:
		if m.user.Standing != social.Pending {
			return nil, social.Errorf(social.Conflict, "nothing is awaiting approval; specify a pending account, or the open report of a held post")
		}
		return schema.SetStanding(a.User, schema.Flag(schema.FieldPending, false)), nil
	case social.ActDismiss:
		if m.report.ID == "" || m.report.Kind == social.ReportSignUp {
			return nil, social.InvalidField("report", "must be the report to dismiss; to reject a sign-up, use delete")
		}
		return nil, nil
	}
	return nil, social.InvalidField("action", "is not a valid moderation action")
}
