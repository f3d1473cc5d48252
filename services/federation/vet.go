package federation

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// vet applies the community's filters and its limits for newcomers to a remote post, and refuses one that must
// not be stored. Moderators review only what concerns a member, and never a direct post or an edit.
func (c remotePosts) vet(ctx context.Context, o *activitypub.Object, author account, p, quoted social.Post) error {
	addresses := addressesMember(p) || quoted.ID != "" && quoted.Origin == nil
	isNew := addresses && c.cfg.Now().Sub(author.FirstSeen) < c.NewcomerAge
	if isNew {
		followed, err := c.isFollowed(ctx, author.ID)
		if isNew = !followed; err != nil {
			return err
		}
	}
	why := c.cfg.Rules.VetRemote(ctx, p, isNew)
	object := []byte(nil)
	if errors.Is(why, social.ErrReview) && p.Visibility != social.Direct {
		object = schema.Document(o)
	}
	if len(object) == 0 || len(object) > maxActivity/2 {
		return why
	}
	if _, err := c.posts.ByURI(ctx, o.ID); social.KindOf(err) != social.NotFound {
		return cmp.Or(err, why)
	}
	followed, err := c.isFollowed(ctx, author.ID)
	if err == nil && (addresses || followed) {
		err = c.moderation.HoldRemote(ctx, author.User, p, why, object)
	}
	return cmp.Or(err, why)
}

// addressesMember reports whether a remote post mentions or replies to a member.
func addressesMember(p social.Post) bool {
	return slices.ContainsFunc(append(slices.Clip(p.Mentions), p.ReplyToAuthor), isMember)
}

func isMember(id string) bool { return id != "" && !social.IsRemote(id) }

// release stores a held post that a moderator has approved.
func (c remotePosts) release(ctx context.Context, object []byte) error {
	o, err := schema.DecodeDocumentValue[activitypub.Object](object)
	if err == nil {
		_, err = c.storePost(ctx, &o, arrival{approved: true})
	}
	return err
}
