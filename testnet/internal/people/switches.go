package people

import (
	"context"
	"slices"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// Follow makes a person follow or unfollow another.
func (c *Crowd) Follow(ctx context.Context, via *loadgen.Nodes, p *Person, other string, follow bool) {
	e, do := Entry{Action: Follow, Other: other}, (*client.Client).Follow
	if !follow {
		e.Action, do = Unfollow, (*client.Client).Unfollow
	}
	e, ok := c.write(ctx, via, p, e, func(ctx context.Context, at *client.Client) error {
		return do(at, ctx, p.ID, other)
	})
	if !ok {
		return
	}
	isLocked := func(o *Person) bool { return o.ID == other && o.mayBeLocked.Load() }
	if follow && slices.ContainsFunc(c.Everybody(), isLocked) {
		e.Action = Request
	}
	c.Journal.Add(e)
	p.Follows[other] = follow
}

// Lock makes a person approve their new followers.
func (c *Crowd) Lock(ctx context.Context, via *loadgen.Nodes, p *Person) {
	p.mayBeLocked.Store(true)
	c.act(ctx, via, p, Entry{Action: Lock}, func(ctx context.Context, at *client.Client) error {
		_, err := at.UpdateUser(ctx, p.ID, client.UserPatch{Locked: new(true)})
		return err
	})
}

// Approve approves another's request to follow a person.
func (c *Crowd) Approve(ctx context.Context, via *loadgen.Nodes, p *Person, follower string) {
	e := Entry{Action: Follow, User: follower, By: p.ID, Other: p.ID}
	c.act(ctx, via, p, e, func(ctx context.Context, at *client.Client) error { return at.ApproveFollower(ctx, follower) })
}

// RemoveFollower ends another's follow of a person.
func (c *Crowd) RemoveFollower(ctx context.Context, via *loadgen.Nodes, p *Person, follower string) {
	e := Entry{Action: Unfollow, User: follower, By: p.ID, Other: p.ID}
	c.act(ctx, via, p, e, func(ctx context.Context, at *client.Client) error { return at.RemoveFollower(ctx, follower) })
}

// Like likes a post of the journal.
func (c *Crowd) Like(ctx context.Context, via *loadgen.Nodes, p *Person, post string) {
	p.liked = post
	e := Entry{Action: Like, Other: post}
	c.act(ctx, via, p, e, func(ctx context.Context, at *client.Client) error { return at.Like(ctx, post) })
}

// Unlike removes the like that the person has sent last, if there is one.
func (c *Crowd) Unlike(ctx context.Context, via *loadgen.Nodes, p *Person) {
	if p.liked != "" {
		e := Entry{Action: Unlike, Other: p.liked}
		c.act(ctx, via, p, e, func(ctx context.Context, at *client.Client) error { return at.Unlike(ctx, p.liked) })
	}
}

// act is write for an action that only the journal remembers.
func (c *Crowd) act(ctx context.Context, via *loadgen.Nodes, p *Person, e Entry, do request) {
	if e, ok := c.write(ctx, via, p, e, do); ok {
		c.Journal.Add(e)
	}
}
