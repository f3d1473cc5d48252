package apitypes

import "time"

// Links are the measured connections from a node to all others.
type Links struct {
	Node       string    `json:"node" doc:"The ID of the answering node."`
	Version    string    `json:"version" doc:"The version of the answering node's build."`
	MeasuredAt time.Time `json:"measured_at" doc:"By the answering node's clock. Measurements are reused for one second."`
	Links      []Link    `json:"links" nullable:"false" doc:"One for each other member that has not left."`
}

// Link is the connection from one node to another.
type Link struct {
	To           string  `json:"to" doc:"The ID of the other node."`
	Alive        bool    `json:"alive" doc:"Whether it answers the failure detector."`
	Answers      bool    `json:"answers" doc:"Whether it answers on the streams that carry data."`
	RTTMillis    float64 `json:"rtt_ms" doc:"The shortest of three round trips, in milliseconds; 0 without an answer."`
	OffsetMillis float64 `json:"clock_offset_ms" doc:"How far its clock is ahead of the answering node's, in milliseconds; accurate to half the round trip."`
	Version      string  `json:"version,omitempty" doc:"The version of its build."`
	Error        string  `json:"error,omitempty" doc:"Why it did not answer."`
}

// Load has a node's load metrics: totals since it started, and current backlogs. Rates
// are the differences between two replies.
type Load struct {
	Node          string      `json:"node" doc:"The ID of the answering node."`
	At            time.Time   `json:"at" doc:"By the answering node's clock."`
	UptimeSeconds float64     `json:"uptime_s"`
	Requests      Requests    `json:"requests" doc:"Requests to the API, including probes."`
	Writes        float64     `json:"writes" doc:"Writes applied, no matter which node coordinated them."`
	Disk          Disk        `json:"disk"`
	Waiting       Waiting     `json:"waiting"`
	Network       Network     `json:"network"`
	Process       Process     `json:"process"`
	Hot           Hot         `json:"hot"`
	Caches        []CacheLoad `json:"caches,omitempty"`
}

// RowCache is the name of the cache of rows. The other caches hold values that are computed from rows.
const RowCache = "rows"

// CacheLoad counts the lookups in a cache since the start.
type CacheLoad struct {
	Name   string  `json:"name" doc:"rows, or the name of a kind of value that is computed from rows."`
	Hits   float64 `json:"hits"`
	Misses float64 `json:"misses"`
	Bytes  float64 `json:"bytes" doc:"An estimate of its memory."`
}

// Requests counts requests since the start.
type Requests struct {
	Served   float64  `json:"served"`
	Failed   float64  `json:"failed" doc:"Requests answered with a 5xx status."`
	InFlight float64  `json:"in_flight"`
	Seconds  float64  `json:"seconds" doc:"The sum of their durations."`
	Buckets  []Bucket `json:"buckets" nullable:"false" doc:"Cumulative histogram of their durations."`
}

// Bucket counts the durations of at most Seconds.
type Bucket struct {
	Seconds float64 `json:"le_s" doc:"Upper bound of the bucket in seconds. Requests in no bucket took longer than the last bound."`
	Count   float64 `json:"count"`
}

// Disk counts the syncs to disk since the start, and the space.
type Disk struct {
	Syncs        float64  `json:"syncs"`
	SyncSeconds  float64  `json:"sync_s" doc:"The sum of their durations."`
	Buckets      []Bucket `json:"buckets" nullable:"false" doc:"Cumulative histogram of disk syncs."`
	UsedBytes    float64  `json:"used_bytes"`
	FreeBytes    float64  `json:"free_bytes"`
	ReserveBytes float64  `json:"reserve_bytes,omitempty" doc:"With less free space, the node accepts no new data."`
}

// Waiting has the sizes of the backlogs.
type Waiting struct {
	Fanout         float64 `json:"fanout_changes" doc:"Changes whose fan-out has not been confirmed yet."`
	Search         float64 `json:"search_changes" doc:"Changes that are not in the search index yet."`
	Unacknowledged float64 `json:"unacknowledged_bytes" doc:"Bytes of writes that a reachable owner has not acknowledged."`
	Log            float64 `json:"log_entries" doc:"Writes kept in the log until every owner is known to have them."`
	Hints          float64 `json:"hint_bytes" doc:"Bytes of hints held for owners that could not be reached."`
}

// Network counts bytes exchanged with peers since the start.
type Network struct {
	SentBytes     float64 `json:"sent_bytes"`
	ReceivedBytes float64 `json:"received_bytes"`
}

// Process has the node's use of its machine.
type Process struct {
	CPUSeconds  float64 `json:"cpu_s" doc:"CPU time since the process started; 0 where it is not known."`
	MemoryBytes float64 `json:"memory_bytes"`
	Goroutines  float64 `json:"goroutines"`
}

