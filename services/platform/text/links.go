package text

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"mvdan.cc/xurls/v2"
)

// link is a byte range of a text in which @ and # do not start mentions or hashtags: a web link or,
// if url is empty, another kind of address.
type link struct {
	start, end int
	url        string
}

// address matches URLs that begin with a scheme.
var address = sync.OnceValue(func() *regexp.Regexp {
	found, err := xurls.StrictMatchingScheme(`[a-z][a-z0-9+]*://`)
	if err != nil {
		panic(err) // the expression is constant
	}
	return found
})

// findAddress returns where address first matches. Most links are plain, and need no regular expression,
// which would be most of the cost of reading their post.
func findAddress(s string) []int {
	isAlphanumeric := func(r rune) bool { return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' }
	isSpecial := func(r rune) bool { return !isAlphanumeric(r) && !strings.ContainsRune("./-_?=&%", r) }
	rest, isWeb := strings.CutPrefix(s, "https://")
	if isWeb && !strings.ContainsFunc(rest, isSpecial) && isAlphanumeric(rune(s[len(s)-1])) {
		return []int{0, len(s)}
	}
	return address().FindStringIndex(s)
}

// links returns up to limit links and other addresses in a text, in order.
func links(s string, limit int) []link {
	var all []link
	for at := 0; at < len(s) && len(all) < limit; {
		end := at + candidateLen(s[at:])
		// Fast path: most words cannot contain a link.
		if sign := strings.IndexAny(s[at:end], ".:"); sign >= 0 && at+sign < end-1 {
			all = appendLinks(all, s, at, end, limit)
		}
		at = end
	}
	return all
}

// candidateLen returns the length of the longest prefix of s that could be one link: up to a space,
// punctuation that no address contains, or the start of text in a script without spaces.
func candidateLen(s string) int {
	before := ' '
	for i, r := range s {
		ends := false
		switch {
		case r < utf8.RuneSelf:
			switch r {
			case '<', '>', '"', '`', '|', '^':
				ends = true
			case ',', ';', '\'':
				ends = strings.HasPrefix(s[i+1:], "http")
			default:
				ends = r <= ' '
			}
		case unspaced(r):
			ends = before < utf8.RuneSelf && spaced(before)
		case unicode.In(r, unicode.P, unicode.S, unicode.Z, unicode.Cf):
			ends = (!unicode.Is(unicode.Pd, r) || r == '—') && !medial(r) && r != '’' && r != '＠' && r != '\u200C' && r != '\u200D'
		}
		if ends && i > 0 {
			return i
		}
		if before = r; ends {
			_, size := utf8.DecodeRuneInString(s)
			return size
		}
	}
	return len(s)
}

// appendLinks appends the links between two offsets.
func appendLinks(all []link, s string, at, end, limit int) []link {
	for at < end && len(all) < limit {
		from, to := end, end
		if strings.Contains(s[at:end], "://") {
			if found := findAddress(s[at:end]); found != nil {
				from = at + found[0]
				to = from + len(unquoted(s[:from], trimAfterHost(s[from:at+found[1]])))
			}
		}
		if l, ok := findSchemeless(s, at, from, end); ok {
			all, at = append(all, l), l.end
			continue
		}
		if from < to {
			all = append(all, link{from, to, webURL(s[from:to])})
		}
		at = to
	}
	return all
}

// trimAfterHost removes text that follows an address's host name but is not part of the address, as
// in https://a.example's.
func trimAfterHost(address string) string {
	host := strings.Index(address, "://") + len("://")
	end := len(address)
	if n := strings.IndexAny(address[host:], "/?#"); n >= 0 {
		end = host + n
	}
	if n := strings.IndexAny(address[host:end], "'’,;!*()&="); n > 0 && !strings.Contains(address[host:end], "@") {
		return strings.TrimRight(address[:host+n], ".")
	}
	return address
}

// unquoted removes trailing characters from an address that close punctuation before it: quotation
// marks, and emphasis as in _https://a.example_.
func unquoted(before, address string) string {
	address = strings.TrimRight(address, "’")
	if r, _ := utf8.DecodeLastRuneInString(before); r == '_' || r == '~' {
		address = strings.TrimRight(address, string(r))
	}
	return address
}

// webURL returns a link with its scheme in lower case, or "" if it is not an HTTP or HTTPS link.
func webURL(s string) string {
	scheme, rest, _ := strings.Cut(s, "://")
	scheme = strings.ToLower(scheme)
	first, _ := utf8.DecodeRuneInString(rest)
	if scheme != "http" && scheme != "https" || !unicode.IsLetter(first) && !unicode.IsNumber(first) && first != '[' {
		return ""
	}
	return scheme + "://" + rest
}

// findSchemeless finds the first address without a scheme that begins between at and until: a web
// page, an email address or a remote account. The address extends at most to end.
func findSchemeless(s string, at, until, end int) (link, bool) {
	low := at
	for at < until {
		at += span(s[at:until], func(r rune) bool { return !hostRune(r) })
		from := at
		at += span(s[at:until], func(r rune) bool { return hostRune(r) || r == '.' })
		host := strings.TrimRight(s[from:at], ".")
		hostEnd := from + len(host)
		if !isHost(host, s[hostEnd:end]) {
			continue
		}
		label, _, _ := strings.Cut(host, ".")
		if i := strings.LastIndexFunc(label, unspaced); i >= 0 { // 見てexample.com
			if _, size := utf8.DecodeRuneInString(label[i:]); i+size < len(label) {
				from += i + size
			}
		}
		low = max(low, from-maxAccount)
		start := low + len(strings.TrimRightFunc(s[low:from], accountRune))
		if strings.ContainsAny(s[start:from], "@＠") { // ada@mail.example, @ada.example
			return link{start: start, end: hostEnd}, true
		}
		if before, ok := strings.CutSuffix(s[low:from], ":"); ok { // @ada:matrix.example
			account := before[len(strings.TrimRightFunc(before, accountRune)):]
			if strings.HasPrefix(account, "@") && len(account) > 1 {
				return link{start: from - len(":") - len(account), end: hostEnd}, true
			}
		}
		if r, _ := utf8.DecodeLastRuneInString(s[:from]); from > 0 && strings.ContainsRune(`#＃$/\_`, r) {
			continue
		}
		to := hostEnd // extended only if a port, path, query or fragment follows
		if to < end && strings.IndexByte("/?#:", s[to]) >= 0 {
			to = end
		}
		const scheme = "https://"
		if found := address().FindStringIndex(scheme + s[from:to]); found != nil {
			whole := unquoted(s[:from], s[from:from+found[1]-len(scheme)])
			return link{start: from, end: from + len(whole), url: scheme + whole}, true
		}
	}
	return link{}, false
}

func hostRune(r rune) bool { return r == '-' || spaced(r) || unspaced(r) }

// maxAccount is the maximum number of bytes examined before a host name.
const maxAccount = 128

// accountRune reports whether a character can occur in an account's address, before the host name.
func accountRune(r rune) bool { return spaced(r) || strings.ContainsRune("@＠_.+-", r) }

// fileExtensions are top-level domains that are also file name extensions.
var fileExtensions = []string{"md", "mov", "ps", "py", "rs", "sh", "so", "zip"}

// isHost reports whether a name without a scheme is meant as a host name. It could also be a
// number, a file name, or two sentences with no space between them.
func isHost(name, after string) bool {
	dot := strings.LastIndexByte(name, '.')
	if dot <= 0 {
		return false
	}
	top := name[dot+1:]
	if first, _ := utf8.DecodeRuneInString(top); unicode.IsUpper(first) && top != strings.ToUpper(top) {
		return false
	}
	top = strings.ToLower(top)
	_, known := slices.BinarySearch(xurls.TLDs, top)
	if !known && !slices.Contains(xurls.PseudoTLDs, top) {
		return false
	}
	return strings.HasPrefix(after, "/") || !slices.Contains(fileExtensions, top) && strings.Trim(name[:dot], "0123456789.") != ""
}
