package main

import (
	"fmt"
	"slices"

	"grapevine/node/client"
	"grapevine/services/social"
)

// relayVerbs show and change the subscriptions to relays.
type relayVerbs struct {
	List   listRelaysVerb  `cmd:"" default:"withargs" help:"List the relays, with their state and last error."`
	Add    addRelayVerb    `cmd:"" aliases:"subscribe" help:"Subscribe to a relay, and exchange public posts with it."`
	Remove removeRelayVerb `cmd:"" aliases:"unsubscribe" help:"End the subscription to a relay."`
}

type listRelaysVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (listRelaysVerb) Help() string {
	return `A relay is pending until it accepts or rejects the subscription. Some wait for their operator to approve it.

  grapevine community relays --secret-file secret`
}

func (v *listRelaysVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.Relays(c.ctx)
		if err != nil {
			return err
		}
		return c.show(all.Items, relayRows(all.Items...))
	})
}

func relayRows(relays ...social.Relay) *rows {
	t := head("id", "url", "handshake", "state", "since", "last error")
	for _, r := range relays {
		t.add(r.ID, r.URL, r.Handshake, r.State, minute(r.CreatedAt), oneLine(r.LastError, 200))
	}
	return t
}

type addRelayVerb struct {
	staff     `embed:""`
	URL       string                 `arg:"" help:"The https URL of the relay's actor or inbox."`
	Handshake *social.RelayHandshake `enum:"mastodon,litepub" placeholder:"KIND" help:"How to subscribe: ${enum}. By default mastodon for an inbox, and litepub for an actor."`
}

// Help implements kong.HelpProvider.
func (addRelayVerb) Help() string {
	return `Once the relay has accepted, it gets the members' public posts, and those of its other subscribers appear in
the federated timeline. If it gives both URLs, use that of the actor. Run this again to repeat a request that
is pending or rejected.

  grapevine community relays add https://relay.example/actor --secret-file secret
  grapevine community relays add https://relay.example/inbox --secret-file secret`
}

func (v *addRelayVerb) Run(c *console) error {
	n := social.NewRelay{URL: v.URL}
	if v.Handshake != nil {
		n.Handshake = *v.Handshake
	}
	return v.do(c, func(as *client.Client) error {
		r, err := as.AddRelay(c.ctx, n)
		if err != nil {
			return refusedWith(err, "nothing was added; correct that and run the command again")
		}
		if r.State == social.RelayPending && !c.json {
			fmt.Fprintln(c.err, "To see whether the relay has accepted, run grapevine community relays.")
		}
		return c.show(r, relayRows(r))
	})
}

type removeRelayVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	Relay       string `arg:"" help:"Its URL or id, from grapevine community relays."`
}

// Help implements kong.HelpProvider.
func (removeRelayVerb) Help() string {
	return `The posts that the relay has brought stay until they expire.

  grapevine community relays remove https://relay.example/actor --secret-file secret`
}

func (v *removeRelayVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.Relays(c.ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all.Items, func(r social.Relay) bool { return r.ID == v.Relay || r.URL == v.Relay })
		if i < 0 {
			return &hinted{fmt.Errorf("there is no relay %q", v.Relay), "use a URL or an id from `grapevine community relays --secret-file FILE`"}
		}
		if err := v.confirm(c, "leave the relay %s", all.Items[i].URL); err != nil {
			return err
		}
		if err := as.RemoveRelay(c.ctx, all.Items[i].ID); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": all.Items[i].ID}, "nothing is exchanged with the relay any more")
	})
}
