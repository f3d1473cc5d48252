package media_test

import (
	"strings"
	"testing"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
)

func newSigner(now *time.Time) *media.Signer {
	return &media.Signer{Secrets: secrets.NewKeyring(secrets.Secret{1}), Now: func() time.Time { return *now }, Required: func() bool { return true }}
}

func TestASignedURLStaysTheSameForADayAndIsValidForAnother(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s, id := newSigner(&now), social.NewID(1, now)
	first := s.Sign(social.MediaURL(id, false))
	_, signature, _ := strings.Cut(first, "?signature=")
	if now = now.Add(24*time.Hour - time.Second); s.Sign(social.MediaURL(id, false)) != first {
		t.Error("the URL changes within a day")
	}
	if now = now.Add(24 * time.Hour); !s.Valid(id, signature) {
		t.Error("the URL expires less than a day after it was given out")
	}
	foreign := newSigner(&now)
	foreign.Secrets = secrets.NewKeyring(secrets.Secret{2})
	if s.Valid(social.NewID(1, now), signature) || s.Valid(id, "9"+signature) || s.Valid(id, "") || foreign.Valid(id, signature) {
		t.Error("a wrong signature is valid")
	}
	if now = now.Add(time.Second); s.Valid(id, signature) {
		t.Error("the URL does not expire")
	}
}

func TestOnlyMediaURLsInJSONAreSigned(t *testing.T) {
	now := time.Now()
	s, path := newSigner(&now), social.MediaURL(social.NewID(1, now), true)
	for _, c := range []struct{ base, doc string }{
		{"", `{"media":[{"url":"SIGNED","description":"BARE","preview_url":"SIGNED"}],"text":"\"url\":\"BARE\""}` + "\n"},
		{"", `{"media":["SIGNED","SIGNED"],"rules":["url","BARE"],"url":"BARE/more"}`},
		{"", `{"payload":{"url":"BARE"},"result":[{"avatar":"BARE"}],"avatar":"SIGNED"}`},
		{"", `{"data":{"url":"BARE","media":["BARE"]},"media":[{"url":"SIGNED"}]}`},
		{"", `{"url":"BARE","cut off`},
		{"https://a.example", `[{"avatar_static":"https://a.example` + `SIGNED","header":"https://b.exampleBARE","url":"BARE"}]`},
	} {
		doc, want := strings.NewReplacer("BARE", path, "SIGNED", path).Replace(c.doc), strings.NewReplacer("BARE", path, "SIGNED", s.Sign(path)).Replace(c.doc)
		cached := []byte(doc)
		if got := string(s.SignJSON(cached, c.base)); got != want || string(cached) != doc {
			t.Errorf("%s\nbecomes %s\nand the input %s", c.doc, got, cached)
		}
	}
}
