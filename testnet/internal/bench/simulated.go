package bench

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/users"
	"grapevine/store/memdb"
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
func startSimulated(nodes int) (*simulated, error) {
	c := &simulated{net: simnet.New(simnet.Options{MinDelay: linkDelay, MaxDelay: linkDelay})}
	for i := range nodes {
		cfg, name := config.Default("simulated"), fmt.Sprint("node-", i)
		if i > 0 {
			cfg.Join = []string{"node-0:7402"}
		}
		net := c.net.Join(p2p.NodeID(name), p2p.Addrs{HTTP: name + ":7400"})
		n, err := node.Assemble(cfg, node.Deps{
			Engine: memdb.New(), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
			Secret: simulatedSecret(), HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, n)
	}
	for began := time.Now(); slices.ContainsFunc(c.nodes, func(n *node.Node) bool { return !n.Active() }); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > 10*time.Minute {
			return c, errors.New("the nodes do not form a cluster")
		}
	}
	time.Sleep(time.Second) // until all know the last change of the ring
	return c, nil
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

// volumes returns the network's traffic by protocol. The topics of owner sets count as one.
func (c *simulated) volumes() map[string]simnet.Volume {
	sums := map[string]simnet.Volume{}
	for flow, v := range c.net.Traffic() {
		if strings.HasPrefix(flow.Protocol, "owners/") {
			flow.Protocol = "owners"
		}
		sum := sums[flow.Protocol]
		sums[flow.Protocol] = simnet.Volume{Messages: sum.Messages + v.Messages, Bytes: sum.Bytes + v.Bytes}
	}
	return sums
}
