// Package conversations serves an account's direct posts as conversations. A conversation consists
// of all direct posts among the same set of people, whether or not they are replies to each other.
//
// services/fanout lists each direct post in the slots of its author and its recipients
// (schema.Direct), so an account's conversations are read from one slot.
package conversations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/watermark"
)

// Posts renders posts.
type Posts interface {
	// Select returns posts in a slice as long as ids. It returns nil for a post
	// that does not exist, that the viewer may not see, or that the filter excludes.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
}

// Directory finds users.
type Directory interface {
	// GetMany returns the users with these ids in the same order, without those that do
	// not exist.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Service implements conversations. It is safe for concurrent use.
type Service struct {
	rows  store.Rows
	posts Posts
	users Directory

	watermarks *watermark.Watermarks
}

// New returns a Service. watermarks may be nil.
func New(rows store.Rows, posts Posts, users Directory, watermarks *watermark.Watermarks) *Service {
	return &Service{rows, posts, users, watermarks}
}

func (s *Service) polled(who social.Identity) paging.Polled {
	return paging.Polled{Watermarks: s.watermarks, Depth: watermark.Derived, Reader: who.User}
}

// conversation is a conversation as the API returns it.
type conversation = social.Conversation[*social.Post]

// unmuted excludes posts by accounts that the viewer mutes, as in timelines.
var unmuted = social.PostFilter{Unmuted: true, Context: social.InThread}

// List lists the user's conversations, those with the newest posts first. It reads at most
// social.MaxDirect direct posts.
func (s *Service) List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[conversation], error) {
	page := social.Page[conversation]{Items: []conversation{}}
	if who.Anonymous() {
		return page, anonymous()
	}
	pageReq, err := paging.Verify(pageReq)
	if err == nil {
		err = s.backfill(store.WithRequest(ctx, nil), who) // a read must not add writes to the session
	}
	if err != nil {
		return page, err
	}
	s.polled(who).AwaitCursor(ctx, pageReq.Cursor)
	// The posts newer than the cursor determine which conversations were on earlier pages, so each
	// page scans them again.
	found := latest{Service: s, who: who, seen: map[string]bool{}}
	for after := ""; len(found.last) <= pageReq.Limit && found.examined < social.MaxDirect; {
		rows, err := paging.BelowWatermark(ctx, s.polled(who), func(e entry) string { return e.id }, after, true, chunk,
			func(after string, limit int) ([]entry, error) { return s.scan(ctx, who, after, true, limit) })
		if err != nil {
			return page, err
		}
		known := len(found.seen)
		if err := found.add(ctx, rows, pageReq.Cursor); err != nil {
			return page, err
		}
		if len(rows) < chunk {
			break
		}
		if after = rows[len(rows)-1].id; len(found.seen) == known && !found.hasTooMany && s.rows.UsesIndexes() {
			if after, err = found.skip(ctx, after); err != nil {
				return page, err
			}
		}
	}
	if len(found.last) > pageReq.Limit {
		found.last = found.last[:pageReq.Limit]
		page.Next = found.last[pageReq.Limit-1].id
	}
	page.Items, err = s.render(ctx, who, found.last)
	return page, err
}

// maxSkipped is the number of conversations from which asking each for its next post costs more than reading on.
const maxSkipped = 1000

// chunk is how many rows are read at once.
const chunk = 100

// entry is a direct post in a user's list.
type entry struct {
	id string
	schema.DirectEntry
	post     *social.Post
	unread   bool
	filtered bool // by the user's notification policy
}

func (s *Service) scan(ctx context.Context, who social.Identity, after string, older bool, limit int) ([]entry, error) {
	rows, err := s.rows.Scan(ctx, schema.Of(schema.FamilyDirect, who.User, after, older, limit))
	if err != nil {
		return nil, fmt.Errorf("read direct posts of %s: %w", who.User, err)
	}
	all := make([]entry, len(rows))
	for i, r := range rows {
		if all[i].DirectEntry, err = schema.DecodeDirect(r.Row); err != nil {
			return nil, err
		}
		all[i].id, all[i].filtered = schema.Other(r.Key), schema.IsSet(r.Row, schema.FieldFiltered)
	}
	return all, nil
}

