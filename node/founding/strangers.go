package founding

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"grapevine/p2p"
)

const (
	// protoOrigin asks a node of any cluster for its origin. The request is empty, and the reply is JSON.
	protoOrigin = "node/origin"
	// askTimeout allows for a far node without a connection.
	askTimeout = 3 * time.Second
)

// origin decides which of two clusters gives way.
type origin struct {
	Cluster string    `json:"cluster"`
	Founded time.Time `json:"founded"` // zero means long ago
	Alone   bool      `json:"alone"`
}

func (o origin) before(other origin) bool {
	return cmp.Or(o.Founded.Compare(other.Founded), cmp.Compare(o.Cluster, other.Cluster)) < 0
}

// Serve answers the questions of other nodes.
func (w *Watch) Serve(n Node) {
	n.Transport.Handle(protoOrigin, func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		r := w.current()
		o := origin{Founded: r.Founded}
		if o.Cluster, o.Alone = n.Cluster(); o.Cluster == "" || !r.Confirmed && r.Founded.IsZero() {
			return nil, &p2p.RemoteError{Code: "unavailable", Message: "this node has no cluster yet"}
		}
		return json.Marshal(o)
	})
}

func originOf(ctx context.Context, n Node, peer p2p.NodeID) (o origin, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, err := n.Transport.Call(ctx, peer, protoOrigin, nil)
	if err != nil {
		return origin{}, err
	}
	err = json.Unmarshal(reply, &o)
	return o, err
}

// judgeStrangers returns the doubt that another cluster with the same secret causes, or nil. If the
// node is to join that cluster, it sets w.yieldTo.
func (w *Watch) judgeStrangers(ctx context.Context, n Node, r record) *Doubt {
	own := origin{Founded: r.Founded}
	own.Cluster, _ = n.Cluster()
	for _, m := range n.Strangers() {
		if !m.Alive {
			continue
		}
		theirs, err := originOf(ctx, n, m.ID)
		if err != nil || theirs.Cluster == "" || theirs.Cluster == own.Cluster {
			continue
		}
		doubt := &Doubt{What: mistake + ": it has met another cluster with the same secret", Unready: true}
		switch earlier := theirs.before(own); {
		case (earlier || !theirs.Alone) && n.Empty(ctx):
			w.mu.Lock()
			w.yieldTo = theirs.Cluster
			w.mu.Unlock()
			doubt.Do = "wait: it has no accounts, and joins the cluster of " + m.Addrs.Gossip
			return doubt
		case earlier:
			doubt.Do = "if its disk is not mounted, stop it, mount the disk and start it. Otherwise start it with an empty --data and --join " +
				m.Addrs.Gossip + ", which discards the accounts that it has. " + keep
			return doubt
		}
	}
	return nil
}
