package social_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"grapevine/services/social"
)

func dataOfSize(bytes int, char string) social.Data {
	return social.Data(`{"a":"` + strings.Repeat(char, bytes-len(`{"a":""}`)) + `"}`)
}

func dataOfDepth(levels int) social.Data {
	return social.Data(`{"a":` + strings.Repeat("[", levels-1) + strings.Repeat("]", levels-1) + `}`)
}

func TestDataIsStoredCompactlyWithItsDigitsAndOrder(t *testing.T) {
	t.Parallel()
	const numbers = `{"z":9223372036854775807,"a":[18446744073709551615,5.20,0.1234567890123456789012,-0,1E+2]}`
	for in, want := range map[social.Data]social.Data{
		"":                                   "",
		" { } ":                              "",
		numbers:                              numbers,
		"{ \"a\" :\n[ 1, null ] }":           `{"a":[1,null]}`,
		`{"\u003c":"\ud83c\udf47\n\/"}`:      `{"<":"🍇\n/"}`,
		`{"a":"\\u0000","b":{"a":{}},"A":1}`: `{"a":"\\u0000","b":{"a":{}},"A":1}`,

		dataOfDepth(social.MaxDataDepth):          dataOfDepth(social.MaxDataDepth),
		dataOfSize(social.MaxDataBytes, `\u003c`): dataOfSize(social.MaxDataBytes, "<"),
	} {
		if got, err := social.ParseData(in); got != want || err != nil {
			t.Errorf("%.80s becomes %.80s, %v; want %.80s", in, got, err, want)
		}
	}
}

func TestInvalidDataIsRejectedWithItsFieldAndTheReason(t *testing.T) {
	t.Parallel()
	for in, reason := range map[social.Data]string{
		`[]`: "object", `"{}"`: "object", `1`: "object", `true`: "object", `null`: "object",
		` `: "valid JSON", `{"a":`: "valid JSON", `{}{}`: "valid JSON",
		"{\"a\":\"\xff\"}": "UTF-8", `{"a":"\ud83c"}`: "surrogates",
		`{"a":1,"a":1}`: "same key", `{"b":[{"a":1,"\u0061":2}]}`: "same key",
		`{"a":"\u0000"}`: `\u0000`, `{"\u0000":1}`: `\u0000`,
		`{"a":1e400}`: "1.79e308", `{"a":0e-99999}`: "999",

		dataOfDepth(social.MaxDataDepth + 1):   "at most 8 levels",
		dataOfSize(social.MaxDataBytes+1, "x"): "at most 4096 bytes",
	} {
		_, err := social.ParseData(in)
		e, ok := errors.AsType[*social.Error](err)
		if !ok || e.Kind != social.Invalid || e.Field != "data" || !strings.Contains(e.Detail, reason) {
			t.Errorf("%.80s: got %v, want an error about %s", in, err, reason)
		}
	}
}

func TestDataBeyondALimitIsRejectedWithItsOwnCode(t *testing.T) {
	t.Parallel()
	for in, want := range map[social.Data]social.Error{
		dataOfDepth(9):        {Code: social.CodeDataTooDeep, Params: social.ErrorParams{Limit: 8}},
		dataOfSize(4097, "x"): {Code: social.CodeDataTooLarge, Params: social.ErrorParams{Limit: 4096}},
	} {
		_, err := social.ParseData(in)
		if e, ok := errors.AsType[*social.Error](err); !ok || e.Code != want.Code || e.Params != want.Params {
			t.Errorf("%.80s: got %#v, want %s", in, err, want.Code)
		}
	}
}

func TestDataIsTheSameAfterEitherEncoder(t *testing.T) {
	t.Parallel()
	const data = `{"id":9007199254740993,"km":5.20,"note":"<é&>"}`
	for _, encode := range []func(any) ([]byte, error){json.Marshal, social.JSON} {
		var got social.Post
		b, err := encode(social.Post{Data: data})
		if err := errors.Join(err, json.Unmarshal(b, &got)); err != nil || got.Data != data {
			t.Errorf("%s is read as %s, %v", b, got.Data, err)
		}
		if b, _ := encode(social.Post{}); strings.Contains(string(b), "data") {
			t.Errorf("a post without data is %s", b)
		}
		if b, _ := encode(social.UserPatch{Data: new(social.Data)}); string(b) != `{"data":{}}` {
			t.Errorf("the patch that removes data is %s", b)
		}
	}
}

func FuzzParseData(f *testing.F) {
	f.Add(`{"a": [1.0, "\u003c", {"b": null}]}`)
	f.Fuzz(func(t *testing.T, in string) {
		data, err := social.ParseData(social.Data(in))
		if err != nil {
			return
		}
		var got social.Post
		b, err := social.JSON(social.Post{Data: data})
		if err := errors.Join(err, json.Unmarshal(b, &got), json.Unmarshal(b, new(any))); err != nil {
			t.Fatal(err)
		}
		if again, err := social.ParseData(got.Data); again != data || err != nil {
			t.Errorf("%s comes back as %s, %v", data, again, err)
		}
	})
}
