package node

import (
	"context"
	"fmt"
	"time"

	"grapevine/node/front/mastodon"
	"grapevine/node/outbound"
	"grapevine/services/jobs"
	"grapevine/services/notify"
	"grapevine/services/push"
	"grapevine/services/social"
	"grapevine/services/users"
	"grapevine/services/webhooks"
)

// startPush starts to send push messages, under the rules for webhooks on where they may go.
func (n *Node) startPush(broker *jobs.Broker, accounts *users.Service, inbox *notify.Service) (*push.Service, error) {
	permitted, sender := n.permitted(), n.deps.Webhooks
	if sender == nil {
		poster := outbound.NewPoster(permitted)
		n.parts.add("push service connections", poster.Close)
		sender = poster
	}
	service, err := push.New(push.Config{
		Rows: n.store, Users: accounts, Inbox: inbox, Key: n.deps.Secret.Key, Payload: mastodon.PushPayload, Now: n.deps.Now,
		CheckURL: func(field, url string) error { return webhooks.CheckURL(field, url, permitted) },
		Post: func(ctx context.Context, url string, header map[string]string, body []byte) (int, time.Duration, error) {
			header["User-Agent"] = "Grapevine-Push/1"
			reply, err := sender.Send(ctx, webhooks.Request{URL: url, Header: header, Body: body})
			return reply.Status, reply.RetryAfter, err
		},
	})
	if err != nil {
		return nil, fmt.Errorf("push: %w", err)
	}
	n.parts.add("push messages", until(func(ctx context.Context) {
		n.jobs.Serve(ctx, broker, map[string]jobs.Work{social.PushQueue: service.Send})
	}))
	return service, nil
}
