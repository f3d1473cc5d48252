package people

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// ReadPost reads a post that the person wrote, edited or deleted.
func (c *Crowd) ReadPost(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note) {
	var got social.Post
	_, node, err := c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) (err error) {
		got, err = at.GetPost(ctx, n.ID)
		return err
	})
	if err == nil || client.StatusOf(err) == http.StatusNotFound {
		c.checkOwnPost(p, n.ID, node, "read", err == nil, got.Text)
	}
}

// ReadHome reads the newest posts of the home timeline. The person's own posts must appear
// immediately.
func (c *Crowd) ReadHome(ctx context.Context, via *loadgen.Nodes, p *Person) {
	var page social.Page[social.Post]
	_, node, err := c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) (err error) {
		page, err = at.Home(ctx, social.PageRequest{})
		return err
	})
	if err != nil {
		return
	}
	for _, n := range p.Posts {
		isShown := slices.ContainsFunc(page.Items, n.is)
		isAbove := len(page.Items) > 0 && n.ID > page.Items[len(page.Items)-1].ID
		if isShown || n.actions[0].Other == "" && (page.Next == "" || isAbove) { // home leaves out some replies
			c.checkOwnPost(p, n.ID, node, "home", isShown, "")
		}
	}
}

// ReadOther reads what another person posted, which is compared once the cluster has
// settled.
func (c *Crowd) ReadOther(ctx context.Context, via *loadgen.Nodes, p *Person, other string) {
	_, _, _ = c.ask(ctx, via, p, Reads, func(ctx context.Context, at *client.Client) error {
		_, err := at.UserPosts(ctx, other, social.PageRequest{})
		return err
	})
}

// checkOwnPost compares an answer about a person's own post with what the person's session must
// show. An empty text is not compared.
func (c *Crowd) checkOwnPost(p *Person, id string, node int, asked string, exists bool, text string) {
	at := slices.IndexFunc(p.Posts, func(n *Note) bool { return n.ID == id })
	if at < 0 {
		return
	}
	f := (&reader{marks: c.Journal.markEntries()}).post(p.Posts[at].actions)
	detail := ""
	switch {
	case exists && !f.Exists:
		detail = "the author reads a post that they deleted"
	case !exists && !f.Gone:
		detail = "the author does not find a post that they made"
	case exists && text != "" && !slices.Contains(f.Versions, text):
		detail = fmt.Sprintf("the author reads %q after %q", text, f.Versions)
	}
	if detail != "" {
		detail += fmt.Sprintf(" (asked: %s, at %s, session %s)", asked, time.Now().Format(time.TimeOnly), p.session)
		c.Fault(Fault{Kind: Backwards, Node: node, User: p.Name, Thing: id, Detail: detail})
	}
}

// checkAbsence checks a 404 for an action on the person's own post, or on another account.
func (c *Crowd) checkAbsence(p *Person, e Entry) {
	if e.Post != "" && e.Alias == "" { // an alias is not in the session
		c.checkOwnPost(p, e.Post, e.Node, string(e.Action), false, "")
	}
	for _, other := range c.Everybody() {
		if e.Action == Follow && e.By == "" && other.ID == e.Other && c.Journal.isEverywhere(other.signUp) {
			c.Fault(Fault{Kind: Denied, Node: e.Node, User: p.Name, Thing: other.ID, Detail: "an account is not found"})
		}
	}
}
