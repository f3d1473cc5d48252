package swim

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
)

var errRevoked = errors.New("swim: the node is revoked")

// keys is what a node derives from the cluster's secrets. It is never modified.
type keys struct {
	sealer  sealer
	retired sealer // see revocation.go
	// labels are public identifiers of the secrets, which the signature of a description covers. This node signs
	// with the first. Those of retired secrets are kept, since gossip may still carry what was signed with them.
	labels []string
}

func newKeys(secrets, retired [][32]byte, earlier []string) *keys {
	k := &keys{sealer: newSealer(secrets...), retired: newSealer(retired...)}
	for _, secret := range secrets {
		k.labels = append(k.labels, "grapevine-"+hex.EncodeToString(derive(secret, "label", 8)))
	}
	for _, label := range earlier {
		if !slices.Contains(k.labels, label) {
			k.labels = append(k.labels, label)
		}
	}
	return k
}

func derive(secret [32]byte, purpose string, size int) []byte {
	key, _ := hkdf.Key(sha256.New, secret[:], nil, "grapevine swim "+purpose, size) // the size is within HKDF's limit
	return key
}

func (s *Swim) sealer() sealer { return s.keys.Load().sealer }

func (s *Swim) label() string { return s.keys.Load().labels[0] }

// verifyMeta returns the content of a description if node id has signed it, under any label.
func (s *Swim) verifyMeta(meta []byte, id p2p.NodeID) (d description, err error) {
	for _, label := range s.keys.Load().labels {
		if d, err = verifyMeta(meta, label, id); !errors.Is(err, errForged) {
			break
		}
	}
	return d, err
}

// SetSecrets makes the node send with the first secret, and ignore messages that have none of them.
// A node that has a retired secret can only learn of a revocation. Calls must not overlap.
func (s *Swim) SetSecrets(secrets [][32]byte, retired ...[32]byte) {
	before := s.keys.Load()
	after := newKeys(secrets, retired, before.labels)
	s.keys.Store(after)
	if after.labels[0] != before.labels[0] { // nodes that join from now on know only the new label
		_ = s.describe()                                // it succeeded at the start
		_ = s.memberlist().UpdateNode(time.Millisecond) // it is gossiped even if that takes longer
	}
}
