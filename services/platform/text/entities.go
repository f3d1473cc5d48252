package text

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Type is the kind of an Entity.
type Type string

// The types of entities.
const (
	Mention Type = "mention"
	Tag     Type = "tag"
	Link    Type = "link"
)

// Entity is a mention, hashtag or link in a text.
type Entity struct {
	Type     Type   `json:"type" enum:"mention,tag,link"`
	Start    int    `json:"start" doc:"The offset of its first character, including the @ or #. Offsets count code points from 0."`
	End      int    `json:"end" doc:"The offset after its last character."`
	User     string `json:"user,omitempty" doc:"For a mention: the user's ID, which does not change with the username."`
	Username string `json:"username,omitempty" doc:"For a mention: the user's current name, which can differ from the text. Absent if it is unavailable."`
	Tag      string `json:"tag,omitempty" doc:"For a hashtag: its normalized name, without #."`
	URL      string `json:"url,omitempty" doc:"For a link: its URL. It always starts with http:// or https://, even if the text has no scheme."`
}

// Limits per text. Anything beyond them is plain text.
const (
	MaxTag      = 64  // characters of a hashtag
	MaxTags     = 32  // different hashtags
	MaxNames    = 20  // different names that are mentioned
	MaxEntities = 256 // mentions, hashtags and links, repeated ones included
)

// Sigils are the characters that start a mention or hashtag.
const Sigils = "@#＠﹫＃﹟"

// Entities returns the mentions, hashtags and links of a text, in order and without overlaps. A
// mention's Username is the name in the text, in lower case, and its User is empty: the caller must
// resolve the name.
//
// Hashtags follow UAX #31, section 6, with letters, marks, digits and _ of any script. An @ or #
// within a link, an email address or a word is ignored. An address such as @ada@example.org is a
// mention only if it is on one of the hosts.
func Entities(s string, hosts ...string) []Entity {
	f := finder{text: s, hosts: hosts, before: ' '}
	if mayLink(s) {
		for _, l := range links(s, MaxEntities) {
			if l.url == "" && isLocal(s[l.start:l.end], hosts) {
				continue
			}
			f.scan(l.start)
			f.add(Entity{Type: Link, URL: l.url}, l.start, l.end)
			f.at, f.before = l.end, 'x'
		}
	}
	if HasSigils(s[f.at:]) {
		f.scan(len(s))
	}
	return f.found
}

// HasSigils reports whether a text contains one of Sigils.
func HasSigils(s string) bool {
	return strings.IndexByte(s, '@') >= 0 || strings.IndexByte(s, '#') >= 0 || strings.IndexByte(s, wideSigils) >= 0 && strings.ContainsAny(s, Sigils)
}

// MayHaveSigils is like HasSigils, for a text embedded in other bytes.
func MayHaveSigils(b []byte) bool {
	return bytes.IndexByte(b, '@') >= 0 || bytes.IndexByte(b, '#') >= 0 || bytes.IndexByte(b, wideSigils) >= 0
}

// wideSigils is the first byte of the non-ASCII Sigils.
const wideSigils = 0xef

// mayLink reports whether a dot or colon occurs within a word.
func mayLink(s string) bool {
	for i := range len(s) - 1 {
		if (s[i] == '.' || s[i] == ':') && s[i+1] > ' ' {
			return true
		}
	}
	return false
}

// Tags returns the hashtags of a text, folded, without duplicates, in their order.
func Tags(s string) []string { return TagsOf(Entities(s)) }

// TagsOf returns the distinct hashtags among entities.
func TagsOf(found []Entity) []string {
	var tags []string
	for _, e := range found {
		if e.Type == Tag && !slices.Contains(tags, e.Tag) {
			tags = append(tags, e.Tag)
		}
	}
	return tags
}

// NamesOf returns the distinct mentioned names among entities.
func NamesOf(found []Entity) []string {
	var names []string
	for _, e := range found {
		if e.Type == Mention && !slices.Contains(names, e.Username) {
			names = append(names, e.Username)
		}
	}
	return names
}

