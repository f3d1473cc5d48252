// Package text keeps programs compiling that named the type of a post's entities by this
// import path.
//
// Deprecated: Use Entity and EntityType in services/social or node/client.
package text

import "grapevine/services/social"

type (
	// Entity is social.Entity.
	Entity = social.Entity
	// Type is social.EntityType.
	Type = social.EntityType
)

// The types of entities.
const (
	Mention = social.EntityMention
	Tag     = social.EntityTag
	Link    = social.EntityLink
)
