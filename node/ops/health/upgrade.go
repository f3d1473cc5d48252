package health

import (
	"fmt"
	"strings"

	"grapevine/node/apitypes"
)

// upgrade returns the most advanced state of the upgrade that a node reports, or nil.
func (s Reports) upgrade() (found *apitypes.Upgrade) {
	for _, v := range s.Nodes {
		if u := v.Health.Upgrade; u != nil && (found == nil || u.Version > found.Version || u.Target > found.Target) {
			found = u
		}
	}
	return found
}

// upgradeNote describes an upgrade that is not finalized.
func upgradeNote(u apitypes.Upgrade) string {
	list := func(ids []string) string {
		short := make([]string, len(ids))
		for i, id := range ids {
			short[i] = shortID(id)
		}
		return strings.Join(short, ", ")
	}
	note := fmt.Sprintf("the upgrade to cluster version %d is not finalized, so any node can go back to the previous release.", u.Target)
	if len(u.WaitingFor) > 0 {
		note += " Not upgraded, or not answering: " + list(u.WaitingFor) + "."
	}
	if len(u.Indexing) > 0 {
		note += " Still building indexes: " + list(u.Indexing) + "."
	}
	if len(u.HeldBy) > 0 {
		note += " It is held by --hold-upgrade on " + list(u.HeldBy) + ", until you run `grapevine upgrade finalize --secret-file FILE`."
	} else {
		note += " It is finalized automatically once all nodes are upgraded."
	}
	if len(u.Pending) > 0 {
		note += " Finalizing enables: " + strings.Join(u.Pending, "; ") + "."
	}
	return note
}
