package activitypub_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"grapevine/services/federation/activitypub"
)

// forms maps documents to the JSON of what is read from them. Both write https://a.example as ~.
var forms = map[string]string{
	`{"type":["as:Like"],"actor":[{"id":"~/a"}],"object":{"type":"Link","href":"~/b"}}`:    `{"type":"Like","actor":"~/a","object":{"id":"~/b"}}`,
	`{"to":"as:Public","cc":["Public",{"id":"~/a"},7,"http://a.example/"]}`:                `{"to":["` + activitypub.Public + `"],"cc":["` + activitypub.Public + `","~/a"]}`,
	`{"id":"~/a","url":"/b","inReplyTo":"javascript:a","object":{"id":"#c"}}`:              `{"id":"~/a","object":{"id":"~/a#c"},"url":"~/b"}`,
	`{"published":"2020-01-02T03:04:05","updated":"2020-01-02T03:04:05+0100"}`:             `{"published":"2020-01-02T03:04:05Z","updated":"2020-01-02T02:04:05Z"}`,
	`{"published":"0001-01-01T00:00:00Z","name":7,"sensitive":"yes","tag":1,"Type":"Add"}`: `{}`,
	`{"contentMap":{"fr":"oui","de":"ja"}}`:                                                `{"content":"ja","language":"de"}`,
	`{"content":"a & b\nc","mediaType":"text/markdown"}`:                                   `{"content":"a \u0026amp; b\u003cbr\u003ec"}`,
	`{"attributedTo":[{"type":"Group","id":"~/g"},{"type":"Person","id":"~/p"}]}`:          `{"author":"~/p","audience":"~/g"}`,
	`{"icon":[{"url":"~/s","width":1},{"url":"~/l","width":9},{"width":10}]}`:              `{"icon":{"url":"~/l","width":9}}`,
	`{"anyOf":[{"name":"a\u0000","replies":{"totalItems":-1}}],"votersCount":1e99}`:        `{"poll":{"options":[{"name":"a"}],"multiple":true,"voters":1073741824}}`,
	`{"_misskey_quote":"~/q"}`:                                               `{"quote":{"of":"~/q"}}`,
	`{"id":"~/k","owner":"~/a","publicKeyPem":"k"}`:                          `{"id":"~/k","keys":[{"id":"~/k","owner":"~/a","pem":"k"}]}`,
	`{"object":{"object":{"object":{"object":{"id":"~/a","type":"Note"}}}}}`: `{"object":{"object":{"object":{"object":{"id":"~/a"}}}}}`,
}

func expand(s string) string { return strings.ReplaceAll(s, "~", "https://a.example") }

func TestPropertiesAreReadInAllTheirFormsAndOtherwiseIgnored(t *testing.T) {
	t.Parallel()
	for document, want := range forms {
		if got := string(must(json.Marshal(must(activitypub.Parse([]byte(expand(document))))))); got != expand(want) {
			t.Errorf("%s: got %s", document, got)
		}
	}
}

func TestADocumentMustBeAJSONObjectOfLimitedSize(t *testing.T) {
	t.Parallel()
	for document, want := range map[string]string{
		"": "JSON", "null": "JSON", "[{}]": "JSON", "{}{}": "JSON",
		`{"a":"` + strings.Repeat("a", activitypub.MaxDocument) + `"}`: "bytes",
		`{"items":[` + strings.Repeat(`[""],`, 10_000) + `""]}`:        "values",
	} {
		if _, err := activitypub.Parse([]byte(document)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v", document, err)
		}
	}
}

