package text_test

import (
	"slices"
	"testing"

	"grapevine/services/platform/text"
)

func TestADomainIsUnderstoodAsPeopleTypeIt(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		" Example.ORG. ": "example.org", "*.example.org": "example.org", "@ada@example.org": "example.org", "example.org/": "example.org",
		"https://example.org:443/@ada?x=a@b": "example.org", "https://ada@example.org:8443#top": "example.org:8443", "bücher.example": "xn--bcher-kva.example",
		"192.0.2.1:8443": "192.0.2.1:8443", "https://[2001:DB8::1]:8443/": "[2001:db8::1]:8443",
		"": "", "no domain": "", "example.org:https": "", "example..org": "", "https:///path": "", "ex*mple.org": "",
	} {
		if got, ok := text.Domain(typed); got != want || ok != (want != "") {
			t.Errorf("%q is %q, %v, want %q", typed, got, ok, want)
		}
	}
}

func TestAStrayCellIsNoDomainName(t *testing.T) {
	t.Parallel()
	for cell, want := range map[string]bool{"example.org": true, "192.0.2.1": true, "social": false, "ada@example.org": false, "1.5": false} {
		if text.IsDomainName(cell) != want {
			t.Errorf("%q: want %v", cell, want)
		}
	}
}

func TestAHostBelongsToItsParentDomains(t *testing.T) {
	t.Parallel()
	want := []string{"a.example.org:8443", "a.example.org", "example.org:8443", "example.org", "org:8443", "org"}
	if got := slices.Collect(text.Domains("a.example.org.:8443")); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
