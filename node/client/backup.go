package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// streamIdleTimeout is the longest that a stream may go without data.
const streamIdleTimeout = 30 * time.Second

// Backup streams partitions from the node, in the given order, in the format that
// archive.Writer accepts. With asIs the node sends its copy even if it is no longer an
// owner or has not caught up. Backup needs the operator token. The caller closes the
// stream.
func (c *Client) Backup(ctx context.Context, partitions []int, asIs bool) (io.ReadCloser, error) {
	return c.partitions(ctx, partitions, asIs, false, "")
}

// partitions implements Backup. With files, the stream includes file contents.
func (c *Client) partitions(ctx context.Context, partitions []int, asIs, files bool, from string) (io.ReadCloser, error) {
	ids := make([]string, len(partitions))
	for i, p := range partitions {
		ids[i] = strconv.Itoa(p)
	}
	path := "/v1/cluster/backup?partitions=" + strings.Join(ids, ",")
	if asIs {
		path += "&as_is=true"
	}
	if from != "" {
		path += "&from=" + url.QueryEscape(from)
	}
	if files {
		path += "&files=true"
	}
	ctx, cancel := context.WithCancel(ctx)
	s := &stream{cancel: cancel, watch: time.AfterFunc(streamIdleTimeout, cancel)}
	resp, err := c.open(ctx, http.MethodGet, path, nil) //nolint:bodyclose // stream.Close does
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.body = resp.Body
	return s, nil
}

// Restore writes a block of an archive, as archive.Block holds it, into the cluster.
// Existing rows are skipped. If the cluster has users, it refuses with 409 unless resume
// is set. Restore needs the operator token.
func (c *Client) Restore(ctx context.Context, block []byte, resume bool) (out Restored, err error) {
	return c.restore(ctx, block, resume, "")
}

func (c *Client) restore(ctx context.Context, block []byte, resume bool, only string) (out Restored, err error) {
	path := fmt.Sprintf("/v1/cluster/restore?resume=%t", resume)
	if only != "" {
		path += "&only=" + only
	}
	ctx, cancel := context.WithTimeout(ctx, streamIdleTimeout)
	defer cancel()
	resp, err := c.open(ctx, http.MethodPost, path, block)
	if err != nil {
		return Restored{}, err
	}
	return out, readReply(resp, http.MethodPost, path, &out)
}

// stream is the body of a reply. Its request is canceled if nothing arrives for too long.
type stream struct {
	body   io.ReadCloser
	watch  *time.Timer
	cancel context.CancelFunc
}

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.body.Read(b)
	s.watch.Reset(streamIdleTimeout)
	return n, err
}

func (s *stream) Close() error {
	s.watch.Stop()
	defer s.cancel()
	if s.body == nil {
		return nil
	}
	return s.body.Close()
}
