package posts

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxOwnParents is how many of an author's consecutive replies are followed upwards. A longer run
// counts as the author's own thread.
const maxOwnParents = 8

// hideReplies clears the replies that f leaves out because of whom they answer. It needs the parents
// from findParents.
func (s *Service) hideReplies(ctx context.Context, viewer social.Identity, seen []resolved, f social.PostFilter) error {
	if !slices.ContainsFunc(seen, func(v resolved) bool { return v.view != nil && v.isReply() }) {
		return nil
	}
	policy, err := s.repliesPolicy(ctx, viewer, f)
	onlySelf := f.SelfReplies || f.Concise && f.Public && f.Tag == ""
	if err != nil || policy == social.RepliesAll && !onlySelf {
		return err
	}
	answered, err := s.answeredAccounts(ctx, viewer, seen)
	if err != nil || len(answered) == 0 {
		return err
	}
	if onlySelf {
		for i := range answered {
			seen[i] = resolved{}
		}
		return nil
	}
	var accounts []string
	for _, account := range answered {
		if account != "" && account != viewer.User {
			accounts = append(accounts, account)
		}
	}
	var wanted map[string]bool
	switch {
	case policy == social.RepliesList:
		wanted, err = s.withRow(ctx, accounts, func(id string) store.Key { return schema.ListMember(viewer.User, f.List, id) })
	case policy == social.RepliesFollowed && s.relations != nil:
		wanted, err = s.relations.Follows(ctx, viewer.User, accounts)
	}
	var tags []string
	if err == nil && f.Followed {
		tags, err = s.FollowedTags(ctx, viewer)
	}
	if err != nil {
		return err
	}
	for i, account := range answered {
		own := policy == social.RepliesFollowed && seen[i].post.Author == viewer.User
		if !own && !wanted[account] && account != viewer.User && !listedUnder(seen[i].post, tags) {
			seen[i] = resolved{}
		}
	}
	return nil
}

// repliesPolicy returns the policy of the list or the home timeline that f selects.
func (s *Service) repliesPolicy(ctx context.Context, viewer social.Identity, f social.PostFilter) (social.RepliesPolicy, error) {
	if f.List != "" {
		row, err := s.rows.Get(ctx, schema.UserList(viewer.User, f.List))
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return "", fmt.Errorf("read list %s: %w", f.List, err)
		}
		if policy := schema.RepliesPolicyOf(row); policy != social.RepliesAll {
			return policy, nil
		}
	}
	if f.Concise && (f.Followed || f.List != "") {
		return social.RepliesFollowed, nil
	}
	return social.RepliesAll, nil
}

// answeredAccounts returns the account that each reply answers, by its index in seen, or "" if the
// viewer cannot tell. A reply to the author's own post answers whom that one answers, and is omitted
// if that is nobody.
func (s *Service) answeredAccounts(ctx context.Context, viewer social.Identity, seen []resolved) (map[int]string, error) {
	known := map[string]*view{} // nil if the viewer may not see the post
	climbing := map[int]*view{} // for each undecided reply, the author's highest post above it so far
	for i, v := range seen {
		if v.view != nil && v.isReply() {
			climbing[i], known[v.post.ReplyTo] = v.view, v.parent
		}
	}
	answered := map[int]string{}
	for range maxOwnParents {
		var unknown []string
		for _, v := range climbing {
			if _, ok := known[v.post.ReplyTo]; !ok && !v.post.MissingParent {
				unknown = append(unknown, v.post.ReplyTo)
			}
		}
		if len(unknown) > 0 {
			slices.Sort(unknown)
			views, _, err := s.visible(ctx, viewer, unknown)
			if err != nil {
				return nil, err
			}
			for i, id := range unknown {
				known[id] = views[i]
			}
		}
		for i, v := range climbing {
			parent := known[v.post.ReplyTo]
			if account := v.answers(parent); account != v.post.Author {
				answered[i] = account
			} else if parent != nil && parent.isReply() {
				climbing[i] = parent
				continue
			}
			delete(climbing, i)
		}
	}
	return answered, nil
}

// answers returns the author of a reply's parent. A parent that is nil is deleted or hidden, and another
// account's name must not be learned from it, so the reply's first mention stands in.
func (v *view) answers(parent *view) string {
	isOwn := func(post string) bool { // a post is in its author's slot
		slot, _ := social.SlotOf(post)
		return store.Slot(slot) == v.slot
	}
	switch {
	case v.post.MissingParent:
		return ""
	case parent != nil:
		return parent.post.Author
	case isOwn(v.post.ReplyTo) && (v.thread == "" || isOwn(v.thread)):
		return v.post.Author
	case len(v.post.Mentions) > 0:
		return v.post.Mentions[0]
	}
	return ""
}
