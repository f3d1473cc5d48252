package apitypes

import "slices"

// Rates are a node's throughput, latencies and backlogs between two reports of its load.
type Rates struct {
	Requests float64 `json:"requests_per_s" doc:"Including probes."`
	Failed   float64 `json:"failed_per_s" doc:"Requests answered with a 5xx status."`
	InFlight float64 `json:"in_flight"`
	P50      float64 `json:"p50_ms"`
	P99      float64 `json:"p99_ms"`
	Writes   float64 `json:"writes_per_s" doc:"Writes applied, no matter which node coordinated them."`
	Syncs    float64 `json:"syncs_per_s"`
	SyncP99  float64 `json:"sync_p99_ms"`
	Fanout   float64 `json:"fanout_changes" doc:"Changes whose fan-out has not been confirmed yet."`
	Search   float64 `json:"search_changes" doc:"Changes that are not in the search index yet."`
	Unacked  float64 `json:"unacknowledged_bytes" doc:"Bytes of writes that a reachable owner has not acknowledged."`
	Sent     float64 `json:"sent_bytes_per_s" doc:"To other nodes."`
	Received float64 `json:"received_bytes_per_s" doc:"From other nodes."`
	CPU      float64 `json:"cpu_cores" doc:"Processors in use."`
	Memory   float64 `json:"memory_bytes"`
}

// RatesOf computes rates from two reports of one node, without a restart between them.
func RatesOf(before, now Load) Rates {
	seconds := now.UptimeSeconds - before.UptimeSeconds
	per := func(before, now float64) float64 {
		if seconds <= 0 {
			return 0
		}
		return max(now-before, 0) / seconds
	}
	requests := BucketsSince(before.Requests.Buckets, now.Requests.Buckets)
	syncs := BucketsSince(before.Disk.Buckets, now.Disk.Buckets)
	return Rates{
		Requests: per(before.Requests.Served, now.Requests.Served),
		Failed:   per(before.Requests.Failed, now.Requests.Failed),
		InFlight: now.Requests.InFlight,
		P50:      1000 * quantile(0.5, requests, now.Requests.Served-before.Requests.Served),
		P99:      1000 * quantile(0.99, requests, now.Requests.Served-before.Requests.Served),
		Writes:   per(before.Writes, now.Writes),
		Syncs:    per(before.Disk.Syncs, now.Disk.Syncs),
		SyncP99:  1000 * quantile(0.99, syncs, now.Disk.Syncs-before.Disk.Syncs),
		Fanout:   now.Waiting.Fanout, Search: now.Waiting.Search, Unacked: now.Waiting.Unacknowledged,
		Sent:     per(before.Network.SentBytes, now.Network.SentBytes),
		Received: per(before.Network.ReceivedBytes, now.Network.ReceivedBytes),
		CPU:      per(before.Process.CPUSeconds, now.Process.CPUSeconds),
		Memory:   now.Process.MemoryBytes,
	}
}

// BucketsSince returns the histogram of the observations made between two reports.
func BucketsSince(before, now []Bucket) []Bucket {
	out := slices.Clone(now)
	for i := range out {
		if i < len(before) && before[i].Seconds == out[i].Seconds {
			out[i].Count -= before[i].Count
		}
	}
	return out
}

// quantile estimates a quantile of a cumulative histogram by linear interpolation within
// a bucket, like histogram_quantile in Prometheus. Values beyond the last bucket count as
// its bound. The result is 0 if total is 0.
func quantile(q float64, buckets []Bucket, total float64) float64 {
	rank := q * total
	if total <= 0 || len(buckets) == 0 {
		return 0
	}
	var low, below float64
	for _, b := range buckets {
		if b.Count >= rank {
			if b.Count == below {
				return b.Seconds
			}
			return low + (b.Seconds-low)*(rank-below)/(b.Count-below)
		}
		low, below = b.Seconds, b.Count
	}
	return low
}
