package swim

import (
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"grapevine/p2p"
)

// The encoded description of a node consists of: a version byte; its boot ID, 8 bytes; the p2p,
// gossip and HTTP addresses and, in newer builds, the node's name, each with a length byte; a byte
// that is 1 for an edge node; from the third release on, a byte with the release number; and an
// Ed25519 signature by the node's identity key over the cluster's label, the node's ID and all of
// the above.
const (
	metaVersion = 2
	edgeNode    = 1
	maxAddr     = 128 // the longest description fits into memberlist's 512 bytes
)

var (
	errMalformed = errors.New("malformed member metadata")
	errLater     = errors.New("member metadata from a newer, incompatible version")
	errForged    = errors.New("signature does not match the name")
)

// description is what a node announces about itself.
type description struct {
	addrs p2p.Addrs
	boot  uint64 // random number chosen when the process starts
	name  string
	edge  bool
	// release is 0 for the first two releases, which do not announce it.
	release uint8
}

func signMeta(key ed25519.PrivateKey, label string, self p2p.NodeID, d description) ([]byte, error) {
	meta := binary.BigEndian.AppendUint64([]byte{metaVersion}, d.boot)
	for _, a := range []string{d.addrs.P2P, d.addrs.Gossip, d.addrs.HTTP} {
		if len(a) > maxAddr {
			return nil, fmt.Errorf("address %q is longer than %d bytes", a, maxAddr)
		}
		meta = append(meta, byte(len(a)))
		meta = append(meta, a...)
	}
	if err := p2p.VerifyName(d.name); err != nil {
		return nil, fmt.Errorf("name: %w", err)
	}
	meta = append(meta, byte(len(d.name)))
	meta = append(meta, d.name...)
	var role byte
	if d.edge {
		role = edgeNode
	}
	meta = append(meta, role, d.release)
	return append(meta, ed25519.Sign(key, signed(label, self, meta))...), nil
}

// verifyMeta returns the content of a description if node id has signed it.
func verifyMeta(meta []byte, label string, id p2p.NodeID) (description, error) {
	body := len(meta) - ed25519.SignatureSize
	if body >= 1 && meta[0] > metaVersion {
		return description{}, errLater
	}
	if body < 1 || meta[0] != metaVersion {
		return description{}, errMalformed
	}
	public, err := publicKey(id)
	if err != nil {
		return description{}, err
	}
	if !ed25519.Verify(public, signed(label, id, meta[:body]), meta[body:]) {
		return description{}, errForged
	}
	return parseBody(meta[1:body])
}

// parseBody decodes the part between version and signature. It ignores trailing bytes, which later
// builds may append. An invalid name is treated as no name, because it must not cause a member to
// be rejected.
func parseBody(b []byte) (d description, err error) {
	if len(b) < 8 {
		return d, errMalformed
	}
	d.boot, b = binary.BigEndian.Uint64(b), b[8:]
	for _, a := range []*string{&d.addrs.P2P, &d.addrs.Gossip, &d.addrs.HTTP} {
		if len(b) < 1 || b[0] > maxAddr || len(b) < 1+int(b[0]) {
			return description{}, errMalformed
		}
		*a, b = string(b[1:1+b[0]]), b[1+b[0]:]
	}
	if len(b) > 0 && len(b) > int(b[0]) {
		if name := string(b[1 : 1+int(b[0])]); p2p.VerifyName(name) == nil {
			d.name = name
		}
		b = b[1+int(b[0]):]
		d.edge = len(b) > 0 && b[0] == edgeNode
		if len(b) > 1 {
			d.release = b[1]
		}
	}
	return d, nil
}

// signed returns the bytes that a signature covers. Neither label nor name contains a
// zero byte, so the encoding is unambiguous.
func signed(label string, id p2p.NodeID, body []byte) []byte {
	b := append([]byte("grapevine swim\x00"+label+"\x00"), id...)
	return append(append(b, 0), body...)
}

// publicKey returns the public key that a node's name encodes.
func publicKey(id p2p.NodeID) (ed25519.PublicKey, error) {
	pid, err := peer.Decode(string(id))
	if err != nil {
		return nil, fmt.Errorf("%q is not a node ID: %w", id, err)
	}
	key, err := pid.ExtractPublicKey()
	if err != nil {
		return nil, fmt.Errorf("node id %q: %w", id, err)
	}
	raw, err := key.Raw()
	if err != nil || len(raw) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("node id %q is not an Ed25519 key", id)
	}
	return raw, nil
}
