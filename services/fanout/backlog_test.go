package fanout

import (
	"slices"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

func TestSlowChangeHoldsCursorButNotMemory(t *testing.T) {
	t.Parallel()
	const changes = 10 * readChunk
	b := newBacklog()
	add := func(seq uint64) *item {
		return b.add(store.Change{Seq: seq, Dot: causal.Dot{Replica: 1, Seq: seq}, Keys: []store.Key{{Family: schema.FamilyAuthorPost}}}, time.Now())
	}
	long := add(1)
	for seq := uint64(2); seq <= changes; seq++ {
		b.finish(add(seq))
	}
	if b.cursor() != 0 || b.len() != 1 || len(b.items) > 2*readChunk {
		t.Errorf("the cursor is at %d, with %d changes undone and %d kept", b.cursor(), b.len(), len(b.items))
	}
	if b.finish(long); b.cursor() != changes || b.len() != 0 {
		t.Errorf("at last the cursor is at %d, with %d changes undone", b.cursor(), b.len())
	}
}

func TestOnlyTheAliasOfARemotePostIsForEveryOwner(t *testing.T) {
	t.Parallel()
	post, alias := store.Key{Family: schema.FamilyAuthorPost}, store.Key{Family: schema.FamilyAlias}
	c := store.Change{Seq: 1, Dot: causal.Dot{Replica: 1, Seq: 1}, Keys: []store.Key{post, alias}}
	b := newBacklog()
	for _, part := range partsOf(c) {
		b.add(part, time.Now())
	}
	b.handleAnnouncement(writeOf(c), func(store.Seen) bool { return true }, time.Now())
	if b.len() != 1 || b.cursor() != 0 || !slices.Equal(b.items[0].keys, []store.Key{alias}) {
		t.Errorf("after the leader's announcement, %d items are left, and the cursor is at %d", b.len(), b.cursor())
	}
}
