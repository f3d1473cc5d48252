package node_test

import (
	"context"
	"net"
	"slices"
	"strconv"
	"testing"

	"grapevine/node/config"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

// resolver returns a resolver that asks only one node.
func resolver(addr string) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, network, addr)
	}}
}

func TestDNSListsHealthyNodesWithSelfFirst(t *testing.T) {
	t.Parallel()
	first := config.Default(t.TempDir())
	first.DNS = "127.0.0.1:0"
	a := realnode.Start(t, first)
	second := config.Default(t.TempDir())
	second.SecretFile, second.Join = first.Data+"/secret", []string{a.Gossip}
	b, stop := realnode.StartStoppable(t, second)
	names := resolver(a.DNS)

	services := func() []string {
		_, found, err := names.LookupSRV(t.Context(), "http", "tcp", "grapevine.")
		if err != nil {
			return nil
		}
		slices.SortFunc(found, func(a, b *net.SRV) int { return int(a.Priority) - int(b.Priority) })
		out := []string{}
		for _, s := range found {
			addrs, err := names.LookupHost(t.Context(), s.Target)
			if err != nil || len(addrs) != 1 {
				return nil // the node has stopped in the meantime
			}
			out = append(out, net.JoinHostPort(addrs[0], strconv.Itoa(int(s.Port))))
		}
		return out
	}
	testenv.Await(t, "both nodes are named, the asked one first", func() bool { return slices.Equal(services(), []string{a.HTTP, b.HTTP}) })
	if addrs, err := names.LookupHost(t.Context(), "grapevine."); err != nil || !slices.Equal(slices.Compact(addrs), []string{"127.0.0.1"}) {
		t.Errorf("the name has the addresses %v, %v", addrs, err)
	}
	stop()
	testenv.Await(t, "the node that ended is not named any more", func() bool { return slices.Equal(services(), []string{a.HTTP}) })
}
