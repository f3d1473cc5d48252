package graph

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits on the work for a suggestion: accounts that the user follows, follows read of
// each of them, and concurrent reads.
const (
	suggestFollowees = 128
	suggestEdges     = 200
	suggestAtOnce    = 16
)

// candidate is an account that may be suggested.
type candidate struct {
	id     string
	common []string // the first MaxSuggestionNames of its followers, ascending
	count  int
}

// before orders candidates by common followers, most first, and then by age, oldest
// first.
func (c candidate) before(o candidate) int {
	if d := cmp.Compare(o.count, c.count); d != 0 {
		return d
	}
	return cmp.Compare(c.id, o.id)
}

// Suggestions lists accounts that the user named by ref does not follow, but that the user's
// followees do. Those with the most such followers come first, and silenced and undiscoverable
// accounts are omitted. Private follows do not count.
// Accounts that the user blocks, is blocked by, mutes or has dismissed are omitted only if the viewer
// is the user, since others must not learn of them.
func (s *Service) Suggestions(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.Suggestion], error) {
	page := social.Page[social.Suggestion]{Items: []social.Suggestion{}}
	after, err := parseRank(pageReq.Cursor)
	if err != nil {
		return page, err
	}
	pageReq.Cursor = ""
	if pageReq, err = paging.Verify(pageReq); err != nil {
		return page, err
	}
	user, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return page, err
	}
	if hidden, err := s.hidesFollows(ctx, viewer, user); err != nil || hidden {
		return page, err
	}
	ranked, err := s.rank(ctx, user, viewer.User == user)
	if err != nil {
		return page, err
	}
	if after.id != "" {
		from := slices.IndexFunc(ranked, func(c candidate) bool { return c.before(after) > 0 })
		if from < 0 {
			return page, nil
		}
		ranked = ranked[from:]
	}
	return s.fill(ctx, user, viewer.User == user, ranked, pageReq.Limit)
}

// DismissSuggestion stops suggesting an account to the authenticated user, whom ref must name.
func (s *Service) DismissSuggestion(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return s.change(ctx, present(schema.DismissedSuggestion(who.User, id), true, nil))
}

// DismissedSuggestions lists the accounts that the authenticated user, whom ref must name, has dismissed.
func (s *Service) DismissedSuggestions(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{families: []store.Family{schema.FamilyDismissedSuggestion}})
}

// fill returns a page of the first candidates that can be shown. It sets a next cursor only if
// another candidate can be shown, since the cursor would otherwise reveal a hidden account.
func (s *Service) fill(ctx context.Context, user string, own bool, ranked []candidate, limit int) (social.Page[social.Suggestion], error) {
	page := social.Page[social.Suggestion]{Items: []social.Suggestion{}}
	var last candidate
	for len(ranked) > 0 {
		chunk := ranked[:min(social.MaxPage, len(ranked))]
		ranked = ranked[len(chunk):]
		shown, err := s.suggestions(ctx, user, own, chunk)
		if err != nil {
			return page, err
		}
		for i, item := range shown {
			if item.User.ID == "" {
				continue
			}
			if len(page.Items) == limit {
				page.Next = last.cursor()
				return page, nil
			}
			page.Items, last = append(page.Items, item), chunk[i]
		}
	}
	return page, nil
}

// suggestions loads candidates, with a zero Suggestion for one that must not be shown.
func (s *Service) suggestions(ctx context.Context, user string, own bool, chunk []candidate) ([]social.Suggestion, error) {
	ids := make([]string, len(chunk))
	var wanted []string
	for i, c := range chunk {
		ids[i] = c.id
		wanted = append(append(wanted, c.id), c.common...)
	}
	known, err := s.among(ctx, user, relation{
		keys:  []func(user, other string) store.Key{schema.Following, schema.DismissedSuggestion},
		holds: func(rows []crdt.Row) bool { return rows[0].Exists() || own && rows[1].Exists() },
	}, ids)
	if err != nil {
		return nil, err
	}
	hidden, err := s.unwanted(ctx, user, own, ids)
	if err != nil {
		return nil, err
	}
	slices.Sort(wanted)
	found, err := s.users.GetMany(ctx, slices.Compact(wanted))
	if err != nil {
		return nil, err
	}
	users := make(map[string]social.User, len(found))
	for _, u := range found {
		users[u.ID] = u
	}
	out := make([]social.Suggestion, len(chunk))
	for i, c := range chunk {
		if u, ok := users[c.id]; ok && u.Standing != social.Silenced && !u.Undiscoverable && !hidden[c.id] && !slices.Contains(known, c.id) {
			out[i] = social.Suggestion{User: u, Reason: c.reason(users)}
		}
	}
	return out, nil
}

