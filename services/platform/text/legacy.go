package text

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// This file reads hashtags and mentions by the simpler rules of the first release. The posts that it
// stored keep them until they are edited.

// FormerTags returns the hashtags that the first release finds in a text, in the form in
// which it compares them.
func FormerTags(s string) []string {
	if !HasSigils(s) {
		return nil
	}
	var tags []string
	before := ' '
	for i, r := range s {
		begins := (r == '#' || r == '＃') && !formerTagRune(before) && before != '&' && before != '/'
		before = r
		if !begins || len(tags) == MaxTags {
			continue
		}
		rest := s[i+utf8.RuneLen(r):]
		if tag := formerTag(rest[:span(rest, formerTagRune)]); tag != "" && !slices.Contains(tags, tag) {
			tags = append(tags, tag)
		}
	}
	return tags
}

func formerTag(tag string) string {
	folded := strings.ToLower(norm.NFKC.String(tag))
	if span(folded, formerTagRune) < len(folded) || !strings.ContainsFunc(folded, unicode.IsLetter) || utf8.RuneCountInString(folded) > MaxTag {
		return ""
	}
	return folded
}

func formerTagRune(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.Is(unicode.M, r) || r == '_'
}

// FormerNames returns the usernames that the first release finds in a text, in lower case.
func FormerNames(s string) []string {
	var names []string
	for at := 0; len(names) < MaxNames; {
		i := strings.IndexByte(s[at:], '@')
		if i < 0 {
			break
		}
		i += at
		at = i + 1 + span(s[i+1:], formerNameRune)
		if i > 0 && formerNameRune(rune(s[i-1])) || at == i+1 || at-i-1 > formerName {
			continue
		}
		if name := strings.ToLower(s[i+1 : at]); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// formerName is the maximum length of a name that the first release finds.
const formerName = 32

func formerNameRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_'
}

// Spellings returns the forms under which posts with a hashtag may be indexed: first the result of
// FoldTag, then the first release's forms of the tag as typed and of its other common spellings. It
// returns nil for an invalid hashtag.
func Spellings(tag string) []string {
	folded := FoldTag(tag)
	if folded == "" {
		return nil
	}
	all := []string{folded}
	for _, former := range []string{
		strings.TrimLeft(tag, "#＃﹟"), strings.ReplaceAll(folded, "ss", "ß"), dotless(folded), persian.Replace(folded), finalSigma(folded),
	} {
		if former = formerTag(former); former != "" && !slices.Contains(all, former) {
			all = append(all, former)
		}
	}
	return all
}

// dotless returns the Turkish spelling of a word, with a dotless i, if it has non-ASCII letters.
func dotless(s string) string {
	if ascii(s) {
		return s
	}
	return strings.ReplaceAll(s, "i", "ı")
}

var persian = strings.NewReplacer("ك", "ک", "ي", "ی")

// finalSigma returns a word with a trailing sigma changed to the Greek final form.
func finalSigma(s string) string {
	if rest, ok := strings.CutSuffix(s, "σ"); ok {
		return rest + "ς"
	}
	return s
}