// UsersOf returns the ids of the users whom entities mention, without duplicates: during a
// rename, both names belong to one account.
func UsersOf(found []Entity) []string {
	var ids []string
	for _, e := range found {
		if e.User != "" && !slices.Contains(ids, e.User) {
			ids = append(ids, e.User)
		}
	}
	return ids
}

// Resolve sets the user of each mention from users, which maps names to ids, and returns the
// entities without the mentions that have no user.
func Resolve(found []Entity, users map[string]string) []Entity {
	var all []Entity
	for _, e := range found {
		if e.Type == Mention {
			if e.User = users[e.Username]; e.User == "" {
				continue
			}
		}
		all = append(all, e)
	}
	return all
}

// finder scans a text from start to end.
type finder struct {
	text   string
	hosts  []string
	at     int  // bytes read
	before rune // the character before at
	found  []Entity
	bytes  int // where the last entity ends, in bytes
	chars  int // the same in characters
}

// scan finds mentions and hashtags that begin before to.
func (f *finder) scan(to int) {
	for f.at < to {
		if c := f.text[f.at]; c < utf8.RuneSelf && c != '@' && c != '#' { // the common case
			f.at, f.before = f.at+1, rune(c)
			continue
		}
		r, size := utf8.DecodeRuneInString(f.text[f.at:])
		start, rest := f.at, f.text[f.at+size:to]
		f.at += size
		switch r {
		case '@', '＠', '﹫':
			if n := f.name(start, rest); n > 0 {
				f.at += n + atHost(rest[n:], f.hosts)
				f.add(Entity{Type: Mention, Username: Username(rest[:n])}, start, f.at)
			}
		case '#', '＃', '﹟':
			if n := f.tag(start, rest); n > 0 {
				f.at += n
				f.add(Entity{Type: Tag, Tag: FoldTag(rest[:n])}, start, f.at)
			}
		}
		f.before, _ = utf8.DecodeLastRuneInString(f.text[:f.at])
	}
}

// add adds an entity between two offsets in bytes, unless there are too many or it has no
// target.
func (f *finder) add(e Entity, start, end int) {
	if e.Username+e.Tag+e.URL == "" || len(f.found) == MaxEntities {
		return
	}
	if e.Tag != "" && tooMany(TagsOf(f.found), e.Tag, MaxTags) ||
		e.Username != "" && tooMany(NamesOf(f.found), e.Username, MaxNames) {
		return
	}
	e.Start = f.chars + utf8.RuneCountInString(f.text[f.bytes:start])
	e.End = e.Start + utf8.RuneCountInString(f.text[start:end])
	f.bytes, f.chars = end, e.End
	f.found = append(f.found, e)
}

func tooMany(all []string, one string, limit int) bool {
	return len(all) >= limit && !slices.Contains(all, one)
}

// name returns the length of the username at the beginning of rest, which follows an @ at start. It
// returns 0 if this is not a local mention: the @ is within a word, the name is followed by a
// letter that usernames cannot contain, or the name is on another server.
func (f *finder) name(start int, rest string) int {
	before := strings.TrimRight(f.text[:start], "_")
	if r, _ := utf8.DecodeLastRuneInString(before); before != "" && spaced(r) {
		return 0
	}
	first, _ := utf8.DecodeRuneInString(rest)
	n := span(rest, func(r rune) bool {
		return (r < utf8.RuneSelf || fullWidth(r)) && spaced(r) || r == '_' || r == '＿' && fullWidth(first)
	})
	after := rest[n:]
	if atHost(after, f.hosts) > 0 {
		return n
	}
	if r, _ := utf8.DecodeRuneInString(after); spaced(r) || hasDomain(after) {
		return 0
	}
	if len(before) < start { // _@ada_ is emphasis
		n = len(strings.TrimRight(rest[:n], "_"))
	}
	return n
}

// fullWidth reports whether a character is the wide form of an ASCII one, as East Asian keyboards type it.
func fullWidth(r rune) bool { return r >= '！' && r <= '～' }

