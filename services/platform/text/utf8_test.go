package text_test

import (
	"bytes"
	"testing"
	"testing/quick"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"grapevine/services/platform/text"
)

func TestFileEncodingsAreConvertedToUTF8(t *testing.T) {
	t.Parallel()
	const want = "naïve: 言葉\r\n"
	for name, enc := range map[string]interface{ String(string) (string, error) }{
		"a mark":                     unicode.UTF8BOM.NewEncoder(),
		"UTF-16, little":             unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder(),
		"UTF-16, big":                unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder(),
		"UTF-16, little, without it": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder(),
		"UTF-16, big, without it":    unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder(),
	} {
		saved, err := enc.String(want)
		if err != nil {
			t.Fatal(err)
		}
		if got := text.BytesToUTF8([]byte(saved)); string(got) != want {
			t.Errorf("%s: %q", name, got)
		}
	}
	for _, plain := range []string{"", "x", "\xff", "\xe9t\xe9"} {
		if got := text.BytesToUTF8([]byte(plain)); string(got) != plain {
			t.Errorf("%q became %q", plain, got)
		}
	}
}

func TestPlainTextIsReadAsItIs(t *testing.T) {
	t.Parallel()
	same := func(b []byte) bool {
		if bytes.IndexByte(b, 0) >= 0 || !utf8.Valid(b) || bytes.HasPrefix(b, []byte("\uFEFF")) {
			return true
		}
		return bytes.Equal(text.BytesToUTF8(b), b)
	}
	if err := quick.Check(func(s string) bool { return same([]byte(s)) }, nil); err != nil {
		t.Error(err)
	}
}
