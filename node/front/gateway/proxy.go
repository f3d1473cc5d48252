package gateway

import (
	"net"
	"net/http"
	"net/netip"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// clientOf returns the address of the client that sent a request. That is the peer of the
// connection or, if the peer is a trusted proxy, the last address before the trusted proxies in
// Forwarded (RFC 7239) or X-Forwarded-For. If both headers are present and disagree, both are
// ignored: the client may have forged one, and a proxy that knows only the other passed it on. The
// result is the zero Addr if the connection has no IP address.
func clientOf(r *http.Request, trusted []netip.Prefix) netip.Addr {
	direct := parseHop(r.RemoteAddr)
	if !trusts(trusted, direct) {
		return direct
	}
	old := walk(direct, hops(r.Header.Values("X-Forwarded-For"), strings.TrimSpace), trusted)
	standard := walk(direct, hops(r.Header.Values("Forwarded"), forwardedFor), trusted)
	switch {
	case standard == direct || standard == old:
		return old
	case old == direct:
		return standard
	}
	return direct
}

// walk follows the hops backwards as long as they are trusted. Each proxy appends the
// address of its peer, so everything to the left of an untrusted address may be forged.
// The same holds for everything to the left of an invalid address, with which a proxy
// hides a client.
func walk(addr netip.Addr, hops []string, trusted []netip.Prefix) netip.Addr {
	for i := len(hops) - 1; i >= 0 && trusts(trusted, addr); i-- {
		before := parseHop(hops[i])
		if !before.IsValid() {
			break
		}
		addr = before
	}
	return addr
}

func trusts(trusted []netip.Prefix, addr netip.Addr) bool {
	for _, p := range trusted {
		if p.Contains(addr) {
			return true
		}
	}
	return false
}

// maxHops is the maximum number of addresses that are read, counting from the last.
const maxHops = 32

// hops returns the addresses that proxies have added, the nearest proxy's last.
func hops(values []string, read func(string) string) []string {
	all := strings.Split(strings.Join(values, ","), ",")
	all = all[max(0, len(all)-maxHops):]
	for i := range all {
		all[i] = read(all[i])
	}
	return all
}

// forwardedFor returns the for= parameter of an element of Forwarded, or "".
func forwardedFor(element string) string {
	for pair := range strings.SplitSeq(element, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(pair), "=")
		if strings.EqualFold(name, "for") {
			return strings.Trim(value, `"`)
		}
	}
	return ""
}

// parseHop parses an address with or without a port or brackets.
func parseHop(s string) netip.Addr {
	if host, _, err := net.SplitHostPort(s); err == nil {
		s = host
	}
	addr, err := netip.ParseAddr(strings.Trim(s, "[]"))
	if err != nil {
		return netip.Addr{}
	}
	return addr.Unmap().WithZone("")
}

// ClientAddress returns the key that identifies the client: the IPv4 address, or the /64 network in
// IPv6, where one client has many addresses.
func (x *Exchange) ClientAddress() string {
	if x.inbound != nil {
		return x.inbound.request.Client
	}
	addr := clientOf(x.Request, x.gateway.cfg.TrustedProxies)
	if !addr.IsValid() {
		return x.Request.RemoteAddr
	}
	if addr.Is6() {
		network, _ := addr.Prefix(64) // 64 bits are in range
		return network.String()
	}
	return addr.String()
}

// Origin returns the scheme and host that the client addressed, such as https://example.org. A
// trusted proxy may name them in X-Forwarded-Proto and X-Forwarded-Host. Any proxy may say that
// the scheme is https: a client that forges this only changes its own replies.
func (x *Exchange) Origin() string {
	if x.inbound != nil {
		return x.inbound.request.Origin
	}
	r := x.Request
	first := func(header string) string {
		value, _, _ := strings.Cut(r.Header.Get(header), ",")
		return strings.TrimSpace(value)
	}
	scheme, host := "http", r.Host
	if r.TLS != nil || first("X-Forwarded-Proto") == "https" {
		scheme = "https"
	}
	if named := first("X-Forwarded-Host"); named != "" && httpguts.ValidHostHeader(named) && trusts(x.gateway.cfg.TrustedProxies, parseHop(r.RemoteAddr)) {
		host = named
	}
	return scheme + "://" + host
}
