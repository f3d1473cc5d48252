//go:build !wasip1

package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"grapevine/node/atomicfile"
)

// ErrRevoked is returned by New and ResetSecret if the node knows that it is revoked.
var ErrRevoked = errors.New("this node was revoked, and is barred from its cluster for good")

// revokedFile marks the data directory of such a node, which may reach no member at its next start.
const revokedFile = "revoked"

func checkRevoked(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, revokedFile)); err == nil {
		return fmt.Errorf("%s: %w", dir, ErrRevoked)
	}
	return nil
}

func (m *Machine) markRevoked(dir string) {
	if err := atomicfile.Write(filepath.Join(dir, revokedFile), nil); err != nil {
		m.log.Warn("could not record that the node is revoked; do not start it again", "error", err)
	}
}

// stopRevoked stops all that could act for the community. Only the API's own listeners stay open, to say why.
func (m *Machine) stopRevoked() {
	m.log.Error("no longer serving; stop this node, and take it out of DNS and load balancers", "error", ErrRevoked)
	m.markRevoked(m.cfg.Data)
	m.live.Drain()
	m.changes.Drain()
	if err := m.parts.close(); err != nil {
		m.log.Warn("could not stop cleanly", "error", err)
	}
}
