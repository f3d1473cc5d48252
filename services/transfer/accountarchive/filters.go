package accountarchive

import (
	"context"
	"encoding/json"

	"grapevine/services/social"
)

func (s *Service) exportFilters(ctx context.Context, out *writer, who social.Identity) error {
	all, err := s.filters.List(ctx, who)
	for i := 0; i < len(all) && err == nil; i++ {
		err = out.line(filterLine{typeFilter, all[i]})
	}
	return err
}

func (im *importer) filter(ctx context.Context, b []byte) error {
	var l filterLine
	if err := json.Unmarshal(b, &l); err != nil {
		im.skip(typeFilter, social.SkipMalformed, "", im.line)
		return nil
	}
	err := im.filters.Import(ctx, im.who, l.ContentFilter)
	reason, failed := skipReason(err, social.SkipInvalid)
	if reason != "" {
		im.skip(typeFilter, reason, err.Error(), im.line)
	} else if err == nil {
		im.done.Filters++
	}
	return failed
}
