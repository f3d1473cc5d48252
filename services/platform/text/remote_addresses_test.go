package text_test

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

func TestAnAddressIsANameAndAHostThatIsComparedInASCII(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		" @Ada@Far.Example ": "ada@far.example", "jörg.b-c@localhost:8441": "jörg.b-c@localhost:8441",
		"ada": "", "@ada@far": "", "ada@far.example.": "", "ada@fär.example": "ada@xn--fr-via.example", "ada@far.example/a": "", "a@b@far.example": "", "@@ada@far.example": "",
		"acct:Bob@BÜCHER.test:8443": "bob@xn--bcher-kva.test:8443", "bob@bu\u0308cher.test": "bob@xn--bcher-kva.test", "a@faß.example": "a@xn--fa-hia.example",
		"ada@\u212aeys.example": "", strings.Repeat("a", text.MaxAddress) + "@far.example": "",
	} {
		if got, ok := text.Address(typed); ok != (want != "") || ok && got != want {
			t.Errorf("%.40q: got %q, %t", typed, got, ok)
		}
	}
}

func TestAddressesAreFoundOnceAndNotInLinksOrOnOwnHosts(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]string{
		"@ada@far.example, (@Bob@far.example:8443) and @ADA@far.example.":    "[ada@far.example bob@far.example:8443]",
		"@ada@here.example @ada@here.example.org":                            "[ada@here.example.org]",
		"@ada@far.exampleさん @bob@bücher.testさん @eve@例え.テスト":                  "[ada@far.example bob@xn--bcher-kva.test eve@xn--r8jz45g.xn--zckzah]",
		"ada@far.example a@ada@far.example":                                  "[]",
		"https://a.example/@ada@far.example https://a.example/?@b@c.example": "[]",
	} {
		if got := fmt.Sprint(text.Addresses(s, text.Entities(s), "here.example")); got != want {
			t.Errorf("%s: got %s", s, got)
		}
	}
	var many string
	for i := range 2 * text.MaxNames {
		many += fmt.Sprintf("@a%d@far.example ", i)
	}
	if got := text.Addresses(many, nil); len(got) != text.MaxNames {
		t.Errorf("got %d addresses", len(got))
	}
}

func TestAnInternationalizedHostHasTwoSpellings(t *testing.T) {
	t.Parallel()
	for stored, shown := range map[string]string{
		"Bob@xn--bcher-kva.test:8443": "Bob@bücher.test:8443", "bob@xn--keys-.test": "bob@xn--keys-.test", "bob@xn--a.test": "bob@xn--a.test", "xn--bob": "xn--bob",
	} {
		if got := text.UnicodeAddress(stored); got != shown {
			t.Errorf("%s is shown as %s", stored, got)
		}
	}
	for address, host := range map[string]string{"ada@bücher.test": "xn--bcher-kva.test", "ada@xn--bcher-kva.test": "bücher.test"} {
		if name, _ := text.LocalName(address, host); name != "ada" {
			t.Errorf("%s is not on %s", address, host)
		}
	}
}

func TestOnlyKnownAddressesBecomeMentionsAmongTheOtherEntities(t *testing.T) {
	t.Parallel()
	const s = "🍇 @Ada@far.example #wine @ada @ada@unknown.example"
	var got []string
	for _, e := range text.ResolveAddresses(s, text.Entities(s), map[string]string{"ada@far.example": "1", "ada": "2"}) {
		got = append(got, string([]rune(s)[e.Start:e.End])+"="+e.User)
	}
	if fmt.Sprint(got) != "[@Ada@far.example=1 #wine= @ada=2]" {
		t.Errorf("got %v", got)
	}
}

func FuzzResolveAddresses(f *testing.F) {
	f.Add("🍇 @Ada@far.example:1 #wine@a@b.c https://a.example/@ada@far.example @ada")
	f.Fuzz(func(t *testing.T, s string) {
		found, users, end := text.Entities(s), map[string]string{"ada": "1"}, 0
		for _, address := range text.Addresses(s, found) {
			if again, ok := text.Address(address); !ok || again != address {
				t.Errorf("%q is not in its normal form", address)
			}
			users[address] = "2"
		}
		for _, e := range text.ResolveAddresses(s, found, users) {
			if e.Start < end || e.End <= e.Start || e.End > utf8.RuneCountInString(s) {
				t.Errorf("%+v overlaps another entity, or is outside the text", e)
			}
			end = e.End
		}
	})
}
