package node

import (
	"log/slog"
	"net"
	"os"
	"strconv"
)

// portFile stores the gossip port that the system chose. A restarted node binds the same port,
// because if all nodes were down at once, none could announce a new one to the others.
type portFile string

// load returns 0 if no port is stored.
func (f portFile) load() uint16 {
	b, err := os.ReadFile(string(f))
	if err != nil {
		return 0
	}
	port, err := strconv.ParseUint(string(b), 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

func (f portFile) save(addr string, log *slog.Logger) {
	_, port, err := net.SplitHostPort(addr)
	if err == nil {
		err = os.WriteFile(string(f), []byte(port), 0o600)
	}
	if err != nil {
		log.Warn("could not save the gossip port", "file", string(f), "error", err)
	}
}
