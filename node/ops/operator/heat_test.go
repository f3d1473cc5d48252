package operator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

func recordHome(h *Heat, reader string) {
	h.Record(7, []store.Entry{{Key: store.Key{Family: schema.FamilyHome, Sort: reader + "/post"}}})
}

func TestAHotKeyIsFoundAmongMoreKeysThanAreCounted(t *testing.T) {
	t.Parallel()
	h := NewHeat()
	for i := range 4 * heatKeys {
		recordHome(h, fmt.Sprint("reader", i))
		recordHome(h, "hot")
	}
	top := h.top()
	if len(top.Keys) != heatTop || len(h.current.keys) > heatKeys {
		t.Fatalf("%d keys are told and %d counted", len(top.Keys), len(h.current.keys))
	}
	if k := top.Keys[0]; k.Owner != "hot" || k.Writes-k.Over > 4*heatKeys || k.Writes < 4*heatKeys || k.Kind != "home timeline" {
		t.Errorf("%+v", k)
	}
	if top.Partitions[0].Partition != 7 || top.Partitions[0].Writes != 8*heatKeys {
		t.Errorf("%+v", top.Partitions)
	}
}

func TestHotKeysExpire(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := NewHeat()
		recordHome(h, "ada")
		time.Sleep(heatWindow)
		if top := h.top(); len(top.Keys) != 1 || top.Seconds != heatWindow.Seconds() {
			t.Errorf("after one window: %+v", top)
		}
		time.Sleep(2 * heatWindow)
		if top := h.top(); len(top.Keys) != 0 {
			t.Errorf("after three: %+v", top)
		}
	})
}

func TestOnlyChangesMakeAPostHot(t *testing.T) {
	t.Parallel()
	h, post := NewHeat(), store.Key{Family: schema.FamilyPost, Sort: "post"}
	h.Record(7, []store.Entry{{Key: post, Row: crdt.Row{Births: make([]crdt.Birth, 1)}}})
	h.Record(7, []store.Entry{{Key: post, Row: crdt.Row{Fields: make([]crdt.Field, 1)}}})
	if top := h.top(); len(top.Keys) != 1 || top.Keys[0].Writes != 1 || top.Partitions[0].Writes != 2 {
		t.Errorf("%+v", top)
	}
}
