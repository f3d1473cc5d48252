// Package emoji keeps a community's custom emoji, which admins manage.
//
// Texts store only shortcodes, so they always show the current emoji. Every node has all emoji in
// memory, and a page never reads them. A node reloads them when a change is announced, and every
// minute in case it missed that. While no owner is reachable, it keeps the last ones that it read.
package emoji

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	reloadEvery = time.Minute
	retryAfter  = 5 * time.Second
	listTimeout = time.Second // how long List waits for an owner before it answers from memory
)

// Admins is the part of services/moderation that checks roles and keeps the audit log.
type Admins interface {
	CheckAdmin(ctx context.Context, who social.Identity) error
	Administer(ctx context.Context, who social.Identity, act social.Act, reason string, ms ...store.Mutation) error
}

// Config holds the dependencies of a Service. All are required.
type Config struct {
	Rows   store.Rows
	Admins Admins
	// Upload is UploadEmoji of services/content/media.
	Upload func(ctx context.Context, image io.Reader) (social.Media, error)
	// Announce has Reload called on all reachable nodes.
	Announce func(ctx context.Context)
}

// Service is safe for concurrent use.
type Service struct {
	cfg     Config
	current atomic.Pointer[Set] // nil until the first read
	changed chan struct{}
}

// New returns the service, which has no emoji in memory until Run is called.
func New(cfg Config) *Service { return &Service{cfg: cfg, changed: make(chan struct{}, 1)} }

// Current returns the emoji that this node has in memory. The pointer changes only if they do.
func (s *Service) Current() *Set { return s.current.Load() }

// Has reports whether Current has an emoji with a shortcode.
func (s *Service) Has(shortcode string) bool {
	_, ok := s.Current().Get(shortcode)
	return ok
}

// Reload makes Run read the emoji again. It does not wait.
func (s *Service) Reload() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Task returns the task that keeps Current up to date.
func (s *Service) Task() tasks.Task {
	return tasks.Task{
		Name: "refresh_emoji", Scope: tasks.Node, Period: reloadEvery, Retry: retryAfter, Wake: tasks.On(s.changed),
		Run: tasks.Plain(s.refresh),
	}
}

func (s *Service) refresh(ctx context.Context) error {
	all, err := consistency.Latest(ctx, s.read) // one owner that lags would bring back deleted emoji
	if err != nil {
		return err
	}
	if last := s.Current(); last == nil || !slices.Equal(all, last.all) {
		s.current.Store(&Set{all})
	}
	return nil
}

func (s *Service) read(ctx context.Context) ([]social.Emoji, error) {
	entries, err := s.cfg.Rows.Scan(ctx, schema.AllEmoji(2*social.MaxEmoji)) // both sides of a network split may add some
	if err != nil {
		return nil, fmt.Errorf("read the custom emoji: %w", err)
	}
	all := make([]social.Emoji, len(entries))
	for i, e := range entries {
		all[i] = schema.DecodeEmoji(schema.Last(e.Key), e.Row)
	}
	return all, nil
}

// List returns all emoji in the order of their shortcodes, including hidden ones. Unlike Current,
// it reflects the writes of ctx's session. Callers must not modify the result.
func (s *Service) List(ctx context.Context) ([]social.Emoji, error) {
	last := s.Current()
	if last == nil {
		return s.read(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if all, err := s.read(ctx); err == nil {
		return all, nil
	}
	return last.all, nil
}

// Put adds an emoji, or replaces the image of one. It requires an admin.
func (s *Service) Put(ctx context.Context, who social.Identity, shortcode string, image io.Reader) (e social.Emoji, err error) {
	upload := sync.OnceValues(func() (social.Media, error) { return s.cfg.Upload(ctx, image) })
	err = s.change(ctx, who, social.ActSetEmoji, shortcode, func(tx context.Context, row crdt.Row) ([]store.Mutation, error) {
		if !row.Exists() {
			all, err := s.read(tx)
			if err != nil {
				return nil, err
			}
			if len(all) >= social.MaxEmoji {
				return nil, social.Errorf(social.Conflict,
					"a community can have at most %d custom emoji; remove one first", social.MaxEmoji).
					WithCode(social.CodeLimitReached)
			}
		}
		m, err := upload()
		e = schema.DecodeEmoji(shortcode, row)
		e.URL, e.StaticURL = m.URL, m.PreviewURL
		return append(schema.EndEmojiImages(row), schema.PutEmoji(e)...), err
	})
	return e, err
}

// Update changes the settings of an emoji. It requires an admin. The caller must check the limits
// in the tags of patch.
func (s *Service) Update(ctx context.Context, who social.Identity, shortcode string, patch social.EmojiPatch) (e social.Emoji, err error) {
	err = s.change(ctx, who, social.ActSetEmoji, shortcode, func(_ context.Context, row crdt.Row) ([]store.Mutation, error) {
		if !row.Exists() {
			return nil, none(shortcode)
		}
		e = schema.DecodeEmoji(shortcode, row)
		if patch.Category != nil {
			if e.Category = strings.TrimSpace(*patch.Category); strings.ContainsFunc(e.Category, unicode.IsControl) {
				return nil, social.InvalidField("category", "must be one line of text")
			}
			patch.Category = new(e.Category) // not &e.Category, which another run resets
		}
		if patch.Hidden != nil {
			e.Hidden = *patch.Hidden
		}
		if patch == (social.EmojiPatch{}) {
			return nil, nil
		}
		return []store.Mutation{schema.Set(schema.Emoji(shortcode), schema.EmojiFields(patch)...)}, nil
	})
	return e, err
}

// Remove deletes an emoji and its image. Texts then show its shortcode. It requires an admin.
func (s *Service) Remove(ctx context.Context, who social.Identity, shortcode string) error {
	return s.change(ctx, who, social.ActRemoveEmoji, shortcode, func(_ context.Context, row crdt.Row) ([]store.Mutation, error) {
		if !row.Exists() {
			return nil, none(shortcode)
		}
		return append(schema.EndEmojiImages(row), store.Mutation{Key: schema.Emoji(shortcode), Op: store.Remove, If: store.IfExists}), nil
	})
}

func none(shortcode string) error {
	return social.Errorf(social.NotFound, "there is no emoji :%s:; upload an image to add it", shortcode)
}

// change writes the mutations that edit returns for the row of an emoji, and tells all nodes.
func (s *Service) change(ctx context.Context, who social.Identity, act social.Act, shortcode string, edit func(context.Context, crdt.Row) ([]store.Mutation, error)) error {
	if err := s.cfg.Admins.CheckAdmin(ctx, who); err != nil {
		return err
	}
	if !isShortcode(shortcode) {
		return social.InvalidField("shortcode", "must have 2 to %d ASCII letters, digits or underscores, without colons", social.MaxShortcode)
	}
	err := txn.Run(ctx, social.Operators, func(tx context.Context) error {
		rows, err := s.cfg.Rows.GetMany(tx, []store.Key{schema.Emoji(shortcode)})
		if err != nil {
			return fmt.Errorf("read emoji %s: %w", shortcode, err)
		}
		ms, err := edit(tx, rows[0])
		if err != nil {
			return err
		}
		return s.cfg.Admins.Administer(tx, who, act, ":"+shortcode+":", ms...)
	})
	if err != nil {
		return err
	}
	s.cfg.Announce(ctx)
	return nil
}
