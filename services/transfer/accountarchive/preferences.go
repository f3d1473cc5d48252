package accountarchive

import (
	"context"
	"encoding/json"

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
	defaults, err := s.users.PostingDefaults(ctx, who, who.User)
	if err == nil && defaults != (social.PostingDefaults{Visibility: social.Public}) {
		err = out.line(defaultsLine{typeDefaults, defaults})
	}
	if err != nil {
		return err
	}
	return exportPages(ctx, out, func(ctx context.Context, _ social.PageRequest) (page social.Page[string], err error) {
		page.Items, err = s.posts.FollowedTags(ctx, who)
		return page, err
	}, func(tag string) any { return tagLine{typeTag, social.FollowedTag{Tag: tag}} })
}

// postingDefaults widens no default, since the account may have narrowed it after the export.
func (im *importer) postingDefaults(ctx context.Context, b []byte) error {
	return importOne(im, typeDefaults, b, func(patch social.PostingDefaultsPatch) error {
		now, err := im.users.PostingDefaults(ctx, im.who, im.who.User)
		if err != nil {
			return err
		}
		if patch.Visibility != nil && patch.Visibility.Validate() == nil {
			patch.Visibility = new(now.Visibility.Narrower(*patch.Visibility))
		}
		if patch.QuotePolicy != nil && (patch.QuotePolicy.Limit() == "" || now.QuotePolicy == social.QuoteNobody) {
			patch.QuotePolicy = nil
		}
		patch.Sensitive, patch.LocalOnly = enableOnly(patch.Sensitive != nil && *patch.Sensitive), enableOnly(patch.LocalOnly != nil && *patch.LocalOnly)
		_, err = im.users.SetPostingDefaults(ctx, im.who, im.who.User, patch)
		return err
	})
}

func (im *importer) followedTag(ctx context.Context, b []byte) error {
	return importOne(im, typeTag, b, func(l social.FollowedTag) error {
		err := im.posts.FollowTag(ctx, im.who, l.Tag)
		if err == nil {
			im.done.Tags++
		}
		return err
	})
}

// importOne decodes a line and applies it. A malformed or rejected line is skipped.
func importOne[L any](im *importer, kind string, b []byte, apply func(L) error) error {
	var l L
	if json.Unmarshal(b, &l) != nil {
		im.skip(kind, social.SkipMalformed, "", im.line)
		return nil
	}
	err := apply(l)
	reason, failed := skipReason(err, social.SkipInvalid)
	if reason != "" {
		im.skip(kind, reason, err.Error(), im.line)
	}
	return failed
}
