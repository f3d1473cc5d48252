package health

import (
	"strings"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// The levels above which a node's backlogs are reported.
const (
	MaxBacklog        = 10_000    // changes
	MaxUnacknowledged = 64 << 20  // bytes
	MaxLog            = 1_000_000 // writes
)

// WarmUpTime is the uptime up to which backlogs are normal.
const WarmUpTime = 5 * time.Minute

const lowDiskSpace = 2 << 30 // bytes

// NeedsDisk reports whether a node stores anything. One that has given up its data does not.
func NeedsDisk(m apitypes.Member) bool { return m.Weight > 0 || m.Edge }

// IsDiskLow reports whether a node has little disk space left.
func IsDiskLow(l apitypes.Load) bool {
	return l.Disk.FreeBytes > 0 && l.Disk.FreeBytes < max(lowDiskSpace, l.Disk.ReserveBytes)
}

func (o review) lowDisks() (found []finding.Finding) {
	for _, r := range o.Nodes {
		if r.Load != nil && NeedsDisk(r.Member) && IsDiskLow(*r.Load) {
			found = append(found, finding.DiskLow.Found("node %s has %s of disk space left",
				shortID(r.Member.ID), Size(int64(r.Load.Disk.FreeBytes))))
		}
	}
	return found
}

// backlogs finds long queues on nodes that have not just started.
func (o review) backlogs() (found []finding.Finding) {
	for _, r := range o.Nodes {
		if r.Load == nil || r.Load.UptimeSeconds < WarmUpTime.Seconds() {
			continue
		}
		name, w := shortID(r.Member.ID), r.Load.Waiting
		if w.Fanout > MaxBacklog {
			found = append(found, finding.FanoutBacklog.Found(
				"node %s: %.0f changes are waiting for fan-out: timelines are delayed", name, w.Fanout))
		}
		if w.Search > MaxBacklog {
			found = append(found, finding.SearchBacklog.Found(
				"node %s: %.0f changes are not in the search index yet", name, w.Search))
		}
		if w.Unacknowledged > MaxUnacknowledged {
			found = append(found, finding.ReplicationBacklog.Found(
				"node %s: %s of writes are waiting for another owner", name, Size(int64(w.Unacknowledged))))
		}
	}
	return found
}

// unconfirmed finds nodes that keep many log entries because a live node does not acknowledge them.
func (o review) unconfirmed() (found []finding.Finding) {
	for _, v := range o.answering() {
		s := v.Health.Stability
		var alive []string
		for _, w := range s.WaitsFor {
			if w.Alive {
				alive = append(alive, shortID(w.Node))
			}
		}
		if len(alive) > 0 && s.LogEntries > MaxLog {
			found = append(found, finding.LogUnconfirmed.Found("node %s keeps %d log entries for %s, which is alive",
				shortID(v.Member.ID), s.LogEntries, strings.Join(alive, ", ")))
		}
	}
	return found
}
