package text_test

import (
	"testing"

	"golang.org/x/text/secure/precis"

	"grapevine/services/platform/text"
)

func TestPastedUsernameIsNormalized(t *testing.T) {
	t.Parallel()
	for _, typed := range []string{
		"ada_99", "ADA_99", " ada_99 ", "\tada_99\r\n", "\u00A0ada_99\u3000", "\u200Bada_99\uFEFF", "\u202Aada_99\u202C", "ＡＤＡ＿９９",
	} {
		if got := text.Username(typed); got != "ada_99" {
			t.Errorf("%+q is %+q", typed, got)
		}
	}
	if got := text.Username("９９ada"); got != "99ada" {
		t.Errorf("a name that begins with a wide digit is %+q", got)
	}
	for _, other := range []string{"a da", "a\u200Bda", "аda", "ádа", "ⓐda", "ada\u0301"} {
		if got := text.Username(other); got == "ada" {
			t.Errorf("%+q passes for ada", other)
		}
	}
}

func TestAPasswordIsTheSameFromEveryKeyboard(t *testing.T) {
	t.Parallel()
	for _, same := range [][]string{
		{"pässwörd", "pa\u0308sswo\u0308rd"},
		{"비밀번호", "\u1107\u1175\u1106\u1175\u11AF\u1107\u1165\u11AB\u1112\u1169"},
		{"mật khẩu", "m\u00E2\u0323t kh\u00E2\u0309u", "ma\u0323\u0302t\u00A0kha\u0302\u0309u"},
		{"がんばれ", "か\u3099んは\u3099れ"},
		{"correct horse 🐎", "correct\u3000horse\u2003🐎"},
		{"I ❤️ you", "I ❤ you"},
	} {
		for _, typed := range same {
			if got, want := text.Password(typed), text.Password(same[0]); got != want {
				t.Errorf("%+q has the form %+q, and %+q has %+q", typed, got, same[0], want)
			}
		}
	}
	for _, typed := range []string{"Passwort", "passwort", " passwort", "passwort ", "paßwort", "ｐasswort", "pässwort", "\tpasswort", "👩‍💻", "\uF8FF"} {
		if want, err := precis.OpaqueString.String(typed); err == nil && text.Password(typed) != want {
			t.Errorf("%+q has the form %+q, not that of RFC 8265, %+q", typed, text.Password(typed), want)
		}
	}
}

func TestLineEndingsAreNormalized(t *testing.T) {
	t.Parallel()
	if got := text.Lines("a\r\nb\rc\n\r\nd\r\r"); got != "a\nb\nc\n\nd\n\n" {
		t.Errorf("%q", got)
	}
}
