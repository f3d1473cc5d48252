package posts

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// account holds the parts of an account's row that affect its posts and the posts that it reads.
type account struct {
	standing     social.Standing
	unsearchable bool
	unindexed    bool
	staff        bool
	disabled     bool
	sensitive    bool
	followsTags  bool
	filters      bool                   // it may have muted words, filters or muted threads
	reposts      bool                   // it may have followers-only reposts
	defaults     social.PostingDefaults // zero if there is no such account

	filtersFollows bool // it may hide reposts or languages of accounts that it follows

	hidesReplies   bool // it may hide some
	exclusiveLists bool // it may have some
}

func accountOf(row crdt.Row) account {
	if !row.Exists() {
		return account{}
	}
	return account{
		defaults: schema.PostingDefaults(row), unindexed: schema.IsSet(row, schema.FieldUnindexed), reposts: schema.IsSet(row, schema.FieldRepostsPrivately),
		standing: schema.StandingOf(row), unsearchable: schema.IsSet(row, schema.FieldUnsearchable), staff: schema.IsSet(row, schema.FieldRole),
		filters: schema.IsSet(row, schema.FieldFilters) || schema.IsSet(row, schema.FieldMutedWords), followsTags: schema.IsSet(row, schema.FieldFollowsTags),
		filtersFollows: schema.IsSet(row, schema.FieldFiltersFollows),
		exclusiveLists: schema.IsSet(row, schema.FieldExclusiveLists),
		disabled:       schema.IsSet(row, schema.FieldDisabled), sensitive: schema.IsSet(row, schema.FieldSensitized), hidesReplies: schema.IsSet(row, schema.FieldHidesReplies),
	}
}

// accounts returns the account of each id.
func (s *Service) accounts(ctx context.Context, ids ...string) ([]account, error) {
	return s.authors.GetMany(ctx, ids)
}

func (account) size() int { return 128 }

func (s *Service) readAccounts(ctx context.Context, ids []string) ([]account, error) {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		keys[i] = schema.User(id)
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d accounts: %w", len(keys), err)
	}
	all := make([]account, len(ids))
	for i, row := range rows {
		all[i] = accountOf(row)
	}
	return all, nil
}

// self returns the account of the acting or reading user.
func (s *Service) self(ctx context.Context, who social.Identity) (account, error) {
	return s.authors.Get(ctx, who.User)
}

// Withheld returns the accounts that moderators hide from the viewer: suspended ones, and silenced
// ones unless the viewer follows them.
func (s *Service) Withheld(ctx context.Context, viewer social.Identity, ids []string) (map[string]bool, error) {
	all, err := s.accounts(ctx, ids...)
	if err != nil {
		return nil, err
	}
	withheld := map[string]bool{}
	var follows []store.Key
	for i, a := range all {
		if a.standing == "" || ids[i] == viewer.User {
			continue
		}
		if a.standing == social.Silenced && strings.Contains(viewer.Admitted, ids[i]) {
			continue
		}
		withheld[ids[i]] = true
		if a.standing == social.Silenced && !viewer.Anonymous() {
			follows = append(follows, schema.Following(viewer.User, ids[i]))
		}
	}
	if len(follows) == 0 {
		return withheld, nil
	}
	rows, err := s.rows.GetMany(ctx, follows)
	for i, row := range rows {
		withheld[schema.Other(follows[i])] = !row.Exists()
	}
	return withheld, err
}

// IsSensitive reports whether a post is sensitive by itself, or because moderators have decided that for all its author's media.
func (s *Service) IsSensitive(ctx context.Context, p *social.Post) (bool, error) {
	if p.Sensitive || len(p.Media) == 0 {
		return p.Sensitive, nil
	}
	author, err := s.self(ctx, social.Identity{User: p.Author})
	return author.sensitive, err
}

func (s *Service) markSensitive(ctx context.Context, seen []resolved) (err error) {
	for i := range seen {
		v := &seen[i]
		if v.view != nil && err == nil {
			v.sensitive, err = s.IsSensitive(ctx, &v.subject().post)
		}
		if v.quoted != nil && err == nil {
			v.quotedSensitive, err = s.IsSensitive(ctx, &v.quoted.post)
		}
	}
	return err
}

