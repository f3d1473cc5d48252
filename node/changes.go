package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/node/httpapi"
	"grapevine/p2p"
	"grapevine/services/integrations/changes"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

// protoChanges requests the changes to some partitions from their owner. The messages are defined
// in services/integrations/changes.
const protoChanges = "node/changes"

// readersTopic is the topic on which nodes announce readers that share the change feed. helloQueue
// is the maximum number of announcements that wait to be sent.
const (
	readersTopic = "readers of changes"
	helloQueue   = 64
)

// keptChanges is the number of changes that a node retains for change feed readers that reconnect.
// Each takes about 100 bytes.
const keptChanges = 1 << 20

// startChanges starts the change feed.
func (n *Node) startChanges(metrics prometheus.Registerer) (changeFeed, error) {
	waiting := make(chan []byte, helloQueue)
	n.changes = changes.New(changes.Config{
		Store: n.store, Rows: n.store, Nodes: changeNodes{(*liveRing)(n)}, Now: n.deps.Now, Logger: n.log, Metrics: metrics,
		Announce: func(message []byte) {
			select {
			case waiting <- message:
			default: // the announcement is repeated later
			}
		},
	})
	readers, err := n.deps.Broadcaster.Join(readersTopic, func(_ p2p.NodeID, message []byte) { n.changes.HandleAnnouncement(message) })
	if err != nil {
		return changeFeed{}, fmt.Errorf("change feed consumer topic: %w", err)
	}
	n.parts.add("the change feed consumer topic", readers.Close)
	n.parts.add("change feed consumer updates", until(func(ctx context.Context) {
		for {
			select {
			case message := <-waiting:
				if err := readers.Publish(ctx, message); err != nil && ctx.Err() == nil {
					n.log.Debug("could not announce a change feed consumer to other nodes", "error", err)
				}
			case <-ctx.Done():
				return
			}
		}
	}))
	n.schedule(n.changes.ExpireMarks())
	n.deps.Transport.Handle(protoChanges, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return n.changes.Answer(ctx, request)
	})
	return changeFeed{n.changes}, nil
}

// changeFeed implements httpapi.ChangeFeed.
type changeFeed struct{ service *changes.Service }

// Open implements httpapi.ChangeFeed.
func (c changeFeed) Open(cursor string, f changes.Filter, group string) (httpapi.ChangeReader, error) {
	reader, err := c.service.Open(cursor, f, group)
	if err != nil {
		return nil, err
	}
	return reader, nil
}

// Acknowledge implements httpapi.ChangeFeed.
func (c changeFeed) Acknowledge(ctx context.Context, group, cursor string) error {
	return c.service.Acknowledge(ctx, group, cursor)
}

// Copy implements httpapi.ChangeFeed.
func (c changeFeed) Copy(ctx context.Context, p store.Partition, f changes.Filter, since time.Time, take func(social.Change) error) error {
	return c.service.Copy(ctx, p, f, since, take)
}

// changeNodes implements changes.Nodes.
type changeNodes struct{ *liveRing }

// Cluster implements changes.Nodes.
func (f changeNodes) Cluster() string {
	if r := f.store.Ring(); r != nil {
		return r.Cluster().ID
	}
	return ""
}

// Slots implements changes.Nodes.
func (f changeNodes) Slots(p store.Partition) (first, last store.Slot) {
	return f.store.Ring().Slots(p)
}

// IsMember implements changes.Nodes.
func (f changeNodes) IsMember(r causal.Replica) bool {
	return slices.ContainsFunc(f.store.RingView().Members(), func(m ring.Member) bool { return m.State != ring.Gone && m.Replica == r })
}

// Hosts implements changes.Nodes.
func (f changeNodes) Hosts(p store.Partition) []string {
	ring, self := f.store.Ring(), f.deps.Transport.Self()
	if ring == nil {
		return nil
	}
	owners := ring.Owners(p)
	if slices.Contains(owners, self) && !f.store.Lags(p) {
		return []string{""}
	}
	var found []string
	for _, id := range owners {
		if id != self && f.deps.Members.Alive(id) {
			found = append(found, string(id))
		}
	}
	return found
}

// Ask implements changes.Nodes.
func (f changeNodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return f.deps.Transport.Call(ctx, p2p.NodeID(node), protoChanges, request)
}
