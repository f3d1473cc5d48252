package node

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"grapevine/node/apitypes"
	"grapevine/node/join"
	"grapevine/node/rotation"
	"grapevine/node/settings"
	"grapevine/p2p/cluster"
	"grapevine/services/accounts/users"
	"grapevine/services/federation"
	"grapevine/services/feeds/push"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/ring"
)

// attachSecrets connects the node's secrets to the network. It must precede openStore.
func (n *Node) attachSecrets() (err error) {
	if n.keeper = n.deps.Keeper; n.keeper == nil {
		if n.keeper, err = rotation.Open(rotation.Config{Secret: n.deps.Secret, Log: n.log}); err != nil {
			return err
		}
	}
	n.secrets = n.keeper.Keyring()
	n.keeper.Attach(rotation.Cluster{
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now,
		Rows: func() store.Rows { return n.store }, View: func() *ring.View { return n.store.RingView() },
	})
	return nil
}

// joining is the network as the store sees it: a node gets no ring before it has the cluster's earlier secrets, and has asked for its settings.
type joining struct {
	*cluster.Network
	keeper   *rotation.Keeper
	settings *settings.Store
	wanted   string // Deps.Cluster
	isBound  bool
	found    atomic.Bool // otherwise the cluster is new, or the one on this node's disk
}

// Find implements replica.Cluster.
func (j *joining) Find(ctx context.Context) error {
	if err := j.Network.Find(ctx); err != nil {
		return err
	}
	j.found.Store(true)
	return j.keeper.Fetch(ctx)
}

// Bind implements replica.Cluster.
func (j *joining) Bind(id string) error {
	if j.wanted != "" && id != j.wanted {
		return &join.Refusal{Reason: fmt.Sprintf("the join token is for cluster %s, but this node's data belongs to cluster %s", j.wanted, id), Do: otherClusterAdvice}
	}
	if j.found.Load() { // gossip can bring a ring before Find has succeeded
		if err := j.keeper.Fetch(context.Background()); err != nil {
			return err
		}
	}
	if err := j.Network.Bind(id); err != nil {
		return err
	}
	j.keeper.Joined()
	if j.isBound {
		return nil
	}
	if err := j.settings.Bind(id); err != nil {
		return err
	}
	if j.isBound = true; j.found.Load() {
		j.settings.Sync(context.Background())
	}
	return nil
}

// restoredSecrets implements operator.Secrets.
type restoredSecrets struct {
	keeper     *rotation.Keeper
	accounts   *users.Service
	federation *federation.Remote
	pushes     *push.Service
}

// Check implements operator.Secrets.
func (r restoredSecrets) Check(rows []store.Entry) (unreadable apitypes.Unreadable) {
	for i, e := range rows {
		switch family := e.Key.Family; {
		case family == schema.FamilyCredential:
			var readable bool
			if rows[i], readable = r.accounts.Restored(e); !readable {
				unreadable.SecondFactors++
			}
		case family == schema.FamilySigningKey && !r.federation.CanReadKey(e):
			unreadable.FederationKeys++
		case family == schema.FamilyPush && !r.pushes.CanRead(e):
			unreadable.PushSubscriptions++
		}
	}
	return unreadable
}

// Adopt implements operator.Secrets.
func (r restoredSecrets) Adopt(ctx context.Context, rows []store.Entry) error {
	if !slices.ContainsFunc(rows, func(e store.Entry) bool { return e.Key.Family == schema.FamilyKeyring }) {
		return nil
	}
	err := r.keeper.LoadRows(ctx)
	r.keeper.Spread(ctx)
	return err
}
