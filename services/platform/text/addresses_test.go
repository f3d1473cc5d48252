package text_test

import (
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/text"
)

func TestAddressOnLocalHostIsAMention(t *testing.T) {
	t.Parallel()
	hosts := []string{"social.example.org:8443", "localhost:7400", "127.0.0.1:7400", "[::1]:7400"}
	for s, want := range map[string]string{
		"hi @bob@social.example.org!":                 "@bob@social.example.org",
		"@Bob@SOCIAL.Example.ORG.":                    "@Bob@SOCIAL.Example.ORG",
		"@bob@Social.Example.Org's":                   "@bob@Social.Example.Org",
		"(@bob@social.example.org:8443)":              "@bob@social.example.org:8443",
		"done.@bob@social.example.org: yes":           "@bob@social.example.org",
		"_@bob@social.example.org_":                   "@bob@social.example.org",
		"你好＠bob＠social.example.org你好":                 "＠bob＠social.example.org",
		"＠ｂｏｂ":                                        "＠ｂｏｂ",
		"@bob@localhost:7400 @bob@localhost":          "@bob@localhost:7400 @bob@localhost",
		"@bob@127.0.0.1:7400,@bob@[::1]:7400":         "@bob@127.0.0.1:7400 @bob@[::1]:7400",
		"@bob@other.example.org @bob@example.org":     "",
		"@bob@social.example.org.evil.com":            "",
		"@bob@social.example.org-evil.com":            "",
		"@bob@social.example.organic":                 "",
		"@bob@social.example.org:1":                   "",
		"bob@social.example.org @social.example.org":  "",
		"https://a.example/@bob@social.example.org/1": "",
	} {
		found := text.Entities(s, hosts...)
		var got []string
		for _, e := range found {
			if e.Type == text.Mention {
				if got = append(got, string([]rune(s)[e.Start:e.End])); e.Username != "bob" {
					t.Errorf("%q mentions %q", s, e.Username)
				}
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q has the mentions %q, want %q", s, got, want)
		}
		if again := text.Entities(s, text.HostsOf(s, found)...); !slices.Equal(again, found) {
			t.Errorf("%q has %v with the hosts of its mentions, want %v", s, again, found)
		}
	}
}
