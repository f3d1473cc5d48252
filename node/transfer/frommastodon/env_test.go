package frommastodon

import (
	"strings"
	"testing"
)

func TestValuesAreReadAsMastodonReadsThem(t *testing.T) {
	for lines, want := range map[string]string{
		`OTP_SECRET="true" # was "false"`:          "true",
		`OTP_SECRET='true' # isn't 'false'`:        "true",
		"OTP_SECRET=true#false":                    "true",
		"  export OTP_SECRET = a b ":               "a b",
		"OTP_SECRET: true":                         "true",
		"OTP_SECRET=a\nexport OTP_SECRET":          "a",
		"OTP_SECRET=$UNSET\rOTP_SECRET=b":          "b",
		"OTP_SECRET=\nA=b":                         "",
		"A=tr\nb=${A}u\nOTP_SECRET=\"${b}e $A\"":   "true tr",
		`OTP_SECRET='$A\b#'`:                       `$A\b#`,
		`OTP_SECRET="\$A \"b\" # $"`:               `$A "b" # $`,
		"OTP_SECRET=a\nKEY=\"b\nOTP_SECRET=c\nd\"": "a",
		"DB_PASS=pa$word\nOTP_SECRET=a":            "a",
	} {
		if e, err := ParseEnv(strings.NewReader("LOCAL_DOMAIN=old.example\n" + lines)); err != nil || e.otpSecret != want {
			t.Errorf("%q: %q, %v; want %q", lines, e.otpSecret, err, want)
		}
	}
}

func TestANeededValueThatCannotBeResolvedIsAnErrorWithItsLine(t *testing.T) {
	t.Setenv("PRIVATE", "false") // not Mastodon's environment
	for lines, want := range map[string]string{
		"LIMITED_FEDERATION_MODE=${PRIVATE}":                       "line 2: LIMITED_FEDERATION_MODE refers to",
		"SINGLE_USER_MODE=$A\nA=true":                              "line 2: SINGLE_USER_MODE refers to",
		"A=\nAUTHORIZED_FETCH=${A:-true}":                          "line 3: AUTHORIZED_FETCH refers to",
		"A=\"\r\n$B\"\r\nEMAIL_DOMAIN_ALLOWLIST=$A":                "line 4: EMAIL_DOMAIN_ALLOWLIST refers to line 2",
		"OTP_SECRET=$(cat hunter2)":                                "line 2: OTP_SECRET needs the output",
		"OTP_SECRET=a$hunter2":                                     "line 2: OTP_SECRET refers to",
		`OMNIAUTH_ONLY="true`:                                      "line 2: OMNIAUTH_ONLY has a quote",
		"WHITELIST_MODE":                                           "line 2: WHITELIST_MODE is not written as",
		"- WHITELIST_MODE=true":                                    "line 2: WHITELIST_MODE is not written as",
		"A=a\n" + strings.Repeat("A=$A$A\n", 60) + "OTP_SECRET=$A": "line 63",
		strings.Repeat("#", maxEnv) + "\nWHITELIST_MODE=true":      "larger than",
	} {
		_, err := ParseEnv(strings.NewReader("LOCAL_DOMAIN=old.example\n" + lines))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.60q: %v; want %q", lines, err, want)
		}
	}
}

func TestAnEnvironmentFileIsReadAsPeopleSaveIt(t *testing.T) {
	for _, file := range []string{
		"LOCAL_DOMAIN=old.example\nOTP_SECRET=abc",
		"\ufeffLOCAL_DOMAIN=old.example\r\nOTP_SECRET=abc\r\n",
		"\xff\xfe" + strings.Join(strings.Split("LOCAL_DOMAIN=old.example\r\nOTP_SECRET=abc", ""), "\x00") + "\x00", // UTF-16
		"# Federation\nexport LOCAL_DOMAIN='Old.Example'\nSMTP_FROM_ADDRESS=Tea \"room <tea@old.example>\nnot a setting\nOTP_SECRET=\"abc\" # never change it\n",
	} {
		if e, err := ParseEnv(strings.NewReader(file)); err != nil || e.Domain != "old.example" || e.otpSecret != "abc" {
			t.Errorf("%q: %+v, %v", file, e, err)
		}
	}
	if _, err := ParseEnv(strings.NewReader("DB_NAME=mastodon\n")); err == nil || !strings.Contains(err.Error(), "LOCAL_DOMAIN") {
		t.Errorf("without a domain: %v", err)
	}
}
