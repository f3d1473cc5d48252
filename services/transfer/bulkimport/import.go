package bulkimport

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The kinds of object that have a source id.
const (
	ofUser = "user"
	ofPost = "post"
)

// importer is the state of one file's import.
type importer struct {
	*Service
	source string
	// users and posts cache the local entities by source id.
	users, posts map[string]entity
}

// importBatch imports the lines of a batch and sets the result of each.
func (t *importer) importBatch(ctx context.Context, batch []*line) error {
	for _, known := range []map[string]entity{t.users, t.posts} {
		if len(known) > maxCachedIDs {
			clear(known)
		}
	}
	if err := t.makeUsers(ctx, batch); err != nil {
		return err
	}
	if err := t.findUsers(ctx, batch); err != nil {
		return err
	}
	kept, err := t.findPosts(ctx, batch)
	if err != nil {
		return err
	}
	actions, err := t.actions(ctx, batch, kept)
	if err != nil {
		return err
	}
	if actions, err = t.keepIDs(ctx, actions, kept); err != nil {
		return err
	}
	if err := t.create(ctx, actions); err != nil {
		return err
	}
	return t.recordImported(ctx, actions)
}

// create writes actions and records which lines created something.
func (t *importer) create(ctx context.Context, actions []*action) error {
	for _, level := range byDepth(actions) {
		if err := t.write(ctx, level); err != nil {
			return err
		}
		for _, a := range level {
			a.line.made = !a.exists
		}
	}
	return nil
}

// byDepth puts each reply and like in the group after that of its post. Fan-out takes a post that does not exist yet
// for a deleted one, and would never list them under it. A post's action precedes theirs.
func byDepth(actions []*action) (levels [][]*action) {
	below := map[string]int{} // by the source id of a post, the level of its replies and likes
	for _, a := range actions {
		var depth int
		switch l := a.line; {
		case l.post != nil:
			depth = below[l.post.ReplyTo]
			below[l.post.ID] = depth + 1
		case l.like != nil:
			depth = below[l.like.Post]
		}
		if depth == len(levels) {
			levels = append(levels, nil)
		}
		levels[depth] = append(levels[depth], a)
	}
	return levels
}

// actions returns the actions for the posts, follows and likes of a batch.
func (t *importer) actions(ctx context.Context, batch []*line, kept map[string]string) (actions []*action, err error) {
	var texts []string
	for _, l := range batch {
		if l.refused == nil && l.post != nil {
			texts = append(texts, l.post.Text)
		}
	}
	var called map[string]string
	err = withRetry(ctx, func() (err error) {
		called, err = t.Posts.ResolveMentions(ctx, texts)
		return err
	})
	if err != nil {
		return nil, err
	}
	var relations []*action
	for _, l := range batch {
		var ms []store.Mutation
		switch {
		case l.refused != nil:
		case l.post != nil:
			if ms, l.refused = t.newPost(l, kept[l.post.ID], called); len(ms) > 0 {
				actions = append(actions, &action{line: l, mutations: ms})
			}
		case l.follow != nil:
			if ms, l.refused = t.newFollow(l); len(ms) > 0 {
				relations = append(relations, &action{line: l, mutations: ms})
			}
		case l.like != nil:
			if ms, l.refused = t.newLike(l); len(ms) > 0 {
				relations = append(relations, &action{line: l, mutations: ms})
			}
		}
	}
	keys := make([]store.Key, len(relations))
	for i, a := range relations {
		if keys[i] = a.mutations[0].Key; keys[i].Family == schema.FamilyApplied { // there is nothing to request if the follow exists
			keys[i] = schema.Following(t.users[a.line.follow.User].id, t.users[a.line.follow.Other].id)
		}
	}
	rows, err := t.Read(ctx, keys)
	for i, row := range rows {
		if !row.Exists() {
			actions = append(actions, relations[i])
		}
	}
	return actions, err
}

