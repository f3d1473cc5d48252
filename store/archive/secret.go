package archive

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/hex"
	"fmt"
	"slices"

	"filippo.io/age"
)

// secretStanza is the type of the age stanza that holds a file key, encrypted with a SecretKey. Its argument is the ID
// of the secret.
const secretStanza = "grapevine-secret"

// SecretKey is the key for backups that follows from a cluster secret.
type SecretKey struct {
	Secret string // the ID of the secret
	Key    []byte // 32 bytes
}

// SecretError is returned for a backup that a cluster secret opens, if the identities lack it. It wraps ErrEncrypted.
type SecretError struct {
	Secret string // the ID of the secret
}

func (e *SecretError) Error() string {
	return fmt.Sprintf("%v, and needs the cluster secret with the ID %s", ErrEncrypted, e.Secret)
}

func (e *SecretError) Unwrap() error { return ErrEncrypted }

// Recipients returns the recipients of a backup that the secret opens.
func (k SecretKey) Recipients() Recipients {
	return Recipients{keys: []age.Recipient{secretKeys{k}}, text: hex.EncodeToString(k.Key), secret: k.Secret}
}

// Secret returns the ID of the cluster secret that opens the backups, or "" if none does.
func (r Recipients) Secret() string { return r.secret }

// With returns identities that also open the backups of some cluster secrets.
func (i Identities) With(keys ...SecretKey) Identities {
	i.secrets = slices.Concat(i.secrets, secretKeys(keys))
	return i
}

func (k SecretKey) cipher() (cipher.AEAD, error) {
	block, err := aes.NewCipher(k.Key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// secretKeys encrypts with its first key, and decrypts with any.
type secretKeys []SecretKey

// Wrap implements age.Recipient.
func (keys secretKeys) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	aead, err := keys[0].cipher()
	if err != nil {
		return nil, err
	}
	body := aead.Seal(nil, nil, fileKey, []byte(secretStanza))
	return []*age.Stanza{{Type: secretStanza, Args: []string{keys[0].Secret}, Body: body}}, nil
}

// Unwrap implements age.Identity.
func (keys secretKeys) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if len(stanzas) != 1 || stanzas[0].Type != secretStanza || len(stanzas[0].Args) != 1 {
		return nil, age.ErrIncorrectIdentity
	}
	needed := stanzas[0].Args[0]
	at := slices.IndexFunc(keys, func(k SecretKey) bool { return k.Secret == needed })
	if at < 0 {
		return nil, &SecretError{Secret: fmt.Sprintf("%.16s", needed)}
	}
	aead, err := keys[at].cipher()
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, stanzas[0].Body, []byte(secretStanza))
}
