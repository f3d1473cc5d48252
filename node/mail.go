package node

import (
	"context"
	"fmt"

	"grapevine/node/config"
	"grapevine/node/outbound/mail"
	"grapevine/node/settings"
	"grapevine/services/social"
)

// startMail starts to send e-mail. It needs n.jobs.
func (n *Node) startMail(resets func(ctx context.Context, username, address string) ([]social.MailMessage, error)) (err error) {
	cfg := mail.Config{
		PasswordFile: n.cfg.SMTPPasswordFile, Templates: n.cfg.MailTemplates, PublicURL: n.cfg.PublicURL,
		Dial: n.deps.DialMail, Secrets: n.secrets, Jobs: n.jobs, Resets: resets, Now: n.deps.Now, Log: n.log,
		ExpectsServer: func() bool { e := n.settings.Current(); return e.SMTP != "" || e.IsInherited("smtp") },
	}
	if n.mail, err = mail.New(cfg); err == nil {
		err = n.settings.Watch(config.Mail, func(e *settings.Effective) (func(), error) {
			cfg.Server, cfg.Password, cfg.From = e.SMTP, e.SMTPPassword, e.MailFrom
			return n.mail.PrepareServer(cfg)
		})
	}
	if err != nil {
		return fmt.Errorf("mail: %w", err)
	}
	n.parts.add("mail", until(n.mail.Run))
	return nil
}
