package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// documents reads the files that the flags name. An empty text removes a document.
func (v *describeVerb) documents() (map[social.DocumentKind]string, error) {
	texts := map[social.DocumentKind]string{}
	for _, d := range []struct {
		kind social.DocumentKind
		flag string
		path *string
	}{{social.Terms, "--terms", v.Terms}, {social.PrivacyPolicy, "--privacy-policy", v.PrivacyPolicy}} {
		if d.path == nil {
			continue
		}
		var err error
		if texts[d.kind], err = readDocument(*d.path); err != nil {
			return nil, fmt.Errorf("%s: %w", d.flag, err)
		}
	}
	return texts, nil
}

// readDocument returns the text of a file in UTF-8 or UTF-16, and "" for an empty path.
func readDocument(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	const mostBytes = 8 * social.MaxDocument // more than any text that fits
	var content []byte
	file, err := os.Open(path)
	if err == nil {
		defer file.Close()
		content, err = io.ReadAll(io.LimitReader(text.ToUTF8(file), mostBytes))
	}
	if err != nil {
		return "", fmt.Errorf("%w; give the path of a text file", err)
	}
	written := strings.TrimSpace(text.Lines(string(content)))
	switch {
	case bytes.HasPrefix(content, []byte(`{\rtf`)), bytes.HasPrefix(content, []byte("%PDF")),
		bytes.ContainsFunc(content, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }):
		return "", fmt.Errorf("%s is not plain text; save it as a .txt file in UTF-8", path)
	case len(content) == mostBytes || utf8.RuneCountInString(written) > social.MaxDocument:
		return "", fmt.Errorf("%s has more than %d characters; shorten it, or link to the full text", path, social.MaxDocument)
	case !utf8.ValidString(written):
		return "", fmt.Errorf("%s is in an encoding other than UTF-8 or UTF-16, such as Windows-1252; save it as UTF-8", path)
	case written == "":
		return "", fmt.Errorf(`%s is empty; to remove the document, give "" in place of the file`, path)
	}
	return written, nil
}
