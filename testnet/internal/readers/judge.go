package readers

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"
)

// judgeTime is how long the last consequences may take in a cluster that has healed.
const judgeTime = time.Minute

// Judge compares what the apps were shown with what the authors did. All faults must have ended.
func (c *Community) Judge(ctx context.Context) {
	defer c.calm()
	for wait, began := time.Second, time.Now(); ; wait *= 2 {
		rule, detail := c.firstFault(ctx)
		if rule != "" && time.Since(began) > judgeTime {
			c.cfg.Fail(rule, detail)
			return
		}
		if rule == "" || !sleep(ctx, wait) {
			return
		}
	}
}

func (c *Community) firstFault(ctx context.Context) (rule, detail string) {
	stored, err := c.stored(ctx)
	for _, p := range c.pollers {
		err = cmp.Or(err, c.poll(ctx, p, ""))
	}
	if err != nil {
		return SidesKeepServing, fmt.Sprint("without faults: ", err)
	}
	for _, p := range c.posts {
		if rule, detail := c.faultOf(ctx, p, stored[p.key]); rule != "" {
			return rule, fmt.Sprintf("%s (%s, of %s): %s", p.key, p.id, p.made.from.UTC().Format("15:04:05.000"), detail)
		}
	}
	return "", ""
}

// faultOf judges a post, given those that are stored with its key.
func (c *Community) faultOf(ctx context.Context, p *post, stored []item) (rule, detail string) {
	isLost := len(stored) == 0 && !p.mayBeDeleted
	isOlder := len(stored) > 0 && (!slices.Contains(p.texts, stored[0].Text) || !p.deleted.IsZero())
	switch {
	case (isLost || isOlder) && c.cfg.LosesDisks:
		return "", ""
	case isLost, len(stored) > 1:
		return PostedOnce, fmt.Sprintf("the posts with its key are %v", stored)
	case isOlder:
		return LaterRequestWins, fmt.Sprintf("it reads %q, want one of %q unless it is deleted", stored[0].Text, p.texts)
	case len(stored) == 1 && stored[0].ID != p.id && !c.cfg.LosesDisks:
		if err := c.try(ctx, request{line: "GET /v1/posts/" + p.id, by: p.by}); err != nil {
			return PostedOnce, fmt.Sprintf("it stays as %s, and its own ID gives %v", stored[0].ID, err)
		}
	}
	for _, app := range c.pollers {
		if !app.shown[p.key] && !p.mayBeDeleted && !c.mayMiss(p, app.needsFanout()) {
			return PollingMissesNothing, c.explainMiss(ctx, app, p)
		}
	}
	for _, l := range c.listeners {
		if kind := l.lacks(p, stored); kind != "" {
			return StreamsDeliver, fmt.Sprintf("%s has sent neither %s nor a gap", l.path, kind)
		}
	}
	return "", ""
}

// explainMiss tells an item that a poll has passed over from one that never entered its list.
func (c *Community) explainMiss(ctx context.Context, app *poller, p *post) string {
	fresh := &poller{path: app.path, bound: app.bound, shown: map[string]bool{}}
	err := c.poll(ctx, fresh, "")
	return fmt.Sprintf("%s with %s has never shown it; a new app finds it: %t (error: %v)",
		app.path, app.bound, fresh.shown[p.key], err)
}

// stored returns the authors' posts by their keys.
func (c *Community) stored(ctx context.Context) (map[string][]item, error) {
	all := map[string][]item{}
	for cursor := ""; ; {
		var got page
		if err := c.try(ctx, request{line: "GET /v1/timelines/home?limit=100&cursor=" + url.QueryEscape(cursor), by: c.reader, out: &got}); err != nil {
			return nil, err
		}
		for _, it := range got.Items {
			all[it.key()] = append(all[it.key()], it)
		}
		if cursor = got.Next; cursor == "" {
			return all, nil
		}
	}
}
