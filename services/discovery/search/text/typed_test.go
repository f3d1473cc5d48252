package text_test

import (
	"strings"
	"testing"

	"grapevine/services/discovery/search/text"
)

// All spellings in a row find each other, and the highlight shows the original spelling.
func TestEquivalentSpellingsMatchEachOther(t *testing.T) {
	t.Parallel()
	for _, same := range [][]string{
		{"한국어", "\u1112\u1161\u11AB\u1100\u116E\u11A8\u110B\u1165"},
		{"ガンダム", "ｶﾞﾝﾀﾞﾑ", "カ\u3099ンタ\u3099ム"},
		{"café", "cafe\u0301", "ＣＡＦＥ", "cafe"},
		{"کتاب", "كتاب", "كتـــاب", "كِتَاب"},
		{"سلام", "ســـلام"},
		{"علی", "علي", "على"},
		{"أحمد", "احمد", "إحمد"},
		{"می\u200Cخواهم", "میخواهم"},
		{"٢٠٢٤", "۲۰۲۴", "2024"},
		{"שלום", "שָׁלוֹם"},
		{`צה"ל`, "צה״ל", "צהל"},
		{"ёлка", "елка"},
		{"п'ять", "п’ять", "пʼять"},
		{"ılık", "ILIK", "ilik"},
		{"Straße", "STRASSE", "strasse"},
		{"Müller", "Mueller"}, {"Müller", "Muller"},
		{"Århus", "Aarhus"}, {"Århus", "Arhus"},
		{"don't", "don’t", "don´t", "don`t", "dont"},
		{"e-mail", "email", "e‑mail", "E‐Mail"},
		{"U.S.A.", "USA", "usa"},
		{"gra\u00ADpe", "grape", "gra\u200Bpe", "\u200Egrape"},
		{"👍", "👍🏽"}, {"❤️", "❤"}, {"👩‍💻", "👩💻"}, {"🇩🇪"},
		{"https://www.example.com/caf%C3%A9/", "example.com/café", "HTTP://Example.COM/caf%c3%a9", "www.example.com/cafe\u0301/"},
		{"https://example.com/?q=caf%C3%A9&a=b", "<https://example.com/?q=café&a=b>", "example.com?q=caf%c3%a9&a=b"},
		{"https://xn--mnchen-3ya.de/", "münchen.de", "XN--MNCHEN-3YA.DE", "http://www.münchen.de"},
		{"https://en.wikipedia.org/wiki/Go_(game)", "en.wikipedia.org/wiki/Go_(game)", "en.wikipedia.org/wiki/Go_%28game%29"},
	} {
		c := newCorpus(t, same...)
		for _, query := range same {
			all := make([]int, len(same))
			for i := range all {
				all[i] = i
			}
			c.finds(t, query, all...)
			written, err := text.Canonical(query)
			if err != nil {
				t.Fatal(err)
			}
			q, err := text.ParsePosts(written, text.Filter{})
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range same {
				if got := q.Highlight(s); !strings.Contains(got, "<mark>") {
					t.Errorf("%+q is not marked in %+q", query, got)
				}
			}
		}
	}
}

func TestWordsOfLinksAndNamesAreFound(t *testing.T) {
	t.Parallel()
	c := newCorpus(t, "read https://www.Example.com/my-long_story/%D0%BC%D0%B8%D1%80?a=b#top now", "thanks to @grace_hopper", "the example of a company")
	c.finds(t, "example.com", 0)
	c.finds(t, "www.example.com/", 0)
	c.finds(t, "https://example.com", 0)
	c.finds(t, "story", 0)
	c.finds(t, "long story", 0)
	c.finds(t, "мир", 0)
	c.finds(t, "hopper", 1)
	c.finds(t, "@grace_hopper", 1)
}

func TestStrayOperatorsAreTreatedAsText(t *testing.T) {
	t.Parallel()
	c := newCorpus(t,
		"good morning",                     // 0
		`my 12" vinyl`,                     // 1
		"this is my favourite",             // 2
		"I live in Eugene, OR",             // 3
		"Ready or not, here I come",        // 4
		"do not disturb",                   // 5
		"not safe for work",                // 6
		"it is -5 degrees here",            // 7
		"a party 🎉",                        // 8
		"rock AND roll",                    // 9
		"she said (twice) that it is fine", // 10
		"This is NOT a test",               // 11
	)
	for query, want := range map[string]int{
		"good morning :)": 0, "good morning (:": 0, ":-) good morning": 0, "good morning <3": 0, "good morning :D": 0, ":-P good morning": 0,
		`12" vinyl`: 1, `12" vinyl 12"`: 1, `"12" vinyl`: 1, "(my favourite": 2, "my favourite)": 2, `my "favourite`: 2,
		"Eugene, OR": 3, "EUGENE, OR": 3, "READY OR NOT": 4, "DO NOT DISTURB": 5, "this is NOT a test": 11, "is NOT a": 11, "NOT SAFE FOR WORK": 6,
		"-5 degrees": 7, "🎉": 8, "party🎉": 8, "AND roll": 9, "rock AND": 9, "rock AND AND roll": 9, "said (twice": 10, "said )twice(": 10,
		":)": -1, ":D": -1, "...": -1, "AND": 9, "-": -1, "*": -1, "/": -1, ":": -1, `"`: -1, "(": -1, "()": -1, `""`: -1, "~": -1, "#": -1, "€": -1, "🦄": -1, "--": -1,
		strings.Repeat("(", 20) + "disturb": 5, strings.Repeat("disturb ", 60): 5, strings.Repeat("distur* ", 20): 5,
		"rock OR": -1, "- vinyl -": 1, "fine ;-)": 10, "-disturb": 5,
	} {
		found := c.find(t, query, text.Filter{}, text.Selection{})
		if want < 0 && len(found) > 0 || want >= 0 && (len(found) == 0 || found[0] != want) {
			t.Errorf("%q finds %v, want %d first", query, found, want)
		}
	}
}
