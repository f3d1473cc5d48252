package node

import (
	"fmt"

	"grapevine/node/outbound/mail"
)

// startMail starts to send e-mail.
func (n *Node) startMail() (*mail.Office, error) {
	office, err := mail.New(mail.Config{
		Server: n.cfg.SMTP, PasswordFile: n.cfg.SMTPPasswordFile, From: n.cfg.MailFrom, Templates: n.cfg.MailTemplates, PublicURL: n.cfg.PublicURL, Log: n.log,
	})
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	n.parts.add("mail", until(office.Run))
	return office, nil
}
