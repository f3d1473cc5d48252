package bulk

import (
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
)

func TestAbandonedPartsAreLimitedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var in inbox
		data := make([]byte, maxPart)
		m := part{total: p2p.MaxMessage, data: data}.encode()
		send := func(peer int) error {
			_, err := in.handlePart(t.Context(), p2p.NodeID(rune(peer)), m)
			return err
		}
		for peer := range maxHeld / maxPart {
			if err := send(peer); err != nil {
				t.Fatal(err)
			}
		}
		if send(maxHeld/maxPart) == nil {
			t.Error("a full inbox takes a part")
		}
		time.Sleep(stallTimeout)
		synctest.Wait()
		if in.held != 0 || len(in.transfers) != 0 {
			t.Errorf("%d bytes of %d transfers remain", in.held, len(in.transfers))
		}
	})
}

func FuzzParts(f *testing.F) {
	f.Add(part{2, 3, 0, []byte("a")}.encode(), part{2, 3, 1, []byte("bc")}.encode())
	f.Add(part{2, 3, 0, []byte("abc")}.encode(), part{2, 9, 3, []byte("d")}.encode())
	f.Add(part{2, 3, 4, []byte("a")}.encode(), encodeEnvelope(2, nil))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var in inbox
		for _, m := range [][]byte{first, second, first} {
			_, _ = in.handlePart(t.Context(), "peer", m)
			_, _ = decodeEnvelope(m)
		}
		for _, tr := range in.transfers {
			if tr.expiry.Stop(); tr.arrived == tr.total && len(tr.join()) != tr.total {
				t.Errorf("a message of %d bytes has %d", tr.total, len(tr.join()))
			}
		}
	})
}
