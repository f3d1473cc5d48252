package config

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"grapevine/services/platform/text"
)

// Secret is the key that only the nodes of a cluster share. It prints as asterisks.
type Secret [32]byte

// ErrNoSecret is returned when a required secret is missing.
var ErrNoSecret = errors.New("no cluster secret")

// String hides the secret.
func (Secret) String() string { return "********" }

// GoString hides the secret.
func (Secret) GoString() string { return "config.Secret(********)" }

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

// Key derives a key of 32 bytes. Keys for different purposes reveal nothing about each
// other or the secret.
func (s Secret) Key(purpose string) []byte {
	key, err := hkdf.Key(sha256.New, s[:], nil, "grapevine "+purpose, 32)
	if err != nil {
		panic(err) // the length is within HKDF's limit
	}
	return key
}

// OperatorToken returns the token that authorizes operations on the cluster.
func (s Secret) OperatorToken() string {
	return "gvop_" + base64.RawURLEncoding.EncodeToString(s.Key("operator token"))
}

// FindSecret reads the secret from SecretFile or else from the data directory.
// Without one the error is ErrNoSecret.
func (c Config) FindSecret() (Secret, error) {
	path := c.secretPath()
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
		return Secret{}, fmt.Errorf("%w; a joining node needs the cluster secret: copy DIR/secret from a running node to %s, or pass a copy with --secret-file", err, c.secretPath())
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

func (c Config) secretPath() string {
	if c.SecretFile != "" {
		return c.SecretFile
	}
	return filepath.Join(c.Data, "secret")
}

// makeSecret writes a new secret atomically.
func (c Config) makeSecret() (Secret, error) {
	var s Secret
	rand.Read(s[:])
	if err := os.MkdirAll(c.Data, 0o700); err != nil {
		return Secret{}, fmt.Errorf("creating the data directory: %w", err)
	}
	if err := writeFile(c.secretPath(), hex.EncodeToString(s[:])+"\n"); err != nil {
		return Secret{}, fmt.Errorf("writing the cluster secret: %w", err)
	}
	return s, nil
}

// writeFile writes a file readable by its owner only; os.CreateTemp makes it so.
func writeFile(path, text string) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".secret-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.WriteString(text)
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
