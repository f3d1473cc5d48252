// Package rotation changes the secret of a running cluster, and keeps the list of revoked nodes. The
// nodes carry a rotation through by themselves, so it survives any crash. DESIGN.md explains how.
package rotation

import (
	"cmp"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/services/platform/secrets"
)

// Config configures a Keeper. Only Secret is required.
type Config struct {
	// Secret is the one that the node was given. It may be one that has been rotated out since.
	Secret secrets.Secret
	// Saved is what an earlier run last passed to Save, or nil.
	Saved []byte
	// Save stores the node's secrets, encrypted, and returns when they are durable.
	Save func([]byte) error
	// Install puts the current secret where the node is given it at its next start.
	Install func(secrets.Secret) error
	Log     *slog.Logger
}

// Access says who may connect to a node, besides Keeper.IsRevoked.
type Access struct {
	Secrets [][32]byte   // the accepted ones; the node itself uses the first
	Retired [][32]byte   // the earlier ones, which a revoked node may still use
	Holders []p2p.NodeID // known to have the latest, even if they connected with an earlier one
}

// Keeper holds a node's secrets. It is safe for concurrent use.
type Keeper struct {
	cfg     Config
	keyring *secrets.Keyring
	ciphers *secrets.Keys[cipher.AEAD]
	state   atomic.Pointer[state]
	wake    chan struct{}
	cluster Cluster // set by Attach

	mu       sync.Mutex // held while the state changes; guards the following
	given    secrets.Secret
	joined   bool
	unsaved  error
	outdated error // why Install has failed
	watcher  func(Access)
}

// ErrOtherSecret is returned by Open if Config.Saved is from a node with another secret.
var ErrOtherSecret = errors.New("the data is from a cluster with another secret")

// Open returns a Keeper with the saved secrets, or with only the given one.
func Open(cfg Config) (*Keeper, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	k := &Keeper{
		cfg: cfg, given: cfg.Secret, joined: cfg.Saved != nil, keyring: new(secrets.Keyring),
		ciphers: secrets.Derive("keyring", secrets.GCM), wake: make(chan struct{}, 1),
	}
	s := initial(cfg.Secret)
	if cfg.Saved != nil {
		var err error
		if s, err = k.unlock(cfg.Saved); err != nil {
			return nil, err
		}
	}
	k.publish(s)
	return k, nil
}

// Keyring returns the secrets for the node's services.
func (k *Keeper) Keyring() *secrets.Keyring { return k.keyring }

// IsRevoked reports whether another node is barred from the cluster. It does not block.
func (k *Keeper) IsRevoked(id p2p.NodeID) bool {
	_, found := slices.BinarySearch(k.state.Load().Revoked, id)
	return found
}

// Access returns who may connect now.
func (k *Keeper) Access() (a Access) {
	s := k.state.Load()
	for _, secret := range s.set().Accepted() {
		a.Secrets = append(a.Secrets, secret)
	}
	for _, g := range s.History {
		if !slices.Contains(a.Secrets, [32]byte(g.Secret)) {
			a.Retired = append(a.Retired, g.Secret)
		}
	}
	for id, p := range s.Nodes {
		if p > listed {
			a.Holders = append(a.Holders, id)
		}
	}
	return a
}

// Watch has the network follow the secrets: apply is called after each change, before other nodes
// learn of it. Calls do not overlap.
func (k *Keeper) Watch(apply func(Access)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.watcher = apply
}

// update changes the state, and returns the result. A node that cannot save it still follows it,
// but does not confirm the phase, so the rotation waits.
func (k *Keeper) update(change func(state) (state, error)) (state, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	before := *k.state.Load()
	next, err := change(before)
	if err != nil || next.equal(before) && k.unsaved == nil {
		return before, err
	}
	if self := k.cluster.Transport.Self(); slices.Contains(next.Revoked, self) { // two nodes have revoked each other
		next.Revoked = slices.DeleteFunc(slices.Clone(next.Revoked), func(id p2p.NodeID) bool { return id == self })
	}
	confirmed := next
	if next.Nodes != nil {
		confirmed = next.with(next.Phase, k.cluster.Transport.Self())
	}
	if k.unsaved = k.save(confirmed); k.unsaved == nil {
		next = confirmed
	}
	if next.equal(before) {
		return before, nil
	}
	k.publish(next)
	if next.Phase != before.Phase && len(next.Nodes) > 0 {
		k.cfg.Log.Info("rotating the cluster secret", "secret", next.latest().Secret.ID(), "phase", next.Phase.String())
	}
	if k.watcher != nil {
		k.watcher(k.Access())
	}
	k.install()
	select {
	case k.wake <- struct{}{}:
	default:
	}
	return next, nil
}

func (k *Keeper) publish(s state) {
	set := s.set()
	set.Incomplete = !k.joined
	k.keyring.Store(set)
	k.state.Store(&s)
}

// install replaces the given secret, once the current one is saved. The caller holds mu.
func (k *Keeper) install() {
	current := k.keyring.Load().Current()
	if k.cfg.Install == nil || k.given == current || k.unsaved != nil {
		return
	}
	if k.outdated = k.cfg.Install(current); k.outdated == nil {
		k.given = current
	}
}

// The labels under which a state is encrypted.
const (
	onDisk    = "disk"
	inMessage = "message"
	inRow     = "row"
)

func (k *Keeper) seal(s state, with secrets.Secret, label string) []byte {
	mode, _ := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode() // the options are valid
	plain, _ := mode.Marshal(s)                                      // every field can be encoded
	return k.ciphers.Of(with).Seal(nil, nil, plain, []byte(label))
}

// open decrypts a state with one of some secrets, which must be in its history.
func (k *Keeper) open(sealed []byte, label string, with ...secrets.Secret) (s state, ok bool) {
	for _, secret := range with {
		if plain, err := k.ciphers.Of(secret).Open(nil, nil, sealed, []byte(label)); err == nil {
			err = cbor.Unmarshal(plain, &s)
			return s, err == nil && s.isValid() && s.index(secret) >= 0
		}
	}
	return s, false
}

// save stores a copy of the state for each secret that the node may be given at its next start.
func (k *Keeper) save(s state) error {
	if k.cfg.Save == nil {
		return nil
	}
	copies := map[string][]byte{}
	for _, secret := range append(s.set().Accepted(), k.given) {
		copies[secret.ID()] = k.seal(s, secret, onDisk)
	}
	saved, _ := json.Marshal(copies) // it can be encoded
	return k.cfg.Save(saved)
}

func (k *Keeper) unlock(saved []byte) (state, error) {
	var copies map[string][]byte
	if err := json.Unmarshal(saved, &copies); err != nil {
		return state{}, fmt.Errorf("the saved secrets are damaged: %w", err)
	}
	sealed, found := copies[k.given.ID()]
	if !found {
		return state{}, ErrOtherSecret
	}
	s, ok := k.open(sealed, onDisk, k.given)
	if !ok {
		return state{}, errors.New("the saved secrets are damaged")
	}
	return s, nil
}
