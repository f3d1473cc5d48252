package main

import (
	"fmt"
	"strings"

	"grapevine/node/client"
)

type explainVerb struct {
	watching `embed:""`
	operator `embed:""`
	ID       string `arg:"" name:"id" help:"The id of an account or a post, or an @name. POST:READER for a post in a reader's home timeline, FOLLOWER:FOLLOWED for a follow."`
}

// Help implements kong.HelpProvider.
func (explainVerb) Help() string {
	return `Use this to find out why something is missing, or differs between nodes. Each node that should store it is
asked for its copy.

  grapevine explain @ada --secret-file secret
  grapevine explain 01JCQ0M3E7ZK6V8B2N5Y4T9XWD
  grapevine explain 01JCQ0M3E7ZK6V8B2N5Y4T9XWD:@bob   # is it in bob's home?
  grapevine explain 01JCQ0M3E7ZK6V8B2N5Y4T9XWD:@zoe@example.org   # has it reached her server?
  grapevine explain @bob:@ada                         # does bob follow ada?

For each write, the output groups the nodes by its state there:

  IN EFFECT ON    they have it, and it is in effect
  SUPERSEDED ON   they have seen it, but it was deleted or overwritten since
  MISSING ON      it has not reached them yet

Text is shown only as its size and a digest; equal digests mean equal text.

The operator token shows everything. With an account's token in --token, the output covers only what
that account can see.`
}

func (v *explainVerb) Run(c *console) error {
	c, _, err := v.withToken(c)
	if err != nil {
		return err
	}
	return v.run(c, func(c *console) error {
		e, err := c.client.Explain(c.ctx, v.ID)
		if err != nil {
			return c.withAdvice(err)
		}
		if c.json {
			return c.encode(e)
		}
		printExplanation(c, e)
		return nil
	})
}

func printExplanation(c *console, e client.Explanation) {
	fmt.Fprintf(c.out, "%s: %s\n\n", e.ID, e.Kind)
	for _, v := range e.Verdict {
		fmt.Fprintf(c.out, "- %s\n", v)
	}
	for _, p := range e.Places {
		fmt.Fprintf(c.out, "\nPartition %d, led by %s:\n\n", p.Partition, orDash(c.nameOf(p.Leader)))
		t := head("node", "role", "alive", "answers", "caught up", "writes seen", "id")
		for _, h := range p.Holders {
			t.add(c.nameOf(h.Node), h.Role, yes(h.Alive), yes(h.Answers), yes(h.CaughtUp), h.Writes, h.Node)
		}
		c.table(t)
	}
	for _, r := range e.Rows {
		state := "exists"
		if !r.Exists {
			state = "does not exist"
		}
		if !r.Agreed {
			state += ", and its owners do not agree yet"
		}
		fmt.Fprintf(c.out, "\n%s %s in partition %d: %s\n\n", r.Name, r.Key, r.Partition, state)
		t := head("what", "outcome", "time", "dot", "coordinator", "bytes", "digest", "in effect on", "superseded on", "missing on", "why")
		for _, w := range r.Writes {
			replica, _, _ := strings.Cut(w.Dot, ":")
			time := "-"
			if w.Time.Unix() > 0 {
				time = w.Time.Format("2006-01-02T15:04:05.000Z")
			}
			t.add(w.What, w.Outcome, time, w.Dot, orDash(c.nameOf(e.Replicas[replica])), w.Bytes, orDash(w.Digest),
				orDash(c.namesOf(w.Has)), orDash(c.namesOf(w.Ended)), orDash(c.namesOf(w.Lacks)), w.Why)
		}
		c.table(t)
	}
}
