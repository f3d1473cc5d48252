package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"grapevine/services/social"
)

// mention matches an @ followed by a name, unless the @ itself follows a letter, digit or
// underscore.
var mention = regexp.MustCompile(`(?:^|[^A-Za-z0-9_])@([A-Za-z0-9_]+)`)

// mentioned returns the distinct usernames that a text mentions, in lower case: at most
// social.MaxMentions, without those that are too long.
func mentioned(text string) []string {
	var names []string
	for _, found := range mention.FindAllStringSubmatch(text, -1) {
		name := strings.ToLower(found[1])
		if len(name) <= social.MaxUsername && !slices.Contains(names, name) && len(names) < social.MaxMentions {
			names = append(names, name)
		}
	}
	return names
}

// The vocabulary. Its words contain digits, so that no language's stemmer changes them.
const (
	words = 40
	tags  = 8
)

func word(n int) string { return fmt.Sprintf("w%03dx", n) }
func tag(n int) string  { return fmt.Sprintf("tag%dx", n) }

// text returns a random text of words, tags and mentions of the user of, unless that is "".
func (p *Player) text(of string) string {
	var parts []string
	r := p.rand
	for range 2 + r.IntN(5) {
		parts = append(parts, word(r.IntN(words)))
	}
	for r.IntN(3) == 0 {
		parts = append(parts, "#"+tag(r.IntN(tags)))
	}
	for of != "" && r.IntN(4) == 0 {
		parts = append(parts, "@"+p.Model.users[of].name)
	}
	return strings.Join(parts, " ")
}
