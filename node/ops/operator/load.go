package operator

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	dto "github.com/prometheus/client_model/go"

	"grapevine/node/apitypes"
	"grapevine/services/platform/tasks"
)

// Load implements httpapi.Inspector. It reads the metrics that /metrics exports.
func (s *Service) Load(context.Context) (apitypes.Load, error) {
	f, err := s.measured()
	if err != nil {
		return apitypes.Load{}, err
	}
	engine := s.cfg.Engine.Stats()
	requests, failed := f.requests()
	syncs := f.histogram("grapevine_engine_sync_seconds")
	return apitypes.Load{
		Node: string(s.self()), At: s.cfg.Now().UTC(), UptimeSeconds: time.Since(s.cfg.Started).Seconds(),
		Requests: apitypes.Requests{
			Served: requests.count, Failed: failed, InFlight: f.sum("grapevine_http_requests_in_flight"),
			Seconds: requests.seconds, Buckets: requests.buckets,
		},
		Writes: f.sum("grapevine_replica_applied_writes_total"),
		Disk: apitypes.Disk{
			Syncs: float64(engine.Syncs), SyncSeconds: syncs.seconds, Buckets: syncs.buckets,
			UsedBytes: float64(engine.DiskBytes), FreeBytes: float64(engine.FreeBytes), ReserveBytes: float64(engine.NeedBytes),
		},
		Waiting: apitypes.Waiting{
			Fanout: f.sum("grapevine_fanout_pending_changes"), Search: f.sum("grapevine_search_lag_changes"),
			Unacknowledged: f.sum("grapevine_replica_unacknowledged_bytes"),
			Log:            f.sum("grapevine_replica_log_entries"), Hints: f.sum("grapevine_replica_hint_bytes"),
		},
		Network: apitypes.Network{SentBytes: f.sum("grapevine_p2p_sent_bytes_total"), ReceivedBytes: f.sum("grapevine_p2p_received_bytes_total")},
		Process: apitypes.Process{
			CPUSeconds: f.sum("process_cpu_seconds_total"), MemoryBytes: f.sum("process_resident_memory_bytes"),
			Goroutines: float64(runtime.NumGoroutine()),
		},
		Hot: s.cfg.Heat.top(), Caches: f.caches(),
	}, nil
}

// measured reads the metrics of the node.
func (s *Service) measured() (metricSet, error) {
	gathered, err := s.cfg.Metrics.Gather()
	usage, unread := s.cfg.Usage.Gather()
	if err := errors.Join(err, unread); err != nil {
		return nil, fmt.Errorf("gathering node metrics: %w", err)
	}
	f := metricSet{}
	for _, family := range append(gathered, usage...) {
		f[family.GetName()] = family.GetMetric()
	}
	return f, nil
}

// metricSet holds metrics by name. A missing metric counts as 0: a simulated node has no process
// metrics.
type metricSet map[string][]*dto.Metric

// sum returns the sum of a counter or a gauge over its labels.
func (f metricSet) sum(name string) (total float64) {
	for _, m := range f[name] {
		total += m.GetCounter().GetValue() + m.GetGauge().GetValue()
	}
	return total
}

// caches returns the load of each cache, in the order of names.
func (f metricSet) caches() (all []apitypes.CacheLoad) {
	hits, misses, bytes := f["grapevine_cache_hits_total"], f["grapevine_cache_misses_total"], f["grapevine_cache_bytes"]
	for i := range min(len(hits), len(misses), len(bytes)) { // each is sorted by its only label
		all = append(all, apitypes.CacheLoad{
			Name: hits[i].GetLabel()[0].GetValue(), Hits: hits[i].GetCounter().GetValue(),
			Misses: misses[i].GetCounter().GetValue(), Bytes: bytes[i].GetGauge().GetValue(),
		})
	}
	return all
}

// times is a histogram of durations in seconds.
type times struct {
	count, seconds float64
	buckets        []apitypes.Bucket
}

func (t *times) add(h *dto.Histogram) {
	t.count += float64(h.GetSampleCount())
	t.seconds += h.GetSampleSum()
	for i, b := range h.GetBucket() {
		if i == len(t.buckets) {
			t.buckets = append(t.buckets, apitypes.Bucket{Seconds: b.GetUpperBound()})
		}
		t.buckets[i].Count += float64(b.GetCumulativeCount())
	}
}

