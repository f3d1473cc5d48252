package moderation

import (
	"cmp"
	"context"
	"slices"
	"unicode/utf8"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Act performs a moderation action on an account, a post or a report, and notifies the owner.
func (s *Service) Act(ctx context.Context, who social.Identity, n social.NewAction) (social.Action, error) {
	if n.Action == social.ActDelete && (n.Post != "" || n.Item != social.Item{}) {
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
	ends     string // the action that a restore lifts, because its time is over
	purged   *social.Purged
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
	case !n.EndsAt.IsZero() && !n.Action.Restricts():
		err = social.InvalidField("ends_at", "must be empty unless the action is silence, suspend, disable or sensitive")
	case !n.EndsAt.IsZero() && (!n.EndsAt.After(s.Now()) || n.EndsAt.After(s.Now().AddDate(10, 0, 0))):
		err = social.InvalidField("ends_at", "must be within the next ten years")
	case n.Item != social.Item{} && (n.Action == social.ActRestore || n.Action == social.ActMarkSensitive):
		err = social.InvalidField("action", "applies only to posts and accounts; use remove or purge")
	case n.Media != "" && n.Action != social.ActPurge:
		err = social.InvalidField("media", "must be empty unless the action is purge")
	case n.Confirm != "" && n.Action != social.ActPurge:
		err = social.InvalidField("confirm", "must be empty unless the action is purge")
	case n.Only != "" && (n.Action != social.ActRestore || !n.Only.Restricts()):
		err = social.InvalidField("only", "is for restore, and must be silence, suspend, disable or sensitive")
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
		return m, cmp.Or(by.checkOutranks(m.user), err, o.assignee.checkCanHandle(m.user), checkInput(n, m.user), m.checkDeparted(n.Action), s.checkRestorable(n, m))
	}
	m, err := check(ctx) // finds the account, whose slot has the post and the report too
	switch {
	case err != nil:
	case n.Action == social.ActPurge:
		o.purged, err = s.purge(ctx, o, m)
	case n.Action == social.ActDelete:
		err = s.Users.BlockIfSuspended(ctx, m.user)
	case n.Action == social.ActApprove && m.user.Standing == social.Pending:
		err = s.applySkippedRules(ctx, m)
	case m.appealed.Action == social.ActRemove:
		err = s.awaitRemoval(ctx, m.appealed)
	}
	if err != nil {
		return social.Action{}, err
	}
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: m.user.ID, Scope: "action " + by.id, Key: n.Key}
	a, err := txn.Perform(ctx, once, s.action, func(remember txn.Remember) (social.Action, error) {
		return txn.Result(ctx, m.user.ID, func(tx context.Context) (social.Action, error) {
			m, err := check(tx)
			if err == nil && o.selected != nil && n.Action != social.ActReopen {
				err = checkOpen(m.report.Report)
			}
			if err != nil {
				return social.Action{}, err
			}
			a := s.entryFor(o, m)
			err = s.perform(ctx, tx, &a, n, m, remember)
			return a, err
		})
	})
	if err == nil && m.isToldOf(a.Action) && !n.NoEmail {
		s.sendMail(ctx, a, m.mailbox) // also for a repeated request, in case the first ended before this
	}
	return describeAction(a), err
}

func (s *Service) entryFor(o order, m target) social.Action {
	a := s.entryOn(o.by, o.Action, m.user, text.Lines(o.Reason))
	a.Post, a.Item, a.Report, a.ReportKind = m.post, m.item, m.report.ID, m.decidedBy(o.Action)
	a.Undoes, a.EndsAt, a.Purged = cmp.Or(o.ends, m.appealed.ID), o.EndsAt.UTC(), o.purged
	if o.assignee.id != o.by.id {
		a.Assignee, a.AssigneeName = o.assignee.id, o.assignee.name
	}
	return a
}

// checkInput checks the length of an action's reason, and the standing that the action requires.
func checkInput(n social.NewAction, u social.User) error {
	switch {
	case utf8.RuneCountInString(n.Reason) > maxComment:
		return social.InvalidField("reason", "must have at most %d characters", maxComment).
			WithCode(social.CodeTooLong).WithLimit(maxComment)
	case n.Action == social.ActWarn && social.IsRemote(u.ID):
		return social.Errorf(social.Conflict, "@%s is on another server, and would not get a warning; choose another action, or dismiss the report", u.Username)
	case n.Action == social.ActDisable && social.IsRemote(u.ID):
		return social.Errorf(social.Conflict, "@%s is on another server, and does not log in here; silence or suspend it instead", u.Username)
	case n.Standing.Hidden() && u.Standing != n.Standing:
		return social.Errorf(social.Forbidden, "this applies only to an account that is %s, and @%s is not", n.Standing, u.Username)
	}
	return nil
}

// checkDeparted refuses the actions that need an account, once that is deleted. A suspension still blocks its mailbox.
func (m target) checkDeparted(act social.Act) error {
	if !m.isDeparted || act.OnReport() || removes(act) || act == social.ActDismiss || act == social.ActSuspend && m.report.State == social.ReportOpen {
		return nil
	}
	return social.Errorf(social.NotFound, "@%s is deleted; dismiss the report, purge its files, or block its mailbox with suspend", m.user.Username)
}

