package torture

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/people"
)

// copiesKept is the least number of replicas of each row.
const copiesKept = 3

// pairs is the number of pairs of people who use the later build in each mix.
const pairs = 4

// featureResults records what was done with features that only the later build has.
type featureResults struct {
	expected []expectation
	unlisted bool // there are such posts
}

// expectation is a result that every node must show a user in the end: an answer that contains
// text.
type expectation struct {
	what  string
	user  load.Account
	fetch func(context.Context, *client.Client) (any, error)
	text  string
}

// useNewFeatures uses the later build while some nodes still run the earlier one. New features are
// used at the most recently restarted node, and other features at the node that is restarted last.
// Several pairs of people do the same, since the owners of their partitions run different mixes of
// builds.
//
// It returns the actions to run a while later, when the first ones have taken effect.
func (u *upgrade) useNewFeatures(ctx context.Context, restarted int) (rest []func()) {
	if restarted == 0 {
		return nil
	}
	all := u.load.nodes.All()
	n := &featureUser{u, ctx, all[restarted-1], all[len(all)-1]}
	for i := range pairs {
		ann, ben := fmt.Sprintf("ann_%d_%d", u.mixes, i+1), fmt.Sprintf("ben_%d_%d", u.mixes, i+1)
		rest = append(rest, func() { n.exercisePair(ann, ben) }, n.postSound(ann+"s_band"), n.postSound(ben+"s_band"))
	}
	return rest
}

// featureUser uses features that only the later build has.
type featureUser struct {
	*upgrade
	ctx              context.Context
	newNode, oldNode *loadgen.Node
}

// guest is a user with a client, whose session continues at any node.
type guest struct {
	load.Account
	name   string
	client *client.Client
}

// exercisePair has two new people use features that the earlier build lacks, or whose effects it
// implements only in part.
func (n *featureUser) exercisePair(ann, ben string) {
	a, b := n.signUp(n.newNode, ann), n.signUp(n.oldNode, ben)
	if a == nil || b == nil {
		return
	}
	list, listed := n.do(n.newNode, a, "a list", func(c *client.Client) (string, error) {
		l, err := c.CreateList(n.ctx, client.NewList{Title: "for " + ann})
		return l.ID, err
	})
	if listed {
		if _, ok := n.do(n.newNode, a, "a member of the list", func(c *client.Client) (string, error) { return "", c.AddToList(n.ctx, list, b.ID) }); ok {
			n.expect("the members of the list", a, b.ID, func(ctx context.Context, c *client.Client) (any, error) {
				return c.ListMembers(ctx, list, social.PageRequest{})
			})
		}
	}
	post, posted := n.do(n.oldNode, b, "a mention", func(c *client.Client) (string, error) {
		p, err := c.Post(n.ctx, client.NewPost{Text: "Hello @" + ann, Key: ann})
		return p.ID, err
	})
	notifications := func(ctx context.Context, c *client.Client) (any, error) {
		return c.Notifications(ctx, social.PageRequest{}, client.NotificationOptions{})
	}
	if posted {
		n.expect("the notification of the mention", a, post, notifications)
		n.expect("the timeline of mentions", a, post, func(ctx context.Context, c *client.Client) (any, error) { return c.Mentions(ctx, social.PageRequest{}) })
		if listed {
			n.expect("the timeline of the list", a, post, func(ctx context.Context, c *client.Client) (any, error) {
				return c.ListTimeline(ctx, list, social.PageRequest{})
			})
		}
		if _, ok := n.do(n.oldNode, a, "a like", func(c *client.Client) (string, error) { return "", c.Like(n.ctx, post) }); ok {
			n.expect("the notification of the like", b, a.ID, notifications)
		}
	}
	in := client.NewMessage{Channel: "of_" + ann, Message: "from " + ann, Key: ann}
	message, ok := n.do(n.newNode, a, "a message in a channel", func(c *client.Client) (string, error) {
		m, err := c.Publish(n.ctx, in)
		return m.ID, err
	})
	if ok {
		n.expect("the channel", a, message, func(ctx context.Context, c *client.Client) (any, error) {
			return c.Channel(ctx, in.Channel, social.PageRequest{})
		})
	}
	n.unlisted(a)
	name := ann + "_too"
	_, ok = n.do(n.newNode, a, "a new name", func(c *client.Client) (string, error) {
		_, err := c.UpdateUser(n.ctx, a.ID, client.UserPatch{Username: &name})
		return "", err
	})
	if ok {
		n.expect("the new name", a, a.ID, func(ctx context.Context, c *client.Client) (any, error) {
			return c.Account(ctx, "@"+name)
		})
	}
}

// unlistedWord is the text and the hashtag of the unlisted posts.
const unlistedWord = "sottovoce"

// unlisted has a guest create an unlisted post.
func (n *featureUser) unlisted(who *guest) {
	post, ok := n.do(n.newNode, who, "an unlisted post", func(c *client.Client) (string, error) {
		p, err := c.Post(n.ctx, client.NewPost{Text: unlistedWord + " #" + unlistedWord, Visibility: social.Unlisted, Key: unlistedWord})
		return p.ID, err
	})
	if ok {
		n.featureResults.unlisted = true
		n.expect("the unlisted post", who, `"unlisted"`, func(ctx context.Context, c *client.Client) (any, error) {
			return c.With(client.WithToken("")).GetPost(ctx, post)
		})
	}
}

