package bulkimport

import (
	"context"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// entity is a local account or post.
type entity struct {
	id     string
	author string // of a post
	line   int    // the line that created it, 0 if it already existed
	gone   bool   // it was deleted
	// visibility is the post's visibility or the account's default. recipients is set for a direct
	// post.
	visibility social.Visibility
	recipients []string
	localOnly  bool
}

func postEntity(p social.Post, line int) entity {
	at := entity{id: p.ID, author: p.Author, line: line, visibility: p.Visibility, localOnly: p.LocalOnly}
	if p.Visibility == social.Direct {
		at.recipients = p.Mentions
	}
	return at
}

// findUsers looks up the accounts that a batch refers to.
func (t *importer) findUsers(ctx context.Context, batch []*line) error {
	var refs []string
	asked := map[string]bool{}
	for _, l := range batch {
		if l.refused != nil {
			continue
		}
		for _, ref := range l.people() {
			if _, known := t.users[ref]; !known && !asked[ref] {
				asked[ref], refs = true, append(refs, ref)
			}
		}
	}
	ids, err := t.idsOf(ctx, refs)
	if err != nil {
		return err
	}
	accounts := make([]store.Key, len(refs))
	for i, id := range ids {
		accounts[i] = schema.User(id)
	}
	rows, err := t.readReferred(ctx, accounts)
	if err != nil {
		return err
	}
	for i, ref := range refs {
		if rows[i].Exists() {
			defaults := schema.PostingDefaults(rows[i])
			if schema.IsSet(rows[i], schema.FieldLocked) { // unlike with a new post, the author does not see the choice
				defaults.Visibility = defaults.Visibility.Narrower(social.Followers)
			}
			t.users[ref] = entity{id: ids[i], visibility: defaults.Visibility, localOnly: defaults.LocalOnly}
		}
	}
	return nil
}

// idsOf returns the local ids of the accounts that refs name, "" for an unknown one.
func (t *importer) idsOf(ctx context.Context, refs []string) ([]string, error) {
	ids, names, keys := make([]string, len(refs)), make([]string, len(refs)), make([]store.Key, len(refs))
	for i, ref := range refs {
		keys[i] = schema.Imported(t.source, ofUser, ref)
		if name, isName := strings.CutPrefix(ref, "@"); isName {
			names[i] = social.FoldName(name)
		}
	}
	rows, err := t.readReferred(ctx, keys)
	if err != nil {
		return nil, err
	}
	var named []string
	err = withRetry(ctx, func() (err error) {
		named, err = t.Users.IDs(ctx, names)
		return err
	})
	if err != nil {
		return nil, err
	}
	for i, ref := range refs {
		_, isID := social.SlotOf(ref)
		_, isAddress := text.Address(ref)
		switch {
		case rows[i].Exists():
			if ids[i], _, err = schema.DecodeImported(rows[i]); err != nil {
				return nil, err
			}
		case isID && !social.IsRemote(ref):
			ids[i] = ref // already a local id
		case isAddress && strings.HasPrefix(ref, "@"):
			if ids[i], err = t.remoteID(ctx, ref); err != nil {
				return nil, err
			}
		default:
			ids[i] = named[i]
		}
	}
	return ids, nil
}

// remoteID returns the id of the stored account at an address, or "". It asks no other server.
func (t *importer) remoteID(ctx context.Context, address string) (id string, _ error) {
	err := withRetry(ctx, func() (err error) {
		id, err = t.Users.Resolve(ctx, address)
		return err
	})
	if social.KindOf(err) == social.NotFound {
		return "", nil
	}
	return id, err
}

// people returns the accounts that a line names.
func (l *line) people() []string {
	switch {
	case l.post != nil:
		return []string{l.post.Author}
	case l.follow != nil:
		return []string{l.follow.User, l.follow.Other}
	case l.like != nil:
		return []string{l.like.User}
	}
	return nil
}

// findPosts looks up the batch's posts that were imported before, and the posts that its lines
// refer to. kept holds the ids that an earlier attempt chose for posts that were not created yet.
func (t *importer) findPosts(ctx context.Context, batch []*line) (kept map[string]string, err error) {
	own, others := map[string]bool{}, map[string]bool{}
	for _, l := range batch {
		if l.refused == nil && l.post != nil {
			own[l.post.ID] = true
		}
	}
	for _, l := range batch {
		ref := ""
		if l.refused == nil && l.post != nil {
			ref = l.post.ReplyTo
		} else if l.refused == nil && l.like != nil {
			ref = l.like.Post
		}
		if _, known := t.posts[ref]; ref != "" && !known && !own[ref] {
			others[ref] = true
		}
	}
	kept = map[string]string{}
	if err := t.lookUp(ctx, own, t.Read, kept); err != nil { // most are new, so skip the quorum read
		return nil, err
	}
	return kept, t.lookUp(ctx, others, t.readReferred, kept)
}

// lookUp finds posts by source id or local id.
func (t *importer) lookUp(ctx context.Context, refs map[string]bool, read func(context.Context, []store.Key) ([]crdt.Row, error), kept map[string]string) error {
	var ids []string
	var keys []store.Key
	for ref := range refs {
		ids, keys = append(ids, ref), append(keys, schema.Imported(t.source, ofPost, ref))
	}
	rows, err := read(ctx, keys)
	if err != nil {
		return err
	}
	var came []string
	var posts []store.Key
	for i, ref := range ids {
		id, made, err := ref, true, error(nil)
		if rows[i].Exists() {
			id, made, err = schema.DecodeImported(rows[i])
		} else if _, isID := social.SlotOf(ref); !isID {
			continue
		}
		if err != nil {
			return err
		}
		if !made {
			kept[ref] = id
			continue
		}
		came, posts = append(came, ref), append(posts, schema.Post(id))
	}
	if rows, err = read(ctx, posts); err != nil {
		return err
	}
	for i, ref := range came {
		if !rows[i].Exists() {
			if posts[i].Sort != ref {
				t.posts[ref] = entity{id: posts[i].Sort, gone: true}
			}
			continue
		}
		p, err := schema.DecodePost(posts[i].Sort, rows[i])
		if err != nil {
			return err
		}
		if t.posts[ref] = postEntity(p, 0); p.RepostOf != "" {
			delete(t.posts, ref) // it has no text to reply to or like
		}
	}
	return nil
}

// user returns the account that a field of a line refers to.
func (t *importer) user(l *line, field, ref string) (string, error) {
	if u, known := t.users[ref]; known && u.line < l.number {
		return u.id, nil
	}
	return "", social.InvalidField(field, "does not match an existing account or an earlier line; use @name for an account that is not from this source")
}

// member is like user for the account that acts. Only its own server can act for a remote account.
func (t *importer) member(l *line, field, ref string) (string, error) {
	id, err := t.user(l, field, ref)
	if social.IsRemote(id) {
		return "", social.InvalidField(field, "is on another server; only the posts, follows and likes of members can be imported")
	}
	return id, err
}

// postOf returns the post that a field of a line refers to.
func (t *importer) postOf(l *line, field, ref string) (entity, error) {
	if p, known := t.posts[ref]; known && !p.gone && p.line < l.number {
		return p, nil
	}
	return entity{}, social.InvalidField(field, "does not match an existing post or an earlier line; if the post was deleted, omit the reference")
}
