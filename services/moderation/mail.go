package moderation

import (
	"context"
	"time"

	"grapevine/services/social"
)

// mailTimeout is the timeout for queueing an email.
const mailTimeout = 5 * time.Second

// sendMail tells an account's owner of an action, once.
// Errors are ignored, because the action is done and its notice has the same information.
func (s *Service) sendMail(ctx context.Context, a social.Action, to social.Mailbox) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mailTimeout) // the moderator may have left
	defer cancel()
	m := social.MailMessage{
		Template: social.MailModerated, To: to.Address, Languages: to.Languages, Username: a.Username, Action: a.Action, Reason: a.Reason, About: a.ReportKind, Once: a.ID, EndsAt: a.EndsAt,
	}
	switch {
	case a.ReportKind == social.ReportSignUp: // several moderators may decide the same at once, on different nodes
		m.Once = string(a.Action) + " " + a.User
	case a.ReportKind != "":
		m.Once = string(a.Action) + " " + a.Report
	case a.Post != "":
		m.About = "post"
	case a.Item != social.Item{}:
		m.About = "item"
	case a.Undoes != "":
		m.About, m.Once = "end", "end "+a.Undoes
	}
	switch {
	case to.Address != "":
		_ = s.Mail.Send(ctx, m)
	case a.ReportKind == social.ReportSignUp && a.Action == social.ActApprove:
		// An applicant may have missed the confirmation. A rejection is not sent, since spammers enter
		// the addresses of strangers.
		_ = s.Users.SendToUnconfirmed(ctx, a.User, m)
	}
}
