package text

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// An address is a username with the host of its server, as in @ada@example.org. A host may have a
// port, which an address may leave out.

// atSigns are the characters that separate the parts of an address.
const atSigns = "@＠﹫"

// LocalName returns the username in an address on one of the hosts, with or without a leading @. It
// returns false for anything else.
func LocalName(address string, hosts ...string) (string, bool) {
	address = strings.TrimLeft(address, atSigns)
	i := strings.IndexAny(address, atSigns)
	if i <= 0 || atHost(address[i:], hosts) != len(address)-i {
		return "", false
	}
	return address[:i], true
}

// HostsOf returns the hosts of the mentions in a text that are written as addresses.
func HostsOf(s string, found []Entity) (hosts []string) {
	var chars []rune
	for _, e := range found {
		if e.Type != Mention || e.End-e.Start <= len("@")+len(e.Username) || strings.Contains(e.Username, "@") {
			continue
		}
		if chars == nil {
			chars = []rune(s)
		}
		if e.End > len(chars) {
			break
		}
		parts := strings.FieldsFunc(string(chars[e.Start:e.End]), isAt)
		if len(parts) == 2 && !slices.Contains(hosts, parts[1]) {
			hosts = append(hosts, parts[1])
		}
	}
	return hosts
}

var anyAddress = regexp.MustCompile(`(?:^|[^\w/=])([@＠﹫][\w.-]+[@＠﹫][\pL\pN-]+(?:\.[\pL\pN-]+)+)`)

// FirstAddress returns the first address in a text, on whatever host, or "".
func FirstAddress(s string) string {
	if found := anyAddress.FindStringSubmatch(s); found != nil {
		return found[1]
	}
	return ""
}

func isAt(r rune) bool { return strings.ContainsRune(atSigns, r) }

// atHost returns the length of the @ and the host at the beginning of s, or 0 unless it is one of hosts.
func atHost(s string, hosts []string) (n int) {
	r, size := utf8.DecodeRuneInString(s)
	if !isAt(r) {
		return 0
	}
	s = s[size:]
	for _, host := range hosts {
		other := otherSpelling(host)
		for _, h := range [...]string{host, withoutPort(host), other, withoutPort(other)} {
			if h != "" && len(s) >= len(h) && strings.EqualFold(s[:len(h)], h) && endsHost(s[len(h):]) {
				n = max(n, size+len(h))
			}
		}
	}
	return n
}

// otherSpelling returns an internationalized host in ASCII if it is in Unicode, and the reverse.
func otherSpelling(host string) string {
	if ascii(host) {
		return UnicodeHost(host)
	}
	encoded, _ := ASCIIHost(host)
	return encoded
}

// withoutPort returns a host without its port. An IPv6 address keeps its brackets.
func withoutPort(host string) string {
	if i := strings.LastIndexByte(host, ':'); i > strings.LastIndexByte(host, ']') {
		return host[:i]
	}
	return host
}

// endsHost reports whether the text after a host name neither extends the name nor adds a port.
func endsHost(after string) bool {
	r, size := utf8.DecodeRuneInString(after)
	next, _ := utf8.DecodeRuneInString(after[size:])
	switch r {
	case '.':
		return !spaced(next)
	case '-':
		label := span(after, func(r rune) bool { return spaced(r) || r == '-' })
		return strings.Trim(after[:label], "-") == ""
	case ':':
		return !unicode.IsDigit(next)
	}
	return !spaced(r)
}

// isLocal reports whether a string that links parsed as a remote address ends with an address on
// one of these hosts.
func isLocal(address string, hosts []string) bool {
	last := strings.LastIndexAny(address, atSigns)
	return last > 0 && !strings.Contains(address, "/") && strings.ContainsAny(address[:last], atSigns) && atHost(address[last:], hosts) > 0
}

// MaxAddress is the maximum size of an address, in bytes.
const MaxAddress = 320

// addressPattern is an address without its first @. Its host has a dot or a port.
const addressPattern = `[\pL\pN_][\pL\pN_.~-]*@(?:` + hostLabel + `+(?:\.` + hostLabel + `+)*:\d{1,5}|` + hostLabel + `+(?:\.` + hostLabel + `*[\pL\pN\pM])+)`

const hostLabel = `[\pL\pN\pM-]`

