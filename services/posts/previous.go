package posts

import (
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ownHomeEntry returns, while a node of the previous release is in the cluster, the entry of a new post in its
// author's stored home timeline. Fan-out writes it too, but the author must find it there at once.
func (s *Service) ownHomeEntry(p social.Post) []store.Mutation {
	if s.upgrading == nil || !s.upgrading() {
		return nil
	}
	return []store.Mutation{{Key: schema.Home(p.Author, p.ID), Op: store.Put}}
}

// readsEditedAt reports whether all nodes know schema.FieldEditedAt.
func (s *Service) readsEditedAt() bool { return s.upgrading == nil || !s.upgrading() }
