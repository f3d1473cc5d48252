package node

import (
	"context"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/integrations/objects"
	"grapevine/services/platform/files"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/ring"
)

// makeBlocks creates this node's store of file blocks. Blocks follow the placement of rows, so it
// must exist before the row store is opened.
func (n *Node) makeBlocks(metrics prometheus.Registerer) {
	disk := n.deps.Blocks
	if disk == nil {
		disk = new(blocks.Memory)
	}
	n.blocks = blocks.New(blocks.Config{
		Disk: disk, Cache: n.deps.Cache, Transport: n.deps.Transport,
		Ring:   func() *ring.Ring { return n.store.Ring() },
		Serves: func(p store.Partition) bool { return n.owns(p) && !n.store.Lags(p) },
		Alive:  n.deps.Members.Alive,
		Order:  func(nodes []p2p.NodeID) []p2p.NodeID { return n.store.Healthiest(nodes) },
		Used: func(from store.BlockID, limit int) ([]store.BlockID, bool, error) {
			return files.Used(n.store.ScanIndexHeld, from, limit)
		},
		Reserve: func() uint64 { return n.deps.Engine.Stats().NeedBytes },
		Log:     n.log, Metrics: metrics,
	})
}

// startFiles starts maintenance of the files whose blocks this node stores, and returns the service
// that reads and writes files.
func (n *Node) startFiles() *files.Service {
	collector := files.NewCollector(files.CollectorConfig{
		Log: n.store, Rows: n.store, Held: n.store.ScanIndexHeld,
		Owners:  n.ownerCount,
		Changed: n.blocks.Changed, Purged: n.blocks.Purged, Now: n.deps.Now, Logger: n.log,
	})
	n.periodic = append(n.periodic, collector.Task(), objects.ExpireUploads(n.store, n.deps.Now))
	for name, run := range map[string]func(context.Context){
		"file block replication": n.blocks.Run, "file block scrubbing": n.blocks.Scrub, "file cleanup": collector.Run,
	} {
		n.parts.add(name, n.onceServing(run))
	}
	return files.New(files.Config{
		Rows: n.store, Blocks: n.blocks, Now: n.deps.Now,
		Purged:      func(ctx context.Context) func(...string) bool { return n.media.Purged(ctx) },
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
	})
}

// maxLostUses keeps the list of lost files within one message.
const maxLostUses = 1500

// lostFiles implements operator.Config.LostFiles.
func (n *Node) lostFiles(ctx context.Context) (all []apitypes.LostFile, _ error) {
	blocksOf, uses := map[string][]string{}, 0
	for _, block := range n.blocks.Lost() {
		ids, err := files.Using(n.store.ScanIndexHeld, block)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			blocksOf[id] = append(blocksOf[id], block.String())
		}
		if uses += len(ids); uses > maxLostUses {
			break
		}
	}
	for _, id := range slices.Sorted(maps.Keys(blocksOf)) {
		f := apitypes.LostFile{ID: id, Blocks: blocksOf[id]}
		if ctx.Err() == nil {
			f.What = files.Describe(ctx, n.store, id)
		}
		all = append(all, f)
	}
	return all, nil
}
