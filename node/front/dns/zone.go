package dns

import (
	"net/netip"
	"strings"

	"github.com/miekg/dns"
)

// zone is a domain of one name, with its services and its nodes below it:
//
//	NAME.             A, AAAA   of the healthy nodes; SRV of both services below; NS, SOA
//	_http._tcp.NAME.  SRV       LABEL.NAME. and port of each; _https of those that serve it
//	LABEL.NAME.       A, AAAA   of one node
type zone struct{ name string }

// reply fills in the answer to a question.
func (z zone) reply(m, question *dns.Msg, nodes []Node) {
	m.SetReply(question)
	m.Compress = true
	if !answerEDNS(m, question) {
		m.Rcode = dns.RcodeBadVers
		return
	}
	if question.Opcode != dns.OpcodeQuery {
		m.Rcode = dns.RcodeNotImplemented
		return
	}
	if len(question.Question) != 1 {
		m.Rcode = dns.RcodeFormatError
		return
	}
	q := question.Question[0]
	name := dns.CanonicalName(q.Name)
	if q.Qclass != dns.ClassINET || !dns.IsSubDomain(z.name, name) {
		m.Rcode = dns.RcodeRefused
		return
	}
	m.Authoritative = true
	exists := z.records(m, name, q.Qtype, nodes)
	if !exists {
		m.Rcode = dns.RcodeNameError
	}
	if len(m.Answer) == 0 {
		m.Ns = []dns.RR{z.soa()}
	}
}

// answerEDNS answers EDNS (RFC 6891) with the only packet size that this server uses, and reports
// whether the query's EDNS version is supported.
func answerEDNS(m, question *dns.Msg) bool {
	asked := question.IsEdns0()
	if asked == nil {
		return true
	}
	m.SetEdns0(dns.MinMsgSize, asked.Do())
	return asked.Version() == 0
}

// records adds the records of a name, and reports whether the name exists.
func (z zone) records(m *dns.Msg, name string, kind uint16, nodes []Node) bool {
	below := strings.TrimSuffix(strings.TrimSuffix(name, z.name), ".")
	switch below {
	case "":
		z.apex(m, kind, nodes)
		return true
	case "_tcp":
		return true // has no records, but names below it
	case "_http._tcp", "_https._tcp":
		z.services(m, name, kind, nodes, below == "_https._tcp")
		return true
	}
	for _, n := range nodes {
		if strings.EqualFold(n.Label, below) {
			m.Answer = appendAddress(m.Answer, name, kind, n.Addr)
			return true
		}
	}
	return false
}

// apex adds the records of the zone's own name. ANY gets the minimal answer that RFC 8482 allows.
func (z zone) apex(m *dns.Msg, kind uint16, nodes []Node) {
	near := nodes[:min(len(nodes), MaxNodes)]
	switch kind {
	case dns.TypeSOA:
		m.Answer = append(m.Answer, z.soa())
	case dns.TypeNS:
		m.Answer = append(m.Answer, &dns.NS{Hdr: header(z.name, kind), Ns: z.name})
		for _, n := range near {
			m.Extra = appendAddress(m.Extra, z.name, dns.TypeA, n.Addr)
			m.Extra = appendAddress(m.Extra, z.name, dns.TypeAAAA, n.Addr)
		}
	case dns.TypeANY:
		m.Answer = append(m.Answer, &dns.HINFO{Hdr: header(z.name, dns.TypeHINFO), Cpu: "RFC8482"})
	case dns.TypeSRV:
		z.services(m, z.name, kind, nodes, false)
		z.services(m, z.name, kind, nodes, true)
	default:
		for _, n := range near {
			m.Answer = appendAddress(m.Answer, z.name, kind, n.Addr)
		}
	}
}

// services adds the nodes that serve over HTTP or HTTPS, the nearest with the highest
// priority, which is the lowest number.
func (z zone) services(m *dns.Msg, name string, kind uint16, nodes []Node, https bool) {
	if kind != dns.TypeSRV {
		return
	}
	for i, n := range nodes[:min(len(nodes), MaxNodes)] {
		if n.HTTPS != https {
			continue
		}
		target := strings.ToLower(n.Label) + "." + z.name
		m.Answer = append(m.Answer, &dns.SRV{
			Hdr: header(name, dns.TypeSRV), Priority: uint16(i), Weight: 100, Port: n.Port, Target: target,
		})
		m.Extra = appendAddress(m.Extra, target, dns.TypeA, n.Addr)
		m.Extra = appendAddress(m.Extra, target, dns.TypeAAAA, n.Addr)
	}
}

// soa returns the SOA record, which makes resolvers cache negative answers no longer than positive
// ones.
func (z zone) soa() dns.RR {
	seconds := uint32(TTL.Seconds())
	return &dns.SOA{
		Hdr: header(z.name, dns.TypeSOA), Ns: z.name, Mbox: "nobody." + z.name,
		Serial: 1, Refresh: seconds, Retry: seconds, Expire: seconds, Minttl: seconds,
	}
}

// appendAddress adds an address if it is of the requested type.
func appendAddress(to []dns.RR, name string, kind uint16, addr netip.Addr) []dns.RR {
	switch {
	case kind == dns.TypeA && addr.Is4():
		return append(to, &dns.A{Hdr: header(name, kind), A: addr.AsSlice()})
	case kind == dns.TypeAAAA && addr.Is6():
		return append(to, &dns.AAAA{Hdr: header(name, kind), AAAA: addr.AsSlice()})
	}
	return to
}

func header(name string, kind uint16) dns.RR_Header {
	return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET, Ttl: uint32(TTL.Seconds())}
}
