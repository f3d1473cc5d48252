// Package join issues and redeems the tokens with which a new machine gets the cluster's secret. DESIGN.md explains why that is safe.
package join

import (
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/platform/secrets"
)

// prefix begins a token, and has its version.
const prefix = "gvj1_"

// Token is what a new machine needs to find a cluster, to recognize it, and to be admitted once.
type Token struct {
	_       struct{} `cbor:",toarray"`
	Cluster string
	Pin     [16]byte // a hash of the public key that the nodes present
	ID      [8]byte
	Expires int64    // in Unix seconds
	Issuer  string   // the short ID of a node
	MAC     [16]byte // of all the above
	Addrs   []string // gossip addresses
}

// Refusal is an error that another attempt with the same token and settings would repeat.
type Refusal struct {
	Reason string `json:"reason"`
	Do     string `json:"do"`
}

func (r *Refusal) Error() string { return r.Reason }

const newToken = "get a new one with `grapevine join-token --data DIR` on a node of the cluster"

// Encode returns the token as text, with a checksum.
func (t Token) Encode() string {
	b, _ := cbor.Marshal(t) // cannot fail
	return prefix + base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// Parse reverses Encode. It ignores white space, such as line breaks from a terminal. Its error is a Refusal.
func Parse(text string) (t Token, _ error) {
	text = strings.Join(strings.Fields(text), "")
	b, _ := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, prefix))
	if _, err := cbor.UnmarshalFirst(b, &t); err != nil || t.Encode() != text {
		return Token{}, &Refusal{"the join token is not valid: it is mistyped or incomplete", "copy all of it again, starting with " + prefix + ", or " + newToken}
	}
	return t, nil
}

// IsFor reports whether the token is from a cluster with this secret.
func (t Token) IsFor(secret secrets.Secret) bool {
	mac := t.mac(secret)
	return hmac.Equal(mac[:], t.MAC[:])
}

func (t Token) mac(secret secrets.Secret) [16]byte {
	t.MAC, t.Addrs = [16]byte{}, nil
	h := hmac.New(sha256.New, secret.Key("join tokens"))
	h.Write([]byte(t.Encode()))
	return [16]byte(h.Sum(nil))
}

// serverKey is the same on all nodes of a cluster, and differs on a restored copy.
func serverKey(secret secrets.Secret, cluster string) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(secret.Key("join server of " + cluster))
}

func pinOf(key crypto.PublicKey) [16]byte {
	public, _ := key.(ed25519.PublicKey) // no other kind matches
	sum := sha256.Sum256(public)
	return [16]byte(sum[:])
}
