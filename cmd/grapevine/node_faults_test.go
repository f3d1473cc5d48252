package main

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/delivery"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/testnet/testenv"
)

// A fault changes what a simulated node depends on, for states that the simulated network and disks cannot produce.
type fault func(*config.Config, *node.Deps)

// restartWith restarts a node with a fault, which it keeps until its next start.
func (s *simulatedSite) restartWith(i int, f fault, flags ...string) {
	s.Configure = f
	s.restart(i, flags...)
	s.Configure = nil
}

// keepPosting has a new account post several times a second, until the returned function is called.
func (s *simulatedSite) keepPosting() (stop func()) {
	s.Join("ada")
	ctx, cancel := context.WithCancel(s.T.Context())
	var poster sync.WaitGroup
	poster.Go(func() {
		for ada := s.As("ada", 0); pause(ctx, 500*time.Millisecond); {
			_, _ = ada.Post(ctx, client.NewPost{Text: "tea"}) // only the load matters
		}
	})
	return func() {
		cancel()
		poster.Wait()
	}
}

// timedDisk measures the syncs of a simulated disk, as store/badgerdb does those of a real one.
type timedDisk struct {
	*memdb.DB
	seconds prometheus.Histogram
	syncs   atomic.Uint64
}

func timeSyncs(_ *config.Config, deps *node.Deps) {
	disk := &timedDisk{DB: deps.Engine.(*memdb.DB), seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "grapevine_engine_sync_seconds", Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
	})}
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(disk.seconds)
	deps.Engine, deps.Usage = disk, prometheus.Gatherers{metrics}
}

// Commit implements store.Engine.
func (d *timedDisk) Commit(ctx context.Context, b *store.Batch) error {
	defer d.syncs.Add(1)
	defer prometheus.NewTimer(d.seconds).ObserveDuration()
	return d.DB.Commit(ctx, b)
}

// Stats implements store.Engine.
func (d *timedDisk) Stats() store.EngineStats {
	stats := d.DB.Stats()
	stats.Syncs = d.syncs.Load()
	return stats
}

// ownReport is the part of a node's report that tests change.
type ownReport struct {
	Health  client.Health `json:"health"`
	Load    client.Load   `json:"load"`
	Cluster string        `json:"cluster"`
	Whole   []byte        `json:"whole"`
}

// misreport makes a node change the report that it sends to other nodes.
func misreport(change func(*ownReport)) fault {
	return func(_ *config.Config, deps *node.Deps) { deps.Transport = misreporter{deps.Transport, change} }
}

type misreporter struct {
	p2p.Transport
	change func(*ownReport)
}

// Handle implements p2p.Transport.
func (m misreporter) Handle(protocol string, h p2p.Handler) {
	if p2p.PlainName(protocol) != "node/report" {
		m.Transport.Handle(protocol, h)
		return
	}
	m.Transport.Handle(protocol, func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		var part ownReport
		var whole map[string]json.RawMessage
		reply, err := h(ctx, from, request)
		if err = errors.Join(err, json.Unmarshal(reply, &part), json.Unmarshal(reply, &whole)); err != nil {
			return nil, err
		}
		m.change(&part)
		if err := json.Unmarshal(testenv.Must(json.Marshal(part)), &whole); err != nil {
			return nil, err
		}
		return json.Marshal(whole)
	})
}

// loseRingViews makes a node miss all changes of the ring while lost is set. Its other traffic passes.
func loseRingViews(lost *atomic.Bool) fault {
	return func(_ *config.Config, deps *node.Deps) {
		network := ringFilter{deps.Transport, deps.Broadcaster, lost}
		deps.Transport, deps.Broadcaster = network, network
	}
}

type ringFilter struct {
	p2p.Transport
	gossip p2p.Broadcaster
	lost   *atomic.Bool
}

func (f ringFilter) drops(name string) bool {
	name = p2p.PlainName(name)
	return f.lost.Load() && (name == "replica/ring" || name == "ring")
}

// Handle implements p2p.Transport.
func (f ringFilter) Handle(protocol string, h p2p.Handler) {
	f.Transport.Handle(protocol, func(ctx context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
		if f.drops(protocol) {
			return nil, p2p.ErrLost
		}
		return h(ctx, from, request)
	})
}

// Call implements p2p.Transport.
func (f ringFilter) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	if f.drops(protocol) {
		return nil, p2p.ErrLost
	}
	return f.Transport.Call(ctx, to, protocol, request)
}

// Join implements p2p.Broadcaster.
func (f ringFilter) Join(topic string, receive func(p2p.NodeID, []byte)) (p2p.Topic, error) {
	return f.gossip.Join(topic, func(from p2p.NodeID, message []byte) {
		if !f.drops(topic) {
			receive(from, message)
		}
	})
}

// addressBook has the addresses that nodes advertise, which the simulated network does not carry.
type addressBook struct{ byNode sync.Map }

// use is a fault with which a node enters the addresses that follow from its flags, and sees those of the others.
func (b *addressBook) use(cfg *config.Config, deps *node.Deps) {
	advertised := func(listener string) string {
		_, port, _ := net.SplitHostPort(listener) // it has been verified
		return net.JoinHostPort(testenv.Must(cfg.AdvertiseHost(listener)), port)
	}
	b.byNode.Store(deps.Transport.Self(), p2p.Addrs{P2P: advertised(cfg.P2P), Gossip: advertised(cfg.Gossip)})
	deps.Members = addressedMembers{deps.Members, b}
}

// members is a name under which the interface can be embedded beside a method Members.
type members = p2p.Members

type addressedMembers struct {
	members
	book *addressBook
}

// Members implements p2p.Members.
func (a addressedMembers) Members() []p2p.Member {
	var all []p2p.Member
	for _, m := range a.members.Members() {
		if entry, ok := a.book.byNode.Load(m.ID); ok {
			m.Addrs.P2P, m.Addrs.Gossip = entry.(p2p.Addrs).P2P, entry.(p2p.Addrs).Gossip
		}
		all = append(all, m)
	}
	return all
}

// otherServers accept every request. Their clocks are ahead of the test's.
type otherServers struct{ ahead time.Duration }

func (o otherServers) use(_ *config.Config, deps *node.Deps) { deps.Servers = o }

// Do implements delivery.Client.
func (o otherServers) Do(context.Context, delivery.Request) (delivery.Response, error) {
	accepted := delivery.Reply{Status: http.StatusAccepted}
	return delivery.Response{Reply: accepted, Date: time.Now().Add(o.ahead), Body: http.NoBody}, nil
}
