package archive

import (
	"fmt"
	"slices"

	"filippo.io/age"
)

// secretStanza is the type of the age stanza that names the secret of a backup. Its argument is the secret's ID. It
// holds no key, and other readers of age files ignore it.
const secretStanza = "grapevine-secret"

// Secret is a cluster secret.
type Secret interface {
	// ID names the secret without revealing it.
	ID() string
	// Key derives a key of 32 bytes.
	Key(purpose string) []byte
}

// SecretKey is the age private key that is derived from a cluster secret.
type SecretKey struct {
	secret   string // its ID
	identity *age.HybridIdentity
}

// KeyOf returns the key of the backups that a cluster secret opens.
func KeyOf(secret Secret) SecretKey {
	identity, err := age.ParseHybridIdentity(bech32("AGE-SECRET-KEY-PQ-", secret.Key("backups")))
	if err != nil {
		panic(err) // any 32 bytes are a key
	}
	return SecretKey{secret: secret.ID(), identity: identity}
}

// KeysOf returns the keys of several secrets, in their order.
func KeysOf[S Secret](all []S) (keys []SecretKey) {
	for _, secret := range all {
		keys = append(keys, KeyOf(secret))
	}
	return keys
}

// Private returns the key as age-keygen would write it.
func (k SecretKey) Private() string { return k.identity.String() }

// Public returns the age public key, which encrypts backups and opens none.
func (k SecretKey) Public() string { return k.identity.Recipient().String() }

// Recipients returns the recipients of a backup that the secret opens.
func (k SecretKey) Recipients() Recipients {
	to := namedRecipient{key: k.identity.Recipient(), secret: k.secret}
	return Recipients{keys: []age.Recipient{to}, text: k.Private(), secret: k.secret}
}

// SecretRecipients is like SecretKey.Recipients, for those who have only the ID of the secret and SecretKey.Public.
func SecretRecipients(secret, public string) (Recipients, error) {
	key, err := age.ParseHybridRecipient(public)
	if err != nil {
		return Recipients{}, fmt.Errorf("the public key of the cluster secret: %w", err)
	}
	to := namedRecipient{key: key, secret: secret}
	return Recipients{keys: []age.Recipient{to}, text: public, secret: secret}, nil
}

// Secret returns the ID of the cluster secret that opens the backups, or "" if none does.
func (r Recipients) Secret() string { return r.secret }

// With returns identities that also open the backups of some cluster secrets.
func (i Identities) With(keys ...SecretKey) Identities {
	i.secrets = slices.Concat(i.secrets, secretKeys(keys))
	return i
}

// SecretError is returned for a backup that a cluster secret opens, if the identities lack it. It wraps ErrEncrypted.
type SecretError struct {
	Secret string // the ID of the secret
}

func (e *SecretError) Error() string {
	return fmt.Sprintf("%v, and needs the cluster secret with the ID %s", ErrEncrypted, e.Secret)
}

func (e *SecretError) Unwrap() error { return ErrEncrypted }

// namedRecipient encrypts to the key of a secret, and adds the stanza that names the secret.
type namedRecipient struct {
	key    *age.HybridRecipient
	secret string
}

// Wrap implements age.Recipient.
func (r namedRecipient) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	stanzas, err := r.key.Wrap(fileKey)
	return append(stanzas, &age.Stanza{Type: secretStanza, Args: []string{r.secret}}), err
}

// secretKeys decrypts with the key of the secret that a file names.
type secretKeys []SecretKey

// Unwrap implements age.Identity.
func (keys secretKeys) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	at := slices.IndexFunc(stanzas, func(s *age.Stanza) bool { return s.Type == secretStanza && len(s.Args) == 1 })
	if at < 0 {
		return nil, age.ErrIncorrectIdentity
	}
	needed := stanzas[at].Args[0]
	for _, k := range keys {
		if k.secret == needed {
			return k.identity.Unwrap(stanzas)
		}
	}
	return nil, &SecretError{Secret: fmt.Sprintf("%.16s", needed)}
}
