package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/p2p"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/ring"
)

const (
	// protoState sends a node's state to a peer, which merges it and replies with its own. Both are
	// encrypted with the sender's current secret.
	protoState  = "node/secrets/6"
	callTimeout = 3 * time.Second
	maxCalls    = 16 // at once
	retryEvery  = time.Second
)

// Cluster is the rest of the node. All fields are required.
type Cluster struct {
	Transport p2p.Transport
	Members   p2p.Members
	// Rows returns the store, and View its ring view, which is nil until the node has joined.
	Rows func() store.Rows
	View func() *ring.View
	Now  func() time.Time
}

// Attach makes the Keeper answer other nodes. Call it before the methods below.
func (k *Keeper) Attach(c Cluster) {
	k.cluster = c
	c.Transport.Handle(protoState, k.answer)
}

var (
	errNotJoined = &p2p.RemoteError{Code: "unavailable", Message: "this node has not joined yet"}
	errRefused   = errors.New("the node is revoked, or has another secret")
)

func (k *Keeper) answer(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
	if k.keyring.Load().Incomplete {
		return nil, errNotJoined
	}
	if _, err := k.receive(from, request); err != nil {
		return nil, err
	}
	return k.message(from), nil
}

func (k *Keeper) message(to p2p.NodeID) []byte {
	s := k.state.Load()
	return k.seal(s.shownTo(to), s.set().Current(), inMessage)
}

// receive merges a peer's message, and returns the peer's state.
func (k *Keeper) receive(from p2p.NodeID, message []byte) (state, error) {
	theirs, ok := k.open(message, inMessage, k.keyring.Load().Accepted()...)
	if !ok || k.IsRevoked(from) {
		return theirs, errRefused
	}
	_, err := k.update(func(s state) (state, error) { return merge(s, theirs), nil })
	return theirs, err
}

// exchange merges this node's state with a peer's, and returns the peer's.
func (k *Keeper) exchange(ctx context.Context, peer p2p.NodeID) (state, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	reply, err := k.cluster.Transport.Call(ctx, peer, protoState, k.message(peer))
	if err != nil {
		return state{}, err
	}
	return k.receive(peer, reply)
}

// peers returns the other living members.
func (k *Keeper) peers() (ids []p2p.NodeID) {
	for _, m := range k.cluster.Members.Members() {
		if m.Alive && m.ID != k.cluster.Transport.Self() && !k.IsRevoked(m.ID) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Fetch gets the earlier secrets from a member, unless this node has joined already. A node must not
// serve without them.
func (k *Keeper) Fetch(ctx context.Context) error {
	if !k.keyring.Load().Incomplete {
		return nil
	}
	peers := k.peers()
	err := errors.New("no member is alive")
	for _, peer := range peers {
		if _, err = k.exchange(ctx, peer); err == nil {
			k.Joined()
			return nil
		}
	}
	return fmt.Errorf("fetching the cluster's earlier secrets: %w", err)
}

// Joined records that the node is in a cluster. From then on, it starts only with that cluster's secret.
func (k *Keeper) Joined() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.joined {
		k.joined = true
		s := *k.state.Load()
		k.unsaved = k.save(s)
		k.publish(s)
	}
}

// Run spreads the state and takes a rotation through its phases, until ctx ends. Call it once the
// node has a ring. It sends nothing while all nodes agree.
func (k *Keeper) Run(ctx context.Context) {
	updates, stop := k.cluster.Members.Updates()
	defer stop()
	known := map[p2p.NodeID]state{}
	loaded := k.cfg.Saved != nil || k.cfg.Save == nil
	for {
		if !loaded { // the node may have lost its saved secrets. Only peers know of a rotation that is under way.
			loaded = k.spread(ctx, known) && k.LoadRows(ctx) == nil
		}
		var retry <-chan time.Time
		saved, spread := k.persist(), k.state.Load().isInitial() || k.spread(ctx, known)
		if finished := k.advance(ctx); !loaded || !saved || !spread || !finished {
			retry = time.After(retryEvery)
		}
		select {
		case <-ctx.Done():
			return
		case <-updates:
			clear(known) // a member may have restarted
		case <-k.wake:
		case <-retry:
		}
	}
}

// persist repeats the writes to disk that have failed, and reports whether none is left.
func (k *Keeper) persist() bool {
	_, _ = k.update(func(s state) (state, error) { return s, nil })
	k.mu.Lock()
	defer k.mu.Unlock()
	k.install()
	return k.unsaved == nil && k.outdated == nil
}

// spread exchanges the state with the living members that are not known to have it, and reports
// whether all have answered.
func (k *Keeper) spread(ctx context.Context, known map[p2p.NodeID]state) bool {
	s := *k.state.Load()
	peers := slices.DeleteFunc(k.peers(), func(id p2p.NodeID) bool {
		theirs, ok := known[id]
		return ok && theirs.equal(s.shownTo(id))
	})
	var mu sync.Mutex
	var calls errgroup.Group
	calls.SetLimit(maxCalls)
	for _, peer := range peers {
		calls.Go(func() error {
			theirs, err := k.exchange(ctx, peer)
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				known[peer] = theirs
			}
			return err
		})
	}
	return calls.Wait() == nil
}

