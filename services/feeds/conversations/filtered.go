package conversations

import (
	"context"
	"slices"

	"grapevine/services/platform/lookup"
	"grapevine/services/social"
)

// unfiltered removes the posts that who's notification policy kept out, unless who has since
// accepted their author.
func (s *Service) unfiltered(ctx context.Context, who social.Identity, rows []entry) ([]entry, error) {
	var senders []string
	for _, e := range rows {
		if e.filtered && !slices.Contains(senders, e.By) {
			senders = append(senders, e.By)
		}
	}
	accepted, err := lookup.AcceptedSenders(ctx, s.rows, who.User, senders)
	return slices.DeleteFunc(rows, func(e entry) bool { return e.filtered && !accepted[e.By] }), err
}
