package posts

import (
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Get returns a post that the viewer may see.
func (s *Service) Get(ctx context.Context, viewer social.Identity, id string) (social.Post, error) {
	v, err := s.resolveOne(ctx, viewer, id)
	if err != nil {
		return social.Post{}, err
	}
	return s.single(ctx, viewer, v.post)
}

// View returns a post as the viewer sees it, with counts and the viewer's marks, or NotFound.
// Absence is confirmed by a majority, since a client may learn of a post before all owners have it.
func (s *Service) View(ctx context.Context, viewer social.Identity, id string) (*social.Post, error) {
	v, err := s.confirmed(ctx, viewer, id)
	if social.KindOf(err) == social.NotFound {
		if viewer = s.reviewer(ctx, viewer); viewer.Reviewing {
			v, err = s.resolveOne(ctx, viewer, id)
		}
	}
	if err != nil {
		return nil, err
	}
	shown, err := s.show(ctx, viewer, []resolved{v})
	if err != nil {
		return nil, err
	}
	return shown[0], nil
}

// Views is View for several posts, in the order of ids. An entry is nil if the post does not
// exist or the viewer may not see it.
func (s *Service) Views(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
	seen, err := s.resolve(ctx, viewer, ids)
	if err != nil {
		return nil, err
	}
	return s.show(ctx, viewer, seen)
}

// ByAuthor lists the posts of the user that ref names, newest first. It omits
// posts that the viewer may not see or that do not match f.
func (s *Service) ByAuthor(ctx context.Context, viewer social.Identity, ref string, f social.PostFilter, cut social.PageRequest) (social.Page[*social.Post], error) {
	none := social.Page[*social.Post]{}
	f, err := s.Filter(ctx, f)
	if err != nil {
		return none, err
	}
	viewer = s.reviewer(ctx, viewer)
	author, err := s.author(ctx, viewer, ref)
	if err != nil {
		return none, err
	}
	f.Context = social.InAccount
	return s.listed(ctx, viewer, schema.FamilyAuthorPost, author, f, cut)
}

// resolveOne returns a post as the viewer sees it, or NotFound.
func (s *Service) resolveOne(ctx context.Context, viewer social.Identity, id string) (resolved, error) {
	if _, ok := social.SlotOf(id); !ok {
		return resolved{}, noPost(id)
	}
	seen, err := s.resolve(ctx, viewer, []string{id})
	if err == nil && seen[0].view == nil {
		err = noPost(id)
	}
	if err != nil {
		return resolved{}, err
	}
	return seen[0], nil
}

// one returns the view of a post, or NotFound if it does not exist or the viewer may not
// see it.
func (s *Service) one(ctx context.Context, viewer social.Identity, id string) (*view, error) {
	if _, ok := social.SlotOf(id); !ok {
		return nil, noPost(id)
	}
	views, _, err := s.visible(ctx, viewer, []string{id})
	if err != nil {
		return nil, err
	}
	if views[0] == nil {
		return nil, noPost(id)
	}
	return views[0], nil
}

// visible returns the views of posts. A view is nil if the post does not exist, which
// absent reports, or if the viewer may not see it.
func (s *Service) visible(ctx context.Context, viewer social.Identity, ids []string) (views []*view, absent []bool, err error) {
	views, err = s.load(ctx, ids)
	if err != nil {
		return nil, nil, err
	}
	absent = make([]bool, len(ids))
	for i, v := range views {
		absent[i] = v == nil
	}
	return views, absent, s.hide(ctx, viewer, views)
}

// hide clears the views of posts that a viewer may not see.
func (s *Service) hide(ctx context.Context, viewer social.Identity, views []*view) error {
	var authors []string // of followers-only posts
	for i, v := range views {
		switch {
		case v == nil || v.post.Visibility.Open() || isFor(v.post, viewer):
		case v.post.Visibility == social.Followers && !viewer.Anonymous():
			if !slices.Contains(authors, v.post.Author) {
				authors = append(authors, v.post.Author)
			}
		default:
			views[i] = nil
		}
	}
	if len(authors) > 0 {
		if err := s.hideUnfollowed(ctx, viewer, views, authors); err != nil {
			return err
		}
	}
	authors = authorsOf(viewer, views)
	if viewer.Reviewing {
		return s.hideFromReviewer(ctx, viewer, views, authors)
	}
	withheld, err := s.Withheld(ctx, viewer, authors)
	if err != nil {
		return err
	}
	for i, v := range views {
		if v != nil && withheld[v.post.Author] {
			views[i] = nil
		}
	}
	return s.hideBlocked(ctx, viewer, views, authors)
}

// isFor reports whether the viewer is the author or a recipient of a post.
func isFor(p social.Post, viewer social.Identity) bool {
	return !viewer.Anonymous() && (p.Author == viewer.User || slices.Contains(p.Recipients(), viewer.User))
}

// hideUnfollowed clears the views of followers-only posts whose author the viewer does
// not follow.
func (s *Service) hideUnfollowed(ctx context.Context, viewer social.Identity, views []*view, authors []string) error {
	keys := make([]store.Key, len(authors))
	for i, author := range authors {
		keys[i] = schema.Following(viewer.User, author)
	}
	follows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read follows of %s: %w", viewer.User, err)
	}
	for i, v := range views {
		if v == nil || v.post.Visibility != social.Followers || isFor(v.post, viewer) {
			continue
		}
		if !follows[slices.Index(authors, v.post.Author)].Exists() {
			views[i] = nil
		}
	}
	return nil
}

