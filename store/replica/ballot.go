package replica

import (
	"sync"
	"time"

	"grapevine/p2p"
)

// voteTime is how long an owner that has voted for a coordinator votes for no other.
const voteTime = time.Second

// ballot is an owner's vote for the coordinator of a partition. Its times count from the start of the node. A vote from
// before that is not known, so the start counts as one for another node.
type ballot struct {
	mu sync.Mutex
	lastVotes
}

// lastVotes says when an owner has last voted.
type lastVotes struct {
	Given p2p.NodeID    `cbor:"1,keyasint,omitempty"`
	Last  time.Duration `cbor:"2,keyasint"` // for Given
	Rival time.Duration `cbor:"3,keyasint"` // for another node
}

// vote returns the time since the last vote for another node, which is positive. If that is at least voteTime, the
// candidate has the vote.
func (b *ballot) vote(candidate p2p.NodeID, now time.Duration) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	rival := b.Rival
	if b.Given != candidate {
		rival = b.Last
	}
	if now-rival >= voteTime {
		b.lastVotes = lastVotes{candidate, now, rival}
	}
	return max(now-rival, 1)
}

// ruleOutUnknown stops counting the start as a vote. An only owner can have had no rival.
func (b *ballot) ruleOutUnknown() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.Given == "" {
		b.Last, b.Rival = -voteTime, -voteTime
	}
}

// before returns the last votes for another node to inherit, with times that count from now.
func (b *ballot) before(now time.Duration) lastVotes {
	b.mu.Lock()
	defer b.mu.Unlock()
	return lastVotes{b.Given, b.Last - now, b.Rival - now}
}

// inherit counts the result of another owner's before as this node's own votes.
func (b *ballot) inherit(theirs lastVotes, now time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	earlier, later := b.lastVotes, lastVotes{theirs.Given, now + theirs.Last, now + theirs.Rival}
	if later.Last < earlier.Last {
		earlier, later = later, earlier
	}
	if later.Rival = max(later.Rival, earlier.Rival); earlier.Given != later.Given {
		later.Rival = max(later.Rival, earlier.Last)
	}
	b.lastVotes = later
}
