package people

import (
	"cmp"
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
}

const (
	homeLimit = 800              // posts of a home timeline that are read
	stuckFor  = 10 * time.Second // after which a session counts as stuck
)

// Ask collects the answers of a node about a person and their session. It also reads the given
// posts individually. It returns an error only if the node does not answer.
func Ask(ctx context.Context, n *loadgen.Node, p *Person, posts map[string]*Expected) (Answers, error) {
	a := Answers{Node: n.Index, User: p.ID, Posts: map[string]string{}, Follows: map[string]bool{}, Followers: map[string]bool{}, Read: map[string]bool{}, BadSounds: map[string]string{}, LeftoverSounds: map[string]bool{}}
	at := n.With(client.WithToken(p.token), client.WithSession(""))
	listed, err := loadgen.All(ctx, social.MaxPage, 0, func(pageReq social.PageRequest) (social.Page[social.Post], error) {
		return at.UserPosts(ctx, p.ID, pageReq)
	})
	if client.StatusOf(err) == http.StatusNotFound {
		return a, nil
	}
	a.Known = true
	var following, followers []social.User
	if err == nil {
		following, err = loadgen.All(ctx, social.MaxPage, 0, func(pageReq social.PageRequest) (social.Page[social.User], error) {
			return at.Following(ctx, p.ID, pageReq)
		})
	}
	if err == nil {
		followers, err = loadgen.All(ctx, social.MaxPage, 0, func(pageReq social.PageRequest) (social.Page[social.User], error) {
			return at.Followers(ctx, p.ID, pageReq)
		})
	}
	var home []social.Post
	if err == nil {
		home, err = loadgen.All(ctx, social.MaxPage, homeLimit, func(pageReq social.PageRequest) (social.Page[social.Post], error) {
			return at.Home(ctx, pageReq)
		})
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
		if err != nil {
			break
		}
		missing := false
		err = loadgen.Retry(ctx, stuckFor, func() error {
			post, err := at.GetPost(ctx, id)
			if missing = client.StatusOf(err) == http.StatusNotFound; missing {
				a.LeftoverSounds[id], err = soundExists(ctx, at, fate.Sound)
				return err
			}
			if err == nil {
				a.BadSounds[id], err = checkSounds(ctx, at, post)
			}
			return err
		})
		a.Read[id] = !missing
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

const (
	queryWorkers   = 16          // people queried concurrently
	lateRetryDelay = time.Second // pause before late answers are compared again
)

// Compare compares the answers of nodes about everybody with the journal, which must not change
// meanwhile. It waits up to the given time for delayed effects. If each is set, it also reads every
// post individually.
func (c *Crowd) Compare(ctx context.Context, nodes []*loadgen.Node, each bool, within time.Duration) (*Expectation, *Verdict, error) {
	x := Expect(c.Journal.Entries())
	for deadline := time.Now().Add(within); ; {
		answers, err := c.answers(ctx, x, nodes, each)
		if err != nil {
			return x, nil, err
		}
		v := Judge(x, answers)
		final := slices.ContainsFunc(v.Faults, func(f Fault) bool { return f.Kind != Late })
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
		if slices.ContainsFunc(answers, func(a Answers) bool { return a.User == p.ID && a.Stuck != "" && x.Users[p.ID].Loss }) {
			p.session = ""
		}
	}
}

// Fault is a wrong answer of a node.
type Fault struct {
	Kind   string `json:"kind"` // one of the constants below
	Node   int    `json:"node"` // the queried one
	User   string `json:"user"`
	Thing  string `json:"thing"` // id of a post or of a followed user
	Detail string `json:"detail"`
}

func (f Fault) String() string {
	return fmt.Sprintf("%s: node %d, @%s, %s: %s", f.Kind, f.Node, f.User, f.Thing, f.Detail)
}

// The kinds of fault.
const (
	Lost        = "lost"        // acknowledged but missing, or different from what was acknowledged
	Resurrected = "resurrected" // acknowledged as deleted, but present
	Unexpected  = "strange"     // it was never requested
	Diverged    = "divided"     // nodes that have converged answer differently
	Stuck       = "stuck"       // a session that no node serves any more
	Backwards   = "backwards"   // a session did not read what it had written
	Late        = "late"        // an asynchronous effect that has not arrived
	Complaint   = "complaint"   // a node reported an error
)

// Verdict is the result of comparing the nodes' answers with the journal.
type Verdict struct {
	Faults      []Fault
	Posts       int // in the journal
	Follows     int // pairs
	Answers     int // compared
	ExcusedLost int // items that differ from what was acknowledged because of a permitted loss
	// Twice is the number of texts that are in two posts: two nodes that could not reach
	// each other both accepted the post under one Idempotency-Key, and both posts stay.
	Twice int

	excused, twice map[string]bool
}

// Judge compares all answers with what is expected.
func Judge(x *Expectation, answers []Answers) *Verdict {
	v := &Verdict{excused: map[string]bool{}, twice: map[string]bool{}}
	byUser := map[string][]Answers{}
	for _, a := range answers {
		byUser[a.User] = append(byUser[a.User], a)
	}
	for id, u := range x.Users {
		v.Posts += len(u.Posts)
		v.Follows += len(u.Follows)
		for _, a := range byUser[id] {
			j := judge{v, u, a}
			v.Answers += 1 + len(u.Posts) + len(u.Follows)
			if j.account() {
				j.posts()
				j.follows()
				j.followers(x)
				j.home(x)
				j.agrees(byUser[id][0])
			}
		}
	}
	v.ExcusedLost, v.Twice = len(v.excused), len(v.twice)
	v.Faults = slices.DeleteFunc(v.Faults, func(late Fault) bool { // do not also report a lost item as late
		return late.Kind == Late && slices.ContainsFunc(v.Faults, func(f Fault) bool { return f.Kind == Lost && f.Thing == late.Thing })
	})
	slices.SortFunc(v.Faults, func(a, b Fault) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.User, b.User), cmp.Compare(a.Thing, b.Thing), a.Node-b.Node)
	})
	return v
}

