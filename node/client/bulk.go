package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"grapevine/services/social"
)

// BulkOptions are the parameters of POST /v1/bulk.
type BulkOptions struct {
	Source string // names the other system; may be empty
	Zone   string // for times without a zone; such as UTC or Europe/Paris
	IDs    bool
}

// Bulk imports accounts, follows, posts and likes from another system. The file has one JSON object
// per line, such as a social.BulkUser. While the file is read, onLine is called with each line of the
// reply: the rejected lines and, with o.IDs, the ids assigned to the others. The counts come last. If
// they are not Complete, send the file again. Bulk needs the operator token.
func (c *Client) Bulk(
	ctx context.Context, file io.Reader, o BulkOptions, onLine func(social.BulkLine),
) (done social.BulkDone, err error) {
	query := url.Values{}
	if o.Source != "" {
		query.Set("source", o.Source)
	}
	if o.Zone != "" {
		query.Set("zone", o.Zone)
	}
	if o.IDs {
		query.Set("ids", "true")
	}
	resp, err := c.stream(ctx, http.MethodPost, "/v1/bulk?"+query.Encode(), file)
	if err != nil {
		return done, err
	}
	defer resp.Body.Close()
	for lines := json.NewDecoder(resp.Body); ; {
		var l struct {
			social.BulkLine
			Last *int `json:"lines"`
		}
		var raw json.RawMessage
		err := lines.Decode(&raw)
		if err == nil {
			err = json.Unmarshal(raw, &l)
		}
		switch {
		case errors.Is(err, io.EOF):
			return done, errors.New("client: the response was truncated; send the file again")
		case err != nil:
			return done, fmt.Errorf("client: response to POST /v1/bulk: %w", err)
		case l.Last != nil:
			return done, json.Unmarshal(raw, &done)
		}
		onLine(l.BulkLine)
	}
}
