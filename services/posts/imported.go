package posts

import (
	"context"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Imported returns the mutations that make a post which was written elsewhere, in the slot of
// its author. P has its id, author, text, visibility and what it replies to; called has the ids
// of the users whom texts call, by their names. The post keeps its time, and nobody is told of
// it. The error is Invalid if a post cannot be like this.
func Imported(p social.Post, called map[string]string, now time.Time) ([]store.Mutation, error) {
	p.Text = text.Lines(p.Text)
	if err := validate(social.NewPost{Text: p.Text, Visibility: p.Visibility}); err != nil {
		return nil, err
	}
	if p.CreatedAt.After(now.Add(clockSlack)) {
		return nil, social.InvalidField("created_at", "is in the future")
	}
	p.Entities = text.Leading(text.Entities(p.Text), called)
	p.Mentions, p.Tags = mentions(p.Entities), text.TagsOf(p.Entities)
	ms := creation(p, p.ReplyToAuthor).Mutations
	ms[0].If = store.IfAbsent
	ms[0].Fields = append(ms[0].Fields, store.FieldValue{ID: schema.FieldImported, Value: schema.EncodeTime(now)})
	return ms, nil
}

// Called returns the ids of the users whom texts call, by their names.
func (s *Service) Called(ctx context.Context, texts []string) (map[string]string, error) {
	var names []string
	called := map[string]string{}
	for _, t := range texts {
		for _, name := range text.NamesOf(text.Entities(t)) {
			if _, known := called[name]; !known {
				called[name], names = "", append(names, name)
			}
		}
	}
	if len(names) == 0 {
		return called, nil
	}
	ids, err := s.users.IDs(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("resolve mentions: %w", err)
	}
	for i, name := range names {
		called[name] = ids[i]
	}
	return called, nil
}
