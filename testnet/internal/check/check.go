// Package check compares the answers of a testnet with the data that was loaded into it.
package check

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/model"
)

// Config configures a check.
type Config struct {
	Nodes *loadgen.Nodes // all owners of the data, running
	Data  *Data
	// Operator is the operator token: nodes show digests of their data only to operators.
	Operator string
	// Sample is the number of users to check, chosen by Seed. 0 means all users if there are at
	// most WholeUpTo, and otherwise WholeUpTo/5.
	Sample  int
	Seed    uint64
	Timeout time.Duration // for convergence, and again for the answers
	Workers int           // requests in flight
	Meter   func(total int) load.Meter
	Waiting func(wrong int) // called once with the number of answers to retry
}

// WholeUpTo is the largest number of users that are all checked by default.
const WholeUpTo = 5000

// Report is the verdict of a check.
type Report struct {
	Partitions    int           `json:"partitions"`
	Disagreements []string      `json:"disagreements,omitempty"` // of owners, by partition
	ConvergedIn   time.Duration `json:"converged_in_ns"`
	Users         int           `json:"users"`   // checked
	Known         int           `json:"known"`   // in the model
	Answers       int           `json:"answers"` // compared: users x lists x nodes
	Mismatches    []Mismatch    `json:"mismatches,omitempty"`
	Took          time.Duration `json:"took_ns"`
}

// Mismatch is a wrong answer.
type Mismatch struct {
	Node   int    `json:"node"` // index of the queried node, from 1
	User   string `json:"user"`
	What   string `json:"what"` // one of model.Lists
	Detail string `json:"detail"`
}

func (m Mismatch) String() string {
	return fmt.Sprintf("node %d, %s of @%s: %s", m.Node, m.What, m.User, m.Detail)
}

// OK reports whether the testnet converged and every answer was right.
func (r Report) OK() bool { return len(r.Disagreements) == 0 && len(r.Mismatches) == 0 }

// shown is the maximum number of faults of each kind that Print lists.
const shown = 10

// Print writes the report in human-readable form.
func (r Report) Print(w io.Writer) {
	if len(r.Disagreements) == 0 {
		fmt.Fprintf(w, "converged: all owners of %d partitions hold equal state (after %s)\n", r.Partitions, r.ConvergedIn.Round(time.Millisecond))
	} else {
		fmt.Fprintf(w, "NOT CONVERGED: %d of %d partitions\n", len(r.Disagreements), r.Partitions)
		list(w, r.Disagreements)
	}
	asked := fmt.Sprintf("all %d users", r.Users)
	if r.Users < r.Known {
		asked = fmt.Sprintf("a sample of %d of %d users", r.Users, r.Known)
	}
	fmt.Fprintf(w, "compared: %d answers about %s, every node asked for %s (of home the newest %d)\n",
		r.Answers, asked, strings.Join(model.Lists, ", "), model.MaxHome)
	if len(r.Mismatches) > 0 {
		fmt.Fprintf(w, "WRONG ANSWERS: %d\n", len(r.Mismatches))
		list(w, r.Mismatches)
	}
	verdict := "OK"
	if !r.OK() {
		verdict = "FAILED"
	}
	fmt.Fprintf(w, "verdict: %s (%s)\n", verdict, r.Took.Round(time.Millisecond))
}

func list[T any](w io.Writer, faults []T) {
	for i, f := range faults {
		if i == shown {
			fmt.Fprintf(w, "  … and %d more\n", len(faults)-shown)
			return
		}
		fmt.Fprintf(w, "  %v\n", f)
	}
}

// Run waits until the owners have converged, then compares the answers. It retries wrong
// ones until they are right or Timeout has passed, since follower lists and home
// timelines are eventually consistent.
func Run(ctx context.Context, cfg Config) (Report, error) {
	start := time.Now()
	r := Report{Known: len(cfg.Data.users)}
	r.Partitions, r.Disagreements = Converge(ctx, cfg.Nodes, cfg.Operator, cfg.Timeout)
	r.ConvergedIn = time.Since(start)

	users := cfg.sample()
	var questions []question
	for _, u := range users {
		for _, what := range model.Lists {
			for _, n := range cfg.Nodes.All() {
				questions = append(questions, question{node: n, user: u, what: what})
			}
		}
	}
	r.Users, r.Answers = len(users), len(questions)
	r.Mismatches = cfg.answers(ctx, questions)
	if len(r.Disagreements) == 0 {
		r.Partitions, r.Disagreements = Converge(ctx, cfg.Nodes, cfg.Operator, cfg.Timeout)
	}
	r.Took = time.Since(start)
	return r, ctx.Err()
}

// question is a query to one node for one list of one user.
type question struct {
	node  *loadgen.Node
	user  *user
	what  string
	wrong string // how the answer differs from the model's
}

// sample returns the users to check, the same for equal seeds.
func (c Config) sample() []*user {
	users := c.Data.sorted()
	n := c.Sample
	if n == 0 && len(users) > WholeUpTo {
		n = WholeUpTo / 5
	}
	if n == 0 || n >= len(users) {
		return users
	}
	rand.New(rand.NewPCG(c.Seed, 0)).Shuffle(len(users), func(i, j int) { users[i], users[j] = users[j], users[i] })
	return users[:n]
}

// answers compares all answers, retries the wrong ones until Timeout has passed, and
// returns those that are still wrong.
func (c Config) answers(ctx context.Context, qs []question) (wrong []Mismatch) {
	meter := c.Meter(len(qs))
	qs = c.compare(ctx, qs, meter.Add)
	meter.Done()
	if len(qs) > 0 {
		c.Waiting(len(qs))
	}
	for deadline := time.Now().Add(c.Timeout); len(qs) > 0 && time.Now().Before(deadline); {
		if loadgen.Pause(ctx, retryDelay) != nil {
			break
		}
		qs = c.compare(ctx, qs, func(int) {})
	}
	for _, q := range qs {
		wrong = append(wrong, Mismatch{Node: q.node.Index, User: q.user.name, What: q.what, Detail: q.wrong})
	}
	return wrong
}

// compare returns the questions that were answered wrongly.
func (c Config) compare(ctx context.Context, qs []question, add func(int)) (bad []question) {
	var group errgroup.Group
	group.SetLimit(c.Workers)
	for i := range qs {
		group.Go(func() error {
			qs[i].wrong = c.ask(ctx, qs[i])
			add(1)
			return nil
		})
	}
	_ = group.Wait() // errors are recorded in the questions
	for _, q := range qs {
		if q.wrong != "" {
			bad = append(bad, q)
		}
	}
	return bad
}

// ask returns how an answer differs from the model's, or "". It logs in again if the
// user's token is no longer valid.
func (c Config) ask(ctx context.Context, q question) string {
	detail, err := c.Data.model.Differs(ctx, q.user.current().As(q.node.Client), q.user.id, q.what)
	if client.StatusOf(err) == http.StatusUnauthorized {
		var account load.Account
		if account, err = load.LogIn(ctx, c.Nodes, q.user.name, q.user.password); err == nil {
			q.user.renew(account)
			detail, err = c.Data.model.Differs(ctx, account.As(q.node.Client), q.user.id, q.what)
		}
	}
	if err != nil {
		return "no answer: " + err.Error()
	}
	return detail
}

// user is an account that was loaded.
type user struct {
	id, name, password string

	mu      sync.Mutex
	account load.Account
}

func (u *user) current() load.Account {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.account
}

func (u *user) renew(a load.Account) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.account = a
}
