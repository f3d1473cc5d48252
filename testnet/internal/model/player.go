package model

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/dataset"
)

// Player applies the same actions to a cluster and to a Model, one after another, each at
// a random node. It passes the session token on, so that each action sees the writes of
// earlier ones.
type Player struct {
	Model *Model
	// Actions counts the actions, and Refused those that both the model and the cluster rejected.
	Actions, Refused int

	nodes     *loadgen.Nodes
	rand      *rand.Rand
	session   string
	tokens    map[string]string
	passwords map[string]string
	names     int
	made      []string // posts, deleted ones too
}

// NewPlayer returns a player with an empty network. r makes all random choices.
func NewPlayer(nodes *loadgen.Nodes, r *rand.Rand) *Player {
	nodes.Rand = r
	return &Player{Model: New(), nodes: nodes, rand: r, tokens: map[string]string{}, passwords: map[string]string{}}
}

// as returns the client for an account, or an anonymous one for "".
func (p *Player) as(user string, c *client.Client) *client.Client {
	return c.With(client.WithToken(p.tokens[user]), client.WithSession(p.session))
}

// retryTimeout is how long an action is retried while no node can serve it.
const retryTimeout = time.Minute

// do makes a call at a random node. It retries at others while the outcome is unknown, since all
// calls are safe to repeat.
func (p *Player) do(ctx context.Context, user string, call func(c *client.Client) error) error {
	_, err := p.nodes.Do(ctx, retryTimeout, func(_ context.Context, c *client.Client) error {
		c = p.as(user, c)
		err := call(c)
		p.session = c.Session()
		return err
	})
	return err
}

// propagationTime is longer than the asynchronous effects of an action take.
const propagationTime = 2 * time.Second

// perform makes a call for a user. If the model allows it, the cluster must accept it, and done
// updates the model; otherwise the cluster must reject it.
func (p *Player) perform(ctx context.Context, user, what string, allowed bool, call func(c *client.Client) error, done func()) error {
	err := p.do(ctx, user, call)
	p.Actions++
	status := client.StatusOf(err)
	switch {
	case err != nil && status == 0 || status >= http.StatusInternalServerError:
		return fmt.Errorf("%s: %w", what, err)
	case err != nil && allowed:
		return fmt.Errorf("%s: the model accepts it, but the cluster returns %w", what, err)
	case err == nil && !allowed:
		return fmt.Errorf("%s: the cluster accepts it, but the model rejects it", what)
	case err != nil:
		p.Refused++
	default:
		done()
	}
	return nil
}

// SignUp creates n users with generated names.
func (p *Player) SignUp(ctx context.Context, n int) error {
	for range n {
		p.names++
		if _, err := p.signUp(ctx, client.SignUp{Username: "user" + strconv.Itoa(p.names), Password: "a long password"}); err != nil {
			return err
		}
	}
	return nil
}

func (p *Player) signUp(ctx context.Context, in client.SignUp) (id string, err error) {
	in.Key = in.Username
	err = p.perform(ctx, "", "sign up "+in.Username, true, func(c *client.Client) error {
		made, err := c.SignUp(ctx, in)
		if err == nil {
			id, p.tokens[made.ID], p.passwords[made.ID] = made.ID, made.Session.Token, in.Password
			p.Model.SignUp(made.User)
		}
		return err
	}, func() {})
	return id, err
}

// Load creates the users, follows and posts of a dataset, and calls progress after each.
func (p *Player) Load(ctx context.Context, d *dataset.Dataset, progress func()) error {
	ids := make([]string, len(d.Users))
	for i, u := range d.Users {
		var err error
		ids[i], err = p.signUp(ctx, client.SignUp{
			Username: u.Username, Password: d.Password(i), DisplayName: u.DisplayName, Bio: u.Bio,
		})
		if err != nil {
			return err
		}
		progress()
	}
	for _, f := range d.Follows {
		if err := follow(p, ctx, ids[f.From], ids[f.To]); err != nil {
			return err
		}
		progress()
	}
	posts := make([]string, len(d.Posts))
	for i, post := range d.Posts {
		in := client.NewPost{Text: post.Text}
		if post.ReplyTo != dataset.NoReply {
			in.ReplyTo = posts[post.ReplyTo]
		}
		var err error
		posts[i], err = p.post(ctx, ids[post.Author], in)
		if err != nil && client.StatusOf(err) != http.StatusUnprocessableEntity { // the API rejects the text
			return fmt.Errorf("post %d: %w", i, err)
		}
		progress()
	}
	return nil
}

// some returns two different users at random.
func (p *Player) some() (one, other string) {
	ids := p.Model.active()
	i := p.rand.IntN(len(ids))
	j := (i + 1 + p.rand.IntN(len(ids)-1)) % len(ids)
	return ids[i], ids[j]
}

// somePost returns a random post, more likely a recent one. It may have been deleted.
func (p *Player) somePost() string {
	back := min(p.rand.IntN(len(p.made)), p.rand.IntN(len(p.made)))
	return p.made[len(p.made)-1-back]
}

// own returns a random post of a user that is not a repost, and false if there is none.
func (p *Player) own(user string) (string, bool) {
	ids := slices.DeleteFunc(p.Model.by(user, user), func(id string) bool { return p.Model.posts[id].repostOf != "" })
	if len(ids) == 0 {
		return "", false
	}
	return ids[p.rand.IntN(len(ids))], true
}

// post creates a post in the cluster and in the model. It returns the post's id, or "" if
// it was refused.
func (p *Player) post(ctx context.Context, user string, in client.NewPost) (string, error) {
	in.Key = strconv.Itoa(len(p.made)) + "-" + user
	var made social.Post
	allowed := in.ReplyTo == "" || p.Model.sees(user, in.ReplyTo)
	err := p.perform(ctx, user, "post", allowed, func(c *client.Client) (err error) {
		made, err = c.Post(ctx, in)
		return err
	}, func() {
		made.Visibility, made.To = p.Model.audience(user, in)
		p.Model.Post(made)
		p.made = append(p.made, made.ID)
	})
	return made.ID, err
}

// once makes a deletion safe to retry: after the first attempt, a status in gone is not an error.
func once(del func(c *client.Client) error, gone ...int) func(c *client.Client) error {
	again := false
	return func(c *client.Client) error {
		err := del(c)
		if again && slices.Contains(gone, client.StatusOf(err)) {
			return nil
		}
		again = true
		return err
	}
}
