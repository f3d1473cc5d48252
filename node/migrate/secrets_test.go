package migrate

import (
	"strings"
	"testing"
)

// Active Record 7.2 has encrypted these, with a key from SHA-256 and with one from SHA-1.
func TestCompressedColumnsAreDecryptedOnlyWithTheRightKey(t *testing.T) {
	right := Migration{columnKeys: Env{primaryKey: "a primary key", keySalt: "a salt"}.columnKeys()}
	wrong := Migration{columnKeys: Env{primaryKey: "another key", keySalt: "a salt"}.columnKeys()}
	for _, column := range []string{
		`{"p":"Cv15aVmhLVjsNPf/gscHOPWa","h":{"iv":"YEtkDr6AO282/5Wg","at":"Iw1YOEaLVV8UozRMl13IuA==","c":true}}`,
		`{"p":"OWhRslAGiQy1egOnlPEe5mT5","h":{"iv":"2xo9JP/SOM204G+g","at":"2l95FLiFwaq8c+BXFUa1tA==","c":true}}`,
	} {
		if got, err := right.decrypt(column); got != strings.Repeat("long ", 100) {
			t.Errorf("%s: %q, %v", column, got, err)
		}
		if got, err := wrong.decrypt(column); err == nil {
			t.Errorf("%s with another key: %q", column, got)
		}
	}
}

func TestAnEnvironmentFileIsReadAsPeopleSaveIt(t *testing.T) {
	for _, file := range []string{
		"LOCAL_DOMAIN=old.example\nOTP_SECRET=abc",
		"\ufeffLOCAL_DOMAIN=old.example\r\nOTP_SECRET=abc\r\n",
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
