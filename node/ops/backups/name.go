package backups

import (
	"cmp"
	"crypto/sha256"
	"strings"
	"time"

	"grapevine/store/archive"
)

// backup is the parsed name of a backup. A cluster's backup names sort by time, and differ between
// nodes:
//
//	grapevine-CLUSTER-20261222T030000Z-NODE.gvb
type backup struct {
	taken time.Time // in UTC and whole seconds, so that backups can be compared with ==
	node  string    // its short id
}

const (
	stamp  = "20060102T150405Z"
	suffix = ".gvb"
)

func prefix(cluster string) string { return "grapevine-" + cluster + "-" }

func (b backup) id() string { return b.taken.Format(stamp) + "-" + b.node }

func (b backup) name(cluster string) string { return prefix(cluster) + b.id() + suffix }

// batch returns the part of their names that the blocks stored for this backup have in common.
func (b backup) batch() archive.Batch {
	sum := sha256.Sum256([]byte(b.id()))
	return archive.Batch(sum[:])
}

func (b backup) compare(other backup) int {
	return cmp.Or(b.taken.Compare(other.taken), strings.Compare(b.node, other.node))
}

// parseID only accepts what the id method produces.
func parseID(id string) (backup, bool) {
	at, node, _ := strings.Cut(id, "-")
	taken, err := time.Parse(stamp, at)
	b := backup{taken.UTC(), node}
	return b, err == nil && len(node) <= 8 && b.id() == id
}

// parse only accepts what the name method produces.
func parse(name, cluster string) (backup, bool) {
	b, ok := parseID(strings.TrimPrefix(strings.TrimSuffix(name, suffix), prefix(cluster)))
	return b, ok && b.name(cluster) == name
}

// parseAny is parse for a backup of any cluster.
func parseAny(name string) (cluster string, _ backup, ok bool) {
	cluster, _, _ = strings.Cut(strings.TrimPrefix(name, "grapevine-"), "-")
	b, ok := parse(name, cluster)
	return cluster, b, ok
}
