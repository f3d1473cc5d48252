package locales

import (
	"cmp"
	"fmt"
	"strings"

	"grapevine/services/social"
)

// T translates a message, which must be a string literal. values are the names of its placeholders, each
// followed by its value. An int is formatted as a number. A placeholder without a value stays.
func (l *Locale) T(message string, values ...any) string {
	return l.fill(l.lookUp("", message), values)
}

// TC is like T, for a message that has several meanings, such as "Post".
func (l *Locale) TC(context, message string, values ...any) string {
	return l.fill(l.lookUp(context, message), values)
}

// Plural is like T, for a message that depends on a number, which is its {count}.
func (l *Locale) Plural(count int, one, other string, values ...any) string {
	text := other
	if plurals := l.catalogue().plurals; plurals != nil {
		text = plurals.GetN(one, other, count)
	} else if count == 1 {
		text = one
	}
	return l.fill(text, append([]any{"count", count}, values...))
}

// scopeContext is the context of the messages that are the meanings of scopes.
const scopeContext = "permission of an app"

// Scope says what a scope allows, to the user who grants it.
func (l *Locale) Scope(s social.Scope) string { return l.lookUp(scopeContext, s.Meaning()) }

func (l *Locale) lookUp(context, message string) string {
	return cmp.Or(l.catalogue().texts[key{context, message}], message)
}

// fill takes one pass, so that braces in a value are not taken for a placeholder.
func (l *Locale) fill(text string, values []any) string {
	if len(values) == 0 {
		return text
	}
	var filled strings.Builder
	for {
		before, rest, _ := strings.Cut(text, "{")
		name, after, found := strings.Cut(rest, "}")
		if !found {
			return filled.String() + text
		}
		filled.WriteString(before)
		filled.WriteString(l.value(name, values))
		text = after
	}
}

func (l *Locale) value(name string, values []any) string {
	for i := 0; i+1 < len(values); i += 2 {
		if values[i] != name {
			continue
		}
		switch value := values[i+1].(type) {
		case int:
			return l.Number(value)
		case own:
			return string(value)
		default:
			return l.isolate(fmt.Sprint(value))
		}
	}
	return "{" + name + "}"
}

// own is a value that is in the locale's language already.
type own string

// isolate gives a value its own direction. Without that, @ada reads ada@ in an Arabic sentence.
func (l *Locale) isolate(value string) string {
	if l.Direction == rightToLeft {
		return "\u2068" + value + "\u2069"
	}
	return value
}

// surroundings is a translated message without its one placeholder, for which a template writes an element.
type surroundings struct{ Before, After string }

func around(text string) surroundings {
	before, rest, _ := strings.Cut(text, "{")
	_, after, _ := strings.Cut(rest, "}")
	return surroundings{before, after}
}

// Funcs returns the functions for a template of html/template or text/template. An element goes into a
// message like this:
//
//	{{$m := around (t "Joined {date}")}}{{$m.Before}}<time>{{month .At}}</time>{{$m.After}}
func (l *Locale) Funcs() map[string]any {
	return map[string]any{
		"t": l.T, "tc": l.TC, "plural": l.Plural, "around": around, "locale": func() *Locale { return l },
		"number": l.Number, "percent": l.Percent, "date": l.Date, "shortDate": l.ShortDate, "month": l.Month, "dateTime": l.DateTime,
	}
}