// advance begins the next phase if every node has saved this one. It reports whether no rotation is under way.
func (k *Keeper) advance(ctx context.Context) bool {
	s := *k.state.Load()
	if s.Phase == done {
		return true
	}
	if len(k.awaited(s)) > 0 && !fault.SwitchEarly.IsOn() {
		return false
	}
	if s.Phase == announced { // from now on, a backup may hold what the new secret has encrypted
		if err := k.storeRow(ctx, s); err != nil {
			k.cfg.Log.Warn("could not store the earlier cluster secrets; the rotation waits", "error", err)
			return false
		}
	}
	s.Phase++
	_, _ = k.update(func(now state) (state, error) { return merge(now, s), nil })
	return false
}

// storing returns the nodes that store data, and so must not be left behind.
func (k *Keeper) storing() (ids []p2p.NodeID) {
	view := k.cluster.View()
	if view == nil {
		return nil
	}
	for _, m := range view.Members() {
		if m.State != ring.Gone && !k.IsRevoked(m.Node) {
			ids = append(ids, m.Node)
		}
	}
	return ids
}

// awaited returns the nodes that have yet to save the phase. Edge nodes count only while they are
// alive, and so do all nodes in the last phase, since those that return are told at once.
func (k *Keeper) awaited(s state) []p2p.NodeID {
	ids := slices.DeleteFunc(slices.Collect(maps.Keys(s.Nodes)), func(id p2p.NodeID) bool { return !k.cluster.Members.Alive(id) || k.IsRevoked(id) })
	if s.Phase != done {
		ids = append(ids, k.storing()...)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id p2p.NodeID) bool { return s.Nodes[id] >= s.Phase })
}

// storeRow stores the history under its latest secret, so that this secret is enough to restore a backup.
func (k *Keeper) storeRow(ctx context.Context, s state) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	secret := s.latest().Secret
	value := k.seal(state{History: s.History, Phase: done}, secret, inRow)
	_, err := k.cluster.Rows().Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Keyring(secret.ID()), Op: store.Put, Value: value}}})
	return err
}

// LoadRows adds the earlier secrets that the rows hold, as they do after a restore.
func (k *Keeper) LoadRows(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(consistency.Majority(ctx), callTimeout)
	defer cancel()
	for {
		first := k.state.Load().History[0].Secret
		rows, err := k.cluster.Rows().GetMany(ctx, []store.Key{schema.Keyring(first.ID())})
		if err != nil {
			return fmt.Errorf("reading the earlier cluster secrets: %w", err)
		}
		birth, _ := rows[0].Last()
		stored, ok := k.open(birth.Value, inRow, first)
		if !ok || stored.index(first) == 0 {
			return nil
		}
		_, _ = k.update(func(s state) (state, error) { return s.extendedBy(stored.History), nil })
	}
}
