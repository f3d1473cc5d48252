// Package text exists so that programs that import the type of a post's entities from this path
// still compile.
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