// hasDomain reports whether the text after a name continues with @ and a host name.
func hasDomain(s string) bool {
	r, size := utf8.DecodeRuneInString(s)
	if r != '@' && r != '＠' {
		return false
	}
	host := s[size:]
	n := span(host, func(r rune) bool { return spaced(r) || unspaced(r) || r == '-' })
	if n == 0 || n == len(host) || host[n] != '.' {
		return false
	}
	next, _ := utf8.DecodeRuneInString(host[n+1:])
	return unicode.IsLetter(next) || unicode.IsDigit(next)
}

// tag returns the length of the hashtag at the beginning of rest, which follows a # at start, or 0
// if there is none. A # in HTML or in a path does not start a hashtag.
func (f *finder) tag(start int, rest string) int {
	if tagRune(f.before) || strings.ContainsRune("&/=", f.before) ||
		strings.HasSuffix(f.text[:start], `="`) || strings.HasSuffix(f.text[:start], `='`) {
		return 0
	}
	if r, _ := utf8.DecodeRuneInString(rest); unicode.Is(unicode.M, r) {
		return 0 // a mark modifies the #, as in the keycap emoji
	}
	return tagEnd(rest)
}

// tagEnd returns the length of the longest prefix of s that has hashtag syntax.
func tagEnd(s string) int {
	end, dotted := 0, true
	for i, r := range s {
		switch {
		case tagRune(r):
			if strings.HasPrefix(s[i+utf8.RuneLen(r):], "\uFE0F") { // a keycap digit emoji
				return end
			}
			end, dotted = i+utf8.RuneLen(r), false
		case joiner(r):
		case medial(r) && !dotted:
			dotted = true
		default:
			return end
		}
	}
	return end
}

// tagRune reports whether a character can be anywhere in a hashtag.
func tagRune(r rune) bool {
	return unicode.In(r, unicode.L, unicode.Nl, unicode.Nd, unicode.Mn, unicode.Mc, unicode.Pc) || r == '׳'
}

// medial reports whether a character can occur in the middle of a hashtag: the optional medial
// characters of UAX #31 that are not also punctuation between words.
func medial(r rune) bool {
	switch r {
	case '\u00B7', '\u0387', '\u2027', // middle dots: il·lusió
		'\u30FB', '\uFF65', '\u30A0', // Katakana: スター・ウォーズ
		'\u05F4', '\u0F0B': // within Hebrew acronyms, between Tibetan syllables
		return true
	}
	return false
}

// joiner reports whether a character is invisible and changes only how the characters
// beside it are shown.
func joiner(r rune) bool {
	switch r {
	case '\u00AD', '\u061C', '\u200C', '\u200D', '\u200E', '\u200F', '\u2060':
		return true
	}
	return false
}

// spaced reports whether a character is a word character in a script that separates words with
// spaces.
func spaced(r rune) bool {
	return (unicode.IsLetter(r) || unicode.IsNumber(r) || unicode.Is(unicode.M, r)) && !unspaced(r)
}

// unspaced reports whether a letter belongs to a script that does not separate words, or attaches
// particles to them, so that it can follow a name or link without being part of it.
func unspaced(r rune) bool {
	return r >= 0x0E00 && (r == 'ー' || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul,
		unicode.Bopomofo, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tibetan))
}

// span returns the length in bytes of the longest prefix of s whose characters all satisfy in.
func span(s string, in func(rune) bool) int {
	if n := strings.IndexFunc(s, func(r rune) bool { return !in(r) }); n >= 0 {
		return n
	}
	return len(s)
}

// FoldTag returns the form in which hashtags are compared, without the #, or "" for an invalid
// hashtag. Hashtags consist of letters, digits and _ of any script, not only digits, and have at
// most MaxTag characters.
func FoldTag(tag string) string {
	tag = strings.TrimLeft(tag, "#＃﹟")
	if tag == "" || tagEnd(tag) != len(tag) {
		return ""
	}
	folded := Name(tag)
	if tagEnd(folded) != len(folded) || !strings.ContainsFunc(folded, unicode.IsLetter) || utf8.RuneCountInString(folded) > MaxTag {
		return ""
	}
	return folded
}
