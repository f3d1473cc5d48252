package client

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Beginning is the cursor before all data.
const Beginning = "beginning"

// FeedOptions are the options for reading the change feed.
type FeedOptions struct {
	After  string   // the last cursor, Beginning, or "" to start now
	Types  []string // object types; empty means all
	Direct bool     // include direct posts
	Once   bool     // stop after the existing changes
	Group  string   // share the changes with other readers; see Acknowledge
}

// Acknowledge records that a group of readers has processed all changes up to a cursor. Readers
// that connect later resume after it.
func (c *Client) Acknowledge(ctx context.Context, group, cursor string) error {
	return c.call(ctx, http.MethodPost, "/v1/changes/groups/"+url.PathEscape(group), Acknowledged{Cursor: cursor}, nil)
}

// Changes calls handle for each line of the change feed until ctx ends, handle fails, or the node
// ends the feed, which returns io.EOF. A Cursor is "" if it equals that of the previous line. The
// object of a line is valid only during the call. Changes needs the operator token. It has no
// timeout other than ctx.
func (c *Client) Changes(ctx context.Context, f FeedOptions, handle func(Change) error) error {
	query := url.Values{"brief": {"true"}}
	for name, value := range map[string]string{"after": f.After, "types": strings.Join(f.Types, ","), "group": f.Group} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if f.Direct {
		query.Set("direct", "true")
	}
	if f.Once {
		query.Set("until", "now")
	}
	resp, err := c.stream(ctx, http.MethodGet, "/v1/changes?"+query.Encode(), nil, "Accept", "application/x-ndjson")
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(make([]byte, 0, 64<<10), maxEvent)
	for lines.Scan() {
		var line Change
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			return fmt.Errorf("client: decoding a change: %w", err)
		}
		if err := handle(line); err != nil {
			return err
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("client: reading the change feed: %w", err)
	}
	return io.EOF
}
