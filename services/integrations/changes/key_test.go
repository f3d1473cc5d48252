package changes_test

import (
	"testing"
	"time"

	"grapevine/services/integrations/changes"
)

func TestKeyGrantsItsPermissionsUntilItExpires(t *testing.T) {
	t.Parallel()
	keys, now := changes.NewKeys([]byte("a secret")), time.Unix(1_700_000_000, 0)
	key := changes.Key{Application: "warehouse", Public: true, Until: now.Add(time.Hour), Issued: now}
	text, err := keys.Encode(key)
	if err != nil {
		t.Fatal(err)
	}
	if got, ok := keys.Open(text, now); !ok || got != key {
		t.Errorf("%+v, %t, want %+v", got, ok, key)
	}
	if _, ok := keys.Open(text, key.Until); ok {
		t.Error("an expired key opens the feed")
	}
	if _, ok := changes.NewKeys([]byte("another")).Open(text, now); ok {
		t.Error("a key opens the feed of another cluster")
	}
	for i := range text {
		changed := []byte(text)
		if changed[i]++; changed[i] == text[i] {
			continue
		}
		if _, ok := keys.Open(string(changed), now); ok {
			t.Errorf("the key opens the feed with another character %d", i)
		}
	}
	if _, err := keys.Encode(changes.Key{}); err == nil {
		t.Error("a key has no name")
	}
}
