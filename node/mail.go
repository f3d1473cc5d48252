package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/node/config"
	"grapevine/node/outbound/mail"
	"grapevine/node/settings"
	"grapevine/p2p"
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
	n.deps.Transport.Handle(protoMailWorks, func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		n.mail.Works()
		return nil, nil
	})
	n.parts.add("mail", until(n.mail.Run))
	return nil
}

// protoMailWorks tells a node that a test email was accepted. The request and the reply are empty.
const protoMailWorks = "node/mail/works"

// sendTestEmail also ends the findings about mail on the other nodes, which may send nothing more for hours.
func (n *Node) sendTestEmail(ctx context.Context, to string) error {
	if err := n.mail.SendTest(ctx, to); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var calls sync.WaitGroup
	for _, m := range n.deps.Members.Members() {
		if m.Alive && m.ID != n.ID() { // one that misses it keeps its finding until its own next email
			calls.Go(func() { _, _ = n.deps.Transport.Call(ctx, m.ID, protoMailWorks, nil) })
		}
	}
	calls.Wait()
	return nil
}
