package node

import (
	"context"
	"strings"
	"time"

	"grapevine/node/config"
	"grapevine/node/ops/backups"
	"grapevine/node/ops/operator"
	"grapevine/node/settings"
	"grapevine/services/platform/tasks"
	"grapevine/services/transfer/restore"
	"grapevine/store"
	"grapevine/store/archive"
)

// backupParts take and restore backups.
type backupParts struct {
	secrets   operator.Secrets
	gatherer  *operator.Gatherer
	scheduled *backups.Worker
}

func (n *Node) buildBackups(f feedParts) (b backupParts, err error) {
	b.secrets = restoredSecrets{n.keeper, f.users, f.remote, f.push}
	b.gatherer = n.backups(b.secrets)
	b.scheduled, err = n.startBackups(b.gatherer)
	return b, err
}

// backups returns the service that reads and writes backups, and serves partitions to other nodes.
func (n *Node) backups(secrets operator.Secrets) *operator.Gatherer {
	return operator.NewGatherer(operator.Backups{
		Store: n.store, Blocks: n.blocks, Version: n.version, Now: n.deps.Now, SecretID: func() string { return n.secrets.Load().Current().ID() },
		Hold: func(rows []store.Entry) []store.Entry { return restore.Hold(rows, n.deps.Now()) }, Secrets: secrets,
	}, n.deps.Transport, n.deps.Members, n.deps.Now)
}

// backupSettings is what scheduled backups depend on. The backup in progress is cancelled when it changes.
type backupSettings struct {
	to, keyID, key, recipients string
	every                      time.Duration
	keep                       int
	withoutFiles, unencrypted  bool
}

// startBackups takes part in scheduled backups while they are configured.
func (n *Node) startBackups(gatherer *operator.Gatherer) (*backups.Worker, error) {
	scheduled := backups.New(backups.Config{
		Spool: n.cfg.Data, Take: gatherer.BackUp, Cluster: gatherer.Cluster, State: gatherer.State,
		Secrets: n.secrets,
		// A node with a full disk does not catch up, and reads from the other owners.
		Able:      func() bool { return n.store.Active() || n.deps.Engine.Stats().ReadOnly },
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now, Log: n.log, Metrics: n.metrics,
	})
	var used backupSettings
	task := scheduled.Task()
	step, isSynced := task.Run, false
	task.Run = func(ctx context.Context, pass *tasks.Pass) error {
		if !isSynced { // while the node was down, backups may have become encrypted, or more may be kept
			n.settings.Sync(ctx)
			isSynced = true
		}
		return step(ctx, pass)
	}
	n.schedule(task)
	return scheduled, n.settings.Watch(config.Backups, func(e *settings.Effective) (func(), error) {
		next := backupSettings{
			e.BackupTo, e.BackupKeyID, e.BackupKey, strings.Join(e.BackupRecipients, ","),
			e.BackupEvery, e.BackupKeep, e.BackupWithoutFiles, e.BackupUnencrypted,
		}
		if next == used || e.Edge {
			return func() {}, nil
		}
		change, err := n.backupChange(e)
		return func() {
			used = next
			scheduled.Configure(change)
		}, err
	})
}

func (n *Node) backupChange(e *settings.Effective) (func(*backups.Config), error) {
	recipients, err := archive.ParseRecipients(e.BackupRecipients)
	storage := n.deps.BackupStorage
	if e.BackupTo != "" && storage == nil && err == nil {
		storage, err = n.deps.OpenBackups(e.BackupTo, e.BackupKeyID, e.BackupKey)
	}
	if e.BackupTo != "" && err != nil {
		return nil, err
	}
	return func(c *backups.Config) {
		c.Storage, c.Location, c.Every, c.Keep, c.Recipients, c.Block = storage, e.BackupTo, e.BackupEvery, e.BackupKeep, recipients, n.blocks.Get
		c.Unencrypted = e.BackupUnencrypted
		if e.BackupWithoutFiles {
			c.Block = nil
		}
	}, nil
}
