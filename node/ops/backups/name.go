package backups

import (
	"strings"
	"time"
)

// backup is the parsed name of a backup. A cluster's backup names sort by time, and differ between
// nodes:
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

// parse parses a backup name. It only accepts names that the name method produces.
func parse(name, cluster string) (backup, bool) {
	rest, ok := strings.CutPrefix(strings.TrimSuffix(name, suffix), prefix(cluster))
	at, node, _ := strings.Cut(rest, "-")
	taken, err := time.Parse(stamp, at)
	b := backup{taken, node}
	return b, ok && err == nil && len(node) <= 8 && b.name(cluster) == name
}
