package cache_test

import (
	"testing"
	"time"

	"grapevine/services/platform/cache"
	"grapevine/services/social"
	"grapevine/store"
)

func newCache(t *testing.T) *cache.Cache[string] {
	t.Helper()
	c, err := cache.New(1<<10, func(k, v string) uint32 { return uint32(len(k) + len(v)) })
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAValueIsServedUntilItIsDropped(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	c.Put("k", "v", c.Drops("k"))
	if v, ok := c.Get("k"); !ok || v != "v" {
		t.Errorf("got %q, %v", v, ok)
	}
	c.Drop("k")
	if v, ok := c.Get("k"); ok {
		t.Errorf("dropped, and yet %q", v)
	}
}

func TestAValueReadBeforeADropIsNotPutAfterIt(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	before := c.Drops("k")
	c.Drop("k")
	c.Put("k", "old", before)
	if v, ok := c.Get("k"); ok {
		t.Errorf("%q outlived the change", v)
	}
	c.Put("k", "new", c.Drops("k"))
	if v, _ := c.Get("k"); v != "new" {
		t.Errorf("got %q", v)
	}
}

func TestTheCacheIsBounded(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	kept := 0
	for i := range 100 {
		k := string(rune('a' + i))
		c.Put(k, string(make([]byte, 100)), c.Drops(k))
	}
	for i := range 100 {
		if _, ok := c.Get(string(rune('a' + i))); ok {
			kept++
		}
	}
	if kept > 10 {
		t.Errorf("%d values of 100 bytes in 1 KiB", kept)
	}
}

// versions is a store.Subscriptions with a version for each slot.
type versions struct {
	store.Subscriptions
	of map[store.Slot]uint64
}

func (v versions) Version(slot store.Slot, _ ...store.Family) uint64 { return v.of[slot] }

func TestRemoteValueIsValidUntilSlotVersionChanges(t *testing.T) {
	t.Parallel()
	c, subscriptions := newCache(t), versions{of: map[store.Slot]uint64{7: 100, 8: 100}}
	c.Subscribe(subscriptions)
	id, other := social.OrderedID(7, time.Now()), social.OrderedID(8, time.Now())
	c.Put(id, "old", c.Drops(id))
	c.Put(other, "other", c.Drops(other))
	before := c.Drops(id)
	subscriptions.of[7]++
	c.Put(id, "read before the change", before)
	if v, ok := c.Get(id); ok {
		t.Errorf("%q outlived the change", v)
	}
	c.Put(id, "new", c.Drops(id))
	for key, want := range map[string]string{id: "new", other: "other"} {
		if v, _ := c.Get(key); v != want {
			t.Errorf("got %q, want %q", v, want)
		}
	}
	if f := c.Stats(); f.Hits != 2 || f.Misses != 1 {
		t.Errorf("%+v", f)
	}
}