// checkUnlisted checks that no node, of either build, shows an unlisted post in a public list, or
// fails because of one.
func (u *upgrade) checkUnlisted(ctx context.Context) {
	if !u.featureResults.unlisted {
		return
	}
	for _, at := range u.load.nodes.All() {
		for what, fetch := range map[string]func() (any, error){
			"the public timeline": func() (any, error) { return at.Public(ctx, social.PageRequest{}, social.PostFilter{Tag: unlistedWord}) },
			"the hashtag":         func() (any, error) { return at.Tagged(ctx, unlistedWord, social.PageRequest{}) },
			"search": func() (any, error) {
				return at.SearchPosts(ctx, social.Search{Query: unlistedWord}, social.PageRequest{})
			},
			"trends": func() (any, error) { return at.TrendingTags(ctx, social.MaxPage) },
		} {
			got, err := fetch()
			said, _ := json.Marshal(got) // it was decoded from JSON
			if strings.Contains(string(said), unlistedWord) || client.StatusOf(err) == http.StatusInternalServerError {
				u.report.Faults = append(u.report.Faults, people.Fault{
					Kind: people.Complaint, Node: at.Index, Thing: what, Detail: fmt.Sprintf("with unlisted posts: %.200s (%v)", said, err),
				})
			}
		}
	}
}

// postSound lets a new person post a sound. It returns the deletion of that post, at another node.
func (n *featureUser) postSound(name string) (deletion func()) {
	who := n.signUp(n.newNode, name)
	if who == nil {
		return func() {}
	}
	var sound social.Media
	post, posted := n.do(n.newNode, who, "a post with a sound", func(c *client.Client) (_ string, err error) {
		if sound, err = c.Upload(n.ctx, bytes.NewReader(people.SoundOf(name)), ""); err != nil {
			return "", err
		}
		p, err := c.Post(n.ctx, client.NewPost{Media: []string{sound.ID}, Text: "Listen"})
		return p.ID, err
	})
	if !posted {
		return func() {}
	}
	return func() {
		if _, ok := n.do(n.oldNode, who, "its deletion", func(c *client.Client) (string, error) { return "", c.DeletePost(n.ctx, post) }); ok {
			n.expect("the end of the sound", who, "404", func(ctx context.Context, c *client.Client) (any, error) {
				return client.StatusOf(c.LoadMedia(ctx, sound.URL, io.Discard)), nil
			})
		}
	}
}

func (n *featureUser) fault(at *loadgen.Node, who, what string, err error) {
	n.load.Fault(people.Fault{Kind: people.Lost, Node: at.Index, User: who, Thing: what, Detail: err.Error()})
}

func passwordOf(guest string) string { return "upgrade-" + guest }

// signUp creates an account at a node. If that fails, it records a fault and returns nil.
func (n *featureUser) signUp(at *loadgen.Node, name string) *guest {
	one := loadgen.Connect(requestTimeout, at.Base())
	defer one.Close()
	a, err := load.SignUp(n.ctx, one, client.SignUp{Username: name, Password: passwordOf(name)})
	if err != nil {
		n.fault(at, name, "an account", err)
		return nil
	}
	return &guest{a, name, a.As(at.Client)}
}

// do lets a guest act at a node, and returns the id of what was created. An error is a fault.
func (n *featureUser) do(at *loadgen.Node, who *guest, what string, call func(*client.Client) (string, error)) (id string, ok bool) {
	err := loadgen.Retry(n.ctx, requestTimeout/2, func() (err error) {
		id, err = call(who.client.At(at.Base()))
		return err
	})
	if err != nil {
		n.fault(at, who.name, what, err)
	}
	return id, err == nil
}

func (n *featureUser) expect(what string, who *guest, text string, fetch func(context.Context, *client.Client) (any, error)) {
	n.featureResults.expected = append(n.featureResults.expected, expectation{what, who.Account, fetch, text})
}

// awaitResults waits until every node shows all expected results of the later build's features.
func (u *upgrade) awaitResults(ctx context.Context) {
	deadline := time.Now().Add(propagateWithin)
	for _, at := range u.load.nodes.All() {
		for _, s := range u.featureResults.expected {
			err := u.rig.until(ctx, max(time.Until(deadline), time.Second), func(ctx context.Context) error {
				got, err := s.fetch(ctx, s.user.As(at.Client))
				if err != nil {
					return err
				}
				if said, err := json.Marshal(got); err != nil || !strings.Contains(string(said), s.text) {
					return fmt.Errorf("it does not say %q: %.200s", s.text, said)
				}
				return nil
			})
			if err != nil {
				u.report.Faults = append(u.report.Faults, people.Fault{Kind: people.Lost, Node: at.Index, User: s.user.ID, Thing: s.what, Detail: err.Error()})
			}
		}
	}
	u.say("checked %d results from before and during the upgrade on every node", len(u.featureResults.expected))
}
