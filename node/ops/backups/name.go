package backups

import (
	"strings"
	"time"
)

// backup is what the name of a backup says. The names of a cluster sort by time, and those
// of two nodes differ:
//
//	grapevine-CLUSTER-20261222T030000Z-NODE.gvb
type backup struct {
	taken time.Time
	node  string // its short id
}

const (
	stamp  = "20060102T150405Z"
	suffix = ".gvb"
)

func prefix(cluster string) string { return "grapevine-" + cluster + "-" }

func (b backup) name(cluster string) string {
	return prefix(cluster) + b.taken.UTC().Format(stamp) + "-" + b.node + suffix
}

// parse reads a name. It refuses all but those that name returns.
func parse(name, cluster string) (backup, bool) {
	rest, ok := strings.CutPrefix(strings.TrimSuffix(name, suffix), prefix(cluster))
	at, node, _ := strings.Cut(rest, "-")
	taken, err := time.Parse(stamp, at)
	b := backup{taken, node}
	return b, ok && err == nil && len(node) <= 8 && b.name(cluster) == name
}
