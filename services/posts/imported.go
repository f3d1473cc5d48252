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

// Imported completes a post which was written elsewhere, and returns the mutations that make it in
// its author's slot. P has its id, author, text, visibility and what it replies to, and in To any
// recipients, who replace the mentions of a direct post. Called has the ids of the users whom texts
// call, by their names. The post keeps its time, and nobody is told of it.
// The error is Invalid if a post cannot be like this.
func (s *Service) Imported(p social.Post, called map[string]string, now time.Time) (social.Post, []store.Mutation, error) {
	p.Text = text.Lines(p.Text)
	if err := validate(social.NewPost{Text: p.Text, Visibility: p.Visibility}); err != nil {
		return p, nil, err
	}
	if p.CreatedAt.After(now.Add(clockSlack)) {
		return p, nil, social.InvalidField("created_at", "is in the future")
	}
	p.Entities = text.Leading(text.Entities(p.Text, s.hosts("")...), called)
	p.Mentions, p.Tags = union(text.UsersOf(p.Entities), p.To), text.TagsOf(p.Entities)
	if p.Visibility == social.Direct && p.To != nil {
		p.Mentions, p.To = p.To, nil
	}
	ms := creation(p, p.ReplyToAuthor).Mutations
	ms[0].If = store.IfAbsent
	ms[0].Fields = append(ms[0].Fields, store.FieldValue{ID: schema.FieldImported, Value: schema.EncodeTime(now)})
	return p, ms, nil
}

// Called returns the ids of the users whom texts call, by their names.
func (s *Service) Called(ctx context.Context, texts []string) (map[string]string, error) {
	var names []string
	called := map[string]string{}
	for _, t := range texts {
		for _, name := range text.NamesOf(text.Entities(t, s.hosts("")...)) {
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
