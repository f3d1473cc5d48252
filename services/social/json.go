package social

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"
)

// timeLayout is UTC, always with three decimals, because strict parsers accept only one form.
const timeLayout = "2006-01-02T15:04:05.000Z"

// encoding matches encoding/json, except for times, and for lists, which are never null.
var encoding = json.JoinOptions(
	jsonv1.DefaultOptionsV1(),
	json.FormatNilSliceAsNull(false),
	json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, at time.Time) error {
		return e.WriteToken(jsontext.String(at.UTC().Format(timeLayout)))
	})),
)

// JSON encodes a node's output: responses, events, webhook requests and exports.
func JSON(v any) ([]byte, error) { return json.Marshal(v, encoding) }
