package social

import (
	"bytes"
	"slices"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	jsonv1 "github.com/go-json-experiment/json/v1"
)

// appendTime writes UTC with three decimals, always: strict parsers take one form only.
func appendTime(b []byte, at time.Time) []byte {
	b = at.UTC().AppendFormat(append(b, '"'), time.RFC3339) // much quicker than any other layout
	ms := at.Nanosecond() / 1e6
	return append(b[:len(b)-1], '.', byte('0'+ms/100), byte('0'+ms/10%10), byte('0'+ms%10), 'Z', '"')
}

// encoding is that of encoding/json, except for times, and for lists, which are never null.
var encoding = json.JoinOptions(
	jsonv1.DefaultOptionsV1(),
	json.FormatNilSliceAsNull(false),
	json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, at time.Time) error {
		return e.WriteValue(appendTime(e.AvailableBuffer(), at))
	})),
)

// JSON encodes what leaves a node: replies, events, requests of webhooks, and exports.
func JSON(v any) ([]byte, error) {
	if p, is := v.(*Post); is && p != nil && p.isPlain() {
		if b := p.plainJSON(); b != nil {
			return b, nil
		}
	}
	return json.Marshal(v, encoding)
}

// isPlain reports whether a post has only the members that all have.
func (p *Post) isPlain() bool {
	lengths := len(p.Mentions) + len(p.Tags) + len(p.RepostOf) + len(p.Media) + len(p.ContentWarning) + len(p.Entities) +
		len(p.ReplyTo) + len(p.ReplyToAuthor) + len(p.Quote)
	return lengths == 0 && !p.Sensitive && !p.Pinned && p.EditedAt == nil && p.ImportedAt == nil &&
		p.Poll == nil && p.Quoted == nil && p.Counts == nil && p.Viewer == nil && p.Reposted == nil
}

// plainJSON spares a plain post the reflection over all that it lacks. It returns nil for texts that
// encoding mends or escapes for browsers.
func (p *Post) plainJSON() []byte {
	b := make([]byte, 0, len(p.Text)+160)
	for _, member := range [...][2]string{{`{"id":`, p.ID}, {`,"author":`, p.Author}, {`,"text":`, p.Text}, {`,"visibility":`, string(p.Visibility)}} {
		var err error
		if b, err = jsontext.AppendQuote(append(b, member[0]...), member[1]); err != nil {
			return nil
		}
	}
	if slices.ContainsFunc(escaped, func(sign []byte) bool { return bytes.Contains(b, sign) }) {
		return nil
	}
	return append(appendTime(append(b, `,"created_at":`...), p.CreatedAt), '}')
}

var escaped = bytes.Split([]byte("<>&\u2028\u2029"), nil)
