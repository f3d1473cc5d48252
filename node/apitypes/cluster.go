package apitypes

import (
	"net"
	"net/url"
	"strings"
)

// Member is a node as the answering node sees it.
type Member struct {
	ID        string  `json:"id" doc:"The node's permanent identity: its libp2p peer ID."`
	Short     string  `json:"short" doc:"The last eight characters of the ID, for display."`
	Name      string  `json:"name,omitempty" doc:"The node's unique name: its --name, followed by the short ID if several nodes share it. Absent if unknown."`
	HTTP      string  `json:"http" doc:"HOST:PORT of its API."`
	P2P       string  `json:"p2p" doc:"HOST:PORT for streams between nodes."`
	Gossip    string  `json:"gossip" doc:"HOST:PORT of its failure detector, as given to --join."`
	Alive     bool    `json:"alive" doc:"Whether it answers failure-detection probes."`
	RingState string  `json:"ring_state" doc:"joining, active, leaving or gone; empty when it is not in the ring."`
	Edge      bool    `json:"edge,omitempty" doc:"Whether it is an edge node, which stores no data and forwards to the storage nodes."`
	Weight    int     `json:"weight" doc:"Its share of the data: 100 is the default, and 0 owns nothing."`
	Zone      string  `json:"zone,omitempty"`
	Replica   string  `json:"replica,omitempty" doc:"The current incarnation of its disk, 16 hex digits."`
	Self      bool    `json:"self" doc:"Whether it is the answering node."`
	Reachable bool    `json:"reachable" doc:"Whether the answering node can open streams to it."`
	RTTMillis float64 `json:"rtt_ms,omitempty" doc:"Smoothed round-trip time in milliseconds; absent when not measured."`
}

// Ring is the ring as the answering node sees it. Nodes with equal digests compute the
// same owners for every partition.
type Ring struct {
	Cluster    string       `json:"cluster" doc:"The cluster's ID."`
	Partitions int          `json:"partitions" doc:"The number of partitions, fixed when the cluster was created."`
	Copies     int          `json:"copies" doc:"The replication factor: how many nodes own each partition, if there are enough."`
	Digest     string       `json:"digest" doc:"Equal on nodes that have the same view of the ring."`
	Members    []RingMember `json:"members" nullable:"false"`

	NextCopies int `json:"next_copies,omitempty" doc:"The number of copies once the new owners have their data."`
}

// RingPatch changes the ring.
type RingPatch struct {
	Copies int `json:"copies" minimum:"1" maximum:"7" doc:"How many nodes are to own each partition."`
}

// RingRole decides which partitions a node owns.
type RingRole struct {
	Weight int    `json:"weight"`
	Zone   string `json:"zone,omitempty"`
}

// RingMember is a node's place in the ring.
type RingMember struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty" doc:"The node's name, as in the list of members."`
	State   string `json:"state" doc:"joining, active, leaving or gone."`
	Weight  int    `json:"weight"`
	Zone    string `json:"zone,omitempty"`
	Epoch   uint64 `json:"epoch" doc:"Increases when the member rejoins, or gets a new replica ID."`
	Owned   int    `json:"owned" doc:"Partitions that it owns."`
	Primary int    `json:"primary" doc:"Partitions of which it is the first owner."`

	Incoming int       `json:"incoming,omitempty" doc:"Partitions that it copies for pending changes of the ring."`
	Next     *RingRole `json:"next,omitempty" doc:"Its weight and zone once the new owners have their data."`
}

// Partition is an arc of the ring, as the answering node sees it.
type Partition struct {
	ID        int      `json:"id"`
	FirstSlot int      `json:"first_slot"`
	LastSlot  int      `json:"last_slot" doc:"Inclusive."`
	Owners    []string `json:"owners" nullable:"false" doc:"Node IDs, first owner first."`
	Leader    string   `json:"leader,omitempty" doc:"The first healthy owner, which serializes username claims and runs fan-out."`
	Local     bool     `json:"local" doc:"Whether the answering node owns it."`
	CaughtUp  bool     `json:"caught_up" doc:"Whether the answering node has every write it should have, as far as it knows."`
	Vector    string   `json:"vector,omitempty" doc:"Digest of the local version vector, which identifies the writes that are held."`
	Rows      int      `json:"rows" doc:"Rows held locally."`
	Bytes     int64    `json:"bytes" doc:"Size of the rows held locally, in bytes."`
	Digest    string   `json:"digest,omitempty" doc:"Digest of the local rows, with ?digest=true; equal on owners that have converged."`

	Hint     bool      `json:"hint,omitempty" doc:"The answering node holds writes as hints, because no owner could be reached."`
	Moved    bool      `json:"moved,omitempty" doc:"The partition has moved to other owners. The answering node keeps its copy until they confirm theirs."`
	Transfer *Transfer `json:"transfer,omitempty" doc:"The transfer to the answering node that is in progress."`
	Log      int       `json:"log" doc:"Writes kept in the log because an owner may still need them."`
	WaitsFor []string  `json:"waits_for" nullable:"false" doc:"Members that have not confirmed all of these writes."`
}

