package apitypes

import "time"

// Overview has the reports of all nodes, gathered by the answering node at about the same
// time.
type Overview struct {
	Node   string       `json:"node" doc:"The ID of the answering node."`
	At     time.Time    `json:"at" doc:"By the answering node's clock."`
	Ring   Ring         `json:"ring" doc:"As the answering node sees it."`
	Owners [][]int      `json:"owners" nullable:"false" doc:"For each partition, the indexes of its owners in nodes, first owner first."`
	Nodes  []NodeReport `json:"nodes" nullable:"false" doc:"Sorted by ID."`

	Lacking []Lack `json:"lacking" nullable:"false" doc:"Partitions for which an owner is known to lack a complete copy."`
	Verdict
}

// Lack lists the owners of a partition that did not report a complete copy.
type Lack struct {
	Partition int   `json:"partition"`
	Nodes     []int `json:"nodes" nullable:"false" doc:"Indexes in the nodes of the overview."`
}

// NodeReport is one node's report on itself. For a node that does not answer, only Member
// and Error are set.
type NodeReport struct {
	Member Member          `json:"member" doc:"As the answering node sees it."`
	Error  string          `json:"error,omitempty" doc:"Why the node did not answer."`
	Health *Health         `json:"health,omitempty"`
	Load   *Load           `json:"load,omitempty"`
	Rates  *Rates          `json:"rates,omitempty" doc:"Over the last 10 seconds. Absent just after a start."`
	Links  *Links          `json:"links,omitempty"`
	Held   []HeldPartition `json:"held,omitempty" doc:"The partitions that the node holds, with ?partitions=true."`

	Settings *NodeSettings `json:"settings,omitempty"`
	Sees     []Contact     `json:"sees,omitempty" doc:"How it sees the other members of the ring."`
	Rows     int           `json:"rows,omitempty" doc:"Rows of the partitions that it owns."`

	Certificate *Certificate `json:"certificate,omitempty" doc:"Absent if the node does not serve HTTPS."`
	LastBackup  time.Time    `json:"last_backup,omitzero" doc:"When the newest verified backup that it knows of began. Only for the operator."`

	Tasks []Task `json:"tasks,omitempty" doc:"Its periodic tasks, by name. Only for the operator."`
}

// Task is the state of a periodic task on one node.
type Task struct {
	Name          string    `json:"name"`
	Scope         string    `json:"scope" enum:"node,partition,cluster" doc:"On each node, or on the leaders."`
	PeriodSeconds float64   `json:"period_s"`
	Destroys      bool      `json:"destroys,omitempty" doc:"It waits while the node's clock is in doubt."`
	State         string    `json:"state" enum:"scheduled,running,standby,waiting,retrying,failing,overdue,done"`
	LastSuccess   time.Time `json:"last_success,omitzero"`
	LastError     string    `json:"last_error,omitempty" doc:"Kept after a later success."`
	LastErrorAt   time.Time `json:"last_error_at,omitzero"`
	Failures      int       `json:"failures" doc:"Since the node started."`
}

// Contact is how one node sees another member of the ring.
type Contact struct {
	ID        string `json:"id"`
	Alive     bool   `json:"alive,omitempty" doc:"Whether it answers the failure detector."`
	Reachable bool   `json:"reachable,omitempty" doc:"Whether it can be reached over the streams that carry data."`
}

// NodeSettings are the settings that all nodes should have in common.
type NodeSettings struct {
	Common []string `json:"common" nullable:"false" doc:"Names of the settings in use that should be the same on all nodes: admin, acme, tls-cert, trusted-proxies, signups-per-minute, webhook-allow-private, link-previews, drain-seconds, otlp-endpoint, unsafe-faults."`
	Admin  string   `json:"admin,omitempty" doc:"URL of its --admin, if it has one."`

	LacksSignUpLimit bool `json:"lacks_sign_up_limit,omitempty" doc:"Its --signups-per-minute is 0."`

	LacksFFmpeg bool   `json:"lacks_ffmpeg,omitempty" doc:"It found no ffmpeg when it started."`
	PublicURL   string `json:"public_url,omitempty" doc:"Its --public-url, if it has one."`
	Loopback    bool   `json:"loopback,omitempty" doc:"Whether its --http listens on a loopback address only."`
}

// HeldPartition is a node's copy of a partition.
type HeldPartition struct {
	ID       int    `json:"id"`
	CaughtUp bool   `json:"caught_up,omitempty"`
	Rows     int    `json:"rows"`
	Bytes    int64  `json:"bytes"`
	Log      int    `json:"log" doc:"Writes kept in the log because an owner may still need them."`
	Vector   string `json:"vector,omitempty" doc:"Digest of its version vector; equal on owners that hold the same writes."`
	Digest   string `json:"digest,omitempty" doc:"Digest of its rows, with ?digest=true."`
}

// Verdict gives the embedded field of Overview its released name.
type Verdict = ClusterHealth

// ClusterHealth is the health of the whole cluster, from the reports of its nodes. The
// console, `grapevine status` and `grapevine doctor` show the same one.
type ClusterHealth struct {
	Well     bool      `json:"well" doc:"Whether no problem was found."`
	Problems []Finding `json:"problems" nullable:"false" doc:"Each problem once, the most serious first."`
	Notes    []string  `json:"notes" nullable:"false" doc:"Informational notes."`
	UnderWay []string  `json:"under_way" nullable:"false" doc:"What the nodes are doing in the background."`
	Upgrade  *Upgrade  `json:"upgrade,omitempty" doc:"As the node with the highest cluster version sees it."`

	Advice []Finding `json:"advice,omitempty" doc:"Findings that leave it healthy. Most are only for the operator."`

	SafeToRestartNext bool     `json:"safe_to_restart_next" doc:"Whether it is safe to restart the next node."`
	WhyNot            []string `json:"why_not" nullable:"false" doc:"Why it is not safe."`
}

// Finding is a problem of the cluster, with advice.
type Finding struct {
	Severity string   `json:"severity" enum:"degraded,failing,warning,advice" doc:"failing: some requests cannot be served. degraded: something needs attention. The others are not problems."`
	What     string   `json:"what" doc:"What is wrong."`
	Follows  []string `json:"follows,omitempty" doc:"Problems caused by this one, which are resolved with it."`
	Do       string   `json:"do" doc:"How to fix it."`
	Code     string   `json:"code,omitempty" doc:"The kind of finding, as listed in the reference of findings."`
	Cause    string   `json:"cause,omitempty" doc:"The last error of the task or service. Only for the operator."`
}
