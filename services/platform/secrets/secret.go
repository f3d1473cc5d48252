// Package secrets derives a node's keys from the cluster secret, and from the secrets that the
// cluster had before. node/rotation changes them while the node runs, so a service asks the Keyring
// each time, and chooses among the secrets by what it protects; node/rotation/DESIGN.md has the table.
package secrets

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
)

// Secret is the key that only the nodes of a cluster share. It prints as asterisks.
type Secret [32]byte

// String hides the secret.
func (Secret) String() string { return "********" }

// GoString hides the secret.
func (Secret) GoString() string { return "secrets.Secret(********)" }

// Key derives a key of 32 bytes. Keys for different purposes reveal nothing about each
// other or the secret.
func (s Secret) Key(purpose string) []byte {
	key, err := hkdf.Key(sha256.New, s[:], nil, "grapevine "+purpose, 32)
	if err != nil {
		panic(err) // the length is within HKDF's limit
	}
	return key
}

// ID returns eight hex digits that name the secret without revealing it.
func (s Secret) ID() string { return hex.EncodeToString(s.Key("secret ID")[:4]) }

const operatorPrefix = "gvop_"

// OperatorToken returns the token that authorizes operations on the cluster.
func (s Secret) OperatorToken() string {
	return operatorPrefix + base64.RawURLEncoding.EncodeToString(s.Key("operator token"))
}
