package moderation

import (
	"context"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A moderator gets one email for each kind of report in a period. The first report of a period sends it, and sets a timer for the
// period's end, whose state is that report. Further ones only change the state, and the timer then sends the next period's email.
const (
	digestPeriod = 15 * time.Minute
	moreReports  = "more"
	maxCounted   = 1000 // reports for one email
)

func (s *Service) digestTimer(user, kind, state string) schema.Timer {
	return schema.Timer{At: s.Now().Truncate(digestPeriod).Add(digestPeriod), Kind: schema.DigestDue, Subject: user, Topic: kind, State: state}
}

func (s *Service) mailReport(ctx context.Context, who social.Identity, r social.Report) error {
	if who.User == social.Operators || who.User == r.Reporter || r.State != social.ReportOpen {
		return nil
	}
	return s.mailOnce(ctx, s.digestTimer(who.User, r.Kind, r.ID), 1)
}

// sendDigest handles schema.DigestDue.
func (s *Service) sendDigest(ctx context.Context, t schema.Timer) error {
	if t.State != moreReports {
		return nil
	}
	return s.mailOnce(ctx, s.digestTimer(t.Subject, t.Topic, "digest"), 0)
}

// mailOnce sends the email of a period, or notes that there is more to tell. least is how many reports are known to wait.
func (s *Service) mailOnce(ctx context.Context, t schema.Timer, least int) error {
	who := social.Identity{User: t.Subject}
	m, err := s.mailToStaff(ctx, who, t.Topic)
	if err != nil || m.To == "" {
		return err
	}
	isFirst, err := txn.Result(ctx, who.User, func(tx context.Context) (bool, error) {
		rows, err := s.Rows.GetMany(tx, []store.Key{t.Key()})
		if err != nil {
			return false, err
		}
		next := t
		stored, absent := schema.DecodeDocument[schema.Timer](rows[0])
		if absent == nil && stored.State != t.State {
			next.State = moreReports
		}
		if next.State != stored.State {
			_, err = s.Rows.Write(tx, store.Write{Mutations: []store.Mutation{next.Put()}})
		}
		return next.State != moreReports, err
	})
	if err != nil || !isFirst {
		return err
	}
	if m.Waiting, err = s.countWaiting(ctx, who); err != nil || max(m.Waiting[t.Topic], least) == 0 {
		return err
	}
	m.Waiting[t.Topic], m.Once = max(m.Waiting[t.Topic], least), t.Key().Sort
	return s.Mail.Send(ctx, m)
}

// mailToStaff returns a message about a kind of report. It has no recipient unless who is staff and wants it.
func (s *Service) mailToStaff(ctx context.Context, who social.Identity, about string) (m social.MailMessage, _ error) {
	if _, err := s.Users.CheckRole(ctx, who.User, social.RoleModerator); social.KindOf(err) == social.Forbidden {
		return m, nil
	} else if err != nil {
		return m, err
	}
	u, mailbox, err := s.Users.Inspect(ctx, who.User)
	if err != nil || mailbox.Address == "" {
		return m, err
	}
	wants, err := s.Inbox.Preferences(ctx, who)
	if about == social.ReportSignUp {
		wants.Report = wants.SignUp
	}
	if err != nil || wants.Report == social.NotifyOff && about != unattended {
		return m, err
	}
	return social.MailMessage{Template: social.MailStaff, To: mailbox.Address, Languages: mailbox.Languages, Username: u.Username, About: about, Path: "/moderation"}, nil
}

func (s *Service) countWaiting(ctx context.Context, who social.Identity) (map[string]int, error) {
	counts, pageReq := map[string]int{}, social.PageRequest{Limit: social.MaxPage}
	for range maxCounted / social.MaxPage {
		page, _, err := s.Reports(ctx, who, social.ReportOpen, pageReq)
		for _, r := range page.Items {
			counts[r.Kind]++
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return counts, err
		}
	}
	return counts, nil
}

// unattended is what the email of closeIfUnattended is about.
const unattended = "unattended"

// closeIfUnattended changes open sign-up to approval, if that is due.
func (s *Service) closeIfUnattended(ctx context.Context) error {
	ctx = store.WithRequest(ctx, &store.Request{})
	if due, err := s.Policy.IsUnattended(consistency.Majority(ctx)); err != nil || !due {
		return err
	}
	if _, err := s.Configure(ctx, social.Identity{User: social.Operators}, social.SettingsPatch{SignUp: new(social.SignUpApproval)}); err != nil {
		return err
	}
	return s.eachListener(ctx, func(who social.Identity) error {
		m, err := s.mailToStaff(ctx, who, unattended)
		if err != nil || m.To == "" {
			return err
		}
		return s.Mail.Send(ctx, m)
	})
}
