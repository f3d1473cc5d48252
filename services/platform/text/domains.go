package text

import (
	"iter"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

var domainNames = idna.New(idna.MapForLookup(), idna.VerifyDNSLength(true))

// Domain returns a domain in lower case and ASCII, with its port unless that is 443. It also accepts a URL,
// an address and *.example.org.
func Domain(typed string) (string, bool) {
	host := strings.TrimSpace(typed)
	if _, rest, ok := strings.Cut(host, "://"); ok {
		host = rest[:strings.IndexAny(rest+"/", "/?#")]
	}
	name, port := splitPort(strings.TrimSuffix(host[strings.LastIndex(host, "@")+1:], "/"))
	name = strings.Trim(strings.TrimPrefix(name, "*."), ".")
	ascii, err := domainNames.ToASCII(name)
	if strings.HasPrefix(name, "[") && strings.HasSuffix(name, "]") && strings.Trim(name[1:len(name)-1], "0123456789abcdefABCDEF:") == "" { // IPv6
		ascii, err = strings.ToLower(name), nil
	}
	if err != nil || strings.Trim(port, ":0123456789") != "" || len(port) > len(":65535") {
		return "", false
	}
	if port == ":443" || port == ":" {
		port = ""
	}
	return ascii + port, true
}

// ASCIIHost returns a host, which may have a port, in lower case and as DNS knows it. It returns false for an
// invalid internationalized name, and for one that only imitates a plain one, as with a full-width letter.
func ASCIIHost(host string) (string, bool) {
	if ascii(host) {
		return strings.ToLower(host), true
	}
	name, port := splitPort(host)
	encoded, err := domainNames.ToASCII(name)
	return encoded + port, err == nil && utf8.ValidString(host) && ascii(port) && strings.Contains(encoded, punycodePrefix)
}

const punycodePrefix = "xn--"

// UnicodeHost is the reverse of ASCIIHost, for display. It keeps a host whose Unicode form would lead elsewhere.
func UnicodeHost(host string) string {
	if !strings.Contains(host, punycodePrefix) {
		return host
	}
	name, port := splitPort(host)
	decoded, err := domainNames.ToUnicode(name)
	if again, ok := ASCIIHost(decoded); err != nil || !ok || again != name {
		return host
	}
	return decoded + port
}

// IsDomainName is stricter than Domain, for the cells of a file. There a stray word must not stand for a whole
// top-level domain, nor an address for its server.
func IsDomainName(cell string) bool {
	domain, ok := Domain(cell)
	isNumber := strings.Trim(domain, "0123456789.") == "" && strings.Count(domain, ".") < 3
	return ok && strings.Contains(domain, ".") && !strings.Contains(cell, "@") && !isNumber
}

// Domains yields the domains that include a host, the most specific first: itself and its parents, each with
// the host's port and without.
func Domains(host string) iter.Seq[string] {
	return func(yield func(string) bool) {
		name, port := splitPort(host)
		for name = strings.TrimRight(name, "."); name != ""; _, name, _ = strings.Cut(name, ".") {
			if port != "" && !yield(name+port) || !yield(name) {
				return
			}
		}
	}
}

// splitPort returns the port with its colon, or "".
func splitPort(host string) (name, port string) {
	i := strings.LastIndexByte(host, ':')
	if i < 0 || strings.Contains(host[:i], ":") && !strings.HasSuffix(host[:i], "]") { // or an IPv6 address without a port
		return host, ""
	}
	return host[:i], host[i:]
}
