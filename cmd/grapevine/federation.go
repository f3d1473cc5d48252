package main

import (
	"fmt"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

type federationVerb struct {
	staff `embed:""`
	Name  string              `arg:"" optional:"" help:"Only servers with this in their name."`
	State *social.ServerState `enum:"up,failing,down" placeholder:"STATE" help:"Only servers in this state: ${enum}."`
	Order string              `enum:"backlog,followers,following,host" default:"backlog" placeholder:"ORDER" help:"What to sort by: ${enum}. By host, all servers are listed; otherwise the first 100. (${default})"`
}

// Help implements kong.HelpProvider.
func (federationVerb) Help() string {
	return `FOLLOWERS are the server's follows of members, and FOLLOWING the members' follows there. BACKLOG is what
waits to be sent to it. A server is failing if the last delivery has failed, and down after two days of
that. It is then tried once an hour, until it answers.

  grapevine federation --secret-file secret
  grapevine federation --state down --secret-file secret
  grapevine federation example.org -o json --secret-file secret`
}

func (v *federationVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		q, all := social.ServerQuery{Name: v.Name, Order: v.Order}, []social.Server{}
		if v.State != nil {
			q.State = *v.State
		}
		for pageReq := (social.PageRequest{Limit: social.MaxPage}); ; {
			page, err := as.Servers(c.ctx, q, pageReq)
			if err != nil {
				return err
			}
			if page.Shards.Answered < page.Shards.Asked {
				fmt.Fprintln(c.err, "Note: a part of the cluster does not answer, so servers may be missing; see grapevine status.")
			}
			if all, pageReq.Cursor = append(all, page.Items...), page.Next; page.Next == "" {
				return c.show(all, serverRows(all))
			}
		}
	})
}

func serverRows(servers []social.Server) *rows {
	when := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return minute(t)
	}
	t := head("server", "state", "rule", "followers", "following", "backlog", "last success", "last failure", "last error")
	for _, s := range servers {
		t.add(s.Host, s.State, orDash(string(s.Rule)), s.Followers, s.Following, s.Backlog, when(s.LastSuccess), when(s.LastFailure), orDash(excerpt(s.LastError)))
	}
	return t
}
