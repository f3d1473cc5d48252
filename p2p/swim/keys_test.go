package swim

import (
	"sync/atomic"
	"testing"

	"grapevine/p2p"
)

func TestAfterARotationOnlyTheNewSecretJoins(t *testing.T) {
	t.Parallel()
	next := [32]byte{2}
	nodes := cluster(t, 3)
	for _, secrets := range [][][32]byte{{secret, next}, {next, secret}, {next}} {
		for _, s := range nodes[:2] {
			s.SetSecrets(secrets)
		}
	}
	joiner := start(t, func(c *Config) { c.Secrets, c.Join = [][32]byte{next}, []string{nodes[0].GossipAddr()} })
	eventually(t, "the nodes with the new secret see only each other", func() bool {
		return allAlive([]*Swim{nodes[0], nodes[1], joiner}) && !nodes[0].Alive(nodes[2].cfg.Self)
	})
}

func TestARevokedNodeNeverCountsAsAlive(t *testing.T) {
	t.Parallel()
	stolen := start(t, nil)
	var revoked atomic.Bool
	s := start(t, func(c *Config) {
		c.Join, c.Revoked = []string{stolen.GossipAddr()}, func(id p2p.NodeID) bool { return revoked.Load() && id == stolen.cfg.Self }
	})
	eventually(t, "it is alive", func() bool { return s.Alive(stolen.cfg.Self) })
	revoked.Store(true)
	s.DropRevoked()
	if _, err := stolen.memberlist().Join([]string{s.GossipAddr()}); err != nil || s.Alive(stolen.cfg.Self) {
		t.Errorf("it is alive: %v, %v", s.Alive(stolen.cfg.Self), err)
	}
}
