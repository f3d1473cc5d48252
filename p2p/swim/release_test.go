package swim

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"
)

// What releases announce after the addresses: a name, a role and a number, as far as they have them.
const (
	ofFirstRelease    = ""
	ofSecondRelease   = "\x03web"
	ofSecondAsEdge    = "\x03web\x01"
	ofSixthRelease    = "\x03web\x00\x06"
	ofPreviousRelease = "\x03web\x00\x07"
	ofThisRelease     = "\x03web\x00\x08"
)

// announce makes a node, which has not met another yet, pass for one of some release.
func announce(t *testing.T, s *Swim, end string) *Swim {
	t.Helper()
	body := slices.Concat(s.meta[:len(s.meta)-ed25519.SignatureSize-3], []byte(end))
	s.meta = append(body, ed25519.Sign(s.cfg.Key, signed(s.label(), s.cfg.Self, body))...)
	if err := s.list.UpdateNode(waitTimeout); err != nil {
		t.Fatal(err)
	}
	return s
}

func join(t *testing.T, s, other *Swim) {
	t.Helper()
	if _, err := s.list.Join([]string{other.GossipAddr()}); err != nil {
		t.Fatal(err)
	}
}

func TestThePreviousReleaseIsRefusedOnlyOnceTheUpgradeIsFinalized(t *testing.T) {
	t.Parallel()
	for end, want := range map[string]struct{ refused, older bool }{
		ofFirstRelease: {refused: true}, ofSecondRelease: {refused: true}, ofSecondAsEdge: {refused: true},
		ofSixthRelease: {refused: true}, ofPreviousRelease: {older: true}, ofThisRelease: {}, "\x03web\x00\x09": {},
	} {
		s, other := start(t, nil), announce(t, start(t, nil), end)
		id := other.cfg.Self
		s.recordAlive(&memberlist.Node{Name: string(id), Meta: other.meta})
		if m, _ := s.Member(id); m.Refused != want.refused || s.Refuses(id) != want.refused || m.Alive == want.refused {
			t.Errorf("a node that announces %q is %+v", end, m)
		}
		s.RefusePrevious()
		if refused := want.refused || want.older; s.Refuses(id) != refused || s.Alive(id) == refused || s.Refuses(s.cfg.Self) {
			t.Errorf("after finalizing, a node that announces %q is refused: %t", end, s.Refuses(id))
		}
	}
}

func TestANodeDoesNotStartWhileItsClusterHasOneThatIsTooOld(t *testing.T) {
	t.Parallel()
	old := announce(t, start(t, nil), ofSecondRelease)
	previous := announce(t, start(t, nil), ofPreviousRelease)
	join(t, previous, old)
	for _, via := range []*Swim{old, previous} {
		s := start(t, joining(via))
		<-s.called
		if err := s.Meet(within(t)); !errors.Is(err, ErrClusterTooOld) || !strings.Contains(err.Error(), old.GossipAddr()) {
			t.Errorf("got %v, want ErrClusterTooOld with the old node's address", err)
		}
		// While the others take it for alive, the next node would conclude that the cluster is upgraded.
		eventually(t, "the refused node is known", func() bool { return old.Alive(s.cfg.Self) && previous.Alive(s.cfg.Self) })
		_ = s.Close()
		eventually(t, "the refused node is missed", func() bool { return !old.Alive(s.cfg.Self) && !previous.Alive(s.cfg.Self) })
	}

	_ = old.Close()
	eventually(t, "the old node is missed", func() bool {
		m, _ := previous.Member(old.cfg.Self)
		return !m.Refused
	})
	s := start(t, joining(old, previous))
	<-s.called
	if err := s.Meet(within(t)); err != nil {
		t.Errorf("after the old node has stopped: %v", err)
	}
}

func TestAnUpgradedClusterRefusesAnOldNodeUntilItIsUpgraded(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 2)
	old := announce(t, start(t, nil), ofFirstRelease)
	id := old.cfg.Self
	join(t, old, nodes[0])
	eventually(t, "every member refuses it", func() bool { return nodes[0].Refuses(id) && nodes[1].Refuses(id) })
	restarted := start(t, joining(old, nodes[0]))
	<-restarted.called
	if err := restarted.Meet(within(t)); err != nil {
		t.Errorf("the old node keeps a member from starting: %v", err)
	}

	_ = old.Close()
	upgraded := start(t, copyOf(old, nodes[0]))
	if err := upgraded.Meet(within(t)); err != nil {
		t.Errorf("its earlier run keeps the upgraded node from starting: %v", err)
	}
	eventually(t, "it is admitted", func() bool { return nodes[1].Alive(id) && !nodes[1].Refuses(id) })
}
