package text

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
	"golang.org/x/text/unicode/norm"
)

// origin maps each byte offset of a normalized text, including its end, to the offset in the
// original text. It is nil if nothing was changed.
type origin []int

// span maps a range of the normalized text to the original text.
func (o origin) span(start, end int) (int, int) {
	if o == nil {
		return start, end
	}
	last := o[end-1]
	for end < len(o)-1 && o[end] == last {
		end++
	}
	return o[start], o[end]
}

// composed normalizes a text for splitting into words: characters are composed and have their
// normal width, and link paths are decoded.
func composed(s string) (string, origin) {
	s, decoded := unescaped(s)
	if ascii(s) || norm.NFKC.IsNormalString(s) {
		return s, decoded
	}
	var b []byte
	var from origin
	for i := 0; i < len(s); {
		n := norm.NFKC.NextBoundaryInString(s[i:], true)
		switch r, _ := utf8.DecodeRuneInString(s[i:]); {
		case r == '´': // often typed for an apostrophe
			b = append(b, '\'')
		case r < firstSign && unicode.Is(unicode.So, r): // ™ is not part of the preceding word
			b = append(b, s[i:i+n]...)
		default:
			b = norm.NFKC.AppendString(b, s[i:i+n])
		}
		for len(from) < len(b) {
			from = append(from, i)
		}
		i += n
	}
	from = append(from, len(s))
	if decoded != nil {
		for i, at := range from {
			from[i] = decoded[at]
		}
	}
	return string(b), from
}

// unescaped decodes what browsers encode in links: host names, and percent-encoded text between the
// first dot or slash and the next space.
func unescaped(s string) (string, origin) {
	if !strings.Contains(s, "%") && !strings.Contains(s, "--") {
		return s, nil
	}
	var b []byte
	var from origin
	link, before := false, ' '
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		part, n := "", 0
		switch {
		case unicode.IsSpace(r):
			link = false
		case strings.ContainsRune("./?", r):
			link = true
		case r == '%' && link:
			part, n = escape(s[i:])
		case !letter(before):
			part, n = host(s[i:])
		}
		if n == 0 {
			part, n = string(r), size
		}
		b, before = append(b, part...), r
		for len(from) < len(b) {
			from = append(from, i)
		}
		i += n
	}
	return string(b), append(from, len(s))
}

// host decodes the part of a host name at the start of a text. It also returns the encoded length,
// or 0 if the part is not encoded.
func host(s string) (string, int) {
	const encoded = "xn--"
	if len(s) < len(encoded) || !strings.EqualFold(s[:len(encoded)], encoded) {
		return "", 0
	}
	n := span(s, func(r rune) bool { return r == '-' || r < utf8.RuneSelf && letter(r) })
	decoded, err := idna.Punycode.ToUnicode(strings.ToLower(s[:n]))
	if err != nil {
		return "", 0
	}
	return decoded, n
}

// escape returns the percent-encoded character at the beginning of a text, and the length
// of its encoding, 0 if there is none.
func escape(s string) (string, int) {
	var b []byte
	for n := 3; n <= len(s) && len(b) < utf8.UTFMax && s[n-3] == '%'; n += 3 {
		c, err := strconv.ParseUint(s[n-2:n], 16, 8)
		if err != nil {
			break
		}
		b = append(b, byte(c))
		if r, size := utf8.DecodeRune(b); r != utf8.RuneError && size == len(b) {
			return string(r), n
		}
	}
	return "", 0
}
