package config

import (
	"strings"
	"testing"
)

func TestAListenerThatTheAdvertisedAddressCannotReachIsReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		listen, advertise string
		warns             bool
	}{
		{"10.0.0.1:7401", "fd00::1", true},
		{"[fd00::1]:7401", "10.0.0.1", true},
		{"127.0.0.1:7401", "10.0.0.1", true},
		{"10.0.0.1:7401", "203.0.113.7", false}, // NAT
		{"0.0.0.0:7401", "fd00::1", false},
		{":7401", "[fd00::1]", false},
		{"10.0.0.1:7401", "web-1", false},
		{"127.0.0.1:7401", "", false},
	} {
		got := strings.Join(Config{P2P: c.listen, Gossip: ":7402", Advertise: c.advertise}.AddressWarnings(), "\n")
		if strings.Contains(got, "set --p2p :7401") != c.warns {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
