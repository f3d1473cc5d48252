// Package filters manages the filters with which an account hides or covers posts. services/content/posts
// applies them.
//
// A filter's rule and each of its keywords and posts are separate rows in the account's slot. An
// account's muted words are the whole-word keywords of one filter. They are stored in the account's row.
package filters

import (
	"cmp"
	"context"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Service implements filters. It is safe for concurrent use.
type Service struct {
	Rows store.Rows
	Now  func() time.Time
}

// List returns all of the user's filters, oldest first, including expired ones.
func (s *Service) List(ctx context.Context, who social.Identity) ([]social.ContentFilter, error) {
	stored, err := s.read(ctx, who)
	return append([]social.ContentFilter{}, stored.All...), err
}

// Get returns one of the user's filters, or NotFound.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.ContentFilter, error) {
	return s.Find(ctx, who, func(f social.ContentFilter) bool { return f.ID == id })
}

// Find returns the user's first filter for which wanted returns true, or NotFound.
func (s *Service) Find(ctx context.Context, who social.Identity, wanted func(social.ContentFilter) bool) (social.ContentFilter, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (social.ContentFilter, error) {
		stored, err := s.read(ctx, who)
		if at := slices.IndexFunc(stored.All, wanted); err == nil && at >= 0 {
			return stored.All[at], nil
		}
		return social.ContentFilter{}, cmp.Or[error](err, errNoFilter)
	})
}

// Create adds a filter. It fails with Conflict if the user has too many.
func (s *Service) Create(ctx context.Context, who social.Identity, n social.NewContentFilter) (social.ContentFilter, error) {
	return s.CreateWith(ctx, who, n.Key, func(f *social.ContentFilter) error {
		f.Title, f.Contexts, f.Action, f.Keywords, f.Posts = n.Title, n.Contexts, cmp.Or(n.Action, f.Action), n.Keywords, n.Posts
		return s.Apply(f, social.ContentFilterPatch{ExpiresIn: &n.ExpiresIn})
	})
}

// CreateWith is like Create, but builds the filter by calling edit on an empty filter that warns.
// Key, if not empty, is the Idempotency-Key.
func (s *Service) CreateWith(ctx context.Context, who social.Identity, key string, edit func(*social.ContentFilter) error) (social.ContentFilter, error) {
	once := txn.Once{Rows: s.Rows, Now: s.Now, User: who.User, Scope: "filter", Key: key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.ContentFilter, error) {
		return s.Get(ctx, who, id)
	}, func(remember txn.Remember) (f social.ContentFilter, _ error) {
		f.ID, f.Action = social.OrderedID(uint16(schema.User(who.User).Slot), s.Now()), social.FilterWarn
		if err := edit(&f); err != nil {
			return f, err
		}
		return txn.Result(ctx, who.User, func(tx context.Context) (social.ContentFilter, error) {
			stored, err := s.read(tx, who)
			if err != nil {
				return f, err
			}
			return s.save(tx, who, stored, social.ContentFilter{}, f, remember)
		})
	})
}

// Import adds a filter from an export, unless the user has one with the same title and keywords.
func (s *Service) Import(ctx context.Context, who social.Identity, imported social.ContentFilter) error {
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		f := imported
		stored, err := s.read(tx, who)
		if err != nil {
			return err
		}
		var old social.ContentFilter
		if f.MutedWords { // the words themselves are imported with the profile
			f.ID = schema.MutedWordsFilter(who.User).ID
			old, _ = find(stored, f.ID)
			f.Keywords = slices.Concat(old.Keywords, slices.DeleteFunc(slices.Clone(f.Keywords), func(k social.FilterKeyword) bool {
				return slices.ContainsFunc(old.Keywords, func(o social.FilterKeyword) bool { return o.Keyword == k.Keyword })
			}))
			f.Posts = slices.Concat(old.Posts, f.Posts)
		} else {
			f.ID = social.OrderedID(uint16(schema.User(who.User).Slot), s.Now())
			if slices.ContainsFunc(stored.All, func(o social.ContentFilter) bool { return alike(o, f) }) {
				return nil
			}
		}
		_, err = s.save(tx, who, stored, old, f, nil)
		return err
	})
}