// checkRestorable refuses to restore an account whose standing would remain, because of its domain or its server.
func (s *Service) checkRestorable(n social.NewAction, m target) error {
	switch standing := s.Policy.KnownFederation().RuleFor(m.user.Domains()...).Action.Standing(); {
	case n.Action != social.ActRestore || m.post != "" || n.Only != "":
	case standing != "" && standing == m.user.Standing:
		return social.Errorf(social.Conflict, "@%s is %s because its domain is; change the rule for the domain first", m.user.Username, standing)
	case m.actor.SuspendedThere && !m.actor.SuspendedHere():
		return social.Errorf(social.Conflict, "@%s is suspended by its own server, and returns when that lifts the suspension", m.user.Username)
	}
	return nil
}

// perform commits an action with tx. A held post is published before that, with ctx; another run finds it published.
func (s *Service) perform(ctx, tx context.Context, a *social.Action, n social.NewAction, m target, remember txn.Remember) error {
	ms, logged, err := s.changes(ctx, tx, a, n, m)
	if err != nil {
		return err
	}
	scope := scopeOf(*a, m, n.ResolveAll)
	kept, err := s.keepEvidence(ctx, tx, scope, m, sizeOf(ms))
	if err != nil {
		return err
	}
	scope.hasCase, scope.inCase = kept.hasCase, kept.from
	resolved, err := s.resolve(tx, scope, m.report, kept.bytes+sizeOf(ms))
	if err != nil {
		return err
	}
	w := store.Write{Mutations: slices.Concat(ms, kept.mutations, resolved.mutations)}
	if logged = append(logged, kept.logged...); a.Action == social.ActSuspend {
		hashes, err := s.hashesOfAccount(tx, a.User, m.mailbox)
		if err != nil {
			return err
		}
		logged = append(logged, schema.MailboxesField(append(hashes, resolved.mailboxes...)))
	}
	if m.isToldOf(a.Action) {
		w.Mutations = append(append(w.Mutations, schema.PutActionNotice(*a, m.excerpt(a.Action))), s.notifyUser(*a)...)
	}
	if !a.EndsAt.IsZero() {
		w.Mutations = append(w.Mutations, schema.Timer{At: a.EndsAt, Kind: schema.ActionEnds, Subject: a.ID}.Put())
	}
	if err := remember(&w, a.ID); err != nil {
		return err
	}
	if err := s.commitWith(tx, *a, logged, w.Mutations); err != nil {
		return m.explainRestoration(err)
	}
	s.hasten(ctx, *a, m)
	s.finishResolving(ctx, scope, resolved)
	return nil
}

// hasten applies an action in other partitions before the response. If that fails, fan-out and the action's timer do it.
func (s *Service) hasten(ctx context.Context, a social.Action, m target) {
	if a.Action == social.ActSuspend || a.Action == social.ActDisable || a.Action == social.ActDelete {
		s.Ended(ctx, a.User)
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if message := m.content.Message; message != nil && removes(a.Action) {
		_ = consistency.WriteEverywhere(ctx, s.Rows, store.Write{Mutations: []store.Mutation{{Key: schema.ChannelMessage(message.Channel, message.ID), Op: store.Remove}}})
	}
	if changed, err := s.updateMailboxes(ctx, a); changed && err == nil { // or the timer could undo an admin's next step
		done := actionTaken(a)
		done.State = mailboxesUpdated
		_, _ = s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{done.Put()}})
	}
}

// changes returns the mutations that an action applies to its target, and fields for its log entry.
func (s *Service) changes(ctx, tx context.Context, a *social.Action, n social.NewAction, m target) (ms []store.Mutation, logged []store.FieldValue, err error) {
	held := m.report.Kind == social.ReportHeld && m.report.State == social.ReportOpen
	switch sanctions := sanctionsOf(*a, n); {
	case m.appealed.Action == social.ActRemove:
		ms, err = s.restoration(ctx, tx, m)
		logged = append(logged, schema.Sanctions(nil))
	case sanctions != nil && m.isDeparted:
		logged = append(logged, schema.Sanctions([]string{a.ID}))
	case sanctions != nil:
		ms, logged, err = s.sanction(ctx, tx, *a, m, sanctions)
	case a.Action.OnReport():
		ms, err = s.changeReport(*a, m.report)
	case held && a.Action == social.ActApprove && social.IsRemote(a.User):
		ms, err = s.releasing(ctx, m.report.Report)
	case held && a.Action == social.ActApprove:
		a.Post, err = s.release(ctx, m.report.Report)
	case held && removes(a.Action) && !m.namesContent(): // its job is deleted with the report
	default:
		ms, err = s.effect(tx, *a, m)
	}
	return ms, logged, err
}

// effect returns the mutations of the remaining actions.
func (s *Service) effect(tx context.Context, a social.Action, m target) ([]store.Mutation, error) {
	if removes(a.Action) && !m.namesContent() || a.Action == social.ActMarkSensitive {
		return nil, social.InvalidField("post", "is required for %s", a.Action)
	}
	switch a.Action {
	case social.ActWarn:
		return nil, nil
	case social.ActRemove, social.ActPurge:
		return s.removal(tx, a, m)
	case social.ActDelete:
		if m.user.Origin != nil {
			return schema.RemoteRemoval(m.user, m.actor), nil
		}
		row, err := s.Rows.Get(tx, schema.User(a.User))
		return schema.MemberRemoval(m.user, row), err
	case social.ActApprove:
		if row, err := s.Rows.Get(tx, schema.User(a.User)); err != nil {
			return nil, err
		} else if m.user.Standing != social.Pending || !schema.IsSet(row, schema.FieldPending) {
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
