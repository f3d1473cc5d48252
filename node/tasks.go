package node

import (
	"os"

	"grapevine/node/atomicfile"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
)

// newRunner returns the runner of the node's periodic tasks.
func (n *Node) newRunner() *tasks.Runner {
	cfg := tasks.Config{
		Host: taskHost{n.store, n}, ClusterSlot: schema.User(social.Operators).Slot, Now: n.deps.Now, Log: n.log,
	}
	if file := n.deps.TasksFile; file != "" {
		cfg.Save = func(progress []byte) error { return atomicfile.Write(file, progress) }
		if n.version() == schema.Version { // otherwise the previous release may have written rows since the last sweep
			cfg.Saved, _ = os.ReadFile(file) // without it, all partitions are due
		}
	}
	return tasks.NewRunner(cfg)
}

// Tasks returns the runner of the node's periodic tasks.
func (n *Node) Tasks() *tasks.Runner { return n.tasks }

// watchReader schedules a task that fails while a reader of the change log does.
func (n *Node) watchReader(name string) *logtail.Outcome {
	outcome, task := logtail.NewOutcome(name)
	n.schedule(task)
	return outcome
}

// taskHost implements tasks.Host.
type taskHost struct {
	*replica.Store
	node *Node
}

func (h taskHost) DoubtsTime() bool                            { return h.node.clock.IsDoubted() }
func (h taskHost) Partitions() int                             { return h.node.partitions() }
func (h taskHost) PartitionOf(slot store.Slot) store.Partition { return h.node.partitionOf(slot) }
func (h taskHost) Leads(p store.Partition) bool                { return h.node.leads(p) }