// alike reports whether two filters have the same title and keywords.
func alike(a, b social.ContentFilter) bool {
	return a.Title == b.Title && slices.EqualFunc(a.Keywords, b.Keywords, func(x, y social.FilterKeyword) bool { return x.Keyword == y.Keyword })
}

// Update applies a patch to one of the user's filters.
func (s *Service) Update(ctx context.Context, who social.Identity, id string, patch social.ContentFilterPatch) (social.ContentFilter, error) {
	return s.Edit(ctx, who, id, func(f *social.ContentFilter) error { return s.Apply(f, patch) })
}

// Edit calls edit on one of the user's filters, again if that is changed meanwhile, and stores the parts that
// changed. Added keywords and posts need no id; the result has them in the same order, with ids.
func (s *Service) Edit(ctx context.Context, who social.Identity, id string, edit func(*social.ContentFilter) error) (social.ContentFilter, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.ContentFilter, error) {
		stored, err := s.read(tx, who)
		if err != nil {
			return social.ContentFilter{}, err
		}
		old, err := find(stored, id)
		if err != nil {
			return old, err
		}
		f := old
		f.Contexts, f.Keywords, f.Posts = slices.Clone(f.Contexts), slices.Clone(f.Keywords), slices.Clone(f.Posts)
		if err := edit(&f); err != nil {
			return old, err
		}
		return s.save(tx, who, stored, old, f, nil)
	})
}

// maxExpiry is the longest lifetime of a filter that expires, in seconds: about 60 years.
const maxExpiry = 2_000_000_000

// Apply applies a patch to f in memory.
func (s *Service) Apply(f *social.ContentFilter, patch social.ContentFilterPatch) error {
	set(&f.Title, patch.Title)
	set(&f.Contexts, patch.Contexts)
	set(&f.Action, patch.Action)
	set(&f.Keywords, patch.Keywords)
	set(&f.Posts, patch.Posts)
	switch seconds := patch.ExpiresIn; {
	case seconds == nil:
	case *seconds < 0 || *seconds > maxExpiry:
		return social.InvalidField("expires_in", "must be 1 to %d seconds, or 0 for never", maxExpiry)
	case *seconds == 0:
		f.ExpiresAt = nil
	default:
		f.ExpiresAt = new(s.Now().Add(time.Duration(*seconds) * time.Second).UTC().Truncate(time.Millisecond))
	}
	return nil
}

func set[T any](field, to *T) {
	if to != nil {
		*field = *to
	}
}

// Delete removes one of the user's filters.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		stored, err := s.read(tx, who)
		if err != nil {
			return err
		}
		f, err := find(stored, id)
		if err != nil {
			return err
		}
		var ms []store.Mutation
		for _, e := range stored.Rows {
			if of, err := find(stored, schema.FilterOf(e.Key)); err != nil || of.ID == id {
				ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
			}
		}
		if f.MutedWords {
			ms = append(ms, muting(who.User, []string{}))
		}
		return s.write(tx, store.Write{Mutations: ms})
	})
}

func (s *Service) read(ctx context.Context, who social.Identity) (schema.Filters, error) {
	if who.Anonymous() {
		return schema.Filters{}, social.Errorf(social.Unauthenticated, "log in to use filters")
	}
	return lookup.Filters(ctx, s.Rows, who.User)
}

var errNoFilter = social.Errorf(social.NotFound, "you have no such filter")

func find(stored schema.Filters, id string) (social.ContentFilter, error) {
	for _, f := range stored.All {
		if f.ID == id {
			return f, nil
		}
	}
	return social.ContentFilter{}, errNoFilter
}
