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

// Stream calls handle for each event of the channels until ctx ends, handle fails, or the node ends
// the stream, which returns io.EOF. After, if not empty, is the ID of the last event received, from
// any node. It has no timeout other than ctx.
func (c *Client) Stream(ctx context.Context, channels []string, after string, handle func(StreamEvent) error) error {
	return c.StreamTypes(ctx, channels, nil, after, handle)
}

// StreamTypes is Stream for the given event types: post, notification, message, post.updated,
// post.deleted, post.counts. An empty list means the first three.
func (c *Client) StreamTypes(ctx context.Context, channels, types []string, after string, handle func(StreamEvent) error) error {
	query := url.Values{"channels": {strings.Join(channels, ",")}}
	if len(types) > 0 {
		query.Set("types", strings.Join(types, ","))
	}
	if after != "" {
		query.Set("last_event_id", after)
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
