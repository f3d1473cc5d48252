package secrets

import (
	"crypto/subtle"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Group is a kind of key or token that outlives a rotation, unless the operator has it replaced.
type Group string

// The groups.
const (
	LogIns         Group = "logins"          // the tokens of logins and of authorized apps
	APIKeys        Group = "api-keys"        // S3 keys, worker tokens, application keys and webhook secrets
	FederationKeys Group = "federation-keys" // with which accounts sign for other servers
	PushKey        Group = "push-key"        // with which apps subscribe to push messages
	Certificate    Group = "certificate"     // of --acme, and the account at its authority
)

// OfOperator is what the operator token has created. Every rotation replaces it, apart from Generation.Spares.
const OfOperator Group = "operator"

// Groups returns the groups that an operator can choose.
func Groups() []Group { return []Group{LogIns, APIKeys, FederationKeys, PushKey, Certificate} }

// Generation is a secret that the cluster has or had. It is stored as CBOR.
type Generation struct {
	Secret   Secret    `cbor:"1,keyasint"`
	Since    time.Time `cbor:"2,keyasint"` // when it came into use; zero for the first
	Replaces []Group   `cbor:"3,keyasint"` // what was not kept from the earlier ones
	// Spares has the IDs of what is kept of OfOperator.
	Spares []string `cbor:"4,keyasint,omitempty"`
}

// Set is the secrets of a node at one moment. It is never modified.
type Set struct {
	// History is not empty, and ends with the current secret.
	History []Generation
	// Other is set during a rotation. It is the next or the previous secret, which other nodes may be using.
	Other *Secret
	// Incomplete means that a new node has not asked the cluster for its earlier secrets yet.
	Incomplete bool
}

// Current returns the secret with which to sign and encrypt.
func (s *Set) Current() Secret { return s.History[len(s.History)-1].Secret }

// Accepted returns the secrets whose signature is proof enough, the current one first.
func (s *Set) Accepted() []Secret { return s.from(len(s.History) - 1) }

// Accepts reports whether a secret is one of Accepted.
func (s *Set) Accepts(secret Secret) bool {
	return secret == s.Current() || s.Other != nil && secret == *s.Other
}

// Kept returns Accepted, and the earlier secrets whose keys of a group were not replaced. Those may have
// been stolen, so a token that they signed is valid only if a row shows that the cluster issued it.
func (s *Set) Kept(g Group) []Secret { return s.from(s.first(g)) }

// Keeps reports whether the secret with an ID is one of Kept.
func (s *Set) Keeps(id string, g Group) bool {
	return slices.ContainsFunc(s.Kept(g), func(secret Secret) bool { return secret.ID() == id })
}

// KeepsSince is Keeps for something that was created at a time, which decides if the ID is not known.
func (s *Set) KeepsSince(id string, created time.Time, g Group) bool {
	if id == "" {
		return s.first(g) == 0 || !created.Before(s.Oldest(g).Since)
	}
	return s.Keeps(id, g)
}

// Spares reports whether the latest rotation that has replaced OfOperator has kept an ID.
func (s *Set) Spares(id string) bool { return slices.Contains(s.Oldest(OfOperator).Spares, id) }

// All returns every secret, the current one first. They are for decrypting.
func (s *Set) All() []Secret { return s.from(0) }

// Oldest returns the oldest generation of Kept.
func (s *Set) Oldest(g Group) Generation { return s.History[s.first(g)] }

// Named returns the secret of Kept that has an ID. Without one, it returns the oldest.
func (s *Set) Named(id string, g Group) Secret {
	for _, secret := range s.Kept(g) {
		if secret.ID() == id {
			return secret
		}
	}
	return s.Oldest(g).Secret
}

// AsOf returns the secret that was current at a time, and the earlier ones, as far as their keys of a
// group were kept. If that one's were not, it returns the secret that replaced them.
func (s *Set) AsOf(t time.Time, g Group) []Secret {
	kept := s.History[s.first(g):]
	for len(kept) > 1 && kept[len(kept)-1].Since.After(t) {
		kept = kept[:len(kept)-1]
	}
	return newestFirst(kept)
}

// first returns the index of the generation that last replaced a group, or 0.
func (s *Set) first(g Group) int {
	i := len(s.History) - 1
	for i > 0 && !slices.Contains(s.History[i].Replaces, g) {
		i--
	}
	return i
}

func (s *Set) from(first int) []Secret {
	all := newestFirst(s.History[first:])
	if s.Other != nil && !slices.Contains(all, *s.Other) {
		all = append(all, *s.Other)
	}
	return all
}

func newestFirst(history []Generation) []Secret {
	all := make([]Secret, 0, len(history)+1)
	for _, g := range slices.Backward(history) {
		all = append(all, g.Secret)
	}
	return all
}

// Keyring holds a node's Set. It is safe for concurrent use.
type Keyring struct{ set atomic.Pointer[Set] }

// NewKeyring returns the keyring of a cluster that has always had this secret.
func NewKeyring(secret Secret) *Keyring {
	k := new(Keyring)
	k.Store(&Set{History: []Generation{{Secret: secret}}})
	return k
}

// Load returns the secrets as they are now.
func (k *Keyring) Load() *Set { return k.set.Load() }

// Store replaces the secrets.
func (k *Keyring) Store(s *Set) { k.set.Store(s) }

// operating returns Accepted without the previous secret. What its token created now would outlive the rotation.
func (s *Set) operating() []Secret {
	if n := len(s.History); n > 1 && s.Other != nil && *s.Other == s.History[n-2].Secret {
		return []Secret{s.Current()}
	}
	return s.Accepted()
}

// IsOperatorToken reports whether a token is the operator token of the current or the next secret. It takes the
// same time for all tokens that look like one.
func (k *Keyring) IsOperatorToken(token string) bool {
	return strings.HasPrefix(token, operatorPrefix) && isTokenOf(k.Load().operating(), Secret.OperatorToken, token)
}

// isTokenOf reports whether one of some secrets yields a token. It compares in constant time.
func isTokenOf(all []Secret, derive func(Secret) string, token string) bool {
	return slices.ContainsFunc(all, func(s Secret) bool {
		return subtle.ConstantTimeCompare([]byte(token), []byte(derive(s))) == 1
	})
}
