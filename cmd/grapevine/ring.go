package main

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/health"
)

// ringVerbs show the ring, and plan and make changes to it.
type ringVerbs struct {
	Show ringVerb    `cmd:"" default:"withargs" help:"Show the nodes in the ring and how much each one stores."`
	Plan planVerb    `cmd:"" help:"Show what data a change would move, without changing anything."`
	Set  setRingVerb `cmd:"" help:"Change the number of copies."`
}

type ringVerb struct {
	operator `embed:""`
	watching `embed:""`
}

// Help implements kong.HelpProvider.
func (ringVerb) Help() string {
	return `OWNED is the number of partitions of which a node keeps a copy; PRIMARY is the number for which it is
the first owner. EPOCH increases when a node rejoins or gets a new replica ID. An arrow shows a value
that takes effect once the new owners have their data.

  grapevine ring
  grapevine ring show --watch
  grapevine ring -o json | jq '.members[] | select(.state != "gone")'`
}

func (v *ringVerb) Run(c *console) error {
	c, _, err := v.withToken(c)
	if err != nil {
		return err
	}
	return v.run(c, showRing)
}

func showRing(c *console) error {
	r, err := c.client.Ring(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		return c.encode(r)
	}
	copies := changing(r.Copies, cmp.Or(r.NextCopies, r.Copies))
	fmt.Fprintf(c.out, "cluster %s, %d partitions, %s copies, view %s\n\n", r.Cluster, r.Partitions, copies, r.Digest)
	t := head("node", "state", "weight", "zone", "owned", "primary", "epoch", "id")
	for _, m := range r.Members {
		next := cmp.Or(m.Next, &client.RingRole{Weight: m.Weight, Zone: m.Zone})
		weight, zone := changing(m.Weight, next.Weight), changing(orDash(m.Zone), orDash(next.Zone))
		t.add(c.nameOf(m.ID), m.State, weight, zone, m.Owned, m.Primary, m.Epoch, m.ID)
	}
	c.table(t)
	return nil
}

// changing formats a value, followed by the next one if that differs.
func changing[T comparable](now, next T) string {
	if now == next {
		return fmt.Sprint(now)
	}
	return fmt.Sprintf("%v -> %v", now, next)
}

type setRingVerb struct {
	operator `embed:""`

	// GRAPEVINE_COPIES configures the local node, so it must not apply here.
	Copies int `env:"-" required:"" placeholder:"N" help:"Number of nodes that store each piece of data, 1 to 7."`
}

// Help implements kong.HelpProvider.
func (setRingVerb) Help() string {
	return `The cluster keeps serving. The number takes effect when the owners have the data, so it waits for those
that are down. To cancel a change, set the current number.

  grapevine ring set --copies 5 --data /var/lib/grapevine`
}

