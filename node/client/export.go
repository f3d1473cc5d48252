package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/services/social"
)

// ExportPartition calls handle with every object in a consistent snapshot of a partition that the
// node owns. With since, it skips objects that have not changed after that time. Direct includes
// direct posts. The object of a line is valid only during the call. It needs the operator token.
func (c *Client) ExportPartition(ctx context.Context, partition int, since time.Time, direct bool, handle func(Change) error) error {
	query := url.Values{"partition": {strconv.Itoa(partition)}, "direct": {strconv.FormatBool(direct)}}
	if !since.IsZero() {
		query.Set("since", since.UTC().Format(time.RFC3339))
	}
	ctx, cancel := context.WithCancel(ctx)
	s := &stream{cancel: cancel, watch: time.AfterFunc(streamIdleTimeout, cancel)}
	defer s.Close()
	resp, err := c.open(ctx, http.MethodGet, "/v1/cluster/export?"+query.Encode(), nil) //nolint:bodyclose // stream.Close does
	if err != nil {
		return err
	}
	s.body = resp.Body
	lines := bufio.NewScanner(s)
	lines.Buffer(make([]byte, 0, 64<<10), maxEvent)
	for lines.Scan() {
		var line Change
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			return fmt.Errorf("client: a line of an export: %w", err)
		}
		if line.Op == social.OpMark {
			return nil
		}
		if err := handle(line); err != nil {
			return err
		}
	}
	return errors.Join(errors.New("client: the export was truncated"), lines.Err())
}

// exporters is the number of partitions that EachPartition processes concurrently per node.
const exporters = 2

// EachPartition calls do concurrently for the wanted partitions, with a client of a node that has
// the partition. If that fails, it tries another node. A nil wanted selects all partitions. It
// returns the number of partitions.
func (c *Client) EachPartition(ctx context.Context, wanted func(partition int) bool, do func(ctx context.Context, node *Client, partition int) error) (int, error) {
	partitions, err := c.Partitions(ctx, false)
	if err != nil {
		return 0, err
	}
	members, err := c.Members(ctx)
	if err != nil {
		return 0, err
	}
	nodes := map[string]*Client{}
	for _, m := range members {
		if m.Self {
			nodes[m.ID] = c
		} else if m.Alive && m.HTTP != "" {
			nodes[m.ID] = c.At(URL(m.HTTP))
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(exporters * max(1, len(nodes)))
	for _, p := range partitions {
		if wanted != nil && !wanted(p.ID) {
			continue
		}
		group.Go(func() error {
			failed := fmt.Errorf("no owner of partition %d is reachable", p.ID)
			owners := slices.DeleteFunc(slices.Clone(p.Owners), func(id string) bool { return nodes[id] == nil })
			for i := range owners {
				err := do(ctx, nodes[owners[(i+p.ID)%len(owners)]], p.ID)
				if err == nil || ctx.Err() != nil || StatusOf(err) == http.StatusUnauthorized {
					return err
				}
				failed = err
			}
			return failed
		})
	}
	return len(partitions), group.Wait()
}
