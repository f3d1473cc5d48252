package main

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"grapevine/node/client"
)

type topVerb struct {
	operator `embed:""`

	Once  bool          `help:"Measure once, then exit."`
	Every time.Duration `default:"2s" help:"Duration of each measurement. (${default})"`
	Hot   int           `default:"5" help:"Number of hot partitions and keys to show. (${default})"`
}

// Help implements kong.HelpProvider.
func (topVerb) Help() string {
	return `Shows the whole cluster until you press Ctrl-C.

  grapevine top
  grapevine top --secret-file secret
  grapevine top --once -o json | jq '.nodes[] | {id, requests_per_s, p99_ms}'

Columns:

  FANOUT, SEARCH   changes not yet in timelines, and not yet in the search index
  UNACKED          bytes that some owner of the data has not confirmed
  ROW HITS         share of reads that the cache of rows answered
  VALUE HITS       the same for decoded posts, counts, tokens and other computed values
  CACHED           memory of both; --cache-mb sets the limit

Hot partitions and keys are shown only with the operator token.`
}

func (v *topVerb) Run(c *console) error {
	every := max(v.Every, minRefreshInterval)
	c, operates, err := v.withToken(c)
	if err != nil {
		return err
	}
	if !operates {
		every = max(every, time.Second) // a monitor's responses are cached for this long
	}
	before, err := loads(c, every, operates)
	if err != nil {
		return c.withAdvice(err)
	}
	measure := func(c *console) error {
		if !pause(c.ctx, every) {
			return nil
		}
		now, err := loads(c, every, operates)
		if err != nil {
			return c.withAdvice(err)
		}
		r := compare(before, now)
		before = now
		if c.json {
			return c.encode(r)
		}
		r.print(c, v.Hot)
		return nil
	}
	return watching{Watch: !v.Once, Every: minRefreshInterval}.run(c, measure)
}

// minTimeout is the minimum timeout for a node's reply, even with shorter refresh intervals.
const minTimeout = 5 * time.Second

func loads(c *console, every time.Duration, operates bool) ([]answer[client.Load], error) {
	o, err := fetchOverview(c, max(every, minTimeout), operates)
	return reportParts(o, loadOf), err
}

// topReport is the output of top.
type topReport struct {
	Seconds    float64               `json:"seconds"` // longest time between the two measurements of a node
	Requests   float64               `json:"requests_per_s"`
	Nodes      []topNode             `json:"nodes"`
	Partitions []client.HotPartition `json:"hot_partitions"`
	Keys       []client.HotKey       `json:"hot_keys"`
	HotSeconds float64               `json:"hot_seconds"` // period over which hot partitions and keys were counted
}

// topNode has the rates and backlogs of one node.
type topNode struct {
	ID    string `json:"id"`
	Name  string `json:"name,omitempty"`
	Error string `json:"error,omitempty"` // why there are no rates
	client.Rates
	// The hit rates are from 0 to 1, and absent if there were no lookups.
	RowHits   *float64 `json:"row_hit_rate,omitempty"`
	ValueHits *float64 `json:"value_hit_rate,omitempty"`
	Cached    float64  `json:"cached_bytes"`
}

// cacheTotals sums the loads of a node's row cache, and those of its other caches.
func cacheTotals(load client.Load) (rows, values client.CacheLoad) {
	for _, c := range load.Caches {
		sum := &values
		if c.Name == client.RowCache {
			sum = &rows
		}
		sum.Hits, sum.Misses, sum.Bytes = sum.Hits+c.Hits, sum.Misses+c.Misses, sum.Bytes+c.Bytes
	}
	return rows, values
}

func hitRate(before, now client.CacheLoad) *float64 {
	hits, misses := now.Hits-before.Hits, now.Misses-before.Misses
	if hits+misses <= 0 {
		return nil
	}
	return new(hits / (hits + misses))
}

func hitPercent(rate *float64) string {
	if rate == nil {
		return "-"
	}
	return fmt.Sprintf("%.0f%%", 100**rate)
}