// latest gathers the last visible post of each conversation.
type latest struct {
	*Service
	who        social.Identity
	seen       map[string]bool // the conversations whose last post was found
	last       []entry         // those older than the cursor
	examined   int
	hasTooMany bool              // conversations for skip
	heads      map[string]string // for skip: the newest post of each conversation that was still to come, or ""
}

// skip returns the position from which the next post is of a conversation that was not found yet, so that one long
// conversation does not hide the others.
func (l *latest) skip(ctx context.Context, after string) (string, error) {
	if l.heads == nil {
		all, err := l.rows.Scan(ctx, schema.Conversations(l.who.User, maxSkipped))
		if l.hasTooMany = len(all) == maxSkipped; err != nil || l.hasTooMany {
			return after, err
		}
		l.heads = map[string]string{}
		for _, id := range schema.Lasts(all) {
			l.heads[id] = after
		}
	}
	var passed []string
	var ranges []store.Range
	for id, head := range l.heads {
		if l.seen[id] {
			delete(l.heads, id)
		} else if head >= after {
			passed, ranges = append(passed, id), append(ranges, schema.Sublist(schema.FamilyConversationPosts, l.who.User, id, after, true, 1))
		}
	}
	found, err := l.rows.ScanMany(ctx, ranges...)
	for i := 0; i < len(found) && err == nil; i++ {
		l.heads[passed[i]] = cmp.Or(schema.Lasts(found[i])...)
	}
	next := ""
	for _, head := range l.heads {
		next = max(next, head)
	}
	return next + "0", err // just above it
}

// add processes more posts, newest first.
func (l *latest) add(ctx context.Context, rows []entry, cursor string) error {
	l.examined += len(rows)
	rows, err := l.unfiltered(ctx, l.who, slices.DeleteFunc(slices.Clone(rows), func(e entry) bool { return l.seen[e.Conversation] }))
	if err != nil || len(rows) == 0 {
		return err
	}
	ids := make([]string, len(rows))
	for i, e := range rows {
		ids[i] = e.id
	}
	posts, err := paging.Reachable(ctx, ids, func(ctx context.Context, ids []string) ([]*social.Post, error) {
		return l.posts.Select(ctx, l.who, ids, unmuted)
	})
	if err != nil {
		return err
	}
	var last []entry
	for i, e := range rows {
		if posts[i] == nil || l.seen[e.Conversation] {
			continue
		}
		l.seen[e.Conversation] = true
		if e.post = posts[i]; cursor == "" || e.id < cursor {
			last = append(last, e)
		}
	}
	last, err = l.listed(ctx, l.who, last)
	l.last = append(l.last, last...)
	return err
}

// listed returns the last posts of those conversations that the user has not hidden, with unread
// set.
func (s *Service) listed(ctx context.Context, who social.Identity, last []entry) (kept []entry, _ error) {
	if len(last) == 0 {
		return nil, nil
	}
	var keys []store.Key
	for _, e := range last {
		keys = append(keys, schema.ConversationRead(who.User, e.Conversation), schema.ConversationHidden(who.User, e.Conversation))
	}
	marks, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the read markers of %s: %w", who.User, err)
	}
	for i, e := range last {
		if e.unread = e.By != who.User && e.id > schema.ReadTo(marks[2*i]); e.id > schema.ReadTo(marks[2*i+1]) {
			kept = append(kept, e)
		}
	}
	return kept, nil
}

