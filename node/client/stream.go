package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// maxEvent is the maximum length of a stream line, in bytes.
const maxEvent = 1 << 20

// StreamOptions says which events a stream has.
type StreamOptions struct {
	Channels []string
	// Types are post, notification, message, post.updated, post.deleted and post.counts. None means the first three.
	Types []string
	// After, if not empty, is the ID of the last event received, from any node.
	After string
}

// Stream calls handle for each event until ctx ends, handle fails, or the node ends the stream, which
// returns io.EOF. It has no timeout other than ctx.
func (c *Client) Stream(ctx context.Context, o StreamOptions, handle func(StreamEvent) error) error {
	query := url.Values{"channels": {strings.Join(o.Channels, ",")}}
	if len(o.Types) > 0 {
		query.Set("types", strings.Join(o.Types, ","))
	}
	if o.After != "" {
		query.Set("last_event_id", o.After)
	}
	resp, err := c.stream(ctx, http.MethodGet, "/v1/stream?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, maxEvent)
	var e StreamEvent
	for lines.Scan() {
		name, value, _ := bytes.Cut(lines.Bytes(), []byte(": "))
		switch string(name) {
		case "id":
			e.ID = string(value)
		case "event":
			e.Event = string(value)
		case "data":
			e.Data = bytes.Clone(value)
		case "":
			if err := deliver(e, handle); err != nil {
				return err
			}
			e = StreamEvent{}
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("client: reading a stream: %w", err)
	}
	return io.EOF
}

// deliver passes an event to handle. Comments have no event name and are skipped.
func deliver(e StreamEvent, handle func(StreamEvent) error) error {
	if e.Event == "" {
		return nil
	}
	var of struct {
		Channel string `json:"channel"`
		User    string `json:"user"`
	}
	if err := json.Unmarshal(e.Data, &of); err != nil {
		return errors.Join(errors.New("client: malformed event"), err)
	}
	e.User = of.User
	if e.Channel = of.Channel; e.Event == "message" {
		e.Channel = "channel:" + of.Channel
	}
	return handle(e)
}
