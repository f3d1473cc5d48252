package activitypub_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"grapevine/services/federation/activitypub"
)

const linkedDocument = `{
	"@context": ["https://www.w3.org/ns/activitystreams", "https://w3id.org/security/v1", {"toot": "http://joinmastodon.org/ns#", "sensitive": "as:sensitive",
		"focalPoint": {"@id": "toot:focalPoint", "@container": "@list"}}],
	"id": "https://a.test/1#updates/2", "type": "Update", "actor": "https://a.test/ada", "to": ["https://www.w3.org/ns/activitystreams#Public"], "cc": [],
	"object": {
		"id": "https://a.test/1", "type": "Question", "attributedTo": {"id": "https://a.test/ada", "type": "Person", "inbox": "https://a.test/inbox", "preferredUsername": "ada",
			"endpoints": {"sharedInbox": "https://a.test/inbox"}, "publicKey": {"id": "https://a.test/ada#key", "owner": "https://a.test/ada", "publicKeyPem": "a\nb"}},
		"published": "2026-01-02T03:04:05.678Z", "endTime": "2026-01-03T00:00:00.000Z", "closed": "2026-01-03T00:00:00.000Z", "sensitive": false,
		"content": "<p>\"é\" \\ 🍇\nline</p>", "contentMap": {"pt-BR": "<p>olá</p>"}, "inReplyTo": "https://b.test/1", "audience": "https://b.test/c/tea",
		"tag": [{"type": "Mention", "href": "https://b.test/bob", "name": "@bob@b.test"}],
		"attachment": [{"type": "Document", "mediaType": "image/png", "url": "https://a.test/1.png", "width": 1200, "height": 30, "focalPoint": [-0.25, 0]}],
		"oneOf": [{"type": "Note", "name": "a", "replies": {"type": "Collection", "totalItems": 0}}, {"type": "Note", "name": "b", "replies": {"type": "Collection", "totalItems": 0}}]
	}
}`

func TestALinkedDataSignatureCoversWhatMastodonComputes(t *testing.T) {
	t.Parallel()
	// The digests of the signature's options and of linkedDocument, by the libraries and contexts that Mastodon uses.
	const digests = "247e64267c5bbd8d879354a99b02117b5fb0e01091c3a2d8b0683d68d2797fb0" + "b79151d7bf73e535f2cbd6f28215f17edf205bddd4a646cf9fed51ff5f59640f"
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	sign := func(document string) ([]byte, error) {
		return activitypub.SignDocument([]byte(document), "https://a.test/ada#key", key, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	}
	signed, err := sign(linkedDocument)
	var got struct {
		Signature struct{ SignatureValue []byte }
	}
	if err != nil || json.Unmarshal(signed, &got) != nil {
		t.Fatalf("%s, %v", signed, err)
	}
	sum := sha256.Sum256([]byte(digests))
	if err := rsa.VerifyPKCS1v15(&key.PublicKey, crypto.SHA256, sum[:], got.Signature.SignatureValue); err != nil {
		t.Error(err)
	}
	if _, err := sign(strings.Replace(linkedDocument, `"cc"`, `"unknown"`, 1)); err == nil {
		t.Error("a name without a definition was left out of the signature")
	}
}