// load returns the views of posts, nil for one that does not exist. Posts that are not
// cached are fetched in one read.
func (s *Service) load(ctx context.Context, ids []string) ([]*view, error) {
	views := make([]*view, len(ids))
	var wanted []want
	var remote []int
	lookup := func(i int, current bool) {
		var ok bool
		if views[i], ok = s.cached(ids[i], current); !ok {
			wanted = append(wanted, want{at: i, key: schema.Post(ids[i]), current: current, changes: s.cache.Drops(ids[i])})
		}
	}
	for i, id := range ids {
		switch slot, ok := social.SlotOf(id); {
		case !ok:
		case s.current(ctx, store.Slot(slot)):
			lookup(i, true)
		default:
			s.cache.Expect(ctx, store.Slot(slot))
			remote = append(remote, i)
		}
	}
	for _, i := range remote {
		lookup(i, s.cache.Subscribed(ctx, schema.Post(ids[i]).Slot))
	}
	if len(wanted) == 0 {
		return views, nil
	}
	if len(remote) > 0 {
		s.prefetch(ctx, wanted)
	}
	return views, s.fetch(ctx, wanted, views)
}

// cached returns a view from the cache if this node is current for the post's slot.
func (s *Service) cached(id string, current bool) (*view, bool) {
	if !current {
		return nil, false
	}
	return s.cache.Get(id)
}

// want is a post to be read from the store.
type want struct {
	at      int // its index in the page
	key     store.Key
	current bool   // whether it may be cached
	changes uint64 // the cache's drop count before the read
}

// slotAccounts is more accounts than a slot usually has.
const slotAccounts = 32

// prefetch fetches posts that other nodes own, together with their counts and authors, which are in
// the same slots.
func (s *Service) prefetch(ctx context.Context, wanted []want) {
	var lists [][]store.Read
	for _, w := range wanted {
		if !w.current || s.current(ctx, w.key.Slot) {
			continue
		}
		reads := append(make([]store.Read, 0, 2+len(countedKinds)),
			store.RowRead(w.key), store.RangeRead(store.Range{Slot: w.key.Slot, Family: schema.FamilyUser, Limit: slotAccounts}))
		for _, family := range countedKinds {
			reads = append(reads, store.CountRead(schema.Of(family, w.key.Sort, "", false, social.MaxCount)))
		}
		lists = append(lists, reads)
	}
	if len(lists) > 0 {
		s.subscriptions.Prefetch(ctx, lists...)
	}
}

// fetch reads posts from the store into views, and caches those that may be cached.
func (s *Service) fetch(ctx context.Context, wanted []want, views []*view) error {
	keys := make([]store.Key, len(wanted))
	for i, w := range wanted {
		keys[i] = w.key
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return fmt.Errorf("read %d posts: %w", len(keys), err)
	}
	for i, w := range wanted {
		if !rows[i].Exists() {
			continue
		}
		v, err := newView(w.key.Sort, w.key.Slot, rows[i])
		if err != nil {
			return err
		}
		views[w.at] = v
		if w.current {
			s.cache.Put(v.post.ID, v, w.changes)
		}
	}
	return nil
}

func newView(id string, slot store.Slot, row crdt.Row) (*view, error) {
	p, err := schema.DecodePost(id, row)
	if err != nil {
		return nil, err
	}
	return &view{post: p, slot: slot, thread: schema.TextOf(row, schema.FieldThread)}, nil
}
