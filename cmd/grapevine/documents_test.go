package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"grapevine/services/social"
)

func TestDocumentsAreReadAsEditorsSaveThem(t *testing.T) {
	t.Parallel()
	const saved, want = "Café rules\r\n\r\nBe good.\r\n", "Café rules\n\nBe good."
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy) string {
		encoded, _ := unicode.UTF16(order, mark).NewEncoder().String(saved)
		return encoded
	}
	for name, c := range map[string]struct{ content, failure string }{
		"UTF-8":                 {saved, ""},
		"UTF-8 with a mark":     {"\ufeff" + saved, ""},
		"UTF-16":                {utf16(unicode.LittleEndian, unicode.UseBOM), ""},
		"UTF-16 without a mark": {utf16(unicode.BigEndian, unicode.IgnoreBOM), ""},
		"Windows-1252":          {"Caf\xe9 rules", "save it as UTF-8"},
		"Word":                  {"PK\x03\x04\x14\x00", "is not plain text"},
		"RTF":                   {`{\rtf1\ansi Be good.}`, "is not plain text"},
		"empty":                 {"\r\n", "is empty"},
		"too long":              {strings.Repeat("茶", social.MaxDocument+1), "more than 40000 characters"},
		"far too long":          {strings.Repeat("茶", 10*social.MaxDocument), "more than 40000 characters"},
	} {
		path := filepath.Join(t.TempDir(), "terms.txt")
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := readDocument(path)
		if c.failure == "" && (err != nil || got != want) || c.failure != "" && (err == nil || !strings.Contains(err.Error(), c.failure)) {
			t.Errorf("%s: %.40q, %v", name, got, err)
		}
	}
}
