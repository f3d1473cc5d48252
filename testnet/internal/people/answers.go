package people

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

// Answers holds the answers of one node about one user.
type Answers struct {
	Node           int
	User           string            // id
	Known          bool              // the user exists
	Posts          map[string]string // texts of all posts that the node lists, by id
	Follows        map[string]bool   // by id
	Followers      map[string]bool   // by id; fan-out derives them
	Home           []string          // ids of the newest posts of the home timeline, newest first
	HomeComplete   bool              // Home is the whole timeline
	Read           map[string]bool   // whether each individually read post exists, by id
	BadSounds      map[string]string // problems with the audio files of individually read posts, by id
	LeftoverSounds map[string]bool   // absent posts whose audio file still exists, by id
	Stuck          string            // why the node does not serve the user's session; "" if it does

	// Of the individually read posts that were liked or answered, by id:
	Likes   map[string][]string // ids of users
	Replies map[string][]string // texts
}

const (
	homeLimit = 800              // posts of a home timeline that are read
	stuckFor  = 10 * time.Second // after which a session counts as stuck
)

// Ask collects the answers of a node about a person and their session. It also reads the given
// posts individually. It returns an error only if the node does not answer.
func Ask(ctx context.Context, n *loadgen.Node, p *Person, posts map[string]*Expected) (Answers, error) {
	a := Answers{
		Node: n.Index, User: p.ID, Posts: map[string]string{}, Follows: map[string]bool{}, Followers: map[string]bool{},
		Read: map[string]bool{}, BadSounds: map[string]string{}, LeftoverSounds: map[string]bool{},
		Likes: map[string][]string{}, Replies: map[string][]string{},
	}
	at := n.With(client.WithToken(p.token), client.WithSession(""))
	listed, err := loadgen.All(ctx, social.MaxPage, 0, func(r social.PageRequest) (social.Page[social.Post], error) {
		return at.UserPosts(ctx, p.ID, r)
	})
	if client.StatusOf(err) == http.StatusNotFound {
		return a, nil
	}
	a.Known = true
	var following, followers []social.User
	if err == nil {
		following, err = loadgen.All(ctx, social.MaxPage, 0, func(r social.PageRequest) (social.Page[social.User], error) {
			return at.Following(ctx, p.ID, r)
		})
	}
	if err == nil {
		followers, err = loadgen.All(ctx, social.MaxPage, 0, func(r social.PageRequest) (social.Page[social.User], error) {
			return at.Followers(ctx, p.ID, r)
		})
	}
	var home []social.Post
	if err == nil {
		page := func(r social.PageRequest) (social.Page[social.Post], error) { return at.Home(ctx, r) }
		home, err = loadgen.All(ctx, social.MaxPage, homeLimit, page)
	}
	for _, post := range listed {
		a.Posts[post.ID] = post.Text
	}
	for _, u := range following {
		a.Follows[u.ID] = true
	}
	for _, u := range followers {
		a.Followers[u.ID] = true
	}
	for _, post := range home {
		a.Home = append(a.Home, post.ID)
	}
	a.HomeComplete = len(home) < homeLimit
	for id, fate := range posts {
		for _, id := range append([]string{id}, fate.Aliases...) {
			if err == nil {
				err = loadgen.Retry(ctx, stuckFor, func() error { return a.read(ctx, at, id, fate) })
			}
		}
	}
	if err != nil {
		return a, fmt.Errorf("node %d about @%s: %w", n.Index, p.Name, err)
	}
	err = loadgen.Retry(ctx, stuckFor, func() error {
		_, err := at.With(client.WithSession(p.session)).UserPosts(ctx, p.ID, social.PageRequest{Limit: 1})
		return err
	})
	if err != nil {
		a.Stuck = err.Error()
	}
	return a, nil
}

// read adds the answers about one post.
func (a Answers) read(ctx context.Context, at *client.Client, id string, fate *Expected) error {
	post, err := at.GetPost(ctx, id)
	if a.Read[id] = client.StatusOf(err) != http.StatusNotFound; !a.Read[id] {
		a.LeftoverSounds[id], err = soundExists(ctx, at, fate.Sound)
		return err
	}
	if err == nil {
		a.BadSounds[id], err = checkSounds(ctx, at, post)
	}
	all := social.PageRequest{Limit: social.MaxPage}
	if err == nil && len(fate.Likes) > 0 {
		var likes social.Page[social.User]
		likes, err = at.Likes(ctx, id, all)
		a.Likes[id] = []string{}
		for _, u := range likes.Items {
			a.Likes[id] = append(a.Likes[id], u.ID)
		}
	}
	if err == nil && len(fate.Replies) > 0 {
		var thread social.Thread[social.Post]
		thread, err = at.Thread(ctx, id, all)
		a.Replies[id] = []string{}
		for _, reply := range thread.Descendants {
			a.Replies[id] = append(a.Replies[id], reply.Text)
		}
	}
	return err
}

const (
	queryWorkers   = 16          // people queried concurrently
	lateRetryDelay = time.Second // pause before late answers are compared again
)

// Compare compares the answers of nodes about everybody with the journal, which must not change
// meanwhile. It waits up to the given time for delayed effects. If each is set, it also reads every
// post individually.
func (c *Crowd) Compare(
	ctx context.Context, nodes []*loadgen.Node, each bool, within time.Duration,
) (*Expectation, *Verdict, error) {
	x := Expect(c.Journal.Entries())
	for deadline := time.Now().Add(within); ; {
		answers, err := c.answers(ctx, x, nodes, each)
		if err != nil {
			return x, nil, err
		}
		v := Judge(x, answers)
		final := slices.ContainsFunc(v.Faults, func(f Fault) bool {
			isMerging := func(o Fault) bool { return o.Kind == Twice && o.User == f.User }
			return f.Kind != Late && !slices.ContainsFunc(v.Faults, isMerging)
		})
		if len(v.Faults) == 0 || final || time.Now().After(deadline) || loadgen.Pause(ctx, lateRetryDelay) != nil {
			c.resetExcusedSessions(x, answers)
			return x, v, nil
		}
	}
}

func (c *Crowd) answers(ctx context.Context, x *Expectation, nodes []*loadgen.Node, each bool) ([]Answers, error) {
	people := c.Everybody()
	answers := make([]Answers, len(people)*len(nodes))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(queryWorkers)
	for i, p := range people {
		var posts map[string]*Expected
		if each && x.Users[p.ID] != nil {
			posts = x.Users[p.ID].Posts
		}
		for j, n := range nodes {
			group.Go(func() error {
				a, err := Ask(ctx, n, p, posts)
				if u := x.Users[p.ID]; u != nil && u.Excused && client.StatusOf(err) == http.StatusUnauthorized {
					a, err = Answers{Node: n.Index, User: p.ID}, nil // the account is lost, which is permitted
				}
				answers[i*len(nodes)+j] = a
				return err
			})
		}
	}
	return answers, group.Wait()
}

// resetExcusedSessions starts a new session for people whose old one is stuck because it contains a
// write whose loss is excused.
func (c *Crowd) resetExcusedSessions(x *Expectation, answers []Answers) {
	for _, p := range c.Everybody() {
		isStuck := func(a Answers) bool { return a.User == p.ID && a.Stuck != "" }
		if slices.ContainsFunc(answers, isStuck) && x.Users[p.ID].Loss {
			p.session = ""
		}
	}
}
