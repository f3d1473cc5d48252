package schema

import (
	"slices"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// This file reads posts that the first release wrote or edited, which have no current FieldNamed.

// targetFormer is target for a text that an earlier build has read. The post keeps the
// hashtags and mentions that it found. If it is not known which user a name meant, a mention
// has no user.
func targetFormer(p *social.Post, found []text.Entity, edited bool) {
	for _, tag := range text.FormerTags(p.Text) {
		if tag = text.FoldTag(tag); tag != "" && !slices.Contains(p.Tags, tag) {
			p.Tags = append(p.Tags, tag)
		}
	}
	if len(p.Mentions) == 0 {
		p.Entities = text.Leading(found, nil)
		return
	}
	names := text.FormerNames(p.Text)
	if edited || len(names) != len(p.Mentions) { // some names were nobody's
		p.Entities = found
		return
	}
	users := map[string]string{}
	for i, name := range names {
		users[name] = p.Mentions[i]
	}
	p.Entities = text.Leading(found, users)
}
