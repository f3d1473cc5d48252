package torture

import (
	"context"
	"errors"
	"fmt"

	"grapevine/node/client"
	"grapevine/services/social"
)

// The first formats whose page cursors and event IDs this build accepts.
const (
	firstDataWithCursors   = 2
	firstRulesWithEventIDs = 5
)

// keepTokens has the earlier build issue what clients keep: a login token, a session token, cursors and
// an event ID. It records what each must give after the upgrade.
func (u *upgrade) keepTokens(ctx context.Context) error {
	n := &featureUser{upgrade: u, ctx: ctx}
	who := n.signUp(u.load.nodes.All()[0], "early_user")
	if who == nil {
		return errors.New("no account")
	}
	health, err := u.operatorAt(who.client).Health(ctx)
	if err != nil {
		return err
	}
	first, err := who.client.Post(ctx, client.NewPost{Text: "first"})
	if err != nil {
		return err
	}
	event, err := awaitEvent(ctx, who.client, "", func(e client.StreamEvent) bool { return e.ID != "" })
	if err != nil {
		return err
	}
	second, err := who.client.Post(ctx, client.NewPost{Text: "second"})
	if err != nil {
		return err
	}
	resume := func(ctx context.Context, c *client.Client) (any, error) {
		return awaitEvent(ctx, c, event.ID, func(e client.StreamEvent) bool { return e.Event == "post" })
	}
	if health.Formats.Rules >= firstRulesWithEventIDs {
		n.expect("a stream resumed from an earlier event ID", who, second.ID, resume)
	}
	session := who.client.Session()
	n.expect("a read with an earlier session token", who, second.ID, func(ctx context.Context, c *client.Client) (any, error) {
		return c.With(client.WithSession(session)).GetPost(ctx, second.ID)
	})
	if health.Formats.Data < firstDataWithCursors {
		return nil
	}
	for what, list := range map[string]func(context.Context, *client.Client, social.PageRequest) (social.Page[social.Post], error){
		"the home timeline": func(ctx context.Context, c *client.Client, pageReq social.PageRequest) (social.Page[social.Post], error) {
			return c.Home(ctx, pageReq)
		},
		"a user's posts": func(ctx context.Context, c *client.Client, pageReq social.PageRequest) (social.Page[social.Post], error) {
			return c.UserPosts(ctx, who.ID, pageReq)
		},
	} {
		page, err := list(ctx, who.client, social.PageRequest{Limit: 1})
		if err != nil {
			return err
		}
		n.expect(what+" from an earlier cursor", who, first.ID, func(ctx context.Context, c *client.Client) (any, error) {
			return list(ctx, c, social.PageRequest{Cursor: page.Next, Limit: 1})
		})
	}
	return nil
}

// awaitEvent returns the first wanted event of the home stream after an event ID.
func awaitEvent(ctx context.Context, c *client.Client, after string, wanted func(client.StreamEvent) bool) (found client.StreamEvent, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	errFound := errors.New("found")
	err = c.Stream(ctx, client.StreamOptions{Channels: []string{"home"}, After: after}, func(e client.StreamEvent) error {
		if found = e; wanted(e) {
			return errFound
		}
		return nil
	})
	if !errors.Is(err, errFound) {
		return found, fmt.Errorf("stream, whose last event was %q: %w", found.Event, err)
	}
	return found, nil
}
