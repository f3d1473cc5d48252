//go:build !wasip1

package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"grapevine/node/atomicfile"
	"grapevine/node/config"
	"grapevine/node/rotation"
)

// keyringFile has the cluster's secrets and its revoked nodes, encrypted. It ties the data to its secret.
const keyringFile = "keyring"

// openSecrets returns the secrets of a starting node. It fails if the node's data is from another secret.
func openSecrets(cfg config.Config, given config.Secret, log *slog.Logger) (*rotation.Keeper, error) {
	path := filepath.Join(cfg.Data, keyringFile)
	saved, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the data directory: %w", err)
	}
	c := rotation.Config{
		Secret: given, Saved: saved, Log: log, Save: func(b []byte) error { return atomicfile.Write(path, b) },
		Install: func(current config.Secret) error { return config.ReplaceSecret(cfg.SecretPath(), current) },
	}
	keeper, err := rotation.Open(c)
	switch {
	case err == nil:
		return keeper, nil
	case !hasData(cfg):
		c.Saved = nil
		return rotation.Open(c)
	case errors.Is(err, rotation.ErrOtherSecret):
		return nil, otherSecret(cfg)
	}
	return nil, fmt.Errorf("%s: %w; run `grapevine secret reset --data %s`, and start the node with the cluster's current secret", path, err, cfg.Data)
}

func hasData(cfg config.Config) bool {
	_, err := os.Stat(cfg.StoreDir())
	return !cfg.Edge && !errors.Is(err, fs.ErrNotExist)
}

func otherSecret(cfg config.Config) error {
	return fmt.Errorf("%[1]s: %[2]w than the one in %[3]s; start the node with the secret that it had, and change that with `grapevine secret rotate --data %[1]s`. "+
		"If the cluster was rotated without this node, or that secret is lost, first run `grapevine secret reset --data %[1]s`", cfg.Data, rotation.ErrOtherSecret, cfg.SecretPath())
}

// followSecrets makes the network accept the nodes that the keeper names, and no others.
func (m *Machine) followSecrets(keeper *rotation.Keeper) {
	keeper.Watch(func(a rotation.Access) {
		m.host.SetSecrets(a.Secrets, a.Holders)
		m.swim.SetSecrets(a.Secrets, a.Retired...)
		m.swim.DropRevoked()
	})
}

// CurrentSecret returns the secret that the node in dir uses if it is given this one. They differ after
// a rotation, while its secret file is out of date.
func CurrentSecret(dir string, given config.Secret) config.Secret { return Secrets(dir, given)[0] }

// Secrets returns CurrentSecret, and then the other secrets that the node knows.
func Secrets(dir string, given config.Secret) []config.Secret {
	saved, _ := os.ReadFile(filepath.Join(dir, keyringFile)) // without it, the node has only the given secret
	keeper, err := rotation.Open(rotation.Config{Secret: given, Saved: saved})
	if err != nil {
		return []config.Secret{given}
	}
	return keeper.Keyring().Load().All()
}

// ResetSecret makes the stopped node in dir accept whichever secret it is given next.
func ResetSecret(dir string) error {
	if err := checkRevoked(dir); err != nil {
		return err
	}
	for _, name := range []string{keyringFile, recordFile} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
