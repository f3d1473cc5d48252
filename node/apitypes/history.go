package apitypes

import (
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// The time spans for which nodes keep history, as named in requests.
const (
	SpanHour = "1h"
	SpanDay  = "24h"
	SpanWeek = "7d"
)

// History has the past load of all nodes.
type History struct {
	Span        string        `json:"span" enum:"1h,24h,7d"`
	StepSeconds int           `json:"step_s" doc:"The length of each step."`
	Nodes       []NodeHistory `json:"nodes" nullable:"false" doc:"Sorted by ID."`
}

// NodeHistory has the past load of one node. It survives a restart of the node, except for
// the last minutes before a crash.
type NodeHistory struct {
	Node    string               `json:"node" doc:"The ID of the node."`
	Error   string               `json:"error,omitempty" doc:"Why the node did not answer. Its figures then come from its peers."`
	At      []int64              `json:"at" nullable:"false" doc:"When each step ended, in Unix seconds, in order. Steps without data are omitted."`
	Figures map[string][]float64 `json:"figures" doc:"The figures of each step: requests_per_s, failed_per_s, p50_ms, p99_ms, writes_per_s, sync_p99_ms, waiting_changes, sent_bytes_per_s, cpu_cores, memory_bytes, disk_used_bytes, disk_free_bytes."`
}

// The kinds of events.
const (
	EventStarted = "started" // the node that reports it
	EventJoined  = "joined"
	EventLeft    = "left"  // permanently
	EventDown    = "down"  // it does not answer the failure detector
	EventUp      = "up"    // it answers again
	EventSplit   = "split" // the reporting node has lost most of the others
	EventHealed  = "healed"
	EventProblem = "problem"
	EventSolved  = "solved"
)

// Event is a cluster event that a node observed.
type Event struct {
	At    time.Time `json:"at" doc:"By the clock of the reporting node."`
	Node  string    `json:"node" doc:"The ID of the reporting node."`
	Kind  string    `json:"kind" enum:"started,joined,left,down,up,split,healed,problem,solved"`
	About string    `json:"about,omitempty" doc:"The ID of the affected node."`
	What  string    `json:"what"`
}

// Insights has statistics for the whole community.
type Insights struct {
	social.Insights
	Coverage store.Coverage `json:"coverage" doc:"How many partitions the figures cover."`
}
