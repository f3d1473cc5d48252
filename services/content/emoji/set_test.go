package emoji

import (
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestShortcodeCountsOnlyIfItStandsAlone(t *testing.T) {
	t.Parallel()
	set := &Set{[]social.Emoji{{Shortcode: "30"}, {Shortcode: "cake"}, {Shortcode: "tea"}}}
	for text, want := range map[string]string{
		":tea:": "tea", "note: (:tea:),\n:cake:\u200b:tea:": "tea cake", ":nothing: :cake:": "cake",
		":Tea:": "", "10:30:00": "", "é:tea:": "", ":tea:s": "", ":tea::cake:": "", ":tea:cake:": "", ":tea": "", "::": "",
	} {
		var got []string
		for _, e := range set.In(text) {
			got = append(got, e.Shortcode)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q has %q, want %q", text, got, want)
		}
	}
}
