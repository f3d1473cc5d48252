package client

import (
	"context"
	"errors"
	"io"
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/services/platform/secrets"
	"grapevine/store/archive"
)

type (
	// BackupKey encrypts a backup so that the cluster's secret opens it.
	BackupKey = apitypes.BackupKey
	// ClusterSecret is the 32 bytes that a secret file holds in hex.
	ClusterSecret = secrets.Secret
)

// ErrNoBackupKey means that the node runs the previous release, so BackUp needs WithSecrets to encrypt.
var ErrNoBackupKey = errors.New("the node runs the previous release, and gives no key to encrypt the backup")

// WithSecrets gives the cluster secrets that open backups. They are never sent.
func WithSecrets(all ...ClusterSecret) Option { return func(c *Client) { c.secrets = all } }

// BackupKey returns the public key of the cluster's current secret. It needs the operator token.
func (c *Client) BackupKey(ctx context.Context) (out BackupKey, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/backup-key", nil, &out)
}

// recipientsOf returns those to which a backup is encrypted.
func (c *Client) recipientsOf(ctx context.Context, o BackupOptions) (none archive.Recipients, _ error) {
	if o.Unencrypted || len(o.Recipients) > 0 {
		return archive.ParseRecipients(o.Recipients)
	}
	key, err := c.BackupKey(ctx)
	if err == nil {
		return archive.SecretRecipients(key.Secret, key.Recipient)
	}
	if StatusOf(err) != http.StatusNotFound {
		return none, err
	}
	for _, secret := range c.secrets {
		if secret.OperatorToken() == c.token {
			return archive.KeyOf(secret).Recipients(), nil
		}
	}
	return none, ErrNoBackupKey
}

// decrypted opens an archive with the secrets of WithSecrets. It returns a plain one as it is.
func (c *Client) decrypted(ctx context.Context, file io.ReadSeeker) (io.ReadSeeker, error) {
	return archive.Decrypted(ctx, file, archive.Identities{}.With(archive.KeysOf(c.secrets)...))
}
