//go:build !wasip1

package node

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"grapevine/node/config"
	"grapevine/node/founding"
)

// ErrRestart is returned by Run if the node has given up the cluster that it founded by mistake. A node
// that New opens on the same directory joins the right one.
var ErrRestart = errors.New("the node must be started again to join its cluster")

// openFounding must be called before the engine is opened.
func openFounding(cfg config.Config) (*founding.Watch, error) {
	isUsed := slices.ContainsFunc([]string{cfg.StoreDir(), filepath.Join(cfg.Data, "peers.json")}, func(path string) bool {
		_, err := os.Stat(path)
		return !errors.Is(err, fs.ErrNotExist)
	})
	return founding.Open(cfg.Data, !isUsed)
}

// watchFounding starts to look for signs that the node has founded its cluster by mistake.
func (m *Machine) watchFounding() {
	m.deps.Founding.Serve(m.watched())
	m.parts.add("the watch over a new cluster", m.onceServing(func(ctx context.Context) { m.deps.Founding.Run(ctx, m.watched()) }))
}

// abandonCluster returns ErrRestart if the node is to join another cluster, and prepares for that. The
// node must have stopped serving.
func (m *Machine) abandonCluster() error {
	select {
	case <-m.deps.Founding.Yielded():
	default:
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if err := m.deps.Founding.Abandon(ctx, m.watched()); err != nil {
		return err
	}
	return ErrRestart
}

func (m *Machine) watched() founding.Node {
	return founding.Node{
		Transport: m.unconfined, Strangers: m.network.Strangers, Log: m.log,
		Cluster: m.ownCluster, Empty: m.hasNoAccounts, Callers: m.callers,
	}
}

func (m *Machine) ownCluster() (id string, alone bool) {
	view := m.store.RingView()
	if view == nil {
		return "", false
	}
	members := view.Members()
	return view.Cluster().ID, len(members) == 1 && members[0].Node == m.ID()
}

func (m *Machine) callers() (from []netip.Addr, since time.Time) {
	if _, port, _ := net.SplitHostPort(m.cfg.Gossip); port == "0" {
		return nil, since // they mean whoever had this port before
	}
	for i, c := range m.swim.Callers() {
		if from = append(from, c.Addr); i == 0 {
			since = c.Since
		}
	}
	return from, since
}
