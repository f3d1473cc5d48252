// Package lists manages users' lists of accounts. Each list has a timeline, which services/feeds/timeline
// builds. A list and its members are stored in its owner's slot, and are visible only to the owner.
package lists

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Directory finds users.
type Directory interface {
	// Resolve returns the id of the user of a ref, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
	// GetMany returns the users of the ids in their order, leaving out the missing.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Relations reports which accounts are hidden from a user.
type Relations interface {
	// Blocked returns the users that are hidden from the reader by a block in either direction.
	Blocked(ctx context.Context, reader string, users []string) (map[string]bool, error)
}

// Config holds the dependencies of a Service. All but Now are required.
type Config struct {
	Rows      store.Rows
	Users     Directory
	Relations Relations
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service manages lists. It is safe for concurrent use.
type Service struct{ cfg Config }

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg}
}

// Create creates a list for the user, or returns the one created by an earlier request with the
// same key. It fails with Conflict if the user already has social.MaxLists lists.
func (s *Service) Create(ctx context.Context, who social.Identity, in social.NewList) (social.List, error) {
	slot, _ := social.SlotOf(who.User)
	l := social.List{ID: social.OrderedID(slot, s.cfg.Now()), Title: in.Title, RepliesPolicy: in.RepliesPolicy, Exclusive: in.Exclusive}
	if err := s.check(who, l); err != nil {
		return social.List{}, err
	}
	once := txn.Once{Rows: s.cfg.Rows, Now: s.cfg.Now, User: who.User, Scope: "list", Key: in.Key}
	return txn.Perform(ctx, once, func(ctx context.Context, id string) (social.List, error) {
		return s.Get(ctx, who, id)
	}, func(remember txn.Remember) (social.List, error) {
		return s.make(ctx, who, l, remember)
	})
}

func (s *Service) make(ctx context.Context, who social.Identity, l social.List, remember txn.Remember) (social.List, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.List, error) {
		if err := s.checkLimit(tx, schema.Of(schema.FamilyList, who.User, "", false, social.MaxLists), "lists, which is the limit; delete one first"); err != nil {
			return social.List{}, err
		}
		l.CreatedAt, l.RepliesPolicy = social.TimeOf(l.ID), cmp.Or(l.RepliesPolicy, social.RepliesAll)
		w := store.Write{Mutations: withFlag(who, l, store.Mutation{
			Key: schema.UserList(who.User, l.ID), Op: store.Put, If: store.IfAbsent, Value: schema.EncodeList(l),
			Fields: []store.FieldValue{schema.Text(schema.FieldRepliesPolicy, string(l.RepliesPolicy)), schema.Flag(schema.FieldExclusive, l.Exclusive)},
		})}
		if err := remember(&w, l.ID); err != nil {
			return l, err
		}
		if _, err := s.cfg.Rows.Write(tx, w); err != nil {
			return l, fmt.Errorf("write list %s: %w", l.ID, err)
		}
		return l, nil
	})
}

// withFlag returns a mutation of a list and, if the list is exclusive, the flag on its owner's account
// without which the home timeline does not look for such lists.
func withFlag(who social.Identity, l social.List, m store.Mutation) []store.Mutation {
	if !l.Exclusive {
		return []store.Mutation{m}
	}
	return []store.Mutation{m, schema.Set(schema.User(who.User), schema.Flag(schema.FieldExclusiveLists, true))}
}

// Get returns one of the user's lists, or NotFound.
func (s *Service) Get(ctx context.Context, who social.Identity, id string) (social.List, error) {
	if who.Anonymous() {
		return social.List{}, anonymous()
	}
	row, err := s.cfg.Rows.Get(ctx, schema.UserList(who.User, id))
	if errors.Is(err, store.ErrNotFound) {
		return social.List{}, noList(id)
	}
	if err != nil {
		return social.List{}, fmt.Errorf("read list %s: %w", id, err)
	}
	return schema.DecodeList(id, row)
}

// Update changes one of the user's lists.
func (s *Service) Update(ctx context.Context, who social.Identity, id string, patch social.ListPatch) (social.List, error) {
	return txn.Result(ctx, who.User, func(tx context.Context) (social.List, error) {
		l, err := s.Get(tx, who, id)
		if err != nil {
			return social.List{}, err
		}
		var fields []store.FieldValue
		if patch.Title != nil {
			l.Title, fields = *patch.Title, append(fields, schema.Text(schema.FieldTitle, *patch.Title))
		}
		if patch.RepliesPolicy != nil {
			l.RepliesPolicy = cmp.Or(*patch.RepliesPolicy, social.RepliesAll)
			fields = append(fields, schema.Text(schema.FieldRepliesPolicy, string(l.RepliesPolicy)))
		}
		if patch.Exclusive != nil {
			l.Exclusive, fields = *patch.Exclusive, append(fields, schema.Flag(schema.FieldExclusive, *patch.Exclusive))
		}
		if len(fields) == 0 {
			return social.List{}, social.InvalidField("title", "is required unless replies_policy or exclusive is given")
		}
		if err := s.check(who, l); err != nil {
			return social.List{}, err
		}
		return l, s.write(tx, withFlag(who, l, schema.Set(schema.UserList(who.User, id), fields...))...)
	})
}

// Delete deletes one of the user's lists, with its members. It does nothing if the list does not
// exist, since the request may be a retry.
func (s *Service) Delete(ctx context.Context, who social.Identity, id string) error {
	if who.Anonymous() {
		return anonymous()
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		members, err := s.cfg.Rows.Scan(tx, schema.ListMembers(who.User, id, "", 2*social.MaxListMembers))
		if err != nil {
			return fmt.Errorf("read members of list %s: %w", id, err)
		}
		ms := []store.Mutation{{Key: schema.UserList(who.User, id), Op: store.Remove}}
		for _, e := range members {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
		return s.write(tx, ms...)
	})
}

// List lists the user's lists, oldest first.
func (s *Service) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.List], error) {
	if who.Anonymous() {
		return social.Page[social.List]{Items: []social.List{}}, anonymous()
	}
	return paging.Owned(s.cfg.Rows, schema.FamilyList, who.User, schema.DecodeList).Page(ctx, pageReq)
}

// check refuses anonymous visitors and invalid lists.
func (s *Service) check(who social.Identity, l social.List) error {
	if who.Anonymous() {
		return anonymous()
	}
	if !utf8.ValidString(l.Title) || strings.ContainsFunc(l.Title, unicode.IsControl) {
		return social.InvalidField("title", "must be valid UTF-8 without control characters")
	}
	if n := utf8.RuneCountInString(l.Title); n > social.MaxListTitle || !text.Visible(l.Title) {
		return social.InvalidField("title", "must have 1 to %d characters, and must not be blank", social.MaxListTitle)
	}
	return cmp.Or(l.RepliesPolicy, social.RepliesAll).Validate()
}

// checkLimit fails with Conflict if a range already has as many rows as its limit.
func (s *Service) checkLimit(ctx context.Context, r store.Range, what string) error {
	n, err := s.cfg.Rows.Count(ctx, r)
	if err != nil {
		return fmt.Errorf("count %s: %w", r.Prefix, err)
	}
	if n >= r.Limit {
		return social.Errorf(social.Conflict, "there are %d %s", n, what).WithCode(social.CodeLimitReached)
	}
	return nil
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write list %s: %w", ms[0].Key.Sort, err)
	}
	return nil
}

func anonymous() error { return social.Errorf(social.Unauthenticated, "log in to use lists") }

func noList(id string) error { return social.Errorf(social.NotFound, "you have no list %.40q", id) }
