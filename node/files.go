package node

import (
	"context"
	"fmt"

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

// leadsSlot reports whether this node leads the partition of a slot, and has caught up with it.
func (n *Node) leadsSlot(slot store.Slot) bool {
	p := n.store.Ring().PartitionOf(slot)
	return n.store.Leads(p) && !n.store.Lags(p)
}

// startFiles starts maintenance of the files whose blocks this node stores, and returns the service
// that reads and writes files.
func (n *Node) startFiles() *files.Service {
	collector := files.NewCollector(files.CollectorConfig{
		Log: n.store, Rows: n.store, Held: n.store.ScanIndexHeld, Leads: n.leadsSlot,
		Owners:  n.ownerCount,
		Changed: n.blocks.Changed, Now: n.clock.Earliest, Logger: n.log,
	})
	uploads := &objects.Expiry{Rows: n.store, Held: n.store.ScanIndexHeld, Leads: n.leadsSlot, Log: n.log, Now: n.clock.Earliest}
	for name, run := range map[string]func(context.Context){
		"file block replication": n.blocks.Run, "file block scrubbing": n.blocks.Scrub, "file cleanup": collector.Run, "expired upload cleanup": uploads.Run,
	} {
		n.parts.add(name, n.onceServing(run))
	}
	return files.New(files.Config{
		Rows: n.store, Blocks: n.blocks, Now: n.deps.Now,
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
	})
}

// problems returns a function that adds problems with files to those that others reports.
func (n *Node) problems(others func() []apitypes.HealthProblem) func() []apitypes.HealthProblem {
	return func() []apitypes.HealthProblem {
		missing := n.blocks.Missing()
		if missing == 0 {
			return others()
		}
		return append(others(), apitypes.HealthProblem{
			What: fmt.Sprintf("%d file blocks are missing on this node and could not be copied from other nodes yet", missing),
			Do:   "start the nodes that are down, and free space on full disks; if all nodes are up, the blocks are lost, so restore the files from a backup", Severity: apitypes.HealthDegraded,
		})
	}
}
