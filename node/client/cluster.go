package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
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
}

// RingMember is a node's place in the ring.
type RingMember struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty" doc:"The node's name, as in the list of members."`
	State   string `json:"state" doc:"joining, active, leaving or gone."`
	Weight  int    `json:"weight"`
	Zone    string `json:"zone,omitempty"`
	Epoch   uint64 `json:"epoch" doc:"Increases with each change to this member."`
	Owned   int    `json:"owned" doc:"Partitions that it owns."`
	Primary int    `json:"primary" doc:"Partitions of which it is the first owner."`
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
}

// Members returns the nodes that the node has seen and not forgotten.
func (c *Client) Members(ctx context.Context) ([]Member, error) {
	page, err := list[Member](ctx, c, "/v1/cluster/members", social.Cut{})
	return page.Items, err
}

// Ring returns the node's ring view.
func (c *Client) Ring(ctx context.Context) (out Ring, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/ring", nil, &out)
}

// Partitions returns all partitions. With digest, the node reads all its rows to compute
// the digests.
func (c *Client) Partitions(ctx context.Context, digest bool) ([]Partition, error) {
	path := "/v1/cluster/partitions"
	if digest {
		path += "?digest=true"
	}
	page, err := list[Partition](ctx, c, path, social.Cut{})
	return page.Items, err
}

// Locate returns the location of an id, an @name or a key.
func (c *Client) Locate(ctx context.Context, key string) (out Locate, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/locate?key="+url.QueryEscape(key), nil, &out)
}

// CutOff cuts the node off from the given peers and from no others. It needs the
// operator token and a node that runs with --unsafe-faults.
func (c *Client) CutOff(ctx context.Context, ids ...string) error {
	return c.call(ctx, "POST", "/v1/unsafe/faults", Faults{Block: append([]string{}, ids...)}, nil)
}

// Block is the former name of CutOff. BlockUser blocks a person.
func (c *Client) Block(ctx context.Context, ids ...string) error { return c.CutOff(ctx, ids...) }

// Departure is the reply of POST /v1/cluster/leave and /v1/cluster/forget/{node}.
type Departure struct {
	Node  string `json:"node" doc:"The ID of the node that leaves."`
	State string `json:"state" doc:"Its state in the ring now: leaving or gone."`
}

// Leave makes the node hand its data to the others and leave the ring. Its process exits
// when they have everything. Leave needs the operator token.
func (c *Client) Leave(ctx context.Context) (out Departure, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/leave", nil, &out)
}

// Forget removes a node that will not return, given its id or short id. The other owners
// restore its copies. Data that only that node had is lost, unless it returns after all.
// Forget needs the operator token, and fails with 409 if the node is alive.
func (c *Client) Forget(ctx context.Context, node string) (out Departure, err error) {
	return out, c.call(ctx, "POST", "/v1/cluster/forget/"+url.PathEscape(node), nil, &out)
}

// Repair makes the node compare its data with all other nodes at once, instead of one
// after another. It needs the operator token.
func (c *Client) Repair(ctx context.Context) error {
	return c.call(ctx, "POST", "/v1/cluster/repair", nil, nil)
}

// Changes are the assumed changes of a plan. Joins and leaves under way are assumed to
// complete in any case.
type Changes struct {
	Add    []string // WEIGHT or WEIGHT:ZONE of each node to come
	Remove []string // ids or short ids of nodes to go
	Weight []string // NODE:WEIGHT
	Zone   []string // NODE:ZONE, with an empty ZONE for none
}

// Plan is the data that a change would move. Which partitions a new node gets depends on
// its id, which is random; how many it gets hardly does.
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

// Plan returns the data that changes to the ring would move. It changes nothing.
func (c *Client) Plan(ctx context.Context, ch Changes) (out Plan, err error) {
	q := url.Values{"add": ch.Add, "remove": ch.Remove, "weight": ch.Weight, "zone": ch.Zone}
	return out, c.call(ctx, "GET", "/v1/cluster/plan?"+q.Encode(), nil, &out)
}
