package text_test

import (
	"strings"
	"testing"

	"grapevine/services/platform/text"
)

func TestANameIsTheSameFromEveryKeyboard(t *testing.T) {
	t.Parallel()
	for _, same := range [][]string{
		{"grape", "Grape", "GRAPE", "ｇｒａｐｅ", "gra\u00ADpe", "\u200Bgrape\u200E"},
		{"한국", "\u1112\u1161\u11AB\u1100\u116E\u11A8"},
		{"café", "cafe\u0301", "CAFÉ"},
		{"ガンダム", "ｶﾞﾝﾀﾞﾑ", "カ\u3099ンタ\u3099ム"},
		{"کتاب", "كتاب", "كتـــاب"},
		{"علی", "علي", "على"},
		{"Straße", "STRASSE", "strasse"},
		{"ıĞDIR", "IĞDIR", "ığdır"},
		{"İstanbul", "istanbul", "ISTANBUL"},
		{"2024", "٢٠٢٤", "۲۰۲۴", "２０２４", "२०२४"},
		{"România Știri", "românia ştiri"},
		{"ΟΔΟΣ", "οδος", "οδοσ"},
		{"❤️", "❤"},
		{"yes", "ｙｅſ"},
	} {
		for _, s := range same {
			if got, want := text.Name(s), text.Name(same[0]); got != want {
				t.Errorf("%+q has the form %+q, and %+q has %+q", s, got, same[0], want)
			}
		}
	}
	if text.Name("résumé") == text.Name("resume") {
		t.Error("names that differ by an accent are one")
	}
}

func TestWordIgnoresSpellingVariants(t *testing.T) {
	t.Parallel()
	for _, same := range [][]string{
		{"résumé", "resume", "RÉSUMÉ", "re\u0301sume\u0301"},
		{"ёлка", "елка", "ЁЛКА"},
		{"أحمد", "احمد", "أَحْمَد"},
		{"مدرسة", "مدرسه"},
		{"שָׁלוֹם", "שלום"},
		{"isn't", "isn’t", "isnt", "isnʼt"},
		{"Ærø", "aero"},
		{"Łódź", "lodz"},
		{"đường", "duong"},
	} {
		for _, s := range same {
			if got, want := text.Word(s), text.Word(same[0]); got != want {
				t.Errorf("%+q has the form %+q, and %+q has %+q", s, got, same[0], want)
			}
		}
	}
	if text.Word("कुल") == text.Word("कल") {
		t.Error("words that differ by a vowel are one")
	}
}

// A form is a fixed point, so that it can be stored and compared again.
func FuzzForms(f *testing.F) {
	for _, s := range []string{"a", "\u06C2", "\u06C0", "\u13A0", "\uAB70", "s\u200D\u0326", "ΐ", "İı", "ßẞ", "ﷺ", "´", "ｶﾞ", "\u0345", "ᾳ", "ײ\u05B7", "i\u0307\u0307", "i\u0323\u0307", "क़"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for name, form := range map[string]func(string) string{"name": text.Name, "word": text.Word} {
			once := form(s)
			if twice := form(once); twice != once {
				t.Errorf("%+q has the %s %+q, and that has %+q", s, name, once, twice)
			}
		}
	})
}

func TestBlankCharactersAreInvisible(t *testing.T) {
	t.Parallel()
	for _, s := range []string{
		"", " ", "\n\t", "\u00A0", "\u200B", "\u2800", "\u3164", "\u00AD", "\uFFA0", "\u115F\u1160", "\u034F", "\u200E\u202E\u2066",
		"\uFE0F", "\U000E0067\U000E007F", "\U000E0100", "\u180E", "\uFEFF", "\u2028", "\u3000", "\u200D", "\u2061", "\x00", "\U0001D173",
	} {
		if text.Visible(s) {
			t.Errorf("%+q is seen", s)
		}
		if text.Visible(strings.Repeat(s, 3)) || !text.Visible(s+"a") {
			t.Errorf("%+q is seen three times, or hides a letter", s)
		}
	}
	for _, s := range []string{".", "می\u200cخواهم", "👩‍💻", "❤️", "🏴󠁧󠁢󠁥󠁮󠁧󠁿", "한", "́", "_", "�"} {
		if !text.Visible(s) {
			t.Errorf("%+q is not seen", s)
		}
	}
}
