package mastodon

import (
	"sync"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"
)

type namedLanguage struct {
	Code string `json:"code"`
	Name string `json:"name"`
}

// postLanguages returns the languages that apps offer for a post: those with a two-letter code, and the written forms of
// Chinese. A post may have any other BCP 47 tag too.
var postLanguages = sync.OnceValue(func() (all []namedLanguage) {
	names := display.English.Tags()
	for first := 'a'; first <= 'z'; first++ {
		for second := 'a'; second <= 'z'; second++ {
			code := string([]rune{first, second})
			tag, err := language.Deprecated.Parse(code)
			if err == nil && tag.String() == code && names.Name(tag) != "" {
				all = append(all, namedLanguage{code, names.Name(tag)})
			}
		}
	}
	for _, code := range []string{"zh-CN", "zh-HK", "zh-TW"} {
		all = append(all, namedLanguage{code, names.Name(language.MustParse(code))})
	}
	return all
})
