package main

import (
	"fmt"
	"strings"
	"time"

	"grapevine/node/client"
)

type insightsVerb struct {
	operator `embed:""`
	By       string        `default:"day" enum:"day,week,month" placeholder:"PERIOD" help:"Period to group by: ${enum}. (${default})"`
	Wait     time.Duration `default:"5m" placeholder:"TIME" help:"How long to wait for nodes that are still counting. (${default})"`
}

// Help implements kong.HelpProvider.
func (insightsVerb) Help() string {
	return `Counts sign-ups, active accounts, posts and follows; the weekly retention of new accounts; and
the most used hashtags and languages. Deleted data is not counted.

  grapevine insights --by week --data /var/lib/grapevine
  grapevine insights --by month -o json | jq '.periods[] | [.start, .active]'

The nodes compute the figures in the background. The first run can take a while in a large cluster.`
}

// recountDelay is the delay before nodes that are still counting are queried again.
const recountDelay = time.Second

func (v *insightsVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	var all client.Insights
	for began := time.Now(); ; time.Sleep(recountDelay) {
		if all, err = api.Insights(c.ctx, v.By); err != nil {
			return c.withAdvice(err)
		}
		if all.Coverage.Answered >= all.Coverage.Asked || time.Since(began) > v.Wait {
			break
		}
	}
	if c.json {
		return c.encode(all)
	}
	c.printInsights(all)
	return nil
}

func (c *console) printInsights(all client.Insights) {
	periods := head(all.By, "sign-ups", "active", "posts", "replies", "follows", "likes")
	for _, p := range all.Periods {
		periods.add(p.Start, p.SignUps, p.Active, p.Posts, p.Replies, p.Follows, p.Likes)
	}
	newcomers := head("signed up in week", "sign-ups", "active in that week and later ones")
	for _, n := range all.Retention {
		newcomers.add(n.Week, n.SignUps, strings.Trim(fmt.Sprint(n.Active), "[]"))
	}
	tags, languages := head("hashtag", "accounts", "posts"), head("language", "accounts", "posts")
	for _, u := range all.Tags {
		tags.add("#"+u.Tag, u.Authors, u.Posts)
	}
	for _, u := range all.Languages {
		languages.add(u.Language, u.Authors, u.Posts)
	}
	for _, t := range []*rows{periods, newcomers, tags, languages} {
		c.table(t)
		fmt.Fprintln(c.out)
	}
	if missing := all.Coverage.Asked - all.Coverage.Answered; missing > 0 {
		fmt.Fprintf(c.out, "These figures are missing %d of %d partitions, which are still being counted or are unreachable. Run the command again.\n", missing, all.Coverage.Asked)
	}
}
