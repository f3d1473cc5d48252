// Package showcase adds to the sample village what a dataset cannot have: pictures, a poll, notifications, a report
// and an admin. Its posts are by accounts of its own, which no villager follows, so a check ignores them.
package showcase

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/sample"
)

// The usernames of the accounts that Add creates.
const (
	Admin   = "sample_admin"
	almanac = "sample_almanac"
	spammer = "sample_spammer"
)

// script makes requests in order, each with the session of those before it. After an error, it makes no more.
type script struct {
	nodes    *loadgen.Nodes
	accounts map[string]load.Account // by username
	session  string
	keys     int // the number of idempotency keys so far
	err      error
}

// operator stands for the operator in script.accounts. It is not a valid username.
const operator = "the operator"

// Add adds the showcase to a cluster into which the village has just been loaded.
func Add(
	ctx context.Context, nodes *loadgen.Nodes, operatorToken string, village *dataset.Dataset, done load.Done,
) error {
	s := &script{nodes: nodes, accounts: map[string]load.Account{operator: {Token: operatorToken}}}
	for i, u := range village.Users {
		s.accounts[u.Username] = done.Users[i]
	}
	s.signUp(ctx, Admin, "Sample Admin", "Decides the reports, and sets the rules.")
	s.signUp(ctx, almanac, "Sample Almanac", "Pictures and questions from the valley.")
	s.signUp(ctx, spammer, "Sample Spammer", "Here to be reported.")
	s.describe(ctx)
	for _, follow := range [][2]string{
		{sample.Visitor, Admin}, {sample.Visitor, almanac}, {Admin, almanac}, {Admin, "magda"}, {almanac, sample.Visitor},
	} {
		s.as(ctx, follow[0], "follow "+follow[1], func(ctx context.Context, c *client.Client) error {
			return c.Follow(ctx, client.Me, s.accounts[follow[1]].ID)
		})
	}
	s.report(ctx)
	s.poll(ctx)
	s.pictures(ctx)
	s.welcome(ctx) // last, so that it is at the top of Home
	return s.err
}

// as makes a request as an account. It retries 401 and 404, since a node may not know a new account yet.
func (s *script) as(ctx context.Context, name, what string, request func(context.Context, *client.Client) error) {
	if s.err != nil {
		return
	}
	_, err := s.nodes.Do(ctx, load.RetryTimeout, func(ctx context.Context, c *client.Client) error {
		c = c.With(client.WithToken(s.accounts[name].Token), client.WithSession(s.session))
		err := request(ctx, c)
		s.session = c.Session()
		return err
	}, http.StatusUnauthorized, http.StatusNotFound)
	if err != nil {
		s.err = fmt.Errorf("sample data: %s as %s: %w", what, name, err)
	}
}

func (s *script) signUp(ctx context.Context, name, displayName, bio string) {
	if s.err == nil {
		in := client.SignUp{Username: name, Password: sample.Password(name), DisplayName: displayName, Bio: bio}
		s.accounts[name], s.err = load.SignUp(ctx, s.nodes, in)
	}
}

// post returns the ID of a new post.
func (s *script) post(ctx context.Context, name string, in client.NewPost) (id string) {
	s.keys++
	in.Key = fmt.Sprint("testnet-showcase-", s.keys)
	s.as(ctx, name, "post", func(ctx context.Context, c *client.Client) error {
		p, err := c.Post(ctx, in)
		id = p.ID
		return err
	})
	return id
}

// describe appoints the admin, and marks the community and every account as sample data.
func (s *script) describe(ctx context.Context) {
	s.as(ctx, operator, "appoint the admin", func(ctx context.Context, c *client.Client) error {
		_, err := c.SetRole(ctx, s.accounts[Admin].ID, social.RoleAdmin)
		return err
	})
	s.as(ctx, operator, "describe the community", func(ctx context.Context, c *client.Client) error {
		_, err := c.DescribeCommunity(ctx, social.CommunityPatch{
			Name:        new("Sample Village"),
			Description: new("This is a Grapevine testnet. Its accounts, posts, pictures and reports are sample data."),
			Rules:       &[]string{"Be kind to your neighbours.", "No advertising."},
		})
		return err
	})
	mark := client.UserPatch{Fields: &[]social.ProfileField{{Name: "Sample data", Value: "Not a real person"}}}
	for name := range s.accounts {
		if name != operator {
			s.as(ctx, name, "mark the profile", func(ctx context.Context, c *client.Client) error {
				_, err := c.UpdateUser(ctx, client.Me, mark)
				return err
			})
		}
	}
}

func (s *script) report(ctx context.Context) {
	spam := s.post(ctx, spammer, client.NewPost{Text: "MIRACLE CORKS turn water into wine! Buy ten, pay for twelve!"})
	s.as(ctx, "magda", "report a post", func(ctx context.Context, c *client.Client) error {
		_, err := c.Report(ctx, social.NewReport{
			Post: spam, Reason: "violation", Rules: &[]int{2},
			Comment: "A sample report: remove the post, warn the account, or dismiss this.",
		})
		return err
	})
}

func (s *script) poll(ctx context.Context) {
	poll := s.post(ctx, almanac, client.NewPost{
		Text: "A sample poll: when do we start the #harvest?",
		Poll: &social.NewPoll{
			Options: []string{"This week", "After the rain", "Ask the bees"}, EndsAt: time.Now().AddDate(0, 0, 7),
		},
	})
	for name, choice := range map[string]int{"celeste": 1, "ines": 1, "tomas": 0, "otto": 2} {
		s.as(ctx, name, "vote", func(ctx context.Context, c *client.Client) error { return c.Vote(ctx, poll, choice) })
	}
}

func (s *script) pictures(ctx context.Context) {
	in := client.NewPost{Text: "Two sample pictures: the south slope at dawn, and what grows on it. #harvest"}
	for _, p := range []picture{slope(), grapes()} {
		s.as(ctx, almanac, "upload a picture", func(ctx context.Context, c *client.Client) error {
			var file bytes.Buffer
			if err := p.encode(&file); err != nil {
				return err
			}
			m, err := c.Upload(ctx, &file, p.description)
			if err == nil {
				in.Media = append(in.Media, m.ID)
			}
			return err
		})
	}
	post := s.post(ctx, almanac, in)
	for _, name := range []string{"celeste", "ines"} {
		s.as(ctx, name, "like a post", func(ctx context.Context, c *client.Client) error { return c.Like(ctx, post) })
	}
}

// welcome writes a thread, whose first post notifies the visitor.
func (s *script) welcome(ctx context.Context) {
	var previous string
	for _, text := range []string{
		"Welcome, @" + sample.Visitor + "! Everybody and everything here is sample data, so change what you like.",
		"A report is waiting. To decide it, log in as " + Admin + " with the password that the testnet has printed.",
		"Try this: crash another node with the command that the testnet has printed, and answer this post. " +
			"After its restart, that node has your answer too.",
	} {
		previous = s.post(ctx, Admin, client.NewPost{Text: text, ReplyTo: previous})
	}
}
