package replica

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store/ring"
)

func TestPeerWithNewerVersionIsNotBanned(t *testing.T) {
	t.Parallel()
	var logs strings.Builder
	nw := newNetwork(&base{log: slog.New(slog.NewTextHandler(&logs, nil))}, nil, nil)
	b := batch{coordinator: "node-a", number: 7, deltas: []delta{someDelta()}}
	later := b.append(nil)
	later[0]++
	_, batchErr := decodeBatch(later, eighth)
	view := ring.NewView(ring.Cluster{ID: "c"}).Append(nil)
	view[0] = 100
	_, _, viewErr := ring.ConsumeView(view)
	for range 2 * maxMalformed {
		for _, err := range []error{batchErr, viewErr} {
			remote, ok := nw.malformed("node-b", err).(*p2p.RemoteError) //nolint:errorlint // this very error
			if !ok || remote.Code != "later" {
				t.Fatalf("%v is answered with %v", err, remote)
			}
		}
	}
	if nw.guard.isBanned("node-b", time.Now()) {
		t.Error("the peer is shunned")
	}
	if n := strings.Count(logs.String(), "a peer runs a newer version"); n != 1 {
		t.Errorf("said %d times: %s", n, &logs)
	}
}
