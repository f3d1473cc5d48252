package trends_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/discovery/trends"
	"grapevine/services/social"
)

// limited refuses requests that do not fit into a message between real nodes.
type limited struct{ *world }

func (l limited) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	if len(request) > p2p.MaxMessage {
		return nil, p2p.ErrTooLarge
	}
	return l.world.Ask(ctx, node, request)
}

// This many tags are requested by name when ten nodes have each returned different ones.
func TestFiveThousandOfTheLongestTagsAreCountedByName(t *testing.T) {
	simulate(t, 0, func(t *testing.T, w *world) {
		var names []string
		for n := range 5000 {
			names = append(names, fmt.Sprintf("%s%04d", strings.Repeat("𠀀", social.MaxTag-4), n))
		}
		w.post(0, 0, "#"+names[0])
		w.post(1, 0, "#"+names[4999])
		time.Sleep(5 * time.Second) // virtual time: longer than the counter's pause
		all, err := trends.New(limited{w}).Histories(t.Context(), names)
		if err != nil || all[0][0].Posts != 1 || all[4999][0].Posts != 1 {
			t.Errorf("first %v, last %v: %v", all[0], all[4999], err)
		}
	})
}
