package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

func TestHalfOfASurrogatePairIsRefusedNotReplaced(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil)
	for text, want := range map[string]int{
		`\ud83c\udf47`:         201,
		`\uD83C\uDF47 \u00e9`:  201,
		`\\ud800`:              201, // a backslash and five letters
		`\\\\\ud83c\udf47\\`:   201,
		`\ud800`:               400,
		`a\udc00b`:             400,
		`\udf47\ud83c`:         400,
		`\ud83c\ud83c\udf47`:   400,
		`\ud83c\\udf47`:        400,
		`\\\ud83c`:             400,
		`\ud83c \udf47`:        400,
		`\u12`:                 400, // not JSON
		`\ud83c\u`:             400,
		`\`:                    400,
		`\ud83c\udf47\ud83c\u`: 400,
	} {
		rec := send(a, "POST", "/v1/posts", `{"visibility":"public","text":"`+text+`"}`, asAlice...)
		if rec.Code != want {
			t.Errorf("%s: status %d, want %d; %s", text, rec.Code, want, rec.Body)
		}
	}
	rec := send(a, "POST", "/v1/posts", `{"visibility":"public","text":"a\ud800"}`, asAlice...)
	if p := problemOf(t, rec); p.Field != "text" {
		t.Errorf("the field at fault is %q, want text", p.Field)
	}
}

func FuzzTextReachesAPostAsItWasSent(f *testing.F) {
	f.Add("plain")
	f.Add(`\ud83c\udf47`)
	f.Add(`\\\ud83c\u00e9` + "\xff")
	a, w := newAPI(f, nil)
	f.Fuzz(func(t *testing.T, text string) {
		rec := send(a, "POST", "/v1/posts", `{"text":"`+text+`"}`, asAlice...)
		if rec.Code != http.StatusCreated {
			return
		}
		if strings.Count(w.new.Text, "\ufffd") > strings.Count(text, "\ufffd")+strings.Count(strings.ToLower(text), `\ufffd`) {
			t.Errorf("%q became %q", text, w.new.Text)
		}
	})
}

func TestTheLongestTextFitsABodyHoweverItIsEscaped(t *testing.T) {
	t.Parallel()
	a, w := newAPI(t, nil)
	for _, grape := range []string{"🍇", `\ud83c\udf47`} {
		body := `{"visibility":"followers","reply_to":"` + postID + `","text":"` + strings.Repeat(grape, social.MaxText) + `"}`
		rec := send(a, "POST", "/v1/posts", body, asAlice...)
		if rec.Code != 201 || w.new.Text != strings.Repeat("🍇", social.MaxText) {
			t.Errorf("%s: status %d", grape, rec.Code)
		}
		longer, _ := json.Marshal(map[string]string{"text": strings.Repeat("🍇", social.MaxText+1)})
		if rec := send(a, "POST", "/v1/posts", string(longer), asAlice...); rec.Code != 422 || problemOf(t, rec).Field != "text" {
			t.Errorf("one character more: status %d", rec.Code)
		}
	}
}

func FuzzABodyIsDecodedAsEncodingJSONDoes(f *testing.F) {
	for _, body := range []string{
		`{"text":"a\u00e9\n","media":["x"],"poll":{"options":["a","b"]},"publish_at":"2027-01-02T03:04:05.678+01:00"}`,
		`{"text":"a","text":"b"}`, `{"Text":"a"}`, `{"text":"a","media":[1]}`, `{"text":null,"media":null,"poll":null}`, `{"media":[]}`,
		`{"payload":null}`, `{"payload": { "a" : [1.0, 1e400] } }`, `{"payload":{"a":1,"a":2}}`, `{"publish_at":"2027-01-02T3:04:05Z"}`,
		`1e400`, `null`, `{} {}`, `{"text":"\ud800"}`, ``,
	} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, of := range []reflect.Type{reflect.TypeFor[any](), reflect.TypeFor[NewPost](), reflect.TypeFor[client.NewJob](), reflect.TypeFor[client.UserPatch]()} {
			got, want := reflect.New(of).Interface(), reflect.New(of).Interface()
			err, wantErr := decodeJSON(body, got), json.Unmarshal(body, want)
			if fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
				t.Errorf("%s as %v: %+v, %v; want %+v, %v", body, of, got, err, want, wantErr)
			}
		}
	})
}
