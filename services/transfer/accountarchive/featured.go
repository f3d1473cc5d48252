package accountarchive

import (
	"context"

	"grapevine/services/social"
)

type featuredTagLine struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

func (s *Service) exportFeaturedTags(ctx context.Context, out *writer, who social.Identity) error {
	return exportPages(ctx, out, func(ctx context.Context, _ social.PageRequest) (page social.Page[social.FeaturedTag], err error) {
		page.Items, err = s.Posts.FeaturedTags(ctx, who, who.User)
		return page, err
	}, func(t social.FeaturedTag) any { return featuredTagLine{typeFeaturedTag, t.Name} })
}

func (im *importer) featuredTag(ctx context.Context, l featuredTagLine) error {
	err := im.Posts.FeatureTag(ctx, im.who, l.Name)
	if err == nil {
		im.done.FeaturedTags++
	}
	return err
}
