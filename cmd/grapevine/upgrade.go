package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"grapevine/node"
	"grapevine/node/client"
)

type upgradeVerbs struct {
	Show     upgradeVerb  `cmd:"" default:"withargs" help:"Show the cluster version, and what an upgrade waits for."`
	Finalize finalizeVerb `cmd:"" help:"Enable the new release's features. No node can go back afterwards."`
}

type upgradeVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (upgradeVerb) Help() string {
	return `Until an upgrade is finalized, any node can go back to the previous release.

  grapevine upgrade --data /var/lib/grapevine`
}

func (v *upgradeVerb) Run(c *console) error {
	c, _, err := v.withToken(c)
	if err != nil {
		return err
	}
	u, err := fetchUpgrade(c)
	if err != nil {
		return err
	}
	return printUpgrade(c, u)
}

type finalizeVerb struct {
	operator    `embed:""`
	destructive `embed:""`
}

// Help implements kong.HelpProvider.
func (finalizeVerb) Help() string {
	return `It is needed only if a node runs with --hold-upgrade. All nodes must be upgraded and running.

  grapevine upgrade finalize --data /var/lib/grapevine`
}

func (v *finalizeVerb) Run(c *console) (err error) {
	if c.client, err = v.client(c); err != nil {
		return err
	}
	u, err := fetchUpgrade(c)
	if err == nil && !u.Finalized {
		err = v.confirm(c, "finalize the upgrade, after which no node can go back to the previous release")
	}
	if err != nil {
		return err
	}
	u, err = c.client.FinalizeUpgrade(c.ctx)
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Status == http.StatusConflict {
		what, do, _ := strings.Cut(p.Detail, "; ")
		return &hinted{reworded{err, what}, do}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	return printUpgrade(c, u)
}

func fetchUpgrade(c *console) (client.Upgrade, error) {
	switch h, err := c.client.Health(c.ctx); {
	case err != nil:
		return client.Upgrade{}, c.withAdvice(err)
	case h.Upgrade == nil:
		return client.Upgrade{}, notUpgraded()
	case h.Upgrade.Target < node.DataFormat:
		return *h.Upgrade, checkNoLaterUpgrade(c, *h.Upgrade)
	default:
		return *h.Upgrade, nil
	}
}

// checkNoLaterUpgrade fails if another node runs a later release than the one that has answered, which knows only of
// the upgrade to its own.
func checkNoLaterUpgrade(c *console, answer client.Upgrade) error {
	cluster, err := c.client.Status(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	if cluster.Upgrade != nil && cluster.Upgrade.Target > answer.Target {
		return notUpgraded()
	}
	return nil
}

func notUpgraded() error {
	const advice = "upgrade and restart it, or ask an upgraded node with --node URL"
	return &hinted{errors.New("this node still runs an earlier release"), advice}
}

func printUpgrade(c *console, u client.Upgrade) error {
	switch {
	case c.json:
		return c.encode(u)
	case u.Finalized:
		fmt.Fprintf(c.out, "Cluster version %d is finalized.\n", u.Version)
	default:
		fmt.Fprintf(c.out, "The upgrade from cluster version %d to %d is not finalized, so any node can go back to the previous release.\n", u.Version, u.Target)
	}
	if len(u.Indexing) > 0 {
		fmt.Fprintf(c.out, "Still building indexes: %s\n", c.namesOf(u.Indexing))
	}
	if len(u.WaitingFor) > 0 {
		fmt.Fprintf(c.out, "Not upgraded, or not answering: %s\n", c.namesOf(u.WaitingFor))
	}
	if len(u.HeldBy) > 0 {
		fmt.Fprintf(c.out, "Held by --hold-upgrade on: %s\n", c.namesOf(u.HeldBy))
	}
	if len(u.Pending) > 0 {
		fmt.Fprintln(c.out, "Finalizing enables:")
	}
	for _, feature := range u.Pending {
		fmt.Fprintf(c.out, "- %s\n", feature)
	}
	return nil
}
