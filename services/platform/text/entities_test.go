package text_test

import (
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// shown formats the entities of a text as "part>target", after checking their offsets.
func shown(t *testing.T, s string) []string {
	t.Helper()
	chars := []rune(s)
	var out []string
	last := 0
	for _, e := range text.Entities(s) {
		if e.Start < last || e.End <= e.Start || e.End > len(chars) {
			t.Fatalf("%q: the entity %+v lies outside of the text, or before the end of the last, %d", s, e, last)
		}
		last = e.End
		part := string(chars[e.Start:e.End])
		switch target := e.Username + e.Tag + e.URL; e.Type {
		case text.Mention:
			out = append(out, "@"+target)
		case text.Tag:
			out = append(out, "#"+target)
		default:
			if target == part {
				part = ""
			}
			out = append(out, part+">"+target)
		}
	}
	return out
}

func check(t *testing.T, cases map[string][]string) {
	t.Helper()
	for s, want := range cases {
		if got := shown(t, s); !slices.Equal(got, want) {
			t.Errorf("%q has %q, want %q", s, got, want)
		}
	}
}

func TestMentionIsAWholeLocalUsername(t *testing.T) {
	t.Parallel()
	check(t, map[string][]string{
		"":                                nil,
		"no one":                          nil,
		"@":                               nil,
		"@ ann":                           nil,
		"@ann":                            {"@ann"},
		"hi @Ann, (@bob_2)!":              {"@ann", "@bob_2"},
		"@@ann":                           {"@ann"},
		"@ann@bob":                        {"@ann"},
		"thanks @ann.":                    {"@ann"},
		"@ann's and @ann’s":               {"@ann", "@ann"},
		"“@ann” «@bob» [@cy] *@di* ~@ed~": {"@ann", "@bob", "@cy", "@di", "@ed"},
		"_@ann_ and __@bob__, but @cy_":   {"@ann", "@bob", "@cy_"},
		"＠ann ﹫bob":                       {"@ann", "@bob"},
		"你好@ann你好，@bob！":                  {"@ann", "@bob"},
		"@ann님 @bob에게":                    {"@ann", "@bob"},
		"done.@ann":                       {"@ann"},
		"Gracias @josé, danke @müller":    nil,
		"@jose\u0301 @ада @adaя":          nil,
		"ann@example.com":                 nil,
		"ann@localhost josé@ann":          nil,
		"ada_@ann":                        nil,
		"@ada02@social.example":           nil,
		"@ada02@social.example.":          nil,
		"@ada02@server.lan, ok":           nil,
		"@ada_02.bsky.social said":        nil,
		"ada02@mail.example":              nil,
		"josé@mail.example":               nil,
		"＠ada02＠social.example":           nil,
		"ada02＠mail.example":              nil,
		"@ada02@127.0.0.1":                nil,
		"ask @ada02:matrix.example":       nil,
		"ask @ada02: she knows":           {"@ada02"},
		"thanks @ada.So it goes":          {"@ada"},
		"mailto:ann@bob.example":          nil,
		"<b>@ann</b>":                     {"@ann"},
	})
}

func TestAHashtagIsAWholeWordInAnyScript(t *testing.T) {
	t.Parallel()
	check(t, map[string][]string{
		"#dune":              {"#dune"},
		"#Dune, (#Wüste)!":   {"#dune", "#wüste"},
		"＃砂の惑星 ﹟x":           {"#砂の惑星", "#x"},
		"#1 #2024 #1_2 #_ #": nil,
		"#1st #top10":        {"#1st", "#top10"},
		"C# F# a#b":          nil,
		"#a#b":               {"#a"}, // as specified by UAX #31
		"#a,#b/#c":           {"#a", "#b"},
		"#नमस्ते #हिन्दी #เบอร์โทร":            {"#नमस्ते", "#हिन्दी", "#เบอร์โทร"},
		"#il·lusió, #col·legi·":                {"#il·lusió", "#col·legi"},
		"#スター・ウォーズ・ #・":                        {"#スター・ウォーズ"},
		"#צה״ל #བོད་སྐད་":                      {"#צה״ל", "#བོད་སྐད"},
		"#a··b":                                {"#a"},
		"#love❤️ #❤️ #1️⃣ #️⃣x #top5️⃣ 👩‍💻":    {"#love", "#top"},
		"\u200F#עברית\u200F #\u200Fעברית":      {"#עברית", "#עברית"},
		"&#39;x&#x27; href=\"#top\" href=#top": nil,
		"<b>#bold</b>":                         {"#bold"},
		"/#/route":                             nil,
		"#" + strings.Repeat("x", 65):          nil,
		"#ASP.NET":                             {"#asp"},
	})
	for _, s := range []string{"#نرم\u200Cافزار", "#ශ්\u200Dරී"} {
		found := text.Entities("x " + s + "\u200C.")
		if len(found) != 1 || found[0].End != 2+utf8.RuneCountInString(s) || found[0].Tag != text.FoldTag(s) || found[0].Tag == "" {
			t.Errorf("%q has %+v", s, found)
		}
	}
}

func TestLinkDetection(t *testing.T) {
	t.Parallel()
	check(t, map[string][]string{
		"https://video.example/@tibor01":                        {">https://video.example/@tibor01"},
		"https://video.example/?by=@tibor01.":                   {">https://video.example/?by=@tibor01"},
		"https://en.wikipedia.org/wiki/Dune_(novel)#Plot":       {">https://en.wikipedia.org/wiki/Dune_(novel)#Plot"},
		"(see https://en.wikipedia.org/wiki/Dune_(novel)#Plot)": {">https://en.wikipedia.org/wiki/Dune_(novel)#Plot"},
		"[a](https://a.example/x#y), https://b.example/!":       {">https://a.example/x#y", ">https://b.example/"},
		"“https://a.example/x”":                                 {">https://a.example/x"},
		"‘https://a.example/x’, _https://a.example/x_":          {">https://a.example/x", ">https://a.example/x"},
		"**https://a.example/x** ~~https://a.example/x~~":       {">https://a.example/x", ">https://a.example/x"},
		"https://a.example/x—and http://[::1]:8080/@x":          {">https://a.example/x", ">http://[::1]:8080/@x"},
		"https://a.example:8443/x... a.example.com:8443/#x?":    {">https://a.example:8443/x", "a.example.com:8443/#x>https://a.example.com:8443/#x"},
		"<a href='https://a.example/#top'>#x</a>":               {">https://a.example/#top", "#x"},
		"https://a.example/x,https://b.example/y":               {">https://a.example/x", ">https://b.example/y"},
		"HTTPS://a.example/X":                                   {"HTTPS://a.example/X>https://a.example/X"},
		"http://localhost:8080/#x":                              {">http://localhost:8080/#x"},
		"https://de.wikipedia.org/wiki/Köln#Geschichte":         {">https://de.wikipedia.org/wiki/Köln#Geschichte"},
		"https://ja.wikipedia.org/wiki/東京":                      {">https://ja.wikipedia.org/wiki/東京"},
		"https://müller.example/ü, und":                         {">https://müller.example/ü"},
		"https://例え.jp/":                                        {">https://例え.jp/"},
		"请看https://a.example/a。谢谢":                              {">https://a.example/a"},
		"（https://a.example/a）、#本":                              {">https://a.example/a", "#本"},
		"https://a.example/aを見て":                                {">https://a.example/a"},
		"https://a.exampleを見て":                                  {">https://a.example"},
		"www.example.com/x#y":                                   {"www.example.com/x#y>https://www.example.com/x#y"},
		"example.com's, example.com,example.org":                {"example.com>https://example.com", "example.com>https://example.com", "example.org>https://example.org"},
		"https://a.example's https://a.example’s":               {">https://a.example", ">https://a.example"},
		"https://me:x,y@a.example/ example.com_x":               {">https://me:x,y@a.example/", "example.com>https://example.com"},
		"example.com, heise.de.":                                {"example.com>https://example.com", "heise.de>https://heise.de"},
		"video.example/@tibor01":                                {"video.example/@tibor01>https://video.example/@tibor01"},
		"video.example?by=@tibor01":                             {"video.example?by=@tibor01>https://video.example?by=@tibor01"},
		"video.example#tibor01":                                 {"video.example#tibor01>https://video.example#tibor01"},
		"見てexample.comを":                                        {"example.com>https://example.com"},
		"bücher.example":                                        {"bücher.example>https://bücher.example"},
		"javascript:alert(1) ftp://a.example/#x data:x#y":       nil,
		"https://user@a.example/":                               {">https://user@a.example/"},
		"end.It was. i.e. 1.2.3.4 at 7.am":                      nil,
		"README.md main.rs std::add 12:30":                      nil,
		"https:// https://# http://.":                           nil,
	})
}

func TestEntitiesPerTextAreLimited(t *testing.T) {
	t.Parallel()
	var s strings.Builder
	for i := range 300 {
		s.WriteString(" @u" + strings.Repeat("x", i%31) + " #t" + strings.Repeat("y", i%60))
	}
	found := text.Entities(s.String())
	if len(found) > text.MaxEntities || len(text.TagsOf(found)) != text.MaxTags || len(text.NamesOf(found)) != text.MaxNames {
		t.Errorf("%d entities, %d tags, %d names", len(found), len(text.TagsOf(found)), len(text.NamesOf(found)))
	}
}

func TestParsingTakesLinearTime(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"http://a.b/(", "a.io/(", "x_x.io_", "@a.io", "#a·", "请a.io", "a@b.io", "https://a.io/[{(", ",http://a", "_@"} {
		began := time.Now()
		text.Entities(strings.Repeat(part, 5000/utf8.RuneCountInString(part)))
		if took := time.Since(began); took > 2*time.Second { // 20 ms, unless the time is quadratic
			t.Errorf("%s, repeated, took %v", part, took)
		}
	}
}

func FuzzEntities(f *testing.F) {
	for _, s := range []string{"@ann #b https://a.example/@c", "＠a＃b請a.ioを", "#a·\u200Cb", "\xff@a\xff#b", "https://a.example/a，b"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		shown(t, s)
		for _, e := range text.Entities(s) {
			if e.Type == text.Tag && text.FoldTag(e.Tag) != e.Tag {
				t.Errorf("%q: the tag %q folds to %q", s, e.Tag, text.FoldTag(e.Tag))
			}
			if e.Type == text.Link && !strings.HasPrefix(e.URL, "http://") && !strings.HasPrefix(e.URL, "https://") {
				t.Errorf("%q leads to %q", s, e.URL)
			}
		}
	})
}

func TestEverySigilIsDetected(t *testing.T) {
	t.Parallel()
	for _, sign := range text.Sigils {
		if s := "ａ " + string(sign) + "b"; !text.HasSigils(s) || !text.MayHaveSigils([]byte(s[3:])) {
			t.Errorf("%q has no sign", s)
		}
	}
	if text.HasSigils("ａ b") || text.MayHaveSigils([]byte("é b")) {
		t.Error("a text without signs has one")
	}
}
