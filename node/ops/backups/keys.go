package backups

import (
	"context"

	"grapevine/node/apitypes"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/store/archive"
)

// KeyOf returns the key of the backups that a cluster secret opens.
func KeyOf(secret secrets.Secret) archive.SecretKey {
	return archive.SecretKey{Secret: secret.ID(), Key: secret.Key("backups")}
}

// KeysOf returns the keys of several secrets, in their order.
func KeysOf(all []secrets.Secret) (keys []archive.SecretKey) {
	for _, secret := range all {
		keys = append(keys, KeyOf(secret))
	}
	return keys
}

// Keys returns the keys of the cluster's secrets, the current one first.
func (w *Worker) Keys() (keys []apitypes.BackupKey) {
	for _, key := range w.config().keys() {
		keys = append(keys, apitypes.BackupKey(key))
	}
	return keys
}

// config returns the configuration to those who do not run the task.
func (w *Worker) config() Config {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cfg
}

func (c Config) keys() []archive.SecretKey {
	if c.Secrets == nil {
		return nil
	}
	return KeysOf(c.Secrets.Load().All())
}

func (c Config) identities() archive.Identities { return archive.Identities{}.With(c.keys()...) }

// recipients returns those of the next backup.
func (c Config) recipients() archive.Recipients {
	if c.Recipients.Any() || c.Unencrypted || c.Secrets == nil || !c.Version.Enables(schema.EncryptedBackups) {
		return c.Recipients
	}
	return KeyOf(c.Secrets.Load().Current()).Recipients()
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