// Hot lists the partitions and keys with the most writes, of those that the answering
// node coordinates. Keys are counted approximately, by the Space-Saving algorithm
// (Metwally et al. 2005): every truly hot key is listed, and Writes is at most Over too
// high.
type Hot struct {
	Seconds    float64        `json:"seconds" doc:"Length of the measurement, at most 60 seconds."`
	Partitions []HotPartition `json:"partitions" nullable:"false" doc:"Hottest first, at most 10."`
	Keys       []HotKey       `json:"keys" nullable:"false" doc:"Hottest first, at most 10. Only with the operator token."`
}

// HotPartition counts the writes of a partition.
type HotPartition struct {
	Partition int `json:"partition"`
	Writes    int `json:"writes"`
}

// HotKey counts the rows written of one owner and kind.
type HotKey struct {
	Kind      string `json:"kind" doc:"The kind of row: posts, follows, followers…"`
	Owner     string `json:"owner" doc:"The user, post, name or tag that the rows belong to."`
	Partition int    `json:"partition"`
	Writes    int    `json:"writes"`
	Over      int    `json:"over" doc:"The maximum overestimate of the number of writes."`
}

// Explanation shows the copies of an object on all its owners. Contents appear only as size and
// digest, since it is meant for operators.
type Explanation struct {
	ID       string            `json:"id" doc:"The key that was asked for."`
	Kind     string            `json:"kind" doc:"How the ID was understood: user, post, name, follow, home entry, or unknown." enum:"user,post,name,follow,home entry,unknown"`
	Verdict  []string          `json:"verdict" nullable:"false" doc:"Whether readers see it, where it is not visible yet, and why."`
	Places   []ExplainedPlace  `json:"places" nullable:"false" doc:"The partitions it is stored in, and who holds them."`
	Rows     []ExplainedRow    `json:"rows" nullable:"false"`
	Replicas map[string]string `json:"replicas" nullable:"false" doc:"Disk incarnations that appear in dots, with the node of each where it is known."`
}

// ExplainedPlace is a partition, with the nodes that have or should have it.
type ExplainedPlace struct {
	Slot      int              `json:"slot"`
	Partition int              `json:"partition"`
	Leader    string           `json:"leader,omitempty" doc:"The first reachable owner."`
	Holders   []ExplainedOwner `json:"holders" nullable:"false" doc:"Owners first, then future owners and other nodes that hold something."`
}

// ExplainedOwner is the state of a partition on one node.
type ExplainedOwner struct {
	Node     string `json:"node"`
	Role     string `json:"role" enum:"owner,coming,other" doc:"other: it holds hints for the owners, or a copy that has moved away."`
	Alive    bool   `json:"alive"`
	Answers  bool   `json:"answers"`
	Error    string `json:"error,omitempty" doc:"Why it did not answer."`
	CaughtUp bool   `json:"caught_up" doc:"Whether it answers reads from its copy."`
	Writes   uint64 `json:"writes" doc:"Writes to the partition that it has seen."`
}

// ExplainedRow is a row, merged from all answers.
type ExplainedRow struct {
	Name      string           `json:"name" doc:"What the row is for."`
	Key       string           `json:"key" doc:"SLOT/FAMILY/SORT."`
	Partition int              `json:"partition"`
	Exists    bool             `json:"exists" doc:"Whether readers see it once all owners have every write."`
	Agreed    bool             `json:"agreed" doc:"Whether all nodes that answered have the same state."`
	Writes    []ExplainedWrite `json:"writes" nullable:"false"`
}

// ExplainedWrite is one write to a row, whether it is visible, was removed or lost to
// another.
type ExplainedWrite struct {
	What    string    `json:"what" doc:"The row itself, or the field that was written."`
	Dot     string    `json:"dot" doc:"REPLICA:SEQUENCE of the write."`
	Time    time.Time `json:"time" doc:"Hybrid logical clock time of the node that coordinated the write."`
	Bytes   int       `json:"bytes"`
	Digest  string    `json:"digest" doc:"Equal for equal contents."`
	Outcome string    `json:"outcome" doc:"wins, loses or removed." enum:"wins,loses,removed"`
	Why     string    `json:"why" doc:"The rule that decided."`
	Has     []string  `json:"has" nullable:"false" doc:"Nodes on which the write is visible."`
	Ended   []string  `json:"ended" nullable:"false" doc:"Nodes that have seen the write but no longer show it: it was removed or overwritten there."`
	Lacks   []string  `json:"lacks" nullable:"false" doc:"Nodes that have not received the write."`
}