// judge compares the answers of one node about one user.
type judge struct {
	*Verdict
	user *User
	got  Answers
}

func (j judge) fault(kind, thing, detail string, args ...any) {
	j.Faults = append(j.Faults, Fault{
		Kind: kind, Node: j.got.Node, User: j.user.Name, Thing: thing, Detail: fmt.Sprintf(detail, args...),
	})
}

// account compares the account and its session. It reports whether the account exists, so
// that there is more to compare.
func (j judge) account() bool {
	switch {
	case !j.got.Known && j.user.Excused:
		j.excused[j.user.ID] = true
	case !j.got.Known:
		j.fault(Lost, j.user.ID, "there is no such account")
	case j.got.Stuck != "" && j.user.Loss:
		j.excused[j.user.ID] = true // the session contains a lost write
	case j.got.Stuck != "":
		j.fault(Stuck, j.user.ID, "%s", j.got.Stuck)
	}
	return j.got.Known
}

func (j judge) posts() {
	for id, f := range j.user.Posts {
		j.post(id, f)
	}
	seen := map[string]bool{}
	for id, text := range j.got.Posts {
		if j.user.Posts[id] == nil && !j.user.Maybe[text] && !j.isFirstAttempt(text) {
			j.fault(Unexpected, id, "a post that nobody made: %q", text)
		}
		if seen[text] {
			j.twice[text] = true
		}
		seen[text] = true
	}
}

// isFirstAttempt reports whether a post with a text may be the unanswered attempt before one that is lost. A node
// repeats a post if it loses the coordinator, and only the repetition says that the first attempt must go.
func (j judge) isFirstAttempt(text string) bool {
	for id, f := range j.user.Posts {
		if _, isListed := j.got.Posts[id]; text != "" && f.LostText == text && !isListed {
			return true
		}
	}
	return false
}

func (j judge) post(id string, f *Expected) {
	text, listed := j.got.Posts[id]
	if read, asked := j.got.Read[id]; asked && read != listed {
		j.fault(Diverged, id, "in the list of posts: %t; asked for by itself: %t", listed, read)
	}
	if wrong := j.got.BadSounds[id]; wrong != "" && !f.Gone {
		j.fault(Lost, id, "%s", wrong)
	}
	if j.got.LeftoverSounds[id] && !f.Exists {
		j.fault(Resurrected, id, "the post was deleted, but its audio file still exists")
	}
	switch {
	case listed && !f.Exists:
		j.fault(Resurrected, id, "the post was deleted, but still exists")
	case !listed && !f.Gone:
		j.fault(Lost, id, "the post is missing")
	case listed && !slices.Contains(f.Versions, text):
		j.fault(Lost, id, "it says %q; acknowledged or possible is %q", text, f.Versions)
	case f.Excused && (!listed || text != f.Versions[0]):
		j.excused[id] = true
	}
}

func (j judge) follows() {
	for id, f := range j.user.Follows {
		switch following := j.got.Follows[id]; {
		case following && !f.Exists:
			j.fault(Resurrected, id, "still follows an account that they unfollowed")
		case !following && !f.Gone:
			j.fault(Lost, id, "does not follow an account that they followed")
		}
	}
	for id := range j.got.Follows {
		if j.user.Follows[id] == nil {
			j.fault(Unexpected, id, "follows an account that they never followed")
		}
	}
}

// followers compares the list of followers, where the journal permits one answer.
func (j judge) followers(x *Expectation) {
	for id, u := range x.Users {
		switch f, listed := u.Follows[j.user.ID], j.got.Followers[id]; {
		case f == nil || u.Excused || f.Exists == f.Gone:
		case listed != f.Exists:
			j.fault(Late, id, "is listed as a follower: %t", listed)
		}
	}
}

// home compares the home timeline, where the journal permits one answer: it has the posts
// of the user and of those whom they follow.
func (j judge) home(x *Expectation) {
	shown, oldest := map[string]bool{}, ""
	for _, id := range j.got.Home {
		shown[id], oldest = true, id
	}
	if j.got.HomeComplete {
		oldest = ""
	}
	for author, u := range x.Users {
		follow := cmp.Or(j.user.Follows[author], &Expected{Gone: true})
		follows, unsure := follow.Exists || author == j.user.ID, follow.Exists == follow.Gone
		for id, f := range u.Posts {
			switch {
			case shown[id] && !f.Exists:
				j.fault(Resurrected, id, "a deleted post is in the home timeline")
			case unsure:
			case shown[id] && !follows:
				j.fault(Late, id, "the home timeline still has a post of @%s", u.Name)
			case !shown[id] && !f.Gone && follows && id > oldest:
				j.fault(Late, id, "the home timeline lacks a post of @%s", u.Name)
			}
		}
	}
}

// agrees compares the answers with those of another node. They must be equal, even where
// the journal permits several answers.
func (j judge) agrees(other Answers) {
	differ := map[string]bool{}
	compare(differ, j.got.Posts, other.Posts)
	compare(differ, j.got.Follows, other.Follows)
	for thing := range differ {
		j.fault(Diverged, thing, "node %d gives a different answer", other.Node)
	}
}

// compare adds the keys under which two maps differ.
func compare[V comparable](differ map[string]bool, a, b map[string]V) {
	for _, pair := range [][2]map[string]V{{a, b}, {b, a}} {
		for k, v := range pair[0] {
			if w, ok := pair[1][k]; !ok || v != w {
				differ[k] = true
			}
		}
	}
}