// histogram returns the sum of a histogram over its labels.
func (f metricSet) histogram(name string) times {
	t := times{buckets: []apitypes.Bucket{}}
	for _, m := range f[name] {
		t.add(m.GetHistogram())
	}
	return t
}

// requests returns the durations of all API requests, and the number of 5xx replies.
func (f metricSet) requests() (all times, failed float64) {
	const name = "grapevine_http_request_duration_seconds"
	for _, m := range f[name] {
		for _, label := range m.GetLabel() {
			if label.GetName() == "class" && label.GetValue() == "5xx" {
				failed += float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return f.histogram(name), failed
}

// estimateEvery is the interval over which the load is estimated: long enough for a
// meaningful mean, short enough to be current.
const estimateEvery = 5 * time.Second

// loadSample holds the inputs of an estimate. They are totals since the start, except those marked
// as current.
type loadSample struct {
	uptime            float64 // seconds
	served, inside    float64 // requests, and the sum of their durations in seconds
	queued, waited    float64 // writes taken from the queue, and the sum of their waiting times in seconds
	cpu               float64 // seconds
	inFlight, limit   float64 // requests; current
	used, free, spare float64 // bytes; current; spare is the reserved free space
	cores             float64
}

// EstimateLoad returns the task that updates the load estimate. Spare is the reserved free
// disk space, in bytes, that the node never uses.
func (s *Service) EstimateLoad(spare int64) tasks.Task {
	var before *loadSample
	run := func(context.Context) error {
		now, err := s.sampleLoad(spare)
		if err != nil {
			return err
		}
		if before != nil {
			s.load.Store(estimate(*before, now))
		}
		before = &now
		return nil
	}
	return tasks.Task{
		Name: "estimate_load", Scope: tasks.Node, Period: estimateEvery, BeforeJoining: true, Run: tasks.Plain(run),
	}
}

func (s *Service) sampleLoad(spare int64) (loadSample, error) {
	f, err := s.measured()
	if err != nil {
		return loadSample{}, err
	}
	engine := s.cfg.Engine.Stats()
	requests, queue := f.histogram("grapevine_http_request_duration_seconds"), f.histogram("grapevine_replica_queue_seconds")
	return loadSample{
		uptime: time.Since(s.cfg.Started).Seconds(),
		served: requests.count, inside: requests.seconds, queued: queue.count, waited: queue.seconds,
		cpu: f.sum("process_cpu_seconds_total"), cores: float64(min(runtime.GOMAXPROCS(0), runtime.NumCPU())),
		inFlight: f.sum("grapevine_http_requests_in_flight"), limit: f.sum("grapevine_http_concurrency_limit"),
		used: float64(engine.DiskBytes), free: float64(engine.FreeBytes), spare: float64(spare),
	}, nil
}

// estimate computes the load between two samples. By Little's law, the mean number of
// concurrent requests is the sum of their durations divided by the elapsed time.
func estimate(before, now loadSample) *apitypes.LoadEstimate {
	seconds := now.uptime - before.uptime
	out := apitypes.LoadEstimate{
		Seconds: seconds, Requests: ratio(now.served-before.served, seconds),
		ResponseMillis: 1000 * ratio(now.inside-before.inside, now.served-before.served),
		QueueMillis:    1000 * ratio(now.waited-before.waited, now.queued-before.queued),
	}
	atOnce := max(now.inFlight, ratio(now.inside-before.inside, seconds))
	free := max(now.free-now.spare, 0)
	out.HeadRoom = headRoom(1-ratio(ratio(now.cpu-before.cpu, seconds), now.cores), 1-ratio(atOnce, now.limit), ratio(free, now.used+free))
	return &out
}

func headRoom(cpu, requests, disk float64) apitypes.HeadRoom {
	share := func(v float64) float64 { return min(max(v, 0), 1) }
	h := apitypes.HeadRoom{CPU: share(cpu), Requests: share(requests), Disk: share(disk)}
	h.Least, h.Limit = h.CPU, "cpu"
	if h.Requests < h.Least {
		h.Least, h.Limit = h.Requests, "requests"
	}
	if h.Disk < h.Least {
		h.Least, h.Limit = h.Disk, "disk"
	}
	return h
}

func ratio(a, b float64) float64 {
	if b <= 0 {
		return 0
	}
	return a / b
}
