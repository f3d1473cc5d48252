package main

import (
	"grapevine/node/client"
	"grapevine/services/social"
)

// trendVerbs keep posts, links and hashtags out of the trends.
type trendVerbs struct {
	Removed removedTrendsVerb `cmd:"" default:"withargs" help:"List what is removed from the trends."`
	Remove  removeTrendVerb   `cmd:"" help:"Remove a post, link or hashtag from the trends."`
	Restore restoreTrendVerb  `cmd:"" help:"Let it trend again."`
}

type removedTrendsVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (removedTrendsVerb) Help() string {
	return `The audit log says who removed them.

  grapevine trends --secret-file secret`
}

func (v *removedTrendsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		removed, err := as.RemovedTrends(c.ctx)
		if err != nil {
			return err
		}
		t := head("kind", "subject", "id")
		for _, r := range removed.Items {
			t.add(r.Kind, excerpt(r.Subject), r.ID)
		}
		return c.show(removed, t)
	})
}

type removeTrendVerb struct {
	staff   `embed:""`
	Kind    social.TrendKind `arg:"" enum:"post,link,tag" help:"What to remove: ${enum}."`
	Subject string           `arg:"" help:"The id of the post, the URL of the link, or the hashtag."`
}

// Help implements kong.HelpProvider.
func (removeTrendVerb) Help() string {
	return `It need not be trending yet. Timelines and search still show it, and nobody is notified.

  grapevine trends remove tag giveaway --secret-file secret
  grapevine trends remove link https://spam.example/win --secret-file secret`
}

func (v *removeTrendVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		removed, err := as.RemoveTrend(c.ctx, social.Trend{Kind: v.Kind, Subject: v.Subject})
		if err != nil {
			return err
		}
		return c.say(removed, "removed from the trends; its id is "+removed.ID)
	})
}

type restoreTrendVerb struct {
	staff `embed:""`
	ID    string `arg:"" help:"Its id, from grapevine trends."`
}

// Help implements kong.HelpProvider.
func (restoreTrendVerb) Help() string {
	return `It appears at once if it is still popular.

  grapevine trends restore 0000000000000V8B2N5Y4T9XWD --secret-file secret`
}

func (v *restoreTrendVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := as.RestoreTrend(c.ctx, v.ID); err != nil {
			return err
		}
		return c.say(map[string]string{"restored": v.ID}, "it can trend again")
	})
}
