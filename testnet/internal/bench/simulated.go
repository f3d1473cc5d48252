package bench

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// linkDelay is the time that a message takes between simulated nodes.
const linkDelay = 250 * time.Microsecond

// simulated is a cluster of complete nodes with default settings, on in-memory engines and a
// simulated network without faults.
type simulated struct {
	net   *simnet.Network
	nodes []*node.Node
}

func simulatedSecret() config.Secret { return config.Secret{1} }

// startSimulated returns a cluster whose nodes are all members. It must be closed even after an error.
// Unless betweenZones is 0, the nodes are assigned to zones in turn, with that round-trip time between zones.
func startSimulated(nodes int, betweenZones time.Duration) (*simulated, error) {
	c := &simulated{net: simnet.New(simnet.Options{MinDelay: linkDelay, MaxDelay: linkDelay})}
	cfg := config.Default("simulated")
	zoneOf := make([]string, nodes)
	if betweenZones > 0 {
		zoneOf = c.separate(nodes, betweenZones)
	}
	disks, err := formCluster(cfg, zoneOf)
	if err != nil {
		return c, err
	}
	var nets []*simnet.Node
	for i := range nodes {
		nets = append(nets, c.net.Join(simulatedID(i), p2p.Addrs{HTTP: string(simulatedID(i)) + ":7400"}))
	}
	for i, net := range nets {
		cfg.Zone = zoneOf[i]
		n, err := node.Assemble(cfg, node.Deps{
			Engine: disks[i], Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
			Secret: simulatedSecret(), HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, n)
	}
	for began := time.Now(); slices.ContainsFunc(c.nodes, func(n *node.Node) bool { return !n.Active() }); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			return c, errors.New("the nodes do not form a cluster")
		}
	}
	return c, nil
}

// separate delays the links between zones, and returns the zone of each node.
func (c *simulated) separate(nodes int, roundTrip time.Duration) (zoneOf []string) {
	for from := range nodes {
		zoneOf = append(zoneOf, fmt.Sprint("zone-", from%zones))
		for to := range nodes {
			if from%zones != to%zones {
				c.net.SetLink(simulatedID(from), simulatedID(to), simnet.Conditions{MinDelay: roundTrip / 2})
			}
		}
	}
	return zoneOf
}

func simulatedID(index int) p2p.NodeID { return p2p.NodeID(fmt.Sprint("node-", index)) }

// formCluster returns the disks of an empty cluster: each node bootstraps the same cluster, and is
// given the complete ring. Joining would take most of the time, since every node processes every
// change of the ring.
func formCluster(cfg config.Config, zoneOf []string) (disks []*memdb.DB, err error) {
	cluster := ring.Cluster{ID: "simulated", PartitionBits: uint8(cfg.PartitionBits), Copies: cfg.Copies}
	all, transports := ring.NewView(cluster), []p2p.Transport{}
	for i, zone := range zoneOf {
		apart := simnet.New(simnet.Options{})
		defer apart.Close()
		id, disk := simulatedID(i), memdb.New()
		net := apart.Join(id, p2p.Addrs{})
		s, failed := replica.Open(replica.Config{
			Self: id, Engine: disk, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
			Router: routing.New(routing.Config{Self: id, Alive: net.Members().Alive, Now: time.Now}),
			Found:  &cluster, Weight: cfg.Weight, Zone: zone, Indexed: schema.Indexed, Invalidate: func([]store.Key) {}, Log: slog.New(slog.DiscardHandler),
		})
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, s.Close()) }()
		if _, err := all.Merge(s.RingView()); err != nil {
			return nil, err
		}
		disks, transports = append(disks, disk), append(transports, net.Transport())
	}
	for _, t := range transports {
		if _, err := t.Call(context.Background(), t.Self(), "replica/ring", all.Append(nil)); err != nil {
			return nil, err
		}
	}
	return disks, nil
}

func (c *simulated) close() (err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.Close())
	}
	c.net.Close()
	return err
}

// serve has a node answer a request.
func (c *simulated) serve(index int, r *http.Request) *httptest.ResponseRecorder {
	reply := httptest.NewRecorder()
	r.RemoteAddr = "127.0.0.1:1"
	c.nodes[index].Handler().ServeHTTP(reply, r)
	return reply
}

// RoundTrip implements http.RoundTripper with the first node.
func (c *simulated) RoundTrip(r *http.Request) (*http.Response, error) {
	in := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.RequestURI(), r.Body)
	in.Header = r.Header
	return c.serve(0, in).Result(), nil
}

// clients returns a client of the first node.
func (c *simulated) clients() *loadgen.Nodes {
	nodes := loadgen.Connect(time.Hour)
	nodes.Set(1, client.New("http://"+host, client.WithHTTPClient(&http.Client{Transport: c})))
	return nodes
}

// volumes returns the network's traffic by protocol. The topics of the change stream count as one.
func (c *simulated) volumes() map[string]simnet.Volume {
	sums := map[string]simnet.Volume{}
	for flow, v := range c.net.Traffic() {
		if p2p.IsFloodTopic(flow.Protocol) {
			flow.Protocol = "gossip"
		}
		sum := sums[flow.Protocol]
		sums[flow.Protocol] = simnet.Volume{Messages: sum.Messages + v.Messages, Bytes: sum.Bytes + v.Bytes}
	}
	return sums
}
