package timeline

import (
	"context"
	"slices"
	"sync"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// scansPerPost is how many scans cost as much as loading a post.
	scansPerPost = 8
	// manyAuthors times the tolerance is how many posts a page leaves out before it narrows all authors.
	manyAuthors = 10
)

// narrowing keeps the posts that a page leaves out from crowding out the rest. Once an author has had too many, the page
// reads only those of the author's lists that can have others. A nil narrowing narrows nobody.
type narrowing struct {
	tolerance  int
	skipped    map[store.Slot]int // a post is in its author's slot
	total      int
	mayTakeAll bool // the number of an author's lists does not grow with the reader's follows
	lists      func(author string) ([]string, error)
}

func (s *Service) newNarrowing(ctx context.Context, viewer social.Identity, f social.PostFilter) *narrowing {
	answerable := sync.OnceValues(func() ([]store.Slot, error) {
		accounts, err := s.Followed(ctx, viewer.User)
		var members []string
		if err == nil && f.List != "" {
			members, err = s.members(ctx, viewer.User, f.List)
		}
		return slotsOf(slices.Concat(accounts, members, []string{viewer.User})), err
	})
	return &narrowing{
		tolerance: s.posts.Tolerance(f), skipped: map[store.Slot]int{}, mayTakeAll: !f.Concise && f.List == "",
		lists: func(author string) ([]string, error) { return s.posts.Lists(ctx, viewer, author, f, answerable) },
	}
}

func slotOf(id string) store.Slot { return schema.User(id).Slot }

// slotsOf returns the slots of accounts, ascending and each once.
func slotsOf(accounts []string) []store.Slot {
	slots := make([]store.Slot, len(accounts))
	for i, id := range accounts {
		slots[i] = slotOf(id)
	}
	slices.Sort(slots)
	return slices.Compact(slots)
}

func (n *narrowing) skip(post string) {
	n.skipped[slotOf(post)]++
	n.total++
}

func (n *narrowing) isCrowded() bool { return n != nil && n.total >= n.tolerance }

// narrows reports whether one of a number of authors is narrowed. That costs scans for each of the others.
func (n *narrowing) narrows(author string, among int) bool {
	return n.isCrowded() && (n.skipped[slotOf(author)]-among/scansPerPost >= n.tolerance || n.mayTakeAll && n.total/manyAuthors >= n.tolerance)
}

func (n *narrowing) narrowsAny(authors []string) bool {
	return slices.ContainsFunc(authors, func(author string) bool { return n.narrows(author, len(authors)) })
}

// mergeAuthors adds the posts of authors to a union.
func (s *Service) mergeAuthors(ctx context.Context, u *union, authors []string) error {
	lists := make([]store.Range, 0, len(authors))
	for _, author := range authors {
		if !u.narrowing.narrows(author, len(authors)) {
			lists = append(lists, u.of(schema.FamilyAuthorPost, author))
			continue
		}
		names, err := u.narrowing.lists(author)
		if err != nil {
			return err
		}
		for _, name := range names {
			lists = append(lists, schema.Sublist(schema.FamilyAuthorLists, author, name, u.after, u.older, u.limit))
		}
	}
	return s.merge(ctx, u, lists)
}
