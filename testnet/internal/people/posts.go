package people

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// draft is a post to be sent. Its text is unique, and is also its Idempotency-Key.
type draft struct {
	client.NewPost
	hasSound    bool
	soundCopies int // once it is uploaded
}

// send uploads the sound, unless that is done, and sends the post.
func (d *draft) send(ctx context.Context, at *client.Client) (social.Post, error) {
	if d.hasSound && d.Media == nil {
		var reply client.Reply
		sound, err := at.Upload(client.Capture(ctx, &reply), bytes.NewReader(SoundOf(d.Text)), d.Text)
		if err != nil {
			return social.Post{}, err
		}
		d.Media, d.soundCopies = []string{sound.ID}, reply.Copies
	}
	d.Key = d.Text
	return at.Post(ctx, d.NewPost)
}

// Post creates a post, which is for followers if the account may be locked. Its text must be unique.
func (c *Crowd) Post(ctx context.Context, via *loadgen.Nodes, p *Person, text string) {
	if p.last = (draft{Text: text}); p.mayBeLocked.Load() {
		p.last.Visibility = social.Followers
	}
	c.post(ctx, via, p)
}

// PostSound creates a post with an audio file. Its text must be unique.
func (c *Crowd) PostSound(ctx context.Context, via *loadgen.Nodes, p *Person, text string) {
	p.last = draft{Text: text, hasSound: true}
	c.post(ctx, via, p)
}

// Reply creates a public reply to a post of the journal. Its text must be unique.
func (c *Crowd) Reply(ctx context.Context, via *loadgen.Nodes, p *Person, parent, text string) {
	p.last = draft{Text: text, ReplyTo: parent, Visibility: social.Public}
	c.post(ctx, via, p)
}

// post sends the person's draft. The journal gets the copies of the post or of its sound, whichever are fewer.
func (c *Crowd) post(ctx context.Context, via *loadgen.Nodes, p *Person) {
	e, made, ok := c.send(ctx, via, p, &p.last)
	if !ok {
		return
	}
	if e.Post = made.ID; len(made.Media) > 0 {
		e.Sound, e.Copies = made.Media[0].URL, min(e.Copies, p.last.soundCopies)
	}
	c.Journal.Add(e)
	p.Posts = append(p.Posts, &Note{ID: made.ID, actions: []Entry{e}})
	p.Posts = p.Posts[max(0, len(p.Posts)-kept):]
}

func (c *Crowd) send(ctx context.Context, via *loadgen.Nodes, p *Person, d *draft) (Entry, social.Post, bool) {
	var made social.Post
	e := Entry{Action: Post, Text: d.Text, Other: d.ReplyTo}
	e, ok := c.write(ctx, via, p, e, func(ctx context.Context, at *client.Client) (err error) {
		made, err = d.send(ctx, at)
		return err
	})
	return e, made, ok
}

// Retry sends the person's last post again. If that was acknowledged, it does so without the session, like an app
// that has lost the response.
func (c *Crowd) Retry(ctx context.Context, via *loadgen.Nodes, p *Person) {
	at := slices.IndexFunc(p.Posts, func(n *Note) bool { return n.actions[0].Text == p.last.Text })
	if at < 0 {
		if p.last.Text != "" {
			c.post(ctx, via, p)
		}
		return
	}
	n, forgetful := p.Posts[at], &Person{ID: p.ID, Name: p.Name, token: p.token, signUp: p.signUp}
	if e, made, ok := c.send(ctx, via, forgetful, &p.last); ok && made.ID != n.ID {
		e.Post, e.Alias, n.alias = n.ID, made.ID, made.ID
		c.Journal.Add(e)
		n.actions = append(n.actions, e)
	}
}

// Edit changes the text of a post.
func (c *Crowd) Edit(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note, text string) {
	c.change(ctx, via, p, n, Entry{Action: Edit, Text: text}, func(ctx context.Context, at *client.Client) error {
		_, err := at.EditPost(ctx, n.ID, client.PostPatch{Text: text})
		return err
	})
}

// Delete deletes a post, by the id that its author was given last.
func (c *Crowd) Delete(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note) {
	c.change(ctx, via, p, n, Entry{Action: Delete, Alias: n.alias}, func(ctx context.Context, at *client.Client) error {
		return at.DeletePost(ctx, cmp.Or(n.alias, n.ID))
	})
}

func (c *Crowd) change(ctx context.Context, via *loadgen.Nodes, p *Person, n *Note, e Entry, do request) {
	e.Post = n.ID
	if e, ok := c.write(ctx, via, p, e, do); ok {
		c.Journal.Add(e)
		n.actions = append(n.actions, e)
	}
}
