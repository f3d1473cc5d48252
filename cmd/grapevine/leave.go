package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"time"

	"grapevine/node"
	"grapevine/node/apitypes"
	"grapevine/node/client"
	"grapevine/node/ops/health"
)

type leaveVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	NoWait      bool          `xor:"cancel" help:"Return immediately, and let the node leave in the background."`
	Cancel      bool          `xor:"cancel" help:"Keep a node that is still waiting to leave."`
	Timeout     time.Duration `default:"1h" help:"Time to wait. The node continues to leave after that. (${default})"`
}

// Help implements kong.HelpProvider.
func (leaveVerb) Help() string {
	return `The node copies its data to the others, leaves the cluster, prints {"event":"left",…} and exits with 0.
The cluster keeps serving reads and writes. The node waits for those that are down, until they are
back or forgotten. To preview what would move:

  grapevine ring plan --remove 7Qx3fK2a
  grapevine leave --data /var/lib/grapevine
  grapevine leave --node http://10.0.0.7:7400 --secret-file secret

Interrupting this command does not stop the node from leaving. Until its data is handed over, this does:

  grapevine leave --cancel --data /var/lib/grapevine

A node that has left does not rejoin if its service is restarted; with an empty --data, the machine joins
as a new node. To remove a node that is lost, use grapevine forget.`
}

// pollEvery is the interval at which the progress of a leaving node is polled.
const pollEvery = 250 * time.Millisecond

func (leaveVerb) onOneNode() bool { return true }

