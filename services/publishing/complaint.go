package publishing

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// maxComplained bounds the posts, and the rules, of one complaint.
const maxComplained = 20

// Complain files a report for each post of a complaint, since moderators decide on one at a time, or else
// one for the account. It returns the last report, and the category under which they were filed.
func (s *Service) Complain(ctx context.Context, who social.Identity, c social.Complaint) (last social.Report, category string, err error) {
	category, reason, err := categorize(c)
	if err != nil {
		return last, "", err
	}
	posts, err := schema.Confirm(ctx, func(ctx context.Context) ([]*social.Post, error) {
		posts, err := s.Posts.Views(ctx, who, c.Posts)
		if err == nil && slices.ContainsFunc(posts, func(p *social.Post) bool { return p == nil || p.Author != c.User }) {
			err = social.Errorf(social.NotFound, "the posts must be those of the account that you report")
		}
		return posts, err
	})
	if err != nil {
		return last, "", err
	}
	for i := range max(len(posts), 1) {
		n := social.NewReport{User: c.User, Reason: reason, Comment: c.Comment}
		if i < len(posts) && posts[i].RepostOf == "" { // reporting a repost would accuse the original's author
			n.Post = posts[i].ID
		}
		if last, err = s.Report(ctx, who, n); err != nil {
			return last, "", err
		}
	}
	return last, category, nil
}

// categorize validates a complaint, and returns its category and the reason that moderators read.
func categorize(c social.Complaint) (category, reason string, _ error) {
	category = cmp.Or(c.Category, "other")
	reason = category
	if len(c.Rules) > 0 {
		category, reason = "violation", "violation of rule "+strings.Join(c.Rules, ", ")
	}
	switch {
	case !slices.Contains([]string{"spam", "legal", "violation", "other"}, category):
		return "", "", social.InvalidField("category", "must be spam, legal, violation or other")
	case len(c.Posts) > maxComplained:
		return "", "", social.InvalidField("reported_posts", "must be at most %d", maxComplained)
	case len(c.Rules) > maxComplained || slices.ContainsFunc(c.Rules, func(number string) bool { return len(number) > 2 }):
		return "", "", social.InvalidField("broken_rules", "must be at most %d numbers of the community's rules", maxComplained)
	}
	return category, reason, nil
}