// reviewer returns the viewer, with Reviewing set for a moderator or the operator.
func (s *Service) reviewer(ctx context.Context, viewer social.Identity) social.Identity {
	if !viewer.Anonymous() && viewer.Allows("admin:read:accounts") {
		self, _ := s.self(ctx, viewer) // if it cannot be read, the viewer sees what members see
		viewer.Reviewing = self.staff || viewer.User == social.Operators
	}
	return viewer
}

// author returns the id of the user that ref names. A reviewer also finds a hidden account.
func (s *Service) author(ctx context.Context, viewer social.Identity, ref string) (string, error) {
	id, absent := s.users.Resolve(ctx, ref)
	if !viewer.Reviewing || social.KindOf(absent) != social.NotFound {
		return id, absent
	}
	id = ref
	if name, isName := strings.CutPrefix(ref, "@"); isName {
		ids, err := s.users.IDs(ctx, []string{social.FoldName(name)})
		if err != nil {
			return "", err
		}
		id = ids[0]
	}
	if _, ok := social.SlotOf(id); !ok {
		return "", absent
	}
	found, err := s.accounts(ctx, id)
	if err == nil && !found[0].standing.Hidden() {
		err = absent
	}
	return id, err
}

// hideFromReviewer is like hideBlocked, except that a silenced or suspended author cannot hide from
// a moderator by blocking them.
func (s *Service) hideFromReviewer(ctx context.Context, viewer social.Identity, views []*view, authors []string) error {
	all, err := s.accounts(ctx, authors...)
	if err != nil {
		return err
	}
	var others []string
	for i, a := range all {
		if a.standing == "" {
			others = append(others, authors[i])
		}
	}
	return s.hideBlocked(ctx, viewer, views, others)
}

// hideUnsearchable clears the posts of accounts that have opted out of search. The posts of an
// unindexed account remain for their author.
func (s *Service) hideUnsearchable(ctx context.Context, viewer social.Identity, seen []resolved) error {
	var authors []string
	var places []int
	for i, v := range seen {
		if v.view != nil {
			authors, places = append(authors, v.post.Author), append(places, i)
		}
	}
	all, err := s.accounts(ctx, authors...)
	for i, a := range all {
		if a.unsearchable || a.unindexed && authors[i] != viewer.User {
			seen[places[i]] = resolved{}
		}
	}
	return err
}

// Policy decides what a community allows its members to write.
type Policy interface {
	// Vet rejects a post that is not allowed, and returns social.ErrReview for one that needs
	// approval. fresh is true for a new post and false for an edit.
	Vet(ctx context.Context, p social.Post, fresh bool) error
}

// vet rejects a post that the policy does not allow, or whose author is suspended, which can happen
// in a job that outlives the author's logins. Only new posts can be held for approval, and not
// direct ones, which moderators must not read.
func (s *Service) vet(ctx context.Context, p social.Post, fresh bool) error {
	author, err := s.self(ctx, social.Identity{User: p.Author})
	if err != nil {
		return err
	}
	return s.vetFor(ctx, author, p, fresh)
}

// vetFor is vet for a caller that has read the author's account.
func (s *Service) vetFor(ctx context.Context, author account, p social.Post, fresh bool) error {
	switch {
	case author.standing == social.Pending:
		return social.Errorf(social.Forbidden, "the account is %s", author.standing).WithCode(social.CodeApprovalPending)
	case author.standing.Hidden():
		return social.Errorf(social.Forbidden, "the account is %s", author.standing).WithCode(social.CodeAccountSuspended)
	case author.disabled:
		return social.Errorf(social.Forbidden, "the account is disabled").WithCode(social.CodeAccountDisabled)
	case author.staff || s.policy == nil:
		return nil
	}
	err := s.policy.Vet(ctx, p, fresh)
	if errors.Is(err, social.ErrReview) && (!fresh || p.Visibility == social.Direct) {
		return social.InvalidField("text",
			"contains words, links or mentions that need a moderator's approval; "+
				"remove them, or create a new post that is not direct").WithCode(social.CodeReviewRequired)
	}
	return err
}

// Inspect returns a post regardless of its audience. It is for moderators.
func (s *Service) Inspect(ctx context.Context, id string) (social.Post, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.Post, error) {
		v, err := s.stored(ctx, id)
		if err != nil {
			return social.Post{}, err
		}
		return v.post, nil
	})
}
