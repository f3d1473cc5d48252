package moderation

import (
	"context"

	"grapevine/services/content/posts"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// removal returns the mutations that remove or purge a target's content. A post whose removal can be appealed is only
// hidden until then: see schema.HiddenPost.
func (s *Service) removal(tx context.Context, a social.Action, m target) ([]store.Mutation, error) {
	p := m.content.Post
	switch {
	case a.Action == social.ActPurge && m.post != "":
		return append(m.content.removal(), store.Mutation{Key: schema.HiddenPost(m.post), Op: store.Remove}), nil
	case p == nil || !m.isToldOf(a.Action):
		return m.content.removal(), nil
	}
	row, err := s.Rows.Get(tx, schema.Post(p.ID))
	if err != nil {
		return nil, err
	}
	hiding, err := schema.Hide(p.Author, p.ID, a.ID, row)
	withoutFiles := *p
	withoutFiles.Media = nil
	return append(posts.Removal(withoutFiles), hiding...), err
}

// hiddenBy returns the post that an action keeps hidden, or the zero value.
func (s *Service) hiddenBy(ctx context.Context, a social.Action) (none schema.Hidden, _ error) {
	if a.Post == "" {
		return none, nil
	}
	row, err := s.first(ctx, schema.HiddenPost(a.Post))
	if err != nil {
		return none, unlessMissing(err)
	}
	return schema.DecodeDocument[schema.Hidden](row)
}

// unhiding returns the mutations that show a post again as it was. Like any other post, it may have lost a
// file to a purge meanwhile.
func (s *Service) unhiding(ctx context.Context, a social.Action, hidden schema.Hidden) ([]store.Mutation, error) {
	p, err := hidden.Post(a.Post)
	if err != nil {
		return nil, err
	}
	if p.ReplyTo != "" {
		parent, err := s.Posts.Inspect(ctx, p.ReplyTo)
		if p.ReplyToAuthor = parent.Author; unlessMissing(err) != nil {
			return nil, err
		}
	}
	return posts.Unhiding(p, hidden, a.ID), nil
}
