package emoji

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/social"
)

// Set is a community's emoji at one time. It never changes. A nil Set is empty.
type Set struct {
	all []social.Emoji // in the order of their shortcodes
}

// Get returns the emoji with a shortcode, which has no colons.
func (s *Set) Get(shortcode string) (e social.Emoji, ok bool) {
	if s == nil {
		return e, false
	}
	i, ok := slices.BinarySearchFunc(s.all, shortcode, func(e social.Emoji, shortcode string) int { return strings.Compare(e.Shortcode, shortcode) })
	if ok {
		e = s.all[i]
	}
	return e, ok
}

// In returns the emoji that texts use, each once, in order.
func (s *Set) In(texts ...string) (used []social.Emoji) {
	for _, text := range texts {
		for _, e := range s.Find(text) {
			if !slices.Contains(used, e) {
				used = append(used, e)
			}
		}
	}
	return used
}

// Find yields each use of an emoji in a text, with the byte offset of its first colon. As in Mastodon,
// a :shortcode: does not count if it touches a letter, a digit or another colon.
func (s *Set) Find(text string) iter.Seq2[int, social.Emoji] {
	return func(yield func(int, social.Emoji) bool) {
		if s == nil || len(s.all) == 0 {
			return
		}
		before, rest, more := strings.Cut(text, ":")
		for isFirst := true; more; isFirst = false {
			at := len(text) - len(rest) - 1
			var shortcode string
			shortcode, rest, more = strings.Cut(rest, ":")
			left, _ := utf8.DecodeLastRuneInString(before)
			right, _ := utf8.DecodeRuneInString(rest)
			if more && (isFirst || before != "") && !joins(left) && !joins(right) {
				if e, ok := s.Get(shortcode); ok && !yield(at, e) {
					return
				}
			}
			before = shortcode
		}
	}
}

func joins(r rune) bool { return r == ':' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func isShortcode(s string) bool {
	isOther := func(r rune) bool {
		return r != '_' && (r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r))
	}
	return len(s) >= 2 && len(s) <= social.MaxShortcode && !strings.ContainsFunc(s, isOther)
}
