package locales_test

import (
	"strings"
	"testing"
	"time"

	"grapevine/node/locales"
	"grapevine/services/social"
)

func TestTheFirstLanguageWithACatalogueIsChosen(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"": "en ltr", "*": "en ltr", "\xff;q=;,,": "en ltr", "ko": "en ltr", "zh-TW": "en ltr", "de;q=0": "en ltr",
		"de-AT,en;q=0.9": "de ltr", "en-GB,de;q=0.9": "en ltr", "en;q=0.3,fr-CA;q=0.7": "fr ltr", "es-419": "es ltr",
		"nl,ko;q=0.9,ja;q=0.1": "ja ltr", "no-such-language, AR-eg": "ar rtl",
	} {
		if l := locales.Match(social.AcceptedLanguages(header)); l.Language+" "+l.Direction != want {
			t.Errorf("%q: got %s %s, want %s", header, l.Language, l.Direction, want)
		}
	}
}

func TestNumbersAndDatesFollowTheLocale(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, time.March, 2, 1, 4, 0, 0, time.FixedZone("", 2*60*60))
	for language, want := range map[social.Languages]string{
		"en": "12,345|50%|1 March 2026|March 2026|1 Mar 2026, 23:04 UTC",
		"de": "12.345|50\u00a0%|1. März 2026|März 2026|1. März 2026, 23:04 UTC",
		"es": "12.345|50\u00a0%|1 de marzo de 2026|marzo de 2026|1 mar 2026, 23:04 UTC",
		"ja": "12,345|50%|2026年3月1日|2026年3月|2026年3月1日 23:04 UTC",
		"ar": "12,345|50%|1 مارس 2026|مارس 2026|1 مارس 2026، 23:04 UTC",
	} {
		l := locales.Match(language)
		got := strings.Join([]string{l.Number(12345), l.Percent(50), l.Date(at), l.Month(at), l.DateTime(at)}, "|")
		if strings.ReplaceAll(got, "\u200e", "") != want {
			t.Errorf("%s: got %q, want %q", language, got, want)
		}
	}
}

func TestPluralsFollowTheLocale(t *testing.T) {
	t.Parallel()
	for language, want := range map[social.Languages]string{
		"en": "0 votes|1 vote|2 votes|3 votes|11 votes|100 votes|103 votes",
		"fr": "0 vote|1 vote|2 votes|3 votes|11 votes|100 votes|103 votes",
		"ja": "0票|1票|2票|3票|11票|100票|103票",
		"ar": "لا أصوات|صوت واحد|صوتان|3 أصوات|11 صوتًا|100 صوت|103 أصوات",
	} {
		var forms []string
		for _, n := range []int{0, 1, 2, 3, 11, 100, 103} {
			forms = append(forms, locales.Match(language).Plural(n, "{count} vote", "{count} votes"))
		}
		if got := strings.Join(forms, "|"); got != want {
			t.Errorf("%s: got %q, want %q", language, got, want)
		}
	}
}

func TestValuesStayAsTheyAreAndKeepTheirDirection(t *testing.T) {
	t.Parallel()
	if got := locales.Match("de").T("{a} 100% {b} {c} {", "a", "{b}%s", "b", 1000); got != "{b}%s 100% 1.000 {c} {" {
		t.Errorf("got %q", got)
	}
	if got := locales.Match("ar").T("Public posts by {name}", "name", "@ada"); !strings.Contains(got, "\u2068@ada\u2069") || strings.Contains(got, "Public") {
		t.Errorf("got %q", got)
	}
}
