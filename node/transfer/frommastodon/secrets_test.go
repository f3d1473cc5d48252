package frommastodon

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
