package conversations

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// countedPosts is the number of an account's newest direct posts that Unread scans.
const countedPosts = 5 * chunk

// Unread counts the user's unread conversations, up to social.MaxUnread. It loads no posts if all
// conversations are read.
func (s *Service) Unread(ctx context.Context, who social.Identity) (int, error) {
	if who.Anonymous() {
		return 0, anonymous()
	}
	rows, err := s.scan(ctx, who, "", true, countedPosts)
	if err != nil {
		return 0, err
	}
	// Posts before the user's own latest one in a conversation cannot make it unread.
	var received []entry
	answered := map[string]bool{}
	for _, e := range rows {
		if answered[e.Conversation] = answered[e.Conversation] || e.By == who.User; !answered[e.Conversation] {
			received = append(received, e)
		}
	}
	if received, err = s.listed(ctx, who, received); err != nil {
		return 0, err
	}
	found := latest{Service: s, who: who, seen: map[string]bool{}}
	err = found.add(ctx, slices.DeleteFunc(received, func(e entry) bool { return !e.unread }), "")
	return min(len(found.last), social.MaxUnread), err
}

// Get returns one of the user's conversations, or NotFound if it does not exist or is hidden.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.Conversation[*social.Post], error) {
	newest, err := s.newest(ctx, who, id)
	if err != nil {
		return conversation{}, err
	}
	posts, err := s.posts.Select(ctx, who, []string{newest}, unmuted)
	if err != nil {
		return conversation{}, err
	}
	if posts[0] == nil {
		return conversation{}, noConversation(id)
	}
	return s.EndingWith(ctx, who, posts[0])
}

// EndingWith is Get for the conversation whose last post is p, a direct post that the user may see.
func (s *Service) EndingWith(ctx context.Context, who social.Identity, p *social.Post) (social.Conversation[*social.Post], error) {
	id := schema.ConversationID(p.Author, p.Mentions)
	rows, err := s.rows.GetMany(consistency.Everyone(ctx), []store.Key{schema.Direct(who.User, p.ID)}) // a new row may be on one owner only
	if err != nil {
		return conversation{}, fmt.Errorf("read direct post %s: %w", p.ID, err)
	}
	e := entry{id: p.ID, DirectEntry: schema.DirectEntry{Conversation: id, By: p.Author}, post: p, filtered: schema.IsSet(rows[0], schema.FieldFiltered)}
	last, err := s.unfiltered(ctx, who, []entry{e})
	if err == nil {
		last, err = s.listed(ctx, who, last)
	}
	if err != nil {
		return conversation{}, err
	}
	if len(last) == 0 {
		return conversation{}, noConversation(id)
	}
	found, err := s.render(ctx, who, last)
	if err != nil {
		return conversation{}, err
	}
	return found[0], nil
}

// MarkUnread marks one of the user's conversations as unread, unless the user wrote its last post.
func (s *Service) MarkUnread(ctx context.Context, who social.Identity, id string) error {
	if _, err := s.newest(ctx, who, id); err != nil {
		return err
	}
	return s.mark(ctx, store.Mutation{Key: schema.ConversationRead(who.User, id), Op: store.Remove})
}

// Hide removes a conversation from the user's list until it gets a new post. Its posts are kept.
func (s *Service) Hide(ctx context.Context, who social.Identity, id string) error {
	newest, err := s.newest(ctx, who, id)
	if err != nil {
		return err
	}
	return s.mark(ctx, store.Mutation{Key: schema.ConversationHidden(who.User, id), Op: store.Put, Value: []byte(newest)})
}

func (s *Service) mark(ctx context.Context, m store.Mutation) error {
	if _, err := s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{m}}); err != nil {
		return fmt.Errorf("mark a conversation: %w", err)
	}
	return nil
}

func noConversation(id string) error {
	return social.Errorf(social.NotFound, "you have no conversation %.40q", id)
}
