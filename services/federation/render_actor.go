package federation

import (
	"context"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// actor returns the document of a member or, for social.Operators, of the instance actor.
func (c community) actor(ctx context.Context, u social.User) (doc, error) {
	key, err := c.keys.of(ctx, u.ID)
	if err != nil {
		return nil, err
	}
	id := c.actorURI(u.ID)
	d := doc{
		"id": id, "type": "Application", "preferredUsername": u.Username, "inbox": id + "/inbox", "outbox": id + "/outbox", "endpoints": doc{"sharedInbox": c.base + InboxPath},
		"url": c.base + "/about", "manuallyApprovesFollowers": u.Locked,
		"publicKey": doc{"id": c.keyURI(u.ID), "owner": id, "publicKeyPem": activitypub.EncodeKey(&key.PublicKey)},
	}
	if u.ID == social.Operators {
		return d, nil
	}
	html, texts, fields := c.html(nil), []string{u.DisplayName, u.Bio}, []doc{}
	if u.Fields != nil {
		for _, f := range *u.Fields {
			texts = append(texts, f.Name, f.Value)
			fields = append(fields, doc{"type": "PropertyValue", "name": f.Name, "value": html.Inline(f.Value, text.Entities(f.Value))})
		}
	}
	d["type"] = "Person"
	if u.Bot {
		d["type"] = "Service"
	}
	d["name"], d["summary"], d["url"], d["published"] = u.DisplayName, html.Paragraphs(u.Bio, text.Entities(u.Bio)), c.profileURL(u.Username), timestamp(u.CreatedAt)
	d["followers"], d["following"], d["featured"] = c.followersURI(u.ID), id+"/following", c.featuredURI(u.ID)
	d["discoverable"], d["indexable"], d["attachment"], d["tag"] = u.Discoverable(), u.Indexable(), fields, c.emojiTags(texts...)
	for name, picture := range map[string]string{"icon": u.Avatar, "image": u.Header} {
		if social.MediaOf(picture) != "" {
			picture = c.base + picture
		}
		if activitypub.Host(picture) != "" {
			d[name] = doc{"type": "Image", "url": picture}
		}
	}
	return d, nil
}
