package upgrade

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/ring"
)

const (
	// protocol exchanges the states of two nodes.
	protocol = "upgrade/state"
	// askTimeout allows for a far node without a connection.
	askTimeout = 3 * time.Second
)

// state is the request and the reply of the protocol.
type state struct {
	Version    int  `json:"version"`
	Target     int  `json:"target"` // the highest version that the node's build supports
	Holds      bool `json:"holds,omitempty"`
	IsIndexing bool `json:"indexing,omitempty"`
}

func (t *Tracker) encodeState() ([]byte, error) {
	return json.Marshal(state{Version: t.Version(), Target: schema.Version, Holds: t.cfg.Hold, IsIndexing: t.cfg.IsIndexing != nil && t.cfg.IsIndexing()})
}

func (t *Tracker) answer(_ context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
	var theirs state
	if err := json.Unmarshal(request, &theirs); err != nil {
		return nil, err
	}
	if err := t.raise(theirs.Version); err != nil {
		return nil, err
	}
	return t.encodeState()
}

// ask returns the state of a node, which is zero if it does not answer.
func (t *Tracker) ask(ctx context.Context, id p2p.NodeID) (theirs state) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	request, _ := t.encodeState() // it has nothing that could fail
	if reply, err := t.cfg.Transport.Call(ctx, id, protocol, request); err != nil || json.Unmarshal(reply, &theirs) != nil {
		return state{}
	}
	return theirs
}

// answers is the result of a poll.
type answers struct {
	version           int      // the highest
	missing           []string // the nodes that are not known to support schema.Version
	holding, indexing []string
	coversRing        bool // an owner of every partition has answered
}

// poll asks every node that runs or stores data, this one included. A storage node that is down counts as missing,
// whatever it ran before: it may be on its way back to the previous release.
func (t *Tracker) poll(ctx context.Context) (a answers) {
	var nodes []p2p.NodeID
	placement := t.cfg.Ring()
	for _, m := range placement.View().Members() {
		if m.State != ring.Gone {
			nodes = append(nodes, m.Node)
		}
	}
	for _, m := range t.cfg.Members.Members() {
		if m.Alive {
			nodes = append(nodes, m.ID)
		}
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	states := make([]state, len(nodes))
	var asking sync.WaitGroup
	for i, id := range nodes {
		if t.cfg.Members.Alive(id) {
			asking.Go(func() { states[i] = t.ask(ctx, id) })
		}
	}
	asking.Wait()
	answered := map[p2p.NodeID]bool{}
	for i, s := range states {
		answered[nodes[i]] = s != state{}
		if a.version = max(a.version, s.Version); s.Target < schema.Version {
			a.missing = append(a.missing, string(nodes[i]))
		}
		if s.IsIndexing {
			a.indexing = append(a.indexing, string(nodes[i]))
		}
		if s.Holds {
			a.holding = append(a.holding, string(nodes[i]))
		}
	}
	a.coversRing = ownEveryPartition(answered, placement)
	return a
}

func ownEveryPartition(nodes map[p2p.NodeID]bool, placement *ring.Ring) bool {
	for p := range placement.Partitions() {
		if !slices.ContainsFunc(placement.Owners(store.Partition(p)), func(id p2p.NodeID) bool { return nodes[id] }) {
			return false
		}
	}
	return true
}
