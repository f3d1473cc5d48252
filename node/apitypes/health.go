package apitypes

import (
	"time"

	"grapevine/store"
)

// Health is a node's report on itself and on its view of the cluster.
type Health struct {
	Status        string            `json:"status" enum:"ok,degraded,failing"`
	Node          string            `json:"node" doc:"The ID of the answering node."`
	Name          string            `json:"name,omitempty" doc:"The node's name, as in the list of members."`
	Version       string            `json:"version"`
	Formats       Formats           `json:"formats" doc:"The formats of the node's build. All 0 for builds that predate these numbers."`
	Upgrade       *Upgrade          `json:"upgrade,omitempty" doc:"Absent for builds that predate the cluster version."`
	StartedAt     time.Time         `json:"started_at"`
	UptimeSeconds float64           `json:"uptime_s"`
	RingState     string            `json:"ring_state" doc:"joining, active, leaving or gone; empty when it is not in the ring."`
	Readiness     Readiness         `json:"readiness"`
	Problems      []HealthProblem   `json:"problems" nullable:"false" doc:"Empty if the node is healthy."`
	Partitions    PartitionCounts   `json:"partitions"`
	Transfers     []Transfer        `json:"transfers" nullable:"false" doc:"Partitions being transferred to this node."`
	Kept          Kept              `json:"kept"`
	Stability     Stability         `json:"stability"`
	Engine        store.EngineStats `json:"engine"`
	Load          *LoadEstimate     `json:"load,omitempty" doc:"Absent in the first seconds after a node starts."`
	Overdue       bool              `json:"overdue,omitempty" doc:"Whether it stores work that came due before a restore, and waits for the operator."`
}

// Formats are the format numbers of a build. Each is increased by changes that builds
// with a lower number would misunderstand.
type Formats struct {
	Data  int `json:"data" doc:"Version of the data directory. A build opens directories of its own version and older ones."`
	Wire  int `json:"wire" doc:"The highest version of any message between nodes."`
	Rules int `json:"rules" doc:"Version of the rules that derive notifications, hashtag entries and other rows."`
}

// The values of Health.Status.
const (
	HealthOK       = "ok"
	HealthDegraded = "degraded" // it serves, but something needs to be fixed
	HealthFailing  = "failing"  // it cannot do part of its work
)

// The severities of findings that leave a cluster healthy.
const (
	HealthWarning = "warning" // it will cause trouble, or is a risk to a public community
	HealthAdvice  = "advice"  // it would be a risk once the community is public
)

// LoadEstimate is the load of a node over the last seconds, and its spare capacity.
type LoadEstimate struct {
	Seconds        float64  `json:"seconds" doc:"Length of the measurement, in seconds."`
	Requests       float64  `json:"requests_per_s" doc:"Throughput: requests answered per second, including probes."`
	ResponseMillis float64  `json:"response_ms" doc:"Mean response time in milliseconds; 0 without requests."`
	QueueMillis    float64  `json:"queue_ms" doc:"Mean time that writes by clients and peers waited to be applied, in milliseconds; 0 without writes."`
	HeadRoom       HeadRoom `json:"head_room"`
}

// HeadRoom is the unused share of a node's capacity, from 0 to 1.
type HeadRoom struct {
	Least    float64 `json:"least" doc:"The lowest of the values below: the capacity that the node has left."`
	Limit    string  `json:"limit" enum:"cpu,requests,disk" doc:"Which of them is the lowest."`
	CPU      float64 `json:"cpu" doc:"1 minus the node's own CPU time as a share of the processors it may use. Other processes are not counted."`
	Requests float64 `json:"requests" doc:"1 minus concurrent requests as a share of the concurrency limit, which adapts to response times. Uses the mean over the measurement or the current value, whichever is higher."`
	Disk     float64 `json:"disk" doc:"Free space as a share of the space available for data. The last 256 MiB, below which no writes are accepted, do not count as free."`
}

// Readiness reports whether a node serves, and whether the next one can be restarted.
type Readiness struct {
	Ready  bool   `json:"ready" doc:"Whether the node serves requests."`
	Reason string `json:"reason,omitempty" doc:"Why it is not ready."`
	// SafeToRestartNext is what a rolling restart waits for.
	SafeToRestartNext bool     `json:"safe_to_restart_next" doc:"Every owner of everything this node stores is up and caught up, so one of them can be restarted."`
	WhyNot            []string `json:"why_not" nullable:"false" doc:"Why it is not safe."`
}

// HealthProblem is a problem, with advice.
type HealthProblem struct {
	What     string `json:"what" doc:"What is wrong."`
	Do       string `json:"do" doc:"How to fix it."`
	Severity string `json:"severity,omitempty" enum:"degraded,failing" doc:"How it affects the node's status."`
	Code     string `json:"code,omitempty" doc:"The kind of problem, as listed in the reference of findings."`
	Task     string `json:"task,omitempty" doc:"The periodic task whose last error is the cause."`
}

// PartitionCounts counts the partitions of a node by state.
type PartitionCounts struct {
	Owned           int `json:"owned" doc:"Partitions that the node owns."`
	CaughtUp        int `json:"caught_up" doc:"Owned partitions that are caught up."`
	UnderReplicated int `json:"under_replicated" doc:"Owned partitions that have an owner that is down."`
	Lost            int `json:"lost,omitempty" doc:"Owned partitions of which no reachable node has a complete copy."`
	Coming          int `json:"coming" doc:"Partitions that the node will own once it has copied them and pending joins and leaves are complete."`
	ComingCaughtUp  int `json:"coming_caught_up" doc:"Future partitions that are fully copied."`
}

// Transfer is a partition that is being copied to the answering node.
type Transfer struct {
	Partition int       `json:"partition"`
	From      string    `json:"from" doc:"The node it is copied from."`
	Snapshot  bool      `json:"snapshot" doc:"Whether the whole partition is copied, not only the missing writes."`
	Rows      int64     `json:"rows" doc:"Rows copied so far."`
	Bytes     int64     `json:"bytes" doc:"Rows copied so far."`
	StartedAt time.Time `json:"started_at"`
}

// Kept counts the data that a node stores for other nodes.
type Kept struct {
	Hints      int   `json:"hints" doc:"Partitions for which it holds hints, because no owner could be reached."`
	HintBytes  int64 `json:"hint_bytes"`
	Moved      int   `json:"moved" doc:"Partitions that have moved to other nodes, kept until the new owners confirm their copies."`
	MovedBytes int64 `json:"moved_bytes" doc:"Size of their rows in bytes."`
}

// Stability counts the metadata that a node keeps until all owners of a partition have
// confirmed the writes.
type Stability struct {
	LogEntries int64      `json:"log_entries" doc:"Writes kept in the log because an owner may still need them."`
	Marks      int64      `json:"marks" doc:"Tombstones that some owner may still need."`
	WaitsFor   []WaitsFor `json:"waits_for" nullable:"false" doc:"Members that have not confirmed all writes. Live members usually do so within seconds."`
}

// WaitsFor is a member whose confirmation is missing.
type WaitsFor struct {
	Node       string `json:"node"`
	Alive      bool   `json:"alive"`
	Partitions int    `json:"partitions" doc:"The number of partitions affected."`
}
