package schema_test

import (
	"slices"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// An earlier release reads the record of a post, and ignores the fields that it does not know.
func TestIgnoringNewFieldsNeverWidensAudience(t *testing.T) {
	t.Parallel()
	p := social.Post{Author: "a", Text: "x", Visibility: social.Followers, Mentions: []string{"b", "c"}, To: []string{"b"}}
	got, err := schema.DecodePost("p", with(born(schema.EncodePost(p)), 1, schema.Extras(p)...))
	if err != nil || !slices.Equal(got.Recipients(), p.To) {
		t.Errorf("with its fields it is %+v, %v", got, err)
	}
	got, err = schema.DecodePost("p", born(schema.EncodePost(p)))
	if err != nil || got.Visibility != social.Followers || len(got.Recipients()) > 0 {
		t.Errorf("without its fields it is %+v, %v", got, err)
	}
}
