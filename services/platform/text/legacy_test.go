package text_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/text"
)

func TestFirstReleaseParsingIsUnchanged(t *testing.T) {
	t.Parallel()
	for s, want := range map[string][2][]string{
		"hi @Ann, (@bob_2)! @ANN":                       {{"ann", "bob_2"}, nil},
		"https://video.example/@tibor01":                {{"tibor01"}, nil},
		"ada02@mail.example @josé é@ann":                {{"jos", "ann"}, nil},
		"@" + strings.Repeat("x", 33):                   {nil, nil},
		"#One #ONE ＃two a#b &#39; #1":                   {nil, {"one", "two"}},
		"https://en.wikipedia.org/wiki/Dune_(n)#Plot":   {nil, {"plot"}},
		"#il·lusió #Straße #ışık #نرم\u200Cافزار #IŞIK": {nil, {"il", "straße", "ışık", "نرم", "işik"}},
	} {
		if names, tags := text.FormerNames(s), text.FormerTags(s); !slices.Equal(names, want[0]) || !slices.Equal(tags, want[1]) {
			t.Errorf("%q: names %q and tags %q, want %q", s, names, tags, want)
		}
	}
	var many strings.Builder
	for i := range 100 {
		fmt.Fprintf(&many, "@user%d #tag%d ", i, i)
	}
	if names, tags := text.FormerNames(many.String()), text.FormerTags(many.String()); len(names) != text.MaxNames || len(tags) != text.MaxTags {
		t.Errorf("%d names, %d tags", len(names), len(tags))
	}
}

func TestAHashtagIsFoundWhereTheFirstReleaseListedIt(t *testing.T) {
	t.Parallel()
	for typed, listed := range map[string][]string{
		"grape":   {"#Grape", "#GRAPE", "＃ｇｒａｐｅ"},
		"straße":  {"#Straße", "#STRASSE", "#strasse"},
		"STRASSE": {"#Straße", "#strasse"},
		"ışık":    {"#IŞIK", "#ışık"},
		"IŞIK":    {"#IŞIK", "#ışık"},
		"كتاب":    {"#كتاب", "#کتاب"},
		"کتاب":    {"#كتاب", "#کتاب"},
		"ΟΔΟΣ":    {"#ΟΔΟΣ", "#οδος"},
	} {
		for _, s := range listed {
			if former := text.FormerTags(s); len(former) != 1 || !slices.Contains(text.Spellings(typed), former[0]) {
				t.Errorf("%s is sought as %q, and %s was listed as %q", typed, text.Spellings(typed), s, former)
			}
		}
	}
	if got := text.Spellings("grape"); len(got) != 1 {
		t.Errorf("a plain tag is read in %d places: %q", len(got), got)
	}
	if got := text.Spellings("no tag"); got != nil {
		t.Errorf("%q", got)
	}
}
