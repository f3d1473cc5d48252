package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/ops/backups"
	"grapevine/node/ops/operator"
	"grapevine/services/transfer/restore"
	"grapevine/store"
)

// backups returns the service that reads and writes this node's backups.
func (n *Node) backups() operator.Backups {
	return operator.Backups{Store: n.store, Blocks: n.blocks, Version: n.version, Now: n.deps.Now, Hold: func(rows []store.Entry) []store.Entry { return restore.Hold(rows, n.deps.Now()) }}
}

// startBackups serves partitions to nodes that take backups and, if backup storage is configured,
// takes part in scheduled backups. It returns a function that reports problems with the scheduled
// backups.
func (n *Node) startBackups(metrics prometheus.Registerer) (problems func() []apitypes.HealthProblem) {
	gatherer := operator.NewGatherer(n.backups(), n.deps.Transport, n.deps.Members, n.deps.Now)
	if n.deps.BackupStorage == nil {
		return func() []apitypes.HealthProblem { return nil }
	}
	cfg := backups.Config{
		Storage: n.deps.BackupStorage, Location: n.cfg.BackupTo, Every: n.cfg.BackupEvery, Keep: n.cfg.BackupKeep,
		Recipients: n.deps.BackupRecipients, Spool: n.cfg.Data,
		Take: gatherer.BackUp, Cluster: gatherer.Cluster, Able: n.store.Active,
		Transport: n.deps.Transport, Members: n.deps.Members,
		Now: n.deps.Now, Log: n.log, Metrics: metrics,
	}
	if !n.cfg.BackupWithoutFiles {
		cfg.Block = n.blocks.Get
	}
	worker := backups.New(cfg)
	n.parts.add("scheduled backups", n.onceServing(worker.Run))
	return worker.Problems
}
