package node

import (
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/services/fanout"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Formats returns the format numbers of this build.
func Formats() client.Formats {
	return client.Formats{Data: DataFormat, Wire: replica.Wire, Rules: fanout.Rules}
}

// Version returns the module's version and, if known, the commit it was built from.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	v := info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 {
			v += " " + s.Value[:12]
		}
	}
	return v
}

// mixed returns a function that reports whether a node of the first release is alive. It
// looks once a second.
func (n *Node) mixed() func() bool {
	var mu sync.Mutex
	var looked time.Time
	var found bool
	return func() bool {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(looked) > time.Second {
			looked = time.Now()
			found = slices.ContainsFunc(n.deps.Members.Members(), func(m p2p.Member) bool { return m.Alive && m.Earlier })
		}
		return found
	}
}

// upgrading reports whether the cluster has a node of the first or second release.
func (n *Node) upgrading() bool { return n.hasMember(func(m p2p.Member) bool { return m.Outdated }) }

// hasOlderNode reports whether the cluster has a node of any release before this one.
func (n *Node) hasOlderNode() bool { return n.hasMember(func(m p2p.Member) bool { return m.Older }) }

// hasMember reports whether a matching node is alive, or is down and may return with its partitions.
func (n *Node) hasMember(matches func(p2p.Member) bool) bool {
	return slices.ContainsFunc(n.deps.Members.Members(), func(m p2p.Member) bool {
		owners := n.store.Ring()
		if !matches(m) || m.Alive || owners == nil {
			return matches(m)
		}
		entry, listed := owners.View().Member(m.ID)
		return listed && entry.State != ring.Gone
	})
}
