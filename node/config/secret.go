package config

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"grapevine/node/atomicfile"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/text"
)

// Secret is the key that only the nodes of a cluster share.
type Secret = secrets.Secret

// ErrNoSecret is returned when a required secret is missing.
var ErrNoSecret = errors.New("no cluster secret")

// ParseSecret reads 64 hex digits; white space around them is ignored.
func ParseSecret(text string) (Secret, error) {
	var s Secret
	text = strings.TrimSpace(text)
	if text == "" {
		return Secret{}, errors.New("is empty; copy it again from a running node of the cluster")
	}
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != len(s) {
		return Secret{}, errors.New("is not a cluster secret (64 hex digits); copy it again from a running node of the cluster")
	}
	copy(s[:], b)
	return s, nil
}

// FindSecret reads the secret from SecretFile or else from the data directory.
// Without one the error is ErrNoSecret.
func (c Config) FindSecret() (Secret, error) {
	path := c.SecretPath()
	file, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Secret{}, fmt.Errorf("%w: there is no %s", ErrNoSecret, path)
	}
	if err != nil {
		return Secret{}, fmt.Errorf("reading the cluster secret: %w", err)
	}
	s, err := ParseSecret(string(text.BytesToUTF8(file)))
	if err != nil {
		return Secret{}, fmt.Errorf("%s %w", path, err)
	}
	return s, nil
}

// LoadSecret is FindSecret for a starting node. The first node of a cluster, which joins no other,
// generates a secret in its data directory if there is none. A node that already has data does not,
// because a new secret would cut it off from its cluster.
func (c Config) LoadSecret() (Secret, error) {
	s, err := c.FindSecret()
	switch {
	case !errors.Is(err, ErrNoSecret):
		return s, err
	case c.SecretFile != "":
		return Secret{}, fmt.Errorf("%w; copy the file from a node of the cluster, or generate one with `openssl rand -hex 32`", err)
	case len(c.Join) > 0:
		return Secret{}, fmt.Errorf("%w; a joining node needs the cluster secret: copy DIR/secret from a running node to %s, or pass a copy with --secret-file", err, c.SecretPath())
	}
	if _, err := os.Stat(c.StoreDir()); err == nil {
		return Secret{}, fmt.Errorf("%w, but %s contains data from a node that had one: pass it with --secret-file, or copy it there from a running node", ErrNoSecret, c.Data)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return Secret{}, fmt.Errorf("reading the data directory: %w", err)
	}
	return c.makeSecret()
}

// StoreDir is the directory of the node's rows.
func (c Config) StoreDir() string { return filepath.Join(c.Data, "store") }

// SecretPath is the file with the cluster secret.
func (c Config) SecretPath() string {
	if c.SecretFile != "" {
		return c.SecretFile
	}
	return filepath.Join(c.Data, "secret")
}

// makeSecret writes a new secret to the data directory.
func (c Config) makeSecret() (Secret, error) {
	if err := os.MkdirAll(c.Data, 0o700); err != nil {
		return Secret{}, fmt.Errorf("creating the data directory: %w", err)
	}
	s, err := MakeSecret(c.SecretPath())
	if err != nil {
		return Secret{}, fmt.Errorf("writing the cluster secret: %w", err)
	}
	return s, nil
}

// MakeSecret writes a new secret to a file that only its owner can read.
func MakeSecret(path string) (s Secret, _ error) {
	rand.Read(s[:])
	return s, writeSecret(path, s, nil)
}

// SaveSecret writes a secret that the node has received to SecretPath.
func (c Config) SaveSecret(s Secret) error { return writeSecret(c.SecretPath(), s, nil) }

// PendingSecretPath is where a new secret waits until it has replaced the one at path.
func PendingSecretPath(path string) string { return path + ".new" }

// EarlierSecretPath is where ReplaceSecret keeps the secret with an ID, for the backups that need it.
func EarlierSecretPath(path, id string) string { return path + ".old-" + id }

// ReplaceSecret puts a secret into the file at path, unless it is there already. The file keeps its
// owner and permissions. Several processes may do this at once.
func ReplaceSecret(path string, s Secret) error {
	read := func(path string) (Secret, error) { return Config{SecretFile: path}.FindSecret() }
	old, err := read(path)
	if err != nil {
		return err
	}
	if old != s {
		target, err := filepath.EvalSymlinks(path)
		if err != nil {
			return err
		}
		like, err := os.Stat(target)
		if err == nil && like.Mode()&0o200 == 0 {
			err = fmt.Errorf("%s is read-only", path)
		}
		if err == nil {
			err = writeSecret(EarlierSecretPath(path, old.ID()), old, like)
		}
		if err == nil {
			err = writeSecret(target, s, like)
		}
		if err != nil {
			return err
		}
	}
	if pending, err := read(PendingSecretPath(path)); err == nil && pending == s {
		_ = os.Remove(PendingSecretPath(path)) // it is only a copy now
	}
	return nil
}

func writeSecret(path string, s Secret, like fs.FileInfo) error {
	return atomicfile.WriteLike(path, []byte(hex.EncodeToString(s[:])+"\n"), like)
}
