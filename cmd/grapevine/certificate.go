package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"grapevine/node/client"
)

type certificateVerbs struct {
	Renew renewVerb `cmd:"" help:"Order a new certificate now, with a new key."`
}

type renewVerb struct {
	operator `embed:""`
	Timeout  time.Duration `default:"3m" help:"Time to wait. The cluster keeps trying after that. (${default})"`
}

// Help implements kong.HelpProvider.
func (renewVerb) Help() string {
	return `A cluster with --acme renews its certificate by itself. Use this if the authority has revoked it, or its
key may have been stolen. The old certificate is not revoked. Authorities limit how often a host gets a
certificate: Let's Encrypt to five times a week.

  grapevine certificate renew --data /var/lib/grapevine`
}

// renewalPoll is the interval at which the state of an order is polled.
const renewalPoll = 500 * time.Millisecond

func (v *renewVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	old, err := api.RenewCertificate(c.ctx)
	if client.StatusOf(err) == http.StatusConflict {
		return &hinted{err, "run this on a node with --acme. With --tls-cert, replace the files instead; the node reloads them without a restart"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	ctx, cancel := context.WithTimeout(c.ctx, v.Timeout)
	defer cancel()
	for {
		switch now := ownCertificate(ctx, api); {
		case now.Serial != "" && now.Serial != old.Serial:
			return c.say(now, fmt.Sprintf("%s has a new certificate, valid until %s; all nodes serve it within 30 seconds", now.Host, now.NotAfter.Format(time.DateOnly)))
		case now.Failing:
			return &hinted{fmt.Errorf("the order failed: %s", now.Error), now.Do + ". The cluster keeps trying, and `grapevine doctor` shows when"}
		}
		select {
		case <-time.After(renewalPoll):
		case <-ctx.Done():
			return &hinted{errors.New("there is no new certificate yet"), "run `grapevine doctor` to see why; " +
				"if the node was restarted meanwhile, run this command again"}
		}
	}
}

// ownCertificate returns the certificate of the queried node, or the zero value if it does not answer.
func ownCertificate(ctx context.Context, api *client.Client) client.Certificate {
	if overview, err := api.Overview(ctx, false, false); err == nil {
		for _, r := range overview.Nodes {
			if r.Member.ID == overview.Node && r.Certificate != nil {
				return *r.Certificate
			}
		}
	}
	return client.Certificate{}
}
