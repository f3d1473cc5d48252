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

// Imported completes a post that was written elsewhere, and returns the mutations that create it in
// its author's slot. p must have its id, author, text, visibility and parent, and any recipients in
// To; these replace the mentions of a direct post. called maps mentioned names to user ids. The
// post keeps its time, and notifies nobody. The error is Invalid if the post is not valid.
func (s *Service) Imported(p social.Post, called map[string]string, now time.Time) (social.Post, []store.Mutation, error) {
	p.Text = text.Lines(p.Text)
	if err := validate(social.NewPost{Text: p.Text, Visibility: p.Visibility}); err != nil {
		return p, nil, err
	}
	var err error
	if p.Data, err = social.ParseData(p.Data); err != nil {
		return p, nil, err
	}
	if p.CreatedAt.After(now.Add(clockSlack)) {
		return p, nil, social.InvalidField("created_at", "is in the future")
	}
	p.Entities = text.Resolve(text.Entities(p.Text, s.hosts("")...), called)
	p.Mentions, p.Tags = union(text.UsersOf(p.Entities), p.To), text.TagsOf(p.Entities)
	if p.Visibility == social.Direct && p.To != nil {
		p.Mentions, p.To = p.To, nil
	}
	ms := creation(p, p.ReplyToAuthor).Mutations
	ms[0].If = store.IfAbsent
	ms[0].Fields = append(ms[0].Fields, store.FieldValue{ID: schema.FieldImported, Value: schema.EncodeTime(now)})
	return p, ms, nil
}

// ResolveMentions returns the ids of the users that the texts mention, by name.
func (s *Service) ResolveMentions(ctx context.Context, texts []string) (map[string]string, error) {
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
