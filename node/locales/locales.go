// Package locales translates what the server itself writes for people: public pages, the OAuth consent
// page and emails. Messages are English, have {placeholders}, and are looked up in gettext catalogues.
//
// Each language is a directory that is named after its tag. It has server.po for this package, and app.po
// for the web app. server.pot lists the messages of the Go code and its templates.
package locales

import (
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/leonelquinteros/gotext"
	"golang.org/x/text/language"

	"grapevine/services/social"
)

//go:generate go test -run TestTheCommittedTemplateIsCurrent -update .

//go:embed */server.po
var files embed.FS

// Locale is a language with its catalogue. It is safe for concurrent use.
type Locale struct {
	// Language is its BCP 47 tag, and Direction is ltr or rtl, as in HTML.
	Language, Direction string

	digits    language.Tag     // that formats numbers
	catalogue func() catalogue // parsed on first use, not at node startup
}

// catalogue is empty for English.
type catalogue struct {
	texts   map[key]string
	plurals *gotext.Po
}

type key struct{ context, message string }

const rightToLeft = "rtl"

func newLocale(name string, load func() catalogue) *Locale {
	tag := language.Make(name)
	l := &Locale{Language: tag.String(), Direction: "ltr", catalogue: sync.OnceValue(load)}
	l.digits, _ = tag.SetTypeForKey("nu", "latn") // as in dates, and as browsers write Arabic without a region
	if script, _ := tag.Script(); slices.Contains([]string{"Adlm", "Arab", "Hebr", "Nkoo", "Syrc", "Thaa"}, script.String()) {
		l.Direction = rightToLeft
	}
	return l
}

func parse(name string) catalogue {
	source, _ := files.ReadFile(name) // it is embedded
	c := catalogue{map[key]string{}, gotext.NewPo()}
	c.plurals.Parse(source)
	contexts := c.plurals.GetDomain().GetCtxTranslations()
	contexts[""] = c.plurals.GetDomain().GetTranslations()
	for context, translations := range contexts {
		for message, translation := range translations {
			if message != "" { // that is the header
				c.texts[key{context, message}] = translation.Get()
			}
		}
	}
	return c
}

// all has English first.
var all = sync.OnceValue(func() []*Locale {
	found := []*Locale{newLocale("en", func() catalogue { return catalogue{} })}
	names, _ := fs.Glob(files, "*/server.po") // the pattern is valid
	for _, name := range names {
		found = append(found, newLocale(path.Dir(name), func() catalogue { return parse(name) }))
	}
	return found
})

var matcher = sync.OnceValue(func() language.Matcher {
	var tags []language.Tag
	for _, l := range all() {
		tags = append(tags, language.Make(l.Language))
	}
	return language.NewMatcher(tags)
})

// English returns the locale in which the messages are written.
func English() *Locale { return all()[0] }

// Match returns the locale of the first language that has one, in any region, or else English.
func Match(wanted social.Languages) *Locale {
	for name := range strings.FieldsFuncSeq(string(wanted), func(r rune) bool { return r == ',' }) {
		if tag, err := language.Parse(name); err == nil {
			if _, i, confidence := matcher().Match(tag); confidence >= language.High {
				return all()[i]
			}
		}
	}
	return English()
}

// Once returns a function that calls build once for each locale, when it is first needed.
func Once[T any](build func(*Locale) T) func(*Locale) T {
	built := map[*Locale]func() T{}
	for _, l := range all() {
		built[l] = sync.OnceValue(func() T { return build(l) })
	}
	return func(l *Locale) T { return built[l]() }
}