// Locate is the location of an id, a name or a key.
type Locate struct {
	Key       string  `json:"key" doc:"The key that was asked for."`
	Kind      string  `json:"kind" doc:"How the key was understood: ID, name or key."`
	Slot      int     `json:"slot"`
	Partition int     `json:"partition"`
	Owners    []Owner `json:"owners" nullable:"false" doc:"The owners, first owner first."`
}

// Owner is a node that owns a partition.
type Owner struct {
	ID    string `json:"id"`
	HTTP  string `json:"http"`
	Alive bool   `json:"alive"`
}

// Faults is the body of POST /v1/unsafe/faults.
type Faults struct {
	Block []string `json:"block" nullable:"false" maxItems:"1024" doc:"IDs of the peers to cut this node off from; replaces the previous set."`
	// Uplink is left out if it is 0, so that the previous release accepts the body.
	Uplink int `json:"uplink,omitempty" minimum:"0" doc:"Bytes per second to all peers together; 0 for no limit."`
}

// Departure is the reply of POST /v1/cluster/leave and /v1/cluster/forget/{node}.
type Departure struct {
	Node  string `json:"node" doc:"The ID of the node that leaves."`
	State string `json:"state" doc:"Its state in the ring now: leaving or gone."`
}

// AcceptLoss is the parameter without which a node is not forgotten if it may have the last copy of a partition.
const AcceptLoss = "accept_loss"

// Loss describes lost partitions that have started empty.
type Loss struct {
	Partitions []int    `json:"partitions" nullable:"false" doc:"Empty if none was lost, and nothing was changed."`
	Settings   bool     `json:"settings" doc:"Whether the community's settings were in one of them."`
	ToDo       []string `json:"to_do" nullable:"false" doc:"What was closed, and what must be made again."`
}

// RingChanges are the hypothetical changes to plan for. Joins and leaves in progress are always
// assumed to complete.
type RingChanges struct {
	Add    []string // WEIGHT or WEIGHT:ZONE of each node to add
	Remove []string // ids or short ids of nodes to remove
	Weight []string // NODE:WEIGHT
	Zone   []string // NODE:ZONE, with an empty ZONE for none
}

// Plan describes the data that a change would move. Which partitions a new node gets depends on its
// random id; their number barely does.
type Plan struct {
	Copies      int        `json:"copies" doc:"Partition copies that would move or be created."`
	Share       float64    `json:"share" doc:"The share of all partition copies that would move, from 0 to 1."`
	Bytes       int64      `json:"bytes" doc:"Bytes of rows that would move."`
	Estimated   bool       `json:"estimated" doc:"Some partitions are not on the answering node; their size is estimated as the mean of those that are."`
	Seconds     float64    `json:"seconds" doc:"Estimated duration, for the node that receives most, at the assumed rate."`
	Nodes       []PlanNode `json:"nodes" nullable:"false"`
	Notes       []string   `json:"notes" nullable:"false" doc:"Warnings about the plan."`
	BytesPerSec int64      `json:"bytes_per_s" doc:"The assumed copying rate."`
}

// PlanNode is one node's part of a plan.
type PlanNode struct {
	ID         string `json:"id" doc:"The node's ID, or new-1, new-2… for a node that would be added."`
	Weight     int    `json:"weight" doc:"The weight afterwards; 0 for a node that would leave."`
	Zone       string `json:"zone,omitempty"`
	Before     int    `json:"before" doc:"Partitions that it owns now."`
	After      int    `json:"after" doc:"Partitions that it would own."`
	Takes      int    `json:"takes" doc:"Partitions that it would take over."`
	Gives      int    `json:"gives" doc:"Partitions that it would give up."`
	TakesBytes int64  `json:"takes_bytes"`
	GivesBytes int64  `json:"gives_bytes"`
}

// Restored is the reply of POST /v1/cluster/restore.
type Restored struct {
	Rows     int `json:"rows" doc:"Rows in the block."`
	Restored int `json:"restored" doc:"Rows that did not exist before."`
	Copies   int `json:"copies" doc:"The lowest number of durable copies of any of these rows; 0 when there are none."`

	Unreadable Unreadable `json:"unreadable,omitzero" required:"false" doc:"Present if the backup is from a cluster with another secret."`
}

// The parts of a block that can be restored separately. RestoreResults are derived rows, such as
// notifications. If they are restored first, nodes find them when the RestoreCauses arrive, and do
// not notify users again.
const (
	RestoreResults = "results"
	RestoreCauses  = "causes"
)

// URL returns the base URL for an address from Member.HTTP.
func URL(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	return "http://" + address
}

// OnLoopback reports whether a URL refers to the local machine.
func OnLoopback(base string) bool {
	u, err := url.Parse(base)
	if err != nil {
		return false
	}
	ip := net.ParseIP(u.Hostname())
	return u.Hostname() == "localhost" || ip != nil && ip.IsLoopback()
}

// Address returns the Member.HTTP for a base URL: HOST:PORT for http, and the whole URL
// for https.
func Address(url string) string { return strings.TrimPrefix(url, "http://") }

// Further values of only, which restore no rows.
const (
	RestoreCheck    = "check"    // only counts what is Unreadable
	RestoreFiles    = "files"    // stores file content in a cluster that is in use; Restored is 1 if it was lost
	RestoreFinished = "finished" // ends a restore, and ignores the body
)