// render returns the conversations with the given last posts.
func (s *Service) render(ctx context.Context, who social.Identity, last []entry) ([]conversation, error) {
	found := make([]conversation, len(last))
	people := make([][]string, len(last))
	var all []string
	for i, e := range last {
		people[i] = others(who.User, slices.Concat(e.post.Mentions, []string{e.By}))
		all = append(all, people[i]...)
	}
	slices.Sort(all)
	users, err := paging.ReachableUsers(ctx, slices.Compact(all), s.users.GetMany)
	if err != nil {
		return nil, err
	}
	for i, e := range last {
		found[i] = conversation{ID: e.Conversation, People: []social.User{}, LastPost: e.post, Unread: e.unread}
		for _, u := range users {
			if slices.Contains(people[i], u.ID) {
				found[i].People = append(found[i].People, u)
			}
		}
	}
	return found, nil
}

// others returns people without user, or only user if there is nobody else.
func others(user string, people []string) []string {
	if rest := slices.DeleteFunc(people, func(id string) bool { return id == user }); len(rest) > 0 {
		return rest
	}
	return []string{user}
}

// Posts lists the posts of one of the user's conversations, newest first, as the JSON of
// social.Post.
func (s *Service) Posts(ctx context.Context, who social.Identity, id string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	if _, err := s.newest(ctx, who, id); err != nil {
		return social.Page[*social.Post]{Items: []*social.Post{}}, err
	}
	return paging.Timeline[*social.Post]{
		Polled: s.polled(who),
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			return s.within(ctx, who, id, after, older, limit)
		},
		Load: func(ctx context.Context, ids []string) ([]*social.Post, error) {
			return s.posts.Select(ctx, who, ids, unmuted)
		},
		Hidden: func(post *social.Post) bool { return post == nil },
	}.Page(ctx, pageReq)
}

// within returns up to limit posts of a conversation, starting after the given post.
func (s *Service) within(ctx context.Context, who social.Identity, id, after string, older bool, limit int) ([]string, error) {
	entries, err := s.rows.Scan(ctx, schema.Sublist(schema.FamilyConversationPosts, who.User, id, after, older, limit))
	if err != nil {
		return nil, fmt.Errorf("read a conversation of %s: %w", who.User, err)
	}
	return schema.Lasts(entries), nil
}

// Read marks one of the user's conversations as read up to a post, on all devices; "" means the
// newest post. Posts that were marked as read before stay read.
func (s *Service) Read(ctx context.Context, who social.Identity, id, upTo string) error {
	newest, err := s.newest(ctx, who, id)
	if err != nil {
		return err
	}
	if _, ok := social.SlotOf(upTo); upTo != "" && !ok {
		return social.InvalidField("up_to", "must be the ID of a post in the conversation")
	}
	if upTo == "" || upTo > newest {
		upTo = newest
	}
	key := schema.ConversationRead(who.User, id)
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		row, err := s.rows.Get(tx, key)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("read the read markers of %s: %w", who.User, err)
		}
		return s.mark(tx, store.Mutation{Key: key, Op: store.Put, Value: []byte(max(upTo, schema.ReadTo(row)))})
	})
}

// newest returns the newest post of a conversation that the user may see, or NotFound if there is
// none. Absence is confirmed by a quorum.
func (s *Service) newest(ctx context.Context, who social.Identity, id string) (string, error) {
	if who.Anonymous() {
		return "", anonymous()
	}
	if _, ok := social.SlotOf(id); !ok {
		return "", noConversation(id)
	}
	return consistency.Confirm(ctx, func(ctx context.Context) (string, error) {
		for after := ""; ; {
			ids, err := s.within(ctx, who, id, after, true, chunk)
			if err != nil {
				return "", err
			}
			posts, err := s.posts.Select(ctx, who, ids, unmuted)
			if err != nil {
				return "", err
			}
			if i := slices.IndexFunc(posts, func(post *social.Post) bool { return post != nil }); i >= 0 {
				return ids[i], nil
			}
			if len(ids) < chunk {
				return "", noConversation(id)
			}
			after = ids[len(ids)-1]
		}
	})
}

func anonymous() error {
	return social.Errorf(social.Unauthenticated, "log in to see your conversations")
}
