package social

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/text/language"
)

// Languages lists the languages that somebody reads, the preferred one first, as BCP 47 tags that are
// separated by commas. That is also a valid Accept-Language header. Empty means that none is known.
type Languages string

const (
	maxLanguages      = 8
	maxAcceptLanguage = 512 // bytes of the header that are read
)

// AcceptedLanguages reads an Accept-Language header. It skips what it does not understand, and the
// languages that have a quality of 0.
func AcceptedLanguages(header string) Languages {
	type choice struct {
		tag     string
		quality float32
	}
	var choices []choice
	// One at a time, since the parser rejects a whole list for one unknown entry.
	for entry := range strings.SplitSeq(header[:min(len(header), maxAcceptLanguage)], ",") {
		tags, qualities, err := language.ParseAcceptLanguage(entry)
		if err != nil || len(tags) != 1 {
			continue
		}
		if tag := tags[0].String(); tag != "mul" && tag != "und" && len(tag) <= MaxLanguage { // mul stands for *
			at := slices.IndexFunc(choices, func(c choice) bool { return c.quality < qualities[0] })
			if at < 0 {
				at = len(choices)
			}
			choices = slices.Insert(choices, at, choice{tag, qualities[0]})
		}
	}
	var all Languages
	for _, c := range choices[:min(len(choices), maxLanguages)] {
		all = all.Then(Languages(c.tag))
	}
	return all
}

// Then returns l followed by languages that are less preferred.
func (l Languages) Then(others Languages) Languages {
	if l == "" || others == "" {
		return l + others
	}
	return l + "," + others
}

type languagesKey struct{}

// WithAcceptLanguage returns a context that carries the Accept-Language header of a request.
func WithAcceptLanguage(ctx context.Context, header string) context.Context {
	if header == "" {
		return ctx
	}
	return context.WithValue(ctx, languagesKey{}, header)
}

// RequestLanguages returns the languages of whoever sent a request; see WithAcceptLanguage.
func RequestLanguages(ctx context.Context) Languages {
	header, _ := ctx.Value(languagesKey{}).(string)
	return AcceptedLanguages(header)
}