func (t *importer) newPost(l *line, kept string, called map[string]string) ([]store.Mutation, error) {
	p := l.post
	author, err := t.member(l, "author", p.Author)
	if err != nil {
		return nil, err
	}
	if before, known := t.posts[p.ID]; known {
		l.id = before.id
		return nil, nil
	}
	slot, _ := social.SlotOf(author)
	at := t.when(p.CreatedAt)
	if l.id = kept; kept == "" {
		l.id = social.DerivedID(slot, at, "bulk", t.source, p.ID)
	}
	made := social.Post{ID: l.id, Author: author, Text: p.Text, Visibility: p.Visibility, CreatedAt: at, Data: p.Data}
	var parent entity
	if p.ReplyTo != "" {
		if parent, err = t.postOf(l, "reply_to", p.ReplyTo); err != nil {
			return nil, err
		}
		made.ReplyTo, made.ReplyToAuthor = parent.id, parent.author
	}
	made.LocalOnly = p.LocalOnly || parent.localOnly || t.users[p.Author].localOnly
	if made.Visibility == "" {
		made.Visibility = t.users[p.Author].visibility.Narrower(parent.visibility)
		if parent.id != "" && !made.Visibility.Open() {
			made.To = parent.people(author)
		}
	}
	made, ms, err := t.Posts.Imported(made, called, t.Now())
	if err == nil {
		t.posts[p.ID] = postEntity(made, l.number)
	}
	return ms, err
}

// people returns the recipients of a reply to a post: the post's author and recipients, except the
// user who replies.
func (p entity) people(replying string) (ids []string) {
	for _, id := range append([]string{p.author}, p.recipients...) {
		if id != replying && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

func (t *importer) newFollow(l *line) ([]store.Mutation, error) {
	user, err := t.member(l, "user", l.follow.User)
	if err != nil {
		return nil, err
	}
	other, err := t.user(l, "other", l.follow.Other)
	if err == nil && other == user {
		err = social.InvalidField("other", "must be different from user")
	}
	if err != nil {
		return nil, err
	}
	if social.IsRemote(other) { // its server must accept it
		return t.putQuiet(schema.Applied(user, other), l.follow.CreatedAt)
	}
	return t.putQuiet(schema.Following(user, other), l.follow.CreatedAt)
}

func (t *importer) newLike(l *line) ([]store.Mutation, error) {
	user, err := t.member(l, "user", l.like.User)
	if err != nil {
		return nil, err
	}
	post, err := t.postOf(l, "post", l.like.Post)
	if err != nil {
		return nil, err
	}
	return t.putQuiet(schema.Liked(user, post.id), l.like.CreatedAt)
}

// putQuiet returns the mutation for a follow or like that sends no notification. Fan-out removes it
// if there is a block.
func (t *importer) putQuiet(k store.Key, at *time.Time) ([]store.Mutation, error) {
	m := store.Mutation{Key: k, Op: store.Put, If: store.IfAbsent, Value: schema.Quiet}
	if at != nil {
		if at.After(t.Now().Add(time.Minute)) {
			return nil, social.InvalidField("created_at", "is in the future")
		}
		m.Fields = []store.FieldValue{schema.Time(schema.FieldSince, *at)}
	}
	return []store.Mutation{m}, nil
}

// keepIDs stores the ids of posts whose lines have no time, before the posts are created, because a
// retry would choose different ids.
func (t *importer) keepIDs(ctx context.Context, actions []*action, kept map[string]string) (rest []*action, err error) {
	var timeless []*action
	for _, a := range actions {
		if p := a.line.post; p != nil && p.CreatedAt == nil && kept[p.ID] == "" {
			m := t.imported(a.line, false)
			m.If = store.IfAbsent
			timeless = append(timeless, &action{line: a.line, mutations: []store.Mutation{m}})
		}
	}
	if err := t.write(ctx, timeless); err != nil {
		return nil, err
	}
	for _, a := range timeless {
		if a.exists {
			a.line.refused = social.Errorf(social.Conflict, "the post is being imported from another file; send this file again")
		}
	}
	for _, a := range actions {
		if a.line.refused == nil {
			rest = append(rest, a)
		}
	}
	return rest, nil
}

// recordImported marks posts as imported after they were created.
func (t *importer) recordImported(ctx context.Context, actions []*action) error {
	var made []*action
	for _, a := range actions {
		if a.line.post != nil {
			made = append(made, &action{line: a.line, mutations: []store.Mutation{t.imported(a.line, true)}})
		}
	}
	return t.write(ctx, made)
}

func (t *importer) imported(l *line, made bool) store.Mutation {
	return store.Mutation{Key: schema.Imported(t.source, ofPost, l.post.ID), Op: store.Put, Value: schema.EncodeImported(l.id, made)}
}

// when returns at, or the current time if at is nil, truncated to milliseconds.
func (t *importer) when(at *time.Time) time.Time {
	if at == nil {
		return t.Now().UTC().Truncate(time.Millisecond)
	}
	return at.UTC().Truncate(time.Millisecond)
}
