package publishing

import (
	"context"
	"slices"

	"grapevine/services/social"
)

// Complain files a report for each post of a complaint, since moderators decide on one at a time, or else
// one for the account. It returns the last report, and the category under which they were filed.
func (s *Service) Complain(ctx context.Context, who social.Identity, c social.Complaint) (last social.Report, category string, err error) {
	reason, err := c.Reason()
	if err == nil && len(c.Posts) > social.MaxComplained {
		err = social.InvalidField("reported_posts", "must be at most %d", social.MaxComplained)
	}
	if err != nil {
		return last, "", err
	}
	category, _ = social.CategoryOf(reason)
	posts, err := s.Posts.Views(ctx, who, c.Posts)
	for i, p := range posts {
		if p == nil && err == nil {
			posts[i] = new(social.Post)
			*posts[i], _, err = s.Posts.Reportable(ctx, who, c.Posts[i])
		}
	}
	if social.KindOf(err) == social.NotFound || err == nil && slices.ContainsFunc(posts, func(p *social.Post) bool { return p.Author != c.User }) {
		err = social.Errorf(social.NotFound, "the posts must be those of the account that you report")
	}
	if err != nil {
		return last, "", err
	}
	for i := range max(len(posts), 1) {
		n := social.NewReport{User: c.User, Reason: reason, Comment: c.Comment, Distinct: c.Distinct, Forward: c.Forward}
		if i < len(posts) && posts[i].RepostOf == "" { // reporting a repost would accuse the original's author
			n.Post = posts[i].ID
		}
		if last, err = s.Report(ctx, who, n); err != nil {
			return last, "", err
		}
	}
	return last, category, nil
}