var (
	wholeAddress   = regexp.MustCompile(`^` + addressPattern + `$`)
	addressMention = regexp.MustCompile(`(?:^|[^\w/=@])(@` + addressPattern + `)`)
)

// Address returns the form in which addresses are compared: that of SpelledAddress, in lower case. It
// returns false for anything but an address.
func Address(s string) (string, bool) {
	spelled, ok := SpelledAddress(s)
	lower := strings.ToLower(spelled)
	return lower, ok && len(lower) <= MaxAddress
}

// SpelledAddress returns an address without its first @ or acct:, and with its host in ASCII. The name keeps
// its capitals.
func SpelledAddress(s string) (string, bool) {
	s = strings.TrimPrefix(strings.TrimPrefix(strings.TrimFunc(s, invisible), "@"), "acct:")
	if len(s) > MaxAddress || !wholeAddress.MatchString(s) {
		return s, false
	}
	name, host, _ := strings.Cut(s, "@")
	host, ok := ASCIIHost(host)
	return name + "@" + host, ok && len(name)+len("@")+len(host) <= MaxAddress
}

// UnicodeAddress returns a username for display. If it is an address, its host is in Unicode.
func UnicodeAddress(username string) string {
	if name, host, ok := strings.Cut(username, "@"); ok && strings.Contains(host, punycodePrefix) {
		return name + "@" + UnicodeHost(host)
	}
	return username
}

// AsWritten returns some of a text's Addresses as SpelledAddress would, because a server may insist on the capitals.
func AsWritten(s string, wanted []string) []string {
	all := slices.Clone(wanted)
	for _, at := range addressMention.FindAllStringSubmatch(s, MaxEntities) {
		spelled, _ := SpelledAddress(withoutNextWord(at[1]))
		if i := slices.Index(all, strings.ToLower(spelled)); i >= 0 {
			all[i] = spelled
		}
	}
	return all
}

// withoutNextWord cuts off what follows an address in a script without spaces, as in @ada@example.orgさん.
func withoutNextWord(mention string) string {
	host := strings.LastIndexByte(mention, '@')
	dot, before := host+strings.IndexByte(mention[host:], '.'), '.'
	if dot < host {
		return mention
	}
	for i, r := range mention[dot:] {
		if unspaced(r) && before < utf8.RuneSelf && spaced(before) {
			return mention[:dot+i]
		}
		before = r
	}
	return mention
}

// addresses returns the addresses in a text as mentions, except those within one of its links or hashtags.
func addresses(s string, found []Entity) (all []Entity) {
	if strings.Count(s, "@") < 2 {
		return nil
	}
	read, chars := 0, 0
	for _, at := range addressMention.FindAllStringSubmatchIndex(s, MaxEntities) {
		at[3] = at[2] + len(withoutNextWord(s[at[2]:at[3]]))
		e := Entity{Type: Mention, Start: chars + utf8.RuneCountInString(s[read:at[2]])}
		e.End = e.Start + utf8.RuneCountInString(s[at[2]:at[3]])
		read, chars = at[3], e.End
		address, ok := Address(s[at[2]:at[3]])
		if e.Username = address; ok && !slices.ContainsFunc(found, func(o Entity) bool { return o.Start < e.Start && e.overlaps(o) }) {
			all = append(all, e)
		}
	}
	return all
}

func (e Entity) overlaps(o Entity) bool { return e.Start < o.End && o.Start < e.End }

// Addresses returns up to MaxNames distinct addresses in a text that are not on one of the hosts. found
// holds the text's entities.
func Addresses(s string, found []Entity, hosts ...string) (all []string) {
	for _, e := range addresses(s, found) {
		if _, local := LocalName(e.Username, hosts...); !local && len(all) < MaxNames && !slices.Contains(all, e.Username) {
			all = append(all, e.Username)
		}
	}
	return all
}

// ResolveAddresses is like Resolve, and also adds a mention for each address that users has an id for.
func ResolveAddresses(s string, found []Entity, users map[string]string) []Entity {
	remote := Resolve(addresses(s, found), users)
	found = Resolve(found, users)
	if len(remote) == 0 {
		return found
	}
	found = append(slices.DeleteFunc(found, func(e Entity) bool { return slices.ContainsFunc(remote, e.overlaps) }), remote...)
	slices.SortFunc(found, func(a, b Entity) int { return a.Start - b.Start })
	return found
}
