package simcluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"grapevine/crdt"
	"grapevine/node/httpapi"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// Metric reads a series from a node's metrics. It returns -1 if the series is missing.
func (c *Cluster) Metric(i int, series string) float64 {
	c.T.Helper()
	w, admin := httptest.NewRecorder(), httpapi.AdminListener(context.Background())
	c.Nodes[i].Handler().ServeHTTP(w, httptest.NewRequestWithContext(admin, "GET", "/metrics", nil))
	found := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(series) + ` (\S+)$`).FindStringSubmatch(w.Body.String())
	if found == nil {
		return -1
	}
	v, err := strconv.ParseFloat(found[1], 64)
	if err != nil {
		c.T.Fatal(err)
	}
	return v
}

// CacheMetric reads one metric of a cache.
func (c *Cluster) CacheMetric(i int, figure, cache string) float64 {
	c.T.Helper()
	return c.Metric(i, `grapevine_cache_`+figure+`{cache="`+cache+`"}`)
}

// OwnsSlot reports whether a node owns a slot.
func (c *Cluster) OwnsSlot(i int, slot store.Slot) bool {
	ring := c.Nodes[0].Store().Ring()
	return slices.Contains(ring.Owners(ring.PartitionOf(slot)), c.Nodes[i].Name)
}

// BlockCount returns how many blocks are on a node's disk.
func (c *Cluster) BlockCount(at int) (n int) {
	for first := range 256 {
		held, _ := c.Nodes[at].Blocks.List(byte(first))
		n += len(held)
	}
	return n
}

// Remains returns the rows and index entries on running nodes that contain one of the ids
// in their key or value. A row that has only the time of its removal does not count: see store.RemovalsLast.
func (c *Cluster) Remains(ids []string, spared ...store.Key) (found []string) {
	c.T.Helper()
	in := func(b []byte) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return bytes.Contains(b, []byte(id)) })
	}
	spares := map[string]bool{}
	for _, k := range spared {
		spares[engineKey(k)] = true
	}
	for i, n := range c.Nodes {
		if !n.Up {
			continue
		}
		err := n.DB.View(func(snap store.Snapshot) error {
			visit := func(key, value []byte) bool {
				if (in(key) || in(value)) && !spares[string(key)] && !isRemoval(key, value) {
					found = append(found, fmt.Sprintf("node %d: %q", i, key))
				}
				return true
			}
			return errors.Join(snap.Scan([]byte{'d'}, nil, false, visit), snap.Scan([]byte{'i'}, nil, false, visit))
		})
		if err != nil {
			c.T.Fatal(err)
		}
	}
	return found
}

func isRemoval(key, value []byte) bool {
	row, _, err := crdt.ConsumeRow(value)
	return key[0] == 'd' && err == nil && row.RemovedAt != 0 && len(row.Births)+len(row.Fields) == 0
}

// engineKey returns the key under which a replica stores a row.
func engineKey(k store.Key) string {
	b := binary.BigEndian.AppendUint16([]byte{'d'}, uint16(k.Slot))
	return string(append(b, byte(k.Family))) + k.Sort
}

// NothingRemains waits until no node has a row that mentions a deleted account or what it
// created, except the record of the deletion, the claim to its name and the spared rows.
func (c *Cluster) NothingRemains(who *Account, made []string, spared ...store.Key) {
	c.T.Helper()
	spared = append(spared, schema.Name(who.Username))
	c.Eventually("nothing remains", func() error {
		if found := c.Remains(append(made, who.ID), append(spared, schema.Departed(who.ID))...); len(found) > 0 {
			return fmt.Errorf("%d rows:\n%s", len(found), strings.Join(found, "\n"))
		}
		return nil
	})
}
