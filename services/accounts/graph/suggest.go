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
// followees do. Those with the most such followers come first. Private follows do not count, and
// accounts that have moved, are undiscoverable or are limited by moderators are omitted.
//
// If the viewer is the user, active members follow, with a count of 0, so that a newcomer has
// suggestions too. Only then are the accounts omitted that others must not learn of: those that the
// user blocks, is blocked by, mutes, has asked to follow or has dismissed, and those that are under review.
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
	own := viewer.User == user
	ranked, err := s.rank(ctx, user, own)
	if err != nil {
		return page, err
	}
	// One more than the page holds: there is a next cursor only if another candidate can be shown, since
	// the cursor would otherwise reveal a hidden account.
	found, err := s.fill(ctx, user, own, rankedAfter(ranked, after), pageReq.Limit+1)
	if err != nil {
		return page, err
	}
	if missing := pageReq.Limit + 1 - len(found); own && missing > 0 {
		active, err := s.suggestActive(ctx, user, ranked, after, missing)
		if err != nil {
			return page, err
		}
		found = append(found, active...)
	}
	if len(found) > pageReq.Limit {
		found = found[:pageReq.Limit]
		last := found[len(found)-1]
		page.Next = candidate{id: last.User.ID, count: last.Reason.Count}.cursor()
	}
	page.Items = append(page.Items, found...)
	return page, nil
}

// rankedAfter returns the candidates that come after a cursor's.
func rankedAfter(ranked []candidate, after candidate) []candidate {
	if after.id == "" {
		return ranked
	}
	if from := slices.IndexFunc(ranked, func(c candidate) bool { return c.before(after) > 0 }); from >= 0 {
		return ranked[from:]
	}
	return nil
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

// fill returns the first limit candidates that can be shown.
func (s *Service) fill(ctx context.Context, user string, own bool, ranked []candidate, limit int) (found []social.Suggestion, _ error) {
	// Most candidates can be shown, so the first chunk is usually the only one.
	for size := 2 * limit; len(ranked) > 0 && len(found) < limit; size = min(2*size, social.MaxPage) {
		chunk := ranked[:min(size, social.MaxPage, len(ranked))]
		ranked = ranked[len(chunk):]
		shown, err := s.suggestions(ctx, user, own, chunk)
		if err != nil {
			return nil, err
		}
		found = append(found, shown...)
	}
	return found[:min(limit, len(found))], nil
}

// suggestions loads the candidates that can be shown.
func (s *Service) suggestions(ctx context.Context, user string, own bool, chunk []candidate) (out []social.Suggestion, _ error) {
	ids := make([]string, len(chunk))
	var wanted []string
	for i, c := range chunk {
		ids[i] = c.id
		wanted = append(append(wanted, c.id), c.common...)
	}
	omitted, err := s.omitted(ctx, user, own, ids)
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
	for _, c := range chunk {
		if u, ok := users[c.id]; ok && c.suits(u) && !omitted[c.id] {
			out = append(out, social.Suggestion{User: u, Reason: c.reason(users)})
		}
	}
	return out, nil
}

// suits reports whether the candidate's account may be suggested. One that has opted out of search is
// suggested only through its followers.
func (c candidate) suits(u social.User) bool {
	return u.Standing == "" && u.MovedTo == "" && !u.Undiscoverable && (c.count > 0 || u.Discoverable())
}

// omitted returns the ids that are not suggested to a user, whatever their profiles say.
func (s *Service) omitted(ctx context.Context, user string, own bool, ids []string) (map[string]bool, error) {
	all, err := s.unwanted(ctx, user, own, ids)
	if err != nil {
		return nil, err
	}
	known, err := s.among(ctx, user, relation{
		keys:  []func(user, other string) store.Key{schema.Following, schema.DismissedSuggestion, schema.Applied},
		holds: func(rows []crdt.Row) bool { return rows[0].Exists() || own && (rows[1].Exists() || rows[2].Exists()) },
	}, ids)
	if err != nil {
		return nil, err
	}
	var reported []string
	if own {
		if reported, err = s.underReview(ctx, user, ids); err != nil {
			return nil, err
		}
	}
	for _, id := range slices.Concat(known, reported) {
		all[id] = true
	}
	return all, nil
}

// maxOpenReports is the number of open reports that are read in an account's slot, which few accounts share.
const maxOpenReports = 50

// underReview returns the accounts with an open report by the user, or with open reports by several others.
// One report by somebody else has no effect: it stays secret, and nobody can hide an account from everyone.
func (s *Service) underReview(ctx context.Context, user string, ids []string) (reported []string, _ error) {
	ranges := make([]store.Range, len(ids))
	for i, id := range ids {
		ranges[i] = schema.OldestReportsInSlot(id, social.ReportOpen, "", maxOpenReports)
	}
	found, err := s.rows.ScanMany(ctx, ranges...)
	if err != nil {
		return nil, fmt.Errorf("read the reports on suggested accounts: %w", err)
	}
	for i, id := range ids {
		reporters := map[string]bool{}
		for _, e := range found[i] {
			if r, err := schema.DecodeReport(e.Row); err == nil && r.Kind == social.ReportComplaint && r.User == id {
				reporters[r.Reporter] = true
			}
		}
		if reporters[user] || len(reporters) > 1 {
			reported = append(reported, id)
		}
	}
	return reported, nil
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

// unwanted returns the ids that a user blocks, is blocked by or mutes, also by their domain. It returns
// none if own is false, since others must not learn of them.
func (s *Service) unwanted(ctx context.Context, user string, own bool, ids []string) (map[string]bool, error) {
	all := map[string]bool{}
	if !own {
		return all, nil
	}
	for _, hidden := range []func(context.Context, string, []string) (map[string]bool, error){s.Blocked, s.Muted} {
		found, err := hidden(ctx, user, ids)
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
		return candidate{}, paging.InvalidCursor("list")
	}
	return candidate{id: id, count: n}, nil
}
