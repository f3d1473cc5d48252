package posts_test

import (
	"context"
	"testing"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestARuleThatCannotBeAnnouncedIsNotSaved(t *testing.T) {
	t.Parallel()
	f, refusal := newFixture(t), social.Errorf(social.Overloaded, "the queue is full")
	s := posts.New(posts.Config{Rows: f.rows, AlertAutoDelete: func(context.Context, string) error { return refusal }})
	_, err := f.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
		{Key: schema.Credential(f.ann.User), Op: store.Put},
	}})
	if err != nil {
		t.Fatal(err)
	}
	err = s.SetAutoDelete(t.Context(), f.ann, social.AutoDelete{Days: 1})
	wantKind(t, "with a full queue", err, social.Overloaded, "")
	if rules := f.rows.Keys(schema.FamilyAutoDelete); len(rules) > 0 {
		t.Errorf("%v was saved", rules)
	}
}
