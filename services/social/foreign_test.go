package social_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"grapevine/services/social"
)

func TestAForeignIDKeepsItsSlotAndItsNumber(t *testing.T) {
	random, created := rand.New(rand.NewPCG(1, 2)), time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC)
	for range 10_000 {
		slot, number := uint16(random.Uint32()), 1+random.Int64N(1<<random.IntN(58))
		id := social.ForeignID(slot, number, created)
		if got, ok := social.SlotOf(id); !ok || got != slot || social.NumberOf(id) != number || !social.IsForeign(id) || social.IsRemote(id) {
			t.Fatalf("%d in slot %d is %s, which is %d in slot %d", number, slot, id, social.NumberOf(id), got)
		}
		if next := social.ForeignID(slot, number+1, created); next <= id && number+1 != 1<<32 {
			t.Fatalf("%d is %s, but the next is %s", number, id, next)
		}
		for _, other := range []string{social.NewID(slot, created), social.UnnumberedID(slot, created, id), social.RemoteID(id), id[1:]} {
			if n := social.NumberOf(other); n != 0 {
				t.Fatalf("%s has the number %d", other, n)
			}
		}
	}
}
