package torture

import "testing"

// The rig has no cluster here. In a real one some node may be paused, and would not answer.
func TestHealingIntactNetworkContactsNoNode(t *testing.T) {
	t.Parallel()
	r := newRig(nil, nil, nil)
	r.blank[1] = true
	if err := r.reachable(t.Context(), 1); err != nil || r.blank[1] {
		t.Errorf("still blank: %v; %v", r.blank[1], err)
	}
}
