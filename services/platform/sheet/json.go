package sheet

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"

	"grapevine/services/social"
)

// arrayStart matches a JSON array, but not a title or an IPv6 address in brackets.
var arrayStart = regexp.MustCompile(`^\s*\[\s*["'{\[]`)

// readArray reads a JSON array of strings as one column. It counts entries in place of lines.
func readArray(file []byte) (s Sheet, _ error) {
	var entries []string
	err := json.Unmarshal(file, &entries)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		line := 1 + bytes.Count(file[:syntax.Offset], []byte("\n"))
		return s, social.InvalidField("body", "is not valid JSON in line %d (%v); correct it there", line, err)
	} else if err != nil {
		return s, social.InvalidField("body", "is a JSON array of something other than strings; save the list as CSV")
	}
	for i, entry := range entries {
		s.Rows, s.Lines = append(s.Rows, []string{tidy(entry)}), append(s.Lines, i+1)
	}
	return s, nil
}