func (v *setRingVerb) Run(c *console) error {
	if v.Copies < 1 || v.Copies > config.MaxCopies {
		return usage{fmt.Errorf("--copies: %d must be 1 to %d; 3 survives the loss of two disks", v.Copies, config.MaxCopies)}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	r, err := api.ChangeRing(c.ctx, client.RingPatch{Copies: v.Copies})
	if err != nil {
		return c.withAdvice(err)
	}
	done := "the cluster keeps " + count(r.Copies, "copy")
	if r.NextCopies != 0 {
		done = fmt.Sprintf("changing from %d to %s; `grapevine status` shows the progress", r.Copies, count(v.Copies, "copy"))
	}
	owners := slices.DeleteFunc(slices.Clone(r.Members), func(m client.RingMember) bool { return m.Owned == 0 })
	if v.Copies == 1 {
		done += "\nwith one copy, a node that is down makes its data unavailable, and a lost disk loses it"
	} else if len(owners) < v.Copies {
		done += fmt.Sprintf("\nwith %s that store data, there are only that many copies", count(len(owners), "node"))
	}
	return c.say(r, done)
}

type planVerb struct {
	operator `embed:""`

	Add    []string `placeholder:"WEIGHT[:ZONE]" help:"Add a node with this weight; the default weight is 100."`
	Remove []string `placeholder:"NODE" help:"Remove this node, given by its name, id or short id."`
	// GRAPEVINE_WEIGHT and GRAPEVINE_ZONE configure the local node, so they must not apply here.
	Weight []string `env:"-" placeholder:"NODE=W" help:"Change the weight of a node."`
	Zone   []string `env:"-" placeholder:"NODE=ZONE" help:"Change the zone of a node; empty for none."`
}

// Help implements kong.HelpProvider.
func (planVerb) Help() string {
	return `This only shows the plan; nothing is changed. To carry it out, start nodes with --join, remove them
with grapevine leave, or restart them with another --weight or --zone. Each flag can be repeated.
Without flags, it shows what is still to be moved by changes in progress. With the operator token, the
sizes are those of the partitions; without it, all count as equally large.

  grapevine ring plan --add 100
  grapevine ring plan --add 200:rack2 --remove 7Qx3fK2a
  grapevine ring plan --weight 7Qx3fK2a=50`
}

func (v *planVerb) Run(c *console) error {
	weight, err := pairs("weight", v.Weight)
	if err != nil {
		return err
	}
	zone, err := pairs("zone", v.Zone)
	if err != nil {
		return err
	}
	if c, _, err = v.withToken(c); err != nil {
		return err
	}
	p, err := c.client.Plan(c.ctx, client.RingChanges{Add: v.Add, Remove: v.Remove, Weight: weight, Zone: zone})
	if client.StatusOf(err) == http.StatusNotFound {
		return &hinted{err, "check the name in the message; `grapevine peers` lists the nodes and their ids"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		return c.encode(p)
	}
	printPlan(c, p)
	return nil
}

// pairs converts NODE=VALUE to NODE:VALUE, the format of the API.
func pairs(flag string, texts []string) ([]string, error) {
	var out []string
	for _, text := range texts {
		node, value, ok := strings.Cut(text, "=")
		if !ok || node == "" {
			return nil, usage{fmt.Errorf("--%s: %q must be NODE=VALUE", flag, text)}
		}
		out = append(out, node+":"+value)
	}
	return out, nil
}

func printPlan(c *console, p client.Plan) {
	if p.Copies == 0 {
		fmt.Fprintln(c.out, "Nothing needs to be copied.")
	} else {
		about := ""
		if p.Estimated {
			about = "about "
		}
		fmt.Fprintf(c.out, "%s to copy: %.1f %% of all copies, %s%s, %s at %s/s to each node\n",
			count(p.Copies, "partition"), 100*p.Share, about, size(p.Bytes), formatDuration(p.Seconds), size(p.BytesPerSec))
	}
	fmt.Fprintln(c.out)
	t := head("node", "weight", "zone", "owns", "will own", "moving in", "moving out", "data in", "data out", "id")
	for _, n := range p.Nodes {
		t.add(c.nameOf(n.ID), n.Weight, orDash(n.Zone), n.Before, n.After, n.Takes, n.Gives, size(n.TakesBytes), size(n.GivesBytes), n.ID)
	}
	c.table(t)
	for _, n := range p.Notes {
		fmt.Fprintf(c.out, "\nNote: %s\n", n)
	}
}

// size formats a number of bytes.
func size(bytes int64) string { return health.Size(bytes) }

// formatDuration formats an estimated duration.
func formatDuration(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < time.Second {
		return "less than a second"
	}
	if d < time.Minute {
		return "about " + d.Round(time.Second).String()
	}
	return "about " + strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}

type partitionsVerb struct {
	watching `embed:""`
	operator `embed:""`
	Digest   bool `help:"Compute a digest of each of the node's partitions. This reads all of its data, and needs the operator token."`
}

// Help implements kong.HelpProvider.
func (partitionsVerb) Help() string {
	return `HERE shows what the queried node holds of each partition:

  yes     a full copy, as one of the owners
  moved   a copy to be deleted once the new owners have theirs
  hint    writes kept for owners that cannot be reached

LOG counts writes that some owner has not confirmed yet, and WAITS FOR names those owners. These, ROWS,
DATA and hints are shown only with the operator token.

  grapevine partitions --node http://10.0.0.7:7400 --secret-file secret`
}

func (v *partitionsVerb) Run(c *console) error {
	c, operates, err := v.withToken(c)
	if err != nil {
		return err
	}
	if v.Digest && !operates {
		fmt.Fprintln(c.err, "grapevine: digests are shown only with the operator token: add --secret-file FILE or --data DIR, or set GRAPEVINE_TOKEN")
	}
	return v.run(c, v.once)
}

func (v *partitionsVerb) once(c *console) error {
	parts, err := c.client.Partitions(c.ctx, v.Digest)
	if err != nil {
		return c.withAdvice(err)
	}
	t := head("partition", "slots", "owners", "leader", "here", "caught up", "rows", "data", "log", "waits for", "digest")
	for _, p := range parts {
		caughtUp, rows, data, log := "-", "-", "-", "-"
		if p.Local {
			caughtUp = yes(p.CaughtUp)
		}
		if p.Vector != "" {
			rows, data, log = fmt.Sprint(p.Rows), size(p.Bytes), fmt.Sprint(p.Log)
		}
		t.add(p.ID, fmt.Sprintf("%d-%d", p.FirstSlot, p.LastSlot), c.namesOf(p.Owners), orDash(c.nameOf(p.Leader)),
			c.held(p), caughtUp, rows, data, log, orDash(c.namesOf(p.WaitsFor)), orDash(p.Digest))
	}
	return c.show(parts, t)
}

// held describes the queried node's data for a partition.
func (c *console) held(p client.Partition) string {
	var words []string
	switch {
	case p.Hint:
		words = append(words, "hint")
	case p.Moved:
		words = append(words, "moved")
	case p.Local:
		words = append(words, "yes")
	}
	if p.Transfer != nil {
		from := "from " + c.nameOf(p.Transfer.From)
		if p.Transfer.Bytes > 0 {
			from += ": " + size(p.Transfer.Bytes)
		}
		words = append(words, from)
	}
	return orDash(strings.Join(words, ", "))
}

func (c *console) namesOf(ids []string) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = c.nameOf(id)
	}
	return strings.Join(names, " ")
}

type locateVerb struct {
	operator `embed:""`

	Key string `arg:"" help:"An ID, an @name or any other key."`
}

// Help implements kong.HelpProvider.
func (locateVerb) Help() string {
	return `The location is computed from the id or name, so the output does not say whether it exists. To see what
is stored, use grapevine explain.

  grapevine locate @ada
  grapevine locate 01JCQ0M3E7ZK6V8B2N5Y4T9XWD -o json | jq -r '.owners[].http'`
}

func (v *locateVerb) Run(c *console) error {
	c, _, err := v.withToken(c)
	if err != nil {
		return err
	}
	l, err := c.client.Locate(c.ctx, v.Key)
	if err != nil {
		return c.withAdvice(err)
	}
	if c.json {
		return c.encode(l)
	}
	fmt.Fprintf(c.out, "%s is a key of kind %q on slot %d in partition %d, owned by\n\n", l.Key, l.Kind, l.Slot, l.Partition)
	t := head("node", "alive", "http", "id")
	for _, o := range l.Owners {
		t.add(c.nameOf(o.ID), yes(o.Alive), orDash(o.HTTP), o.ID)
	}
	c.table(t)
	return nil
}
