package accountarchive

import (
	"context"

	"grapevine/services/social"
)

type (
	defaultsLine struct {
		Type string `json:"type"`
		social.PostingDefaults
	}
	tagLine struct {
		Type string `json:"type"`
		social.FollowedTag
	}
)

// exportPreferences writes the defaults for posting, if the account has changed them, and the followed hashtags.
func (s *Service) exportPreferences(ctx context.Context, out *writer, who social.Identity) error {
	defaults, err := s.Users.PostingDefaults(ctx, who, who.User)
	if err == nil && defaults != (social.PostingDefaults{Visibility: social.Public}) {
		err = out.line(defaultsLine{typeDefaults, defaults})
	}
	if err != nil {
		return err
	}
	return exportPages(ctx, out, func(ctx context.Context, _ social.PageRequest) (page social.Page[string], err error) {
		page.Items, err = s.Posts.FollowedTags(ctx, who)
		return page, err
	}, func(tag string) any { return tagLine{typeTag, social.FollowedTag{Tag: tag}} })
}

// postingDefaults widens no default, since the account may have narrowed it after the export.
func (im *importer) postingDefaults(ctx context.Context, patch social.PostingDefaultsPatch) error {
	now, err := im.Users.PostingDefaults(ctx, im.who, im.who.User)
	if err != nil {
		return err
	}
	if patch.Visibility != nil && patch.Visibility.Validate() == nil {
		patch.Visibility = new(now.Visibility.Narrower(*patch.Visibility))
	}
	if patch.QuotePolicy != nil && (patch.QuotePolicy.Limit() == "" || now.QuotePolicy == social.QuoteNobody) {
		patch.QuotePolicy = nil
	}
	if patch.ReplyPolicy != nil && (patch.ReplyPolicy.Limit() == "" || now.ReplyPolicy == social.ReplyMentioned) {
		patch.ReplyPolicy = nil
	}
	patch.Sensitive, patch.LocalOnly = enableOnly(patch.Sensitive != nil && *patch.Sensitive), enableOnly(patch.LocalOnly != nil && *patch.LocalOnly)
	_, err = im.Users.SetPostingDefaults(ctx, im.who, im.who.User, patch)
	return err
}

func (im *importer) followedTag(ctx context.Context, l social.FollowedTag) error {
	err := im.Posts.FollowTag(ctx, im.who, l.Tag)
	if err == nil {
		im.done.Tags++
	}
	return err
}
