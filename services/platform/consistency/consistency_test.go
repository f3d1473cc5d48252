package consistency_test

import (
	"context"
	"errors"
	"testing"

	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/social"
	"grapevine/store"
)

func TestAnAbsenceIsConfirmedByAMajorityThatSeesTheSession(t *testing.T) {
	r := &store.Request{}
	seen := store.Receipt{Partition: 4, Dot: causal.Dot{Replica: 1, Seq: 9}, Copies: 1}
	r.Record(seen)
	absent := social.Errorf(social.NotFound, "absent")
	got, err := consistency.Confirm(store.WithRequest(t.Context(), r), func(ctx context.Context) (string, error) {
		asked := store.RequestOf(ctx)
		if asked.Consistency != store.Quorum {
			return "", absent
		}
		if needs := asked.Needs(4); len(needs) != 1 || needs[0].Replica != seen.Dot.Replica || needs[0].Last != seen.Dot.Seq {
			t.Errorf("needs %v", asked.Needs(4))
		}
		return "there", nil
	})
	if err != nil || got != "there" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestAnAbsenceWithoutAMajorityIsUnavailable(t *testing.T) {
	_, err := consistency.Confirm(t.Context(), func(ctx context.Context) (int, error) {
		if store.RequestOf(ctx) != nil {
			return 0, store.ErrUnavailable
		}
		return 0, social.Errorf(social.NotFound, "absent")
	})
	if !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("%v, want it unavailable", err)
	}
}
