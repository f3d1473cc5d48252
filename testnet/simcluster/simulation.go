package simcluster

import (
	"testing"
	"testing/synctest"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p/simnet"
	"grapevine/store/archive"
)

// Simulation is a simulated cluster whose webhooks and e-mail are recorded.
type Simulation struct {
	*Cluster
	Hooks         *WebhookRecorder
	mail          mailbox
	backupStorage func(node int) archive.Storage // of scheduled backups; nil for none
}

// Open returns a cluster that has not been started. backupStorage may be nil.
func (l Layout) Open(t *testing.T, options simnet.Options, backupStorage func(node int) archive.Storage) *Simulation {
	s := &Simulation{Cluster: New(t, l, options), Hooks: newWebhookRecorder(), backupStorage: backupStorage}
	s.Log, s.Defaults = &s.mail, func(i int, cfg *config.Config, deps *node.Deps) {
		if deps.Webhooks = s.Hooks; s.backupStorage != nil {
			deps.BackupStorage, cfg.BackupEvery, cfg.BackupKeep = s.backupStorage(i), BackupEvery, 3
		}
	}
	return s
}

// RunTest is like Run, and passes s to the test.
func (s *Simulation) RunTest(test func(*Simulation)) { s.Run(func() { test(s) }) }

// Simulate runs a test on n equal nodes.
func Simulate(t *testing.T, n int, options simnet.Options, test func(*Simulation)) {
	Layout{Nodes: n, Copies: 3}.Simulate(t, options, test)
}

// Simulate runs a test on a new cluster, in virtual time.
func (l Layout) Simulate(t *testing.T, options simnet.Options, test func(*Simulation)) {
	synctest.Test(t, func(t *testing.T) { l.Open(t, options, nil).RunTest(test) })
}

// SimulateBackedUp is like Simulate, with scheduled backups.
func SimulateBackedUp(t *testing.T, n int, options simnet.Options, backupStorage func(node int) archive.Storage, test func(*Simulation)) {
	synctest.Test(t, func(t *testing.T) { Layout{Nodes: n, Copies: 3}.Open(t, options, backupStorage).RunTest(test) })
}
