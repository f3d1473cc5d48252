package schema_test

import (
	"reflect"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func TestPendingPostKeepsItsHostAndMentions(t *testing.T) {
	t.Parallel()
	const stored = `{"text":"@bob","language":"en","host":"example.org","names":{"bob":"1"}}`
	n := social.NewPost{Text: "@bob", Language: "en", Host: "example.org", Names: map[string]string{"bob": "1"}}
	if got, err := social.JSON(schema.PendingPost(n)); err != nil || string(got) != stored {
		t.Errorf("encoded as %s, %v; want %s", got, err, stored)
	}
	n.Key = "\x00job"
	if got, err := schema.DecodePendingPost("job", []byte(stored)); err != nil || !reflect.DeepEqual(got, n) {
		t.Errorf("decoded as %+v, %v; want %+v", got, err, n)
	}
}
