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
)

// makeMail returns the service that queues email. It needs n.jobs.
func (n *Node) makeMail() (*mail.Service, error) {
	cfg := mail.Config{
		PasswordFile: n.cfg.SMTPPasswordFile, Templates: n.cfg.MailTemplates, PublicURL: n.cfg.PublicURL,
		Dial: n.deps.DialMail, Secrets: n.secrets, Jobs: n.jobs, Now: n.deps.Now, Log: n.log,
		LogsMail:      n.cfg.UnsafeLogMail,
		ExpectsServer: func() bool { e := n.settings.Current(); return e.SMTP != "" || e.IsInherited("smtp") },
	}
	service, err := mail.New(cfg)
	if err == nil {
		err = n.settings.Watch(config.Mail, func(e *settings.Effective) (func(), error) {
			cfg.Server, cfg.Password, cfg.From = e.SMTP, e.SMTPPassword, e.MailFrom
			return service.PrepareServer(cfg)
		})
	}
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	n.deps.Transport.Handle(protoMailWorks, func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		service.Works()
		return nil, nil
	})
	n.schedule(service.Task())
	return service, nil
}

// protoMailWorks tells a node that a test email was accepted. The request and the reply are empty.
const protoMailWorks = "node/mail/works"

// sendTestEmail also ends the findings about mail on the other nodes, which may send nothing more for hours.
func (n *Node) sendTestEmail(ctx context.Context, service *mail.Service, to string) error {
	if err := service.SendTest(ctx, to); err != nil {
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
