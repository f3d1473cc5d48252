package node_test

import (
	"net"
	"slices"
	"strconv"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

func TestEdgeNodeIsListedWhileRunningAndNotReportedDownAfterwards(t *testing.T) {
	t.Parallel()
	first := config.Default(t.TempDir())
	first.DNS = "127.0.0.1:0"
	owner := realnode.Start(t, first)
	second := config.Default(t.TempDir())
	second.SecretFile, second.Join, second.Name, second.Edge = first.Data+"/secret", []string{owner.Gossip}, "near", true
	edge, stop := realnode.StartStoppable(t, second)

	ctx, asked := t.Context(), client.New(owner.URL)
	monitor := monitorOf(t, first, owner)
	named := func() bool {
		_, found, err := resolver(owner.DNS).LookupSRV(ctx, "http", "tcp", "grapevine.")
		_, port, _ := net.SplitHostPort(edge.HTTP)
		return err == nil && slices.ContainsFunc(found, func(s *net.SRV) bool { return strconv.Itoa(int(s.Port)) == port })
	}
	testenv.Await(t, "DNS names the edge node", named)
	if _, err := client.New(edge.URL).SignUp(ctx, client.SignUp{Username: "ada", Password: "correct horse"}); err != nil {
		t.Fatal(err)
	}
	if u, err := asked.Account(ctx, "@ada"); err != nil || u.Username != "ada" {
		t.Errorf("the owner has %+v, %v", u, err)
	}
	looks := func(nodes int) bool {
		o, err := monitor.Status(ctx)
		if err != nil || !o.Verdict.Well || len(o.Ring.Members) != 1 || len(o.Nodes) != nodes {
			return false
		}
		return nodes == 1 || slices.ContainsFunc(o.Nodes, func(n client.NodeReport) bool {
			return n.Member.Edge && n.Member.Name == "near" && n.Health != nil && n.Health.Readiness.Ready && n.Health.Partitions.Owned == 0
		})
	}
	testenv.Await(t, "the status names the edge node, and all is well", func() bool { return looks(2) })
	secret, err := second.LoadSecret()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.New(edge.URL, client.WithToken(secret.OperatorToken())).Leave(ctx); client.StatusOf(err) != 409 {
		t.Errorf("told to leave, the edge node says %v", err)
	}

	stop()
	testenv.Await(t, "all is well without the edge node", func() bool { return looks(1) })
	testenv.Await(t, "DNS does not name it any more", func() bool { return !named() })
}
