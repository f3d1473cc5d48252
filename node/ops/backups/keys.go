package backups

import (
	"context"

	"grapevine/node/apitypes"
	"grapevine/store/archive"
)

// Key returns the public key of the cluster's current secret.
func (w *Worker) Key() apitypes.BackupKey {
	secret := w.config().Secrets.Load().Current()
	return apitypes.BackupKey{Secret: secret.ID(), Recipient: archive.KeyOf(secret).Public()}
}

// config returns the configuration to those who do not run the task.
func (w *Worker) config() Config {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cfg
}

// identities returns the keys of all secrets that the cluster has had.
func (c Config) identities() (all archive.Identities) {
	if c.Secrets == nil {
		return all
	}
	return all.With(archive.KeysOf(c.Secrets.Load().All())...)
}

// recipients returns those of the next backup.
func (c Config) recipients() archive.Recipients {
	if c.Recipients.Any() || c.Unencrypted || c.Secrets == nil {
		return c.Recipients
	}
	return archive.KeyOf(c.Secrets.Load().Current()).Recipients()
}

// isOutdated reports whether backups are now encrypted with a secret that does not open this one. Another is then due,
// so that a copy of the current secret is enough for a restore.
func (w *Worker) isOutdated(ctx context.Context, t target, e entry) bool {
	secret := w.cfg.recipients().Secret()
	if secret == "" {
		return false
	}
	m, _ := t.readManifest(ctx, e) // the next check reads it again
	return m != nil && !m.opensWith(secret)
}

func (m manifest) opensWith(secret string) bool { return m.BySecret && m.Secret == secret }