// compare computes rates from two measurements of the cluster. It is pure.
func compare(before, now []answer[client.Load]) topReport {
	r := topReport{Nodes: []topNode{}, Partitions: []client.HotPartition{}, Keys: []client.HotKey{}}
	partitions, keys := map[int]int{}, map[client.HotKey]client.HotKey{}
	for _, a := range now {
		i := slices.IndexFunc(before, func(b answer[client.Load]) bool { return b.member.ID == a.member.ID && b.err == nil })
		switch {
		case a.err != nil:
			r.Nodes = append(r.Nodes, topNode{ID: a.member.ID, Name: a.member.Name, Error: a.err.Error()})
			continue
		case i < 0 || before[i].value.UptimeSeconds > a.value.UptimeSeconds:
			r.Nodes = append(r.Nodes, topNode{ID: a.member.ID, Name: a.member.Name, Error: "no rates yet: waiting for a second sample"})
			continue
		}
		n := topNode{ID: a.member.ID, Name: a.member.Name, Rates: client.RatesOf(before[i].value, a.value)}
		rowsBefore, valuesBefore := cacheTotals(before[i].value)
		rows, values := cacheTotals(a.value)
		n.RowHits, n.ValueHits, n.Cached = hitRate(rowsBefore, rows), hitRate(valuesBefore, values), rows.Bytes+values.Bytes
		r.Nodes = append(r.Nodes, n)
		r.Requests += n.Requests
		r.Seconds = max(r.Seconds, a.value.UptimeSeconds-before[i].value.UptimeSeconds)
		r.HotSeconds = max(r.HotSeconds, a.value.Hot.Seconds)
		for _, p := range a.value.Hot.Partitions {
			partitions[p.Partition] += p.Writes
		}
		for _, k := range a.value.Hot.Keys {
			id := client.HotKey{Kind: k.Kind, Owner: k.Owner, Partition: k.Partition}
			sum := keys[id]
			id.Writes, id.Over = sum.Writes+k.Writes, sum.Over+k.Over
			keys[client.HotKey{Kind: k.Kind, Owner: k.Owner, Partition: k.Partition}] = id
		}
	}
	for p, n := range partitions {
		r.Partitions = append(r.Partitions, client.HotPartition{Partition: p, Writes: n})
	}
	for _, k := range keys {
		r.Keys = append(r.Keys, k)
	}
	slices.SortFunc(r.Partitions, func(a, b client.HotPartition) int { return cmp.Or(b.Writes-a.Writes, a.Partition-b.Partition) })
	slices.SortFunc(r.Keys, func(a, b client.HotKey) int {
		return cmp.Or(b.Writes-a.Writes, cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Kind, b.Kind))
	})
	return r
}

func (r topReport) print(c *console, hot int) {
	fmt.Fprintf(c.out, "%.0f requests/s on %s, measured over %.1f s\n\n", r.Requests, count(len(r.Nodes), "node"), r.Seconds)
	t := head("node", "req/s", "5xx/s", "in flight", "p50 ms", "p99 ms", "writes/s", "syncs/s", "sync p99 ms",
		"fanout", "search", "unacked", "sent/s", "received/s", "cpu", "memory", "row hits", "value hits", "cached")
	for _, n := range r.Nodes {
		if n.Error != "" {
			t.add(slices.Concat([]any{c.nameOf(n.ID)}, slices.Repeat([]any{"-"}, 18))...)
			continue
		}
		t.add(c.nameOf(n.ID), rounded(n.Requests), rounded(n.Failed), n.InFlight, rounded(n.P50), rounded(n.P99),
			rounded(n.Writes), rounded(n.Syncs), rounded(n.SyncP99), n.Fanout, n.Search, size(int64(n.Unacked)),
			size(int64(n.Sent)), size(int64(n.Received)), fmt.Sprintf("%.2f", n.CPU), size(int64(n.Memory)),
			hitPercent(n.RowHits), hitPercent(n.ValueHits), size(int64(n.Cached)))
	}
	c.table(t)
	for _, n := range r.Nodes {
		if n.Error != "" {
			fmt.Fprintf(c.out, "\n- node %s: %s\n", c.nameOf(n.ID), n.Error)
		}
	}
	if len(r.Partitions) == 0 {
		return
	}
	fmt.Fprintf(c.out, "\nWritten most in the last %.0f s:\n\n", r.HotSeconds)
	h := head("partition", "writes", "", "key", "owner", "partition", "writes")
	for i := range min(hot, max(len(r.Partitions), len(r.Keys))) {
		row := []any{"", "", "", "", "", "", ""}
		if i < len(r.Partitions) {
			row[0], row[1] = r.Partitions[i].Partition, r.Partitions[i].Writes
		}
		if i < len(r.Keys) {
			k := r.Keys[i]
			row[3], row[4], row[5], row[6] = k.Kind, k.Owner, k.Partition, k.Writes
		}
		h.add(row...)
	}
	c.table(h)
}

// rounded formats a number with few digits, to keep tables narrow.
func rounded(v float64) string {
	switch {
	case v == 0:
		return "0"
	case v < 10:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}