func (v *leaveVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	members, err := api.Members(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	c.cacheNames(members)
	if v.Data == "" && c.given.Node == "" && c.client.Base() != defaultNode {
		return &hinted{errors.New("a context identifies a cluster, not which of its nodes should leave"), "specify the node with --data DIR or --node URL; `grapevine peers` lists them"}
	}
	if v.Cancel {
		return cancelLeave(c, api)
	}
	ring, err := api.Ring(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	fmt.Fprint(c.err, leaveWarnings(members, ring.Copies))
	if err := v.confirm(c, "remove node %s from its cluster for good", nameAndID(selfOf(members))); err != nil {
		return err
	}
	d, err := api.Leave(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	if !v.NoWait {
		ctx, stop := signal.NotifyContext(c.ctx, os.Interrupt)
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, v.Timeout)
		defer cancel()
		w := leaveWatcher{c: c, node: d.Node, data: v.Data, clients: clientsOf(api, members), names: health.NamesOf(members), grace: exitGrace}
		if err := w.wait(ctx); err != nil {
			return err
		}
		d.State = "gone"
	}
	if v.NoWait {
		return c.say(d, "node "+c.nameOf(d.Node)+" is leaving; `grapevine status` shows its progress")
	}
	return c.say(d, "node "+c.nameOf(d.Node)+" has left")
}

// leaveWarnings says for whom a departure will wait, and whether it leaves fewer nodes than copies.
func leaveWarnings(members []client.Member, copies int) (warnings string) {
	staying := 0
	for _, m := range members {
		if m.Self && m.Weight == 0 {
			return ""
		}
		if m.Self || m.RingState != "active" || m.Weight == 0 {
			continue
		}
		if staying++; !m.Alive {
			warnings += "Warning: node " + nameAndID(m) + " is down. The departure waits until it is back or forgotten.\n"
		}
	}
	switch {
	case staying == 1 && copies > 1:
		warnings += "Warning: one node will have the only copy of everything. If its disk fails, only a backup helps.\n"
	case staying > 1 && staying < copies:
		warnings += fmt.Sprintf("Warning: the data will have %d copies instead of %d.\n", staying, copies)
	}
	return warnings
}

func cancelLeave(c *console, api *client.Client) error {
	d, err := api.CancelLeave(c.ctx)
	if client.StatusOf(err) == http.StatusConflict {
		return &hinted{err, "`grapevine ring` shows the state of each node"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	return c.say(d, fmt.Sprintf("node %s stays in the cluster", c.nameOf(d.Node)))
}

// nameAndID returns an unambiguous name for a member.
func nameAndID(m client.Member) string {
	if m.Name == "" {
		return short(m.ID)
	}
	return fmt.Sprintf("%s (%s)", m.Name, short(m.ID))
}

// leaveWatcher watches a leaving node: through its own API while it runs, and through the other
// nodes once it has exited.
type leaveWatcher struct {
	c       *console
	node    string
	data    string           // its directory, if that is known. By default, the API of other nodes cannot be reached from its machine
	clients []*client.Client // the leaving node's client comes first
	names   health.Names
	grace   time.Duration // how long the others may take to learn that it has left
	ended   time.Time     // when it stopped responding; zero while it responds
	said    string
}

// exitGrace is ample time for a membership change to spread.
const exitGrace = 10 * time.Second

// clientsOf returns clients for all members, the queried node first.
func clientsOf(api *client.Client, members []client.Member) []*client.Client {
	out := []*client.Client{api}
	for _, m := range members {
		if !m.Self && m.HTTP != "" {
			out = append(out, api.At(client.URL(m.HTTP)))
		}
	}
	return out
}

func (d *leaveWatcher) wait(ctx context.Context) error {
	poll := time.NewTicker(pollEvery)
	defer poll.Stop()
	for {
		gone, err := d.check(ctx)
		if gone || err != nil {
			return err
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return &hinted{
				fmt.Errorf("node %s has not left yet", d.c.nameOf(d.node)),
				"it continues in the background; `grapevine status` shows its progress and what it is waiting for, and the same command with --cancel keeps the node",
			}
		}
	}
}

// check prints the node's progress, and reports whether it has exited and left the ring.
func (d *leaveWatcher) check(ctx context.Context) (gone bool, err error) {
	h, err := d.clients[0].Health(ctx)
	switch {
	case err == nil && h.Node == d.node && h.RingState == "active":
		return false, &hinted{fmt.Errorf("node %s stays: its departure was cancelled", d.c.nameOf(d.node)), "to remove it after all, run this command again"}
	case err == nil && h.Node == d.node:
		d.ended = time.Time{}
		d.printProgress(d.progress(h))
		return false, nil
	case ctx.Err() != nil || client.StatusOf(err) != 0:
		return false, nil // timed out, or the node is busy or shutting down
	}
	if d.ended.IsZero() {
		d.ended = time.Now()
	}
	state := d.askOthers(ctx)
	switch {
	case state == "gone", d.data != "" && node.HasLeft(d.data):
		return true, nil
	case time.Since(d.ended) < d.grace:
		return false, nil
	case state == "":
		return false, &hinted{
			fmt.Errorf("node %s has stopped, and no other node is reachable from here", d.c.nameOf(d.node)),
			"run `grapevine ring --node URL --secret-file FILE` against another node to check that it has left the ring",
		}
	}
	return false, &hinted{
		fmt.Errorf("node %s has stopped, but is still %s in the ring", d.c.nameOf(d.node), state),
		"start it again to finish leaving; if its disk is lost, " +
			"use `grapevine forget " + d.c.nameOf(d.node) + " --node URL --secret-file FILE` with another node",
	}
}

// askOthers returns the node's state in the ring according to the first other node that
// answers: "gone" if it is not in the ring, "" if no node answers.
func (d *leaveWatcher) askOthers(ctx context.Context) string {
	for _, other := range d.clients[1:] {
		ring, err := other.Ring(ctx)
		if err != nil {
			continue
		}
		for _, m := range ring.Members {
			if m.ID == d.node {
				return m.State
			}
		}
		return "gone"
	}
	return ""
}

// printProgress prints the progress if it has changed.
func (d *leaveWatcher) printProgress(text string) {
	if text != d.said {
		fmt.Fprintln(d.c.err, text)
		d.said = text
	}
}

// progress describes how far the leaving node has got, and what it is waiting for.
func (d *leaveWatcher) progress(h client.Health) string {
	switch h.RingState {
	case "leaving":
		text := "leaving: it has no partitions to hand over"
		if h.Partitions.Owned > 0 {
			text = "leaving: the other nodes are copying " + count(h.Partitions.Owned, "partition")
		}
		return text + d.blockers(h)
	case "gone":
		if h.Kept.Moved+h.Kept.Hints == 0 {
			return "out of the ring: all partitions are handed over; waiting for the node to stop"
		}
		return "out of the ring: waiting for the other nodes to confirm their copies of " +
			count(h.Kept.Moved+h.Kept.Hints, "partition") + d.blockers(h)
	}
	return "about to leave"
}

// blockers lists the problems that a departure waits for.
func (d *leaveWatcher) blockers(h client.Health) (text string) {
	for _, p := range h.Problems {
		if strings.Contains(p.What, health.BlocksLeave) || p.What == health.OwnsLost {
			text += "\n- " + d.names.In(p.What) + "\n  To do: " + d.c.adaptAdvice(d.names.Short(p.Do))
		}
	}
	return text
}

type forgetVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	Member      string `arg:"" name:"node" help:"The name, id or short id of the node, from grapevine peers."`
	Revoke      bool   `help:"Also bar the node for good, even if it is running or has left. Use this for a machine that was stolen or sold."`
	AcceptLoss  bool   `env:"-" help:"Go ahead although the node may have the last copy of some partitions."`
}

// Help implements kong.HelpProvider.
func (forgetVerb) Help() string {
	return `Use this when the disk of a node is lost. The other nodes restore its copies from one another. Writes
that only the lost node had are gone; if it does come back, it joins as a new node and they are merged.
Make sure that it is stopped. If it is only cut off, both sides may confirm conflicting writes to S3.

  grapevine status
  grapevine forget 7Qx3fK2a --secret-file secret
  grapevine forget web-3 --revoke --secret-file secret

If no other running owner has a copy of a partition, it refuses without --accept-loss. Such a partition
is then unavailable until one of its disks returns, or you run grapevine restore --lost or
grapevine repair --start-empty.

To remove a running node, use grapevine leave.`
}

func (v *forgetVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	c.client = api // the operator may see more node names
	members, err := api.Members(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	target, address := v.Member, "URL"
	for _, m := range members {
		if v.Member == m.ID || v.Member == short(m.ID) || v.Member == m.Name {
			target = nameAndID(m)
			if m.HTTP != "" {
				address = client.URL(m.HTTP)
			}
		}
	}
	if v.Revoke {
		return v.revoke(c, target)
	}
	if err := v.confirm(c, "forget node %s, which must be stopped, and the writes that only it has", target); err != nil {
		return err
	}
	d, err := v.remove(c, api.Forget)
	if _, hasAdvice := errors.AsType[*hinted](err); hasAdvice {
		return err
	}
	switch client.StatusOf(err) {
	case 404:
		return &hinted{err, "`grapevine ring` lists the members; give a name, an id or a short id"}
	case 409:
		do := "remove a running node with `grapevine leave --node " + address + " --secret-file FILE`; " +
			"a node that has just stopped is marked dead within seconds"
		return &hinted{fmt.Errorf("node %s is alive", v.Member), do}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	return c.say(d, "node "+c.nameOf(d.Node)+" is removed; `grapevine status` shows when its copies are restored")
}

// removal is a call that takes a node out of the ring.
type removal func(ctx context.Context, node string, o client.RemovalOptions) (client.Departure, error)

// remove tries the safe call first, even with --accept-loss, since its refusal says what would be lost.
func (v *forgetVerb) remove(c *console, call removal) (client.Departure, error) {
	d, err := call(c.ctx, v.Member, client.RemovalOptions{})
	refusal, ok := errors.AsType[*client.Problem](err)
	switch {
	case !ok || refusal.Field != apitypes.AcceptLoss:
		return d, err
	case !v.AcceptLoss:
		const do = "nothing was changed; start the nodes that are down or, if their disks are gone, add --accept-loss"
		return d, &hinted{reworded{err, refusal.Detail}, do}
	}
	loss := c.nodeNames().Short(refusal.Detail)
	warning := "Warning: " + loss + ". They stay unavailable until a disk with a copy returns."
	if v.Revoke {
		warning += " That of a revoked node cannot."
	}
	if err := v.ask(c, warning); err != nil {
		return d, err
	}
	return call(c.ctx, v.Member, client.RemovalOptions{AcceptLoss: true})
}

func (v *forgetVerb) revoke(c *console, target string) error {
	if err := v.confirm(c, "bar node %s for good, and forget the writes that only it has", target); err != nil {
		return err
	}
	d, err := v.remove(c, c.client.RevokeNode)
	if _, hasAdvice := errors.AsType[*hinted](err); hasAdvice {
		return err
	}
	if client.StatusOf(err) == 404 {
		return &hinted{err, "`grapevine peers` lists the nodes; give a name, an id or a short id"}
	}
	if err != nil {
		return withSecretAdvice(c, err)
	}
	next := c.adaptAdvice("Take it out of DNS and load balancers. Unless the secret was changed without it, " +
		"it can join under another identity: change the secret now, " +
		"with `grapevine secret rotate --replace all --secret-file FILE`.")
	if c.json {
		fmt.Fprintln(c.err, next)
		return c.encode(d)
	}
	done := "node " + c.nameOf(d.Node) + " is removed and barred; `grapevine status` shows when its copies are restored"
	fmt.Fprintf(c.out, "%s\n%s\n", c.adaptAdvice(done), next)
	return nil
}
