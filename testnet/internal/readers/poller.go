package readers

import (
	"cmp"
	"context"
	"net/url"
	"strconv"
	"strings"
)

// poller is an app that keeps a list up to date.
type poller struct {
	path   string
	bound  string          // the parameter that it polls with: cursor, min_id or since_id
	newest string          // the value of that
	shown  map[string]bool // by key
}

func newPollers() (all []*poller) {
	for _, of := range [][2]string{
		{"/api/v1/timelines/home", "min_id"}, {"/api/v1/timelines/home", "since_id"}, {"/v1/timelines/home", "cursor"},
		{"/api/v1/notifications", "min_id"}, {"/v1/notifications", "cursor"},
		{"/api/v1/timelines/tag/readers", "since_id"}, {"/api/v1/timelines/public", "min_id"},
	} {
		all = append(all, &poller{path: of[0], bound: of[1], shown: map[string]bool{}})
	}
	return all
}

// needsFanout reports whether fan-out writes the list.
func (p *poller) needsFanout() bool {
	return !strings.HasSuffix(p.path, "/home") && !strings.HasSuffix(p.path, "/public")
}

// pageSize is small, so that pollers must page.
const pageSize = 8

// Poll has each app poll once, on a node.
func (c *Community) Poll(ctx context.Context, node string) {
	for _, p := range c.pollers {
		_ = c.poll(ctx, p, node) // the next poll tries again
	}
}

// poll reads what is new on a node or, if that is "", each page through any. min_id and a cursor page upwards. With
// since_id, and at first, it pages back from the top.
func (c *Community) poll(ctx context.Context, p *poller, node string) error {
	upwards := p.newest != "" && p.bound != "since_id"
	query := url.Values{"limit": {strconv.Itoa(pageSize)}}
	if p.newest != "" {
		query.Set(p.bound, p.newest)
	}
	for top := ""; ; {
		var got page
		r := request{node: node, line: "GET " + p.path + "?" + query.Encode(), by: c.reader, out: &got}
		if err := c.try(ctx, r); err != nil {
			return err
		}
		for _, it := range got.Items {
			p.shown[it.key()] = true
		}
		if len(got.Items) > 0 && (upwards || top == "") {
			top = cmp.Or(got.Prev, got.Items[0].ID)
		}
		switch {
		case got.Partial && !upwards && query.Has("cursor"): // the cursor of the first page does not go back for these
			return nil
		case len(got.Items) < pageSize, p.bound == "cursor" && got.Next == "":
			p.newest = cmp.Or(top, p.newest)
			return nil
		case upwards:
			query.Set(p.bound, top)
		case p.bound == "cursor":
			query.Set("cursor", got.Next)
		default:
			query.Set("max_id", got.Items[pageSize-1].ID)
		}
	}
}

// Visit reads the reader's lists on every node that reaches the reader's account. Mastodon's API may answer 503, but
// only on a node that may lack something. Faults must have been noticed, and must not change meanwhile.
func (c *Community) Visit(ctx context.Context, seesAll func(node string) bool) {
	for _, node := range c.cfg.Nodes() {
		if c.try(ctx, request{node: node, line: "GET /v1/users/me", by: c.reader}) != nil {
			continue
		}
		for _, path := range []string{
			"/v1/timelines/home", "/v1/timelines/public", "/v1/notifications", "/v1/users/me/following",
			"/api/v1/timelines/home", "/api/v1/timelines/public", "/api/v1/notifications", "/api/v2/notifications", "/api/v1/accounts/" + c.reader.ID + "/following",
		} {
			err := c.try(ctx, request{node: node, line: "GET " + path, by: c.reader})
			if err != nil && (seesAll(node) || strings.HasPrefix(path, "/v1/") || !isPostponed(err)) {
				c.fail(SidesKeepServing, "%s%s: %v", node, path, err)
			}
		}
	}
}