func TestOnlyPlainHTTPSURLsHaveAHost(t *testing.T) {
	t.Parallel()
	for uri, want := range map[string]string{
		"https://A.example/b": "a.example", "https://a.example:443": "a.example", "https://a.example:0443": "a.example", "https://a.example:/": "a.example",
		"https://a.example:8443?b": "a.example:8443", "https://[2001:db8::1]": "[2001:db8::1]",
		"http://a.example": "", "https://b@a.example": "", "https://Ä.example:8443": "xn--4ca.example:8443", "https://%C3%A4.example": "xn--4ca.example", "https://\u212a.example": "", "https://ä℀.example": "", `https://a.example\b`: "", "https:///a": "", "https://a.example:65536": "", "//a.example": "",
		"https://a.example/#\n": "", "https://a.example/\u202e": "", "https://a.example/" + strings.Repeat("a", 2048): "",
	} {
		if got := activitypub.Host(uri); got != want {
			t.Errorf("%.40q: got %q, want %q", uri, got, want)
		}
	}
	if activitypub.SameOrigin("", "") {
		t.Error("two missing URLs have one origin")
	}
}

const finger = `{"subject":"acct:a@a.example","links":[{"rel":"self","type":"text/html","href":"~/page"},{"rel":"self","type":"application/activity+json","href":"~/a"}]}`

func TestWebFingerMustLinkToAnActor(t *testing.T) {
	t.Parallel()
	if f := must(activitypub.ParseFinger([]byte(expand(finger)))); f.Address != "a@a.example" || f.Actor != expand("~/a") {
		t.Errorf("got %+v", f)
	}
	for _, document := range []string{"", "{}", strings.ReplaceAll(finger, "~", "http://a.example"), strings.ReplaceAll(expand(finger), "activity+", "")} {
		if f, err := activitypub.ParseFinger([]byte(document)); err == nil {
			t.Errorf("%s: got %+v", document, f)
		}
	}
}

// checkBounds checks all texts and lists in a value.
func checkBounds(t *testing.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if v.Len() > 64<<10 || !utf8.ValidString(v.String()) {
			t.Errorf("the text %.40q has %d bytes", v, v.Len())
		}
	case reflect.Pointer:
		checkBounds(t, v.Elem())
	case reflect.Slice:
		if v.Len() > 200 {
			t.Errorf("a list has %d elements", v.Len())
		}
		for i := range v.Len() {
			checkBounds(t, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			checkBounds(t, v.Field(i))
		}
	default:
	}
}

func TestLongTextsAndListsAreCut(t *testing.T) {
	t.Parallel()
	long, many := strings.Repeat("€", 30_000), "["+strings.Repeat(`"~",`, 500)+"1]"
	document := `{"content":"` + long + `","name":"` + long + `","to":` + many + `,"items":` + many + `,"attachment":` + many + `,"oneOf":` + many + "}"
	o := must(activitypub.Parse([]byte(expand(document))))
	o.Narrow("", noMember)
	if checkBounds(t, reflect.ValueOf(o)); !o.IsCut {
		t.Error("the post does not say that it was cut")
	}
}

func noMember(string) bool { return false }

func FuzzParse(f *testing.F) {
	for document := range forms {
		f.Add([]byte(expand(document)))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		o, err := activitypub.Parse(document)
		if err != nil {
			return
		}
		o.Narrow("", noMember)
		checkBounds(t, reflect.ValueOf(o))
		for _, uri := range append(o.To, o.ID, o.Actor, o.Author, o.URL, o.InReplyTo, o.Inbox, o.Icon.URL, o.Object.Ref()) {
			if uri != "" && activitypub.Host(uri) == "" {
				t.Errorf("%q is not an https URL", uri)
			}
		}
		if err := json.Unmarshal(must(json.Marshal(o)), o); err != nil {
			t.Errorf("a job cannot hold it: %v", err)
		}
	})
}

func FuzzParseFinger(f *testing.F) {
	f.Add([]byte(expand(finger)))
	f.Fuzz(func(t *testing.T, document []byte) {
		if found, err := activitypub.ParseFinger(document); err == nil && activitypub.Host(found.Actor) == "" {
			t.Errorf("got %+v", found)
		}
	})
}

func FuzzHost(f *testing.F) {
	f.Add("https://A.example:0443/b?c#d")
	f.Add("https://[::1]:0")
	f.Fuzz(func(t *testing.T, uri string) {
		if host := activitypub.Host(uri); host != "" && activitypub.Host("https://"+host+"/") != host {
			t.Errorf("the host %q is not in its normal form", host)
		}
	})
}
