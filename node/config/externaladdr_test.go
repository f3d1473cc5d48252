package config

import (
	"net"
	"testing"
)

func TestExternalAddrPrefersFirstPrivateAddress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		has        []string
		ipv4, ipv6 string // the advertised address when listening on 0.0.0.0, and on [::]
	}{
		{[]string{"127.0.0.1", "::1", "fe80::1", "169.254.1.1"}, "127.0.0.1", "127.0.0.1"},
		{[]string{"127.0.0.1", "203.0.113.7", "fd00::1", "10.0.0.1", "10.0.0.2"}, "10.0.0.1", "fd00::1"},
		{[]string{"203.0.113.7", "fd00::1"}, "203.0.113.7", "fd00::1"},
		{[]string{"127.0.0.1", "2001:db8::1", "203.0.113.7"}, "203.0.113.7", "2001:db8::1"},
		{[]string{"fe80::1", "2001:db8::1"}, "2001:db8::1", "2001:db8::1"},
		{[]string{"127.0.0.1", "2001:db8::1", "fd00::1"}, "fd00::1", "fd00::1"},
		{[]string{"203.0.113.7", "10.0.0.1"}, "10.0.0.1", "10.0.0.1"},
	} {
		var addrs []net.Addr
		for _, ip := range c.has {
			addrs = append(addrs, &net.IPNet{IP: net.ParseIP(ip)})
		}
		if got := externalAddr(addrs, true); got != c.ipv4 {
			t.Errorf("of %v for IPv4: %s, want %s", c.has, got, c.ipv4)
		}
		if got := externalAddr(addrs, false); got != c.ipv6 {
			t.Errorf("of %v for IPv6: %s, want %s", c.has, got, c.ipv6)
		}
	}
}
