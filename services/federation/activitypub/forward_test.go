package activitypub_test

import (
	"encoding/json"
	"strings"
	"testing"

	"grapevine/services/federation/activitypub"
)

func TestAnActivityIsForwardedWholeUnlessItsActorIsAmbiguous(t *testing.T) {
	t.Parallel()
	const rest = `"id": "https://far.test/1", "type": "Create", "object": {"id": "https://far.test/2", "content": "words", "n": 12345678901234567890}`
	const actor, victim = `"actor": "https://far.test/zoe"`, `"https://here.test/ada"`
	for document, whole := range map[string]bool{
		actor: true,
		actor + `, "signature": {"signatureValue": "x"}, "@context": ["` + activitypub.Context + `", {"toot": "http://joinmastodon.org/ns#"}]`: true,
		`"actor": ` + victim + `, ` + actor:                                                   true,
		`"actor": ["https://far.test/zoe", ` + victim + `]`:                                   false,
		actor + `, "as:actor": ` + victim:                                                     false,
		actor + `, "cc": ` + victim + `, "@context": {"cc": "as:actor"}`:                      false,
		actor + `, "cc": ` + victim + `, "@context": {"Create": {"@context": {"cc": "x"}}}`:   false,
		actor + `, "cc": ` + victim + `, "@context": "https://far.test/context"`:              false,
		actor + `, "cc": ` + victim + `, "@context": {"@import": "https://far.test/context"}`: false,
		actor + `, "to": "` + strings.Repeat("x", 50_000) + `"`:                               false,
	} {
		sent := []byte("{" + document + ", " + rest + "}")
		a, err := activitypub.Parse(sent)
		if err != nil {
			t.Fatal(err)
		}
		forwarded := activitypub.Forwardable(sent, a)
		got, err := activitypub.Parse(forwarded)
		if err != nil || got.Actor != a.Actor || got.ID != a.ID || got.Object.ID != a.Object.ID || strings.Contains(string(forwarded), "here.test") {
			t.Errorf("%.200s became %s, %v", document, forwarded, err)
		}
		var fields map[string]json.RawMessage
		if _ = json.Unmarshal(forwarded, &fields); strings.Contains(string(fields["object"]), "12345678901234567890") != whole {
			t.Errorf("%.200s became %s", document, forwarded)
		}
	}
}