func (c candidate) reason(users map[string]social.User) social.SuggestionCause {
	r := social.SuggestionCause{Common: []string{}, Count: c.count}
	for _, id := range c.common {
		if u, ok := users[id]; ok {
			r.Common = append(r.Common, u.Username)
		}
	}
	return r
}

// rank returns the candidates, best first.
func (s *Service) rank(ctx context.Context, user string, own bool) ([]candidate, error) {
	followees, err := s.neighbours(ctx, schema.FamilyFollowing, user, suggestFollowees)
	if err != nil {
		return nil, err
	}
	unwanted, err := s.unwanted(ctx, user, own, followees)
	if err != nil {
		return nil, err
	}
	shown, err := s.users.GetMany(ctx, followees) // omits suspended accounts, whose follows do not count
	if err != nil {
		return nil, err
	}
	followees = followees[:0]
	for _, u := range shown {
		if !unwanted[u.ID] && !u.PrivateFollows {
			followees = append(followees, u.ID)
		}
	}
	theirs := make([][]string, len(followees))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(suggestAtOnce)
	for i, id := range followees {
		group.Go(func() (err error) {
			theirs[i], err = s.neighbours(ctx, schema.FamilyFollowing, id, suggestEdges)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return tally(user, followees, theirs), nil
}

// unwanted returns the ids that a user blocks, is blocked by or mutes. It returns none if
// own is false, since others must not learn of them.
func (s *Service) unwanted(ctx context.Context, user string, own bool, ids []string) (map[string]bool, error) {
	all := map[string]bool{}
	if !own {
		return all, nil
	}
	for _, k := range []kind{blocks, mutes} {
		found, err := s.named(ctx, user, ids, k)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, found)
	}
	return all, nil
}

// tally counts how many of a user's followees follow each account.
func tally(user string, followees []string, theirs [][]string) []candidate {
	at := map[string]int{}
	var all []candidate
	for i, ids := range theirs {
		for _, id := range ids {
			if id == user || slices.Contains(followees, id) {
				continue
			}
			n, known := at[id]
			if !known {
				n, at[id] = len(all), len(all)
				all = append(all, candidate{id: id})
			}
			c := &all[n]
			if c.count++; len(c.common) < social.MaxSuggestionNames {
				c.common = append(c.common, followees[i])
			}
		}
	}
	slices.SortFunc(all, candidate.before)
	return all
}

// neighbours returns the first limit accounts that a user's rows of a family name.
func (s *Service) neighbours(ctx context.Context, family store.Family, user string, limit int) ([]string, error) {
	entries, err := s.rows.Scan(ctx, schema.Of(family, user, "", false, limit))
	if err != nil {
		return nil, fmt.Errorf("read follows of %s: %w", user, err)
	}
	return schema.Others(entries), nil
}

// cursor encodes a candidate's position in the ranking.
func (c candidate) cursor() string { return strconv.Itoa(c.count) + "-" + c.id }

// parseRank decodes a cursor. An empty one yields the zero candidate.
func parseRank(cursor string) (candidate, error) {
	if cursor == "" {
		return candidate{}, nil
	}
	count, id, _ := strings.Cut(cursor, "-")
	n, err := strconv.Atoi(count)
	if _, ok := social.SlotOf(id); err != nil || !ok {
		return candidate{}, social.InvalidField("cursor", "is not a valid cursor for this list")
	}
	return candidate{id: id, count: n}, nil
}
