package libp2pnet

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"grapevine/p2p"
)

const (
	keyFile = "identity.pem"
	pemType = "PRIVATE KEY"
)

// LoadOrCreateKey reads the node's identity from dir. If there is none, it generates one
// and stores it durably as a PKCS #8 PEM file that only its owner can read. It returns an
// error for an invalid file and does not change it.
func LoadOrCreateKey(dir string) (ed25519.PrivateKey, error) {
	path := filepath.Join(dir, keyFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return createKey(path)
	}
	if err != nil {
		return nil, fmt.Errorf("read node identity: %w", err)
	}
	key, err := parseKey(data)
	if err != nil {
		return nil, fmt.Errorf("node identity %s: %w; restore the file, or start the node with an empty --data and --join, and then forget its old identity", path, err)
	}
	return key, nil
}

// ReadID returns the identity of the node whose data is in dir. The error wraps
// fs.ErrNotExist if there is none.
func ReadID(dir string) (p2p.NodeID, error) {
	data, err := os.ReadFile(filepath.Join(dir, keyFile))
	if err != nil {
		return "", fmt.Errorf("read node identity: %w", err)
	}
	key, err := parseKey(data)
	if err != nil {
		return "", fmt.Errorf("node identity in %s: %w", dir, err)
	}
	return IDOf(key)
}

func parseKey(data []byte) (ed25519.PrivateKey, error) {
	block, _ := pem.Decode(data)
	if block == nil || block.Type != pemType {
		return nil, errors.New("not a PEM private key")
	}
	parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	key, ok := parsed.(ed25519.PrivateKey)
	if !ok {
		return nil, errors.New("not an Ed25519 key")
	}
	return key, nil
}

func createKey(path string) (ed25519.PrivateKey, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate node identity: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode node identity: %w", err)
	}
	if err := writeDurably(path, pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: der})); err != nil {
		return nil, fmt.Errorf("store node identity: %w", err)
	}
	return key, nil
}

// writeDurably writes data to path atomically: after a crash, the file is complete or
// absent.
func writeDurably(path string, data []byte) error {
	dir := filepath.Dir(path)
	tmp, err := os.CreateTemp(dir, filepath.Base(path)+".*") // mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	_, err = tmp.Write(data)
	if err == nil {
		err = tmp.Sync()
	}
	if err = errors.Join(err, tmp.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), path); err != nil {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// IDOf returns the NodeID that belongs to key.
func IDOf(key ed25519.PrivateKey) (p2p.NodeID, error) {
	_, id, err := identity(key)
	return nodeID(id), err
}

func identity(key ed25519.PrivateKey) (crypto.PrivKey, peer.ID, error) {
	priv, err := crypto.UnmarshalEd25519PrivateKey(key)
	if err != nil {
		return nil, "", fmt.Errorf("node identity: %w", err)
	}
	id, err := peer.IDFromPrivateKey(priv)
	if err != nil {
		return nil, "", fmt.Errorf("node identity: %w", err)
	}
	return priv, id, nil
}

func nodeID(id peer.ID) p2p.NodeID { return p2p.NodeID(id.String()) }
