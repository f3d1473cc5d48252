package inspect

import (
	"sync"
	"time"

	"grapevine/p2p"
)

// Transfer is a partition that is being copied to this node.
type Transfer struct {
	From     p2p.NodeID
	Snapshot bool  // all rows are copied, because the missing writes are no longer logged
	Rows     int64 // so far
	Bytes    int64 // so far
	Started  time.Time
}

// Progress tracks a Transfer. It is safe for concurrent use.
type Progress struct {
	mu       sync.Mutex
	transfer Transfer
}

// NewProgress starts to track a transfer from a peer.
func NewProgress(from p2p.NodeID, now time.Time) *Progress {
	return &Progress{transfer: Transfer{From: from, Started: now}}
}

// Add counts a page that has arrived.
func (t *Progress) Add(rows int, bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.transfer.Rows += int64(rows)
	t.transfer.Bytes += bytes
}

// MarkSnapshot records that all rows are being copied.
func (t *Progress) MarkSnapshot() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.transfer.Snapshot = true
}

func (t *Progress) current() *Transfer {
	t.mu.Lock()
	defer t.mu.Unlock()
	transfer := t.transfer
	return &transfer
}
