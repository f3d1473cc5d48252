package schema

import (
	"bytes"
	"math"
	"unicode/utf8"

	"grapevine/services/social"
)

// Every owner decodes every post, and reflection takes five times as long as the work. So the records
// of posts without mentions are written and read here, as the CBOR library would. It has all others.

// The first bytes of CBOR's items. A number or a length below cborByte is added to them.
const (
	cborByte, cborTwoBytes        = 24, 25 // it follows
	cborText, cborArray, cborNull = 0x60, 0x80, 0xf6
)

var postStart = []byte{cborArray + 6, postVersion}

func encodePostRecord(rec postRecord) []byte {
	texts := len(rec.Author) + len(rec.Text) + len(rec.ReplyTo)
	if rec.Mentions != nil || texts > math.MaxUint16 {
		return encode(rec)
	}
	b := append(make([]byte, 0, texts+13), postStart...)
	b = append(appendText(appendText(b, rec.Author), rec.Text), rec.Visibility)
	return append(appendText(b, rec.ReplyTo), cborNull)
}

func decodePostRecord(value []byte) (postRecord, error) {
	b, begun := bytes.CutPrefix(value, postStart)
	if begun && bytes.HasSuffix(b, []byte{cborNull}) {
		rec := postRecord{Version: postVersion}
		rec.Author, b = cutText(b)
		if rec.Text, b = cutText(b); len(b) > 0 && b[0] < cborByte {
			rec.Visibility = b[0]
			if rec.ReplyTo, b = cutText(b[1:]); len(b) == 1 {
				return rec, nil
			}
		}
	}
	var rec postRecord
	err := decode(value, &rec, &rec.Version, postVersion)
	return rec, err
}

func appendText(b []byte, s string) []byte {
	switch n := len(s); {
	case n < cborByte:
		b = append(b, cborText+byte(n))
	case n <= math.MaxUint8:
		b = append(b, cborText+cborByte, byte(n))
	default:
		b = append(b, cborText+cborTwoBytes, byte(n>>8), byte(n))
	}
	return append(b, s...)
}

// cutText reads what appendText has written. After anything else there is no rest.
func cutText(b []byte) (s string, rest []byte) {
	var n int
	switch {
	case len(b) > 0 && b[0]-cborText < cborByte:
		n, b = int(b[0]-cborText), b[1:]
	case len(b) > 1 && b[0] == cborText+cborByte:
		n, b = int(b[1]), b[2:]
	case len(b) > 2 && b[0] == cborText+cborTwoBytes:
		n, b = int(b[1])<<8|int(b[2]), b[3:]
	default:
		return "", nil
	}
	if n > len(b) || !utf8.Valid(b[:n]) {
		return "", nil
	}
	return string(b[:n]), b[n:]
}

// publicAudience is the audienceRecord of all public posts.
var publicAudience = string(encode(audienceRecord{Version: audienceVersion, Visibility: visibilityNumber(social.Public)}))
