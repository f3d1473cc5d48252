package accountarchive

import (
	"context"
	"slices"

	"grapevine/services/social"
)

func (s *Service) exportFilters(ctx context.Context, out *writer, who social.Identity) error {
	all, err := s.Filters.List(ctx, who)
	for i := 0; i < len(all) && err == nil; i++ {
		err = out.line(filterLine{typeFilter, all[i]})
	}
	return err
}

func (im *importer) filter(ctx context.Context, f social.ContentFilter) error {
	if f.MutedWords && !im.hadNoMutedWords { // the archive's rule could show what the account's own words hide
		all, err := im.Filters.List(ctx, im.who)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(all, func(f social.ContentFilter) bool { return f.MutedWords }); i >= 0 {
			f.FilterRule = all[i].FilterRule
		}
	}
	err := im.Filters.Import(ctx, im.who, f)
	if err == nil {
		im.done.Filters++
	}
	return err
}
