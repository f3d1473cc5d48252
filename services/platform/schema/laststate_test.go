package schema_test

import (
	"fmt"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestTheLastStateOfAHugeAccountFitsAWriteAndSaysWhatItLacks(t *testing.T) {
	t.Parallel()
	user := social.NewID(7, time.Now())
	s, err := schema.NewLastState(user, born(schema.EncodeCredential("ada", "hash")))
	if err != nil {
		t.Fatal(err)
	}
	const n = 50_000
	code := func(i int) store.Key { return schema.RecoveryCode(user, fmt.Sprint(i)) }
	for i := range n {
		s.AddGrant(store.Entry{Key: code(i), Row: born(nil)})
		s.AddRestriction(store.Entry{Key: schema.Block(user, social.NewID(8, time.Now())), Row: born(nil)})
	}
	value := schema.EncodeLastState(s)
	if s, err = schema.DecodeLastState(born(value)); err != nil || len(value) > store.MaxWrite-1024 {
		t.Fatalf("it has %d bytes: %v", len(value), err)
	}
	if kept := len(s.Restrictions(user)); !s.IsPartial || kept < 5000 || !s.Had(code(0)) || s.Lacked(code(n-1)) {
		t.Errorf("it has %d blocks; partial %t, first grant %t, last grant ended %t", kept, s.IsPartial, s.Had(code(0)), s.Lacked(code(n-1)))
	}
}

func FuzzDecodeLastState(f *testing.F) {
	f.Add(schema.EncodeLastState(schema.LastState{Grants: []uint32{1}}))
	f.Fuzz(func(t *testing.T, value []byte) {
		if s, err := schema.DecodeLastState(born(value)); refused(t, err) == s.IsKnown() {
			t.Errorf("known %t after the error %v", s.IsKnown(), err)
		}
	})
}
