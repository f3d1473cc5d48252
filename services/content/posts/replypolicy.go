package posts

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// MayReply fails with Forbidden unless the reply policy of a post includes who.
func (s *Service) MayReply(ctx context.Context, who social.Identity, parent social.Post) error {
	denied, err := s.replyDenied(ctx, who, &parent)
	if denied { // who may just have followed the author through another node
		denied, err = consistency.Latest(ctx, func(ctx context.Context) (bool, error) { return s.replyDenied(ctx, who, &parent) })
	}
	if err != nil || !denied {
		return err
	}
	allowed := "the people that it mentions"
	if parent.ReplyPolicy == social.ReplyFollowers {
		allowed = "its author's followers and " + allowed
	}
	return &social.Error{
		Kind: social.Forbidden, Code: social.CodeReplyNotAllowed, Field: "reply_to",
		Detail: "this post takes replies only from " + allowed,
	}
}

func (s *Service) replyDenied(ctx context.Context, who social.Identity, p *social.Post) (bool, error) {
	if p.ReplyPolicy == "" || p.Author == who.User || slices.Contains(p.Mentions, who.User) {
		return false, nil
	}
	if p.ReplyTo != "" { // the one whom it answers counts as mentioned
		if above, err := s.load(ctx, []string{p.ReplyTo}); err != nil || above[0] != nil && above[0].post.Author == who.User {
			return false, err
		}
	}
	if p.ReplyPolicy != social.ReplyFollowers || s.relations == nil {
		return true, nil
	}
	follows, err := s.relations.Follows(ctx, who.User, []string{p.Author})
	return !follows[p.Author], err
}

// SetReplyPolicy changes who may reply to a post by who. It is not an edit, and existing replies stay.
func (s *Service) SetReplyPolicy(ctx context.Context, who social.Identity, id string, policy social.ReplyPolicy) error {
	return s.changeOwn(ctx, who, id, func(tx context.Context, p social.Post) error {
		if p.RepostOf != "" {
			return social.Errorf(social.Conflict, "a repost has no reply policy")
		}
		if err := policy.Validate(); err != nil {
			return err
		}
		m := schema.Set(schema.Post(p.ID), schema.Text(schema.FieldReplyPolicy, string(policy.Limit())))
		return s.writePolicy(ctx, tx, p, m)
	})
}

// writePolicy changes who may quote or answer a post, on all nodes and on other servers.
func (s *Service) writePolicy(ctx, tx context.Context, p social.Post, m store.Mutation) error {
	ms := schema.ChangePost(p, m.Fields...)
	if p.Visibility.Open() && !p.LocalOnly && s.federation != nil && s.federation.On(ctx) { // fan-out does not see this change
		ms = append(ms, schema.FederationJob{Actor: p.Author, Kind: schema.SendEdit, Subject: p.ID}.Put())
	}
	if err := consistency.WriteEverywhere(tx, s.rows, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("set a policy of post %s: %w", p.ID, err)
	}
	return nil
}
