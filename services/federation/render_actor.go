package federation

import (
	"cmp"
	"context"

	"grapevine/services/content/media/rendition"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// publicUser returns an account by id or @name. Of a suspended one it returns only what identifies it, because
// other servers need its key to believe the suspension.
func (c renderer) publicUser(ctx context.Context, ref string) (social.User, error) {
	u, err := c.users.Find(ctx, ref)
	if social.KindOf(err) != social.NotFound {
		return u, err
	}
	u, _, unread := c.users.Inspect(ctx, ref) // asks other owners too
	switch {
	case unread == nil && !u.Standing.Hidden():
		return u, nil
	case unread != nil || u.Standing != social.Suspended:
		return social.User{}, cmp.Or(unlessRefused(unread), err)
	}
	return social.User{ID: u.ID, Username: u.Username, CreatedAt: u.CreatedAt, Origin: u.Origin, Standing: u.Standing, Undiscoverable: true, Unindexed: true}, nil
}

// keyHolder returns the part of an actor that other servers need to check its signatures.
func (c renderer) keyHolder(ctx context.Context, u social.User) (doc, error) {
	key, err := c.keys.of(ctx, u.ID, c.Foreign)
	if err != nil {
		return nil, err
	}
	id := c.actorURI(u.ID)
	d := doc{
		"id": id, "type": "Person", "preferredUsername": u.Username, "inbox": id + "/inbox", "outbox": id + "/outbox", "endpoints": doc{"sharedInbox": c.base + InboxPath},
		"url": c.profileURL(u.Username), "manuallyApprovesFollowers": u.Locked,
		"publicKey": doc{"id": c.keyURI(u.ID), "owner": id, "publicKeyPem": activitypub.EncodeKey(&key.PublicKey)},
	}
	if u.ID == social.Operators {
		d["type"], d["url"] = "Application", c.base+"/about"
		d["followers"], d["following"] = c.followersURI(u.ID), id+"/following" // LitePub addresses its posts to the first
	} else if u.Bot {
		d["type"] = "Service"
	}
	if u.Standing == social.Suspended {
		d["suspended"] = true
	}
	return d, nil
}

// actor returns the document of a member or, for social.Operators, of the instance actor.
func (c renderer) actor(ctx context.Context, u social.User) (doc, error) {
	d, err := c.keyHolder(ctx, u)
	if err != nil || u.ID == social.Operators {
		return d, err
	}
	html, texts, fields := c.html(nil), []string{u.DisplayName, u.Bio}, []doc{}
	if u.Fields != nil {
		for _, f := range *u.Fields {
			texts = append(texts, f.Name, f.Value)
			fields = append(fields, doc{"type": "PropertyValue", "name": f.Name, "value": html.Inline(f.Value, text.Entities(f.Value))})
		}
	}
	d["name"], d["summary"], d["published"] = u.DisplayName, html.Paragraphs(u.Bio, text.Entities(u.Bio)), timestamp(u.CreatedAt)
	d["followers"], d["following"], d["featured"] = c.followersURI(u.ID), c.actorURI(u.ID)+"/following", c.featuredURI(u.ID)
	d["discoverable"], d["indexable"], d["attachment"], d["tag"] = u.Discoverable(), u.Indexable(), fields, c.emojiTags(ctx, texts...)
	for name, picture := range map[string]string{"icon": u.Avatar, "image": u.Header} {
		if social.MediaOf(picture) != "" {
			picture = c.fittedURLs(ctx, rendition.Profile, picture)[0]
		}
		if activitypub.Host(picture) != "" {
			d[name] = doc{"type": "Image", "url": picture}
		}
	}
	if u.Aliases != nil {
		d["alsoKnownAs"] = *u.Aliases
	}
	if u.MovedTo == "" {
		return d, nil
	}
	targets, err := c.users.GetMany(ctx, []string{u.MovedTo})
	for _, target := range targets {
		d["movedTo"] = c.userURI(target)
	}
	return d, err
}
