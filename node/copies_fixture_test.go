package node_test

import (
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/store/archive"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// The names by which copies_test.go uses simcluster.
type (
	simulation struct{ *simcluster.Simulation }
	layout     simcluster.Layout
	account    = simcluster.Account
	follower   struct {
		objects map[string]string
		read    func(node int, d time.Duration)
	}
)

var lan = simcluster.LAN

func (l layout) open(t *testing.T, options simnet.Options, backups func(int) archive.Storage) *simulation {
	return &simulation{simcluster.Layout(l).Open(t, options, backups)}
}

func (s *simulation) follower() follower {
	c := s.Consumer()
	return follower{c.Objects, c.Read}
}

func mustValue[T any](v T, err error) T { return testenv.Must(v, err) }
