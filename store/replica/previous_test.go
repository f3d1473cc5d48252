package replica_test

import (
	"errors"
	"fmt"
	"testing"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
)

// The previous release sends a write in the lowest version that the release before it supports.
func TestWritesThatThePreviousReleaseForwardsAreAccepted(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		caller := c.net.Join("previous", p2p.Addrs{}).Transport()
		for _, version := range []int{5, 6} {
			_, err := caller.Call(c.t.Context(), id(0), fmt.Sprint("replica/write/", version), nil)
			if remote, ok := errors.AsType[*p2p.RemoteError](err); !ok || remote.Code == p2p.CodeUnsupported {
				c.t.Errorf("version %d: %v, want it to be found malformed", version, err)
			}
		}
	})
}
