package node

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/upgrade"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Formats returns the format numbers of this build.
func Formats() apitypes.Formats {
	return apitypes.Formats{Data: DataFormat, Wire: replica.Wire, Rules: rules.Version}
}

// Release is the version number of the release that this code is, or will become. The packages take it from the
// program, and a test compares it with docs/upgrading.md.
const Release = "0.8.0"

// Version returns Release and, if known, the commit that the program was built from.
func Version() string {
	settings := map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
	}
	switch commit := settings["vcs.revision"]; {
	case commit == "":
		return Release
	case settings["vcs.modified"] == "true":
		return fmt.Sprintf("%s %.12s+dirty", Release, commit)
	default:
		return fmt.Sprintf("%s %.12s", Release, commit)
	}
}

// trackVersion must precede openStore.
func (n *Node) trackVersion(metrics prometheus.Registerer) {
	n.upgrade = upgrade.New(upgrade.Config{
		Transport: n.deps.Transport, Members: n.deps.Members, Ring: func() *ring.Ring { return n.store.Ring() },
		Version: cmp.Or(n.deps.Version, schema.Version), Save: n.deps.SaveVersion, Hold: n.cfg.HoldUpgrade, IsIndexing: n.isIndexing, Log: n.log,
	})
	n.version = n.upgrade.Version
	metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_cluster_version", Help: "The cluster version, which rises when an upgrade is finalized.",
	}, func() float64 { return float64(n.version()) }))
}

// isIndexing may be called by a peer before the store is open.
func (n *Node) isIndexing() bool { return !n.hasStore.Load() || !n.store.HasIndexes() }

func (n *Node) allHaveIndexes() bool {
	return n.version.Enables(schema.StoredIndexes) && n.upgrade.AreIndexesBuilt()
}
