package mastodon

import (
	"slices"
	"strings"

	"grapevine/services/social"
)

// conversation is Mastodon's Conversation.
type conversation struct {
	ID         string     `json:"id"`
	Unread     bool       `json:"unread"`
	Accounts   []*account `json:"accounts"`
	LastStatus *status    `json:"last_status"`
}

// socialConversation is a conversation as the service returns it.
type socialConversation = social.Conversation[*social.Post]

func (f *Front) conversationRoutes() {
	f.handle("GET /api/v1/conversations", member, "read:statuses", func(c *call) (any, error) {
		page, err := pageByID(c, statusPage, func(t socialConversation) string { return t.LastPost.ID }, c.fetchConversations)
		if err != nil {
			return nil, err
		}
		return c.conversations(page)
	})
	f.handle("POST /api/v1/conversations/{id}/read", member, "write:conversations", func(c *call) (any, error) {
		if err := f.Conversations.Read(c.ctx, c.who, c.id(), ""); err != nil {
			return nil, err
		}
		return c.conversation(c.id())
	}).idempotent()
	f.handle("POST /api/v1/conversations/{id}/unread", member, "write:conversations", func(c *call) (any, error) {
		if err := f.Conversations.MarkUnread(c.ctx, c.who, c.id()); err != nil {
			return nil, err
		}
		return c.conversation(c.id())
	}).idempotent()
	f.handle("DELETE /api/v1/conversations/{id}", member, "write:conversations", func(c *call) (any, error) {
		return nil, f.Conversations.Hide(c.ctx, c.who, c.id())
	})
}

// fetchConversations adds support for the newer-items cursor to the service's list, which only
// pages towards older items.
func (c *call) fetchConversations(pageReq social.PageRequest) (social.Page[socialConversation], error) {
	above, newer := strings.CutPrefix(pageReq.Cursor, newerCursor)
	if !newer {
		return c.f.Conversations.List(c.ctx, c.who, pageReq)
	}
	var found []socialConversation
	for next := ""; ; {
		page, err := c.f.Conversations.List(c.ctx, c.who, social.PageRequest{Limit: social.MaxPage, Cursor: next})
		found = append(found, slices.DeleteFunc(page.Items, func(t socialConversation) bool { return t.LastPost.ID <= above })...)
		if next = page.Next; err != nil || next <= above {
			return social.Page[socialConversation]{Items: found[max(len(found)-pageReq.Limit, 0):], Next: above}, err
		}
	}
}

// conversation renders the conversation with an id, or returns NotFound.
func (c *call) conversation(id string) (*conversation, error) {
	t, err := c.f.Conversations.Get(c.ctx, c.who, id)
	if err != nil {
		return nil, err
	}
	all, err := c.conversations([]socialConversation{t})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// conversations renders conversations in their order.
func (c *call) conversations(items []socialConversation) ([]*conversation, error) {
	var ids []string
	for _, t := range items {
		ids = appendPeople(ids, t.LastPost) // this covers all participants
	}
	people, err := c.people(ids)
	if err != nil {
		return nil, err
	}
	all := make([]*conversation, len(items))
	for i, t := range items {
		all[i] = &conversation{ID: c.f.Foreign.Shown(c.ctx, c.who.User, t.ID), Unread: t.Unread, LastStatus: c.renderStatus(t.LastPost, people)}
		for _, u := range t.People {
			if a := c.renderAccount(people[u.ID]); a != nil {
				all[i].Accounts = append(all[i].Accounts, a)
			}
		}
		if len(all[i].Accounts) == 0 && people[c.who.User].user.ID != "" { // apps expect at least one
			all[i].Accounts = []*account{c.renderAccount(people[c.who.User])}
		}
	}
	return all, nil
}
