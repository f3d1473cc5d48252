package client

import (
	"bytes"
	"context"
	"io"
	"net/http"
)

// Takeover performs a step of taking over another server, and returns the reply. Both are in the internal format
// of services/transfer/takeover. content, if not nil, follows the request; only steps without it find the node's --admin
// address by themselves. It needs the operator token.
func (c *Client) Takeover(ctx context.Context, request []byte, content io.Reader) ([]byte, error) {
	const path = "/v1/cluster/takeover"
	req, err := c.request(ctx, http.MethodPost, path, nil, "Content-Type", "application/cbor")
	if err != nil {
		return nil, err
	}
	if content != nil {
		req.Body = io.NopCloser(io.MultiReader(bytes.NewReader(request), content))
	} else {
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(request)), nil }
		req.Body, _ = req.GetBody()
		req.ContentLength = int64(len(request))
	}
	resp, err := c.send(c.withoutTimeout(), req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= 400 {
		return nil, readReply(resp, http.MethodPost, path, nil)
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}
