package replica

import (
	"sync/atomic"
)

// localCopies reads what is stored on this node, and says which of its copies may serve. It never asks a peer.
type localCopies struct {
	*base
	changes *changeLog
	kicks   kickQueue

	indexProgress atomic.Pointer[indexProgress] // after the start, only the applier replaces it
	applied       broadcast                     // dots were applied
	heartbeat     heartbeat
}

func newLocalCopies(b *base, changes *changeLog, kicks kickQueue) *localCopies {
	return &localCopies{base: b, changes: changes, kicks: kicks}
}
