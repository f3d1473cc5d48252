package node

import (
	"context"
	"fmt"

	"grapevine/node/outbound/mail"
	"grapevine/services/social"
)

// startMail starts to send e-mail. It needs n.jobs.
func (n *Node) startMail(resets func(ctx context.Context, username, address string) ([]social.MailMessage, error)) (err error) {
	n.mail, err = mail.New(mail.Config{
		Server: n.cfg.SMTP, PasswordFile: n.cfg.SMTPPasswordFile, From: n.cfg.MailFrom, Templates: n.cfg.MailTemplates, PublicURL: n.cfg.PublicURL,
		Dial: n.deps.DialMail, Version: n.version, Secrets: n.secrets, Jobs: n.jobs, Resets: resets, Now: n.deps.Now, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("mail: %w", err)
	}
	n.parts.add("mail", until(n.mail.Run))
	return nil
}
