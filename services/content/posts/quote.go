package posts

import (
	"context"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// quote checks that who may quote the post that n names, and replaces a repost with its original.
func (s *Service) quote(ctx context.Context, who social.Identity, n *social.NewPost) error {
	quoted, err := s.referred(ctx, who, "quote", n.Quote)
	if err != nil {
		return err
	}
	n.LocalOnly = n.LocalOnly || quoted.LocalOnly
	if narrow := n.Visibility.Narrower(quoted.Visibility); n.NarrowToQuote && narrow != n.Visibility {
		n.Visibility, n.ToMentions = narrow, true
	}
	if !quotable(who, quoted, n.Visibility) {
		return social.InvalidField("quote", "must be a public post, or an unlisted one or your own followers-only post if your post is no more public")
	}
	denied, err := s.quoteDenied(ctx, who, &quoted)
	if denied { // who may just have followed the author through another node
		denied, err = consistency.Latest(ctx, func(ctx context.Context) (bool, error) { return s.quoteDenied(ctx, who, &quoted) })
	}
	if n.Quote = quoted.ID; denied && err == nil {
		err = social.InvalidField("quote", "the author does not allow you to quote this post").
			WithCode(social.CodeQuoteNotAllowed)
	}
	return err
}

// quotable reports whether the visibility of a post lets who quote it in a post of another visibility.
// A public post would expose an unlisted one in public timelines.
func quotable(who social.Identity, quoted social.Post, by social.Visibility) bool {
	return by.Narrower(quoted.Visibility) == by && (quoted.Visibility.Open() || quoted.Visibility == social.Followers && quoted.Author == who.User)
}

// quoteDenied reports whether the quote policy of a post excludes who.
func (s *Service) quoteDenied(ctx context.Context, who social.Identity, p *social.Post) (bool, error) {
	switch {
	case p.QuotePolicy == "" || p.Author == who.User:
		return false, nil
	case p.QuotePolicy != social.QuoteFollowers || s.relations == nil:
		return true, nil
	}
	follows, err := s.relations.Follows(ctx, who.User, []string{p.Author})
	return !follows[p.Author], err
}

// quotePolicy returns the policy that a post stores. Only a public or unlisted post needs one.
func quotePolicy(v social.Visibility, q social.QuotePolicy) social.QuotePolicy {
	if !v.Open() {
		return ""
	}
	return q.Limit()
}

// SetQuotePolicy changes who may quote a post by who. It is not an edit, and existing quotes stay.
func (s *Service) SetQuotePolicy(ctx context.Context, who social.Identity, id string, q social.QuotePolicy) error {
	return s.changeOwn(ctx, who, id, func(tx context.Context, p social.Post) error {
		switch {
		case p.RepostOf != "":
			return social.Errorf(social.Conflict, "a repost has no quote policy")
		case q == "":
			return social.InvalidField("quote_policy", "is required: public, followers or nobody")
		}
		m := schema.Set(schema.Post(p.ID))
		if err := s.setQuotePolicy(&p, q, &m); err != nil {
			return err
		}
		return s.writePolicy(ctx, tx, p, m)
	})
}

// setQuotePolicy changes the policy of p unless q is empty, and adds that to the mutation of its row.
func (s *Service) setQuotePolicy(p *social.Post, q social.QuotePolicy, m *store.Mutation) error {
	if err := q.Validate(); err != nil || q == "" || quotePolicy(p.Visibility, q) == p.QuotePolicy {
		return err
	}
	p.QuotePolicy = quotePolicy(p.Visibility, q)
	m.Fields = append(m.Fields, schema.Text(schema.FieldQuotePolicy, string(p.QuotePolicy)))
	return nil
}

// RevokeQuote detaches a post by who from a post that quotes it, for good. It fails with NotFound
// unless who can see such a quote.
func (s *Service) RevokeQuote(ctx context.Context, who social.Identity, id, quote string) error {
	p, err := s.own(ctx, who, id)
	if err != nil {
		return err
	}
	v, err := s.confirmed(ctx, who, quote)
	switch {
	case social.KindOf(err) == social.NotFound, err == nil && v.post.Quote != p.ID:
		return social.Errorf(social.NotFound, "the post has no quote %.40q", quote)
	case err != nil:
		return err
	}
	return s.DetachQuote(ctx, v.post.ID, p.ID)
}

// markDenied completes the viewer's marks of the visible posts in seen, which may be nil. It reads nothing
// for a post without a quote or reply policy.
func (s *Service) markDenied(ctx context.Context, viewer social.Identity, seen []resolved, marks []social.PostViewer) (err error) {
	for _, v := range seen {
		if v.view != nil && len(marks) > 0 && err == nil {
			if marks[0].QuoteDenied, err = s.quoteDenied(ctx, viewer, &v.subject().post); err == nil {
				marks[0].ReplyDenied, err = s.replyDenied(ctx, viewer, &v.subject().post)
			}
			marks = marks[1:]
		}
	}
	return err
}
