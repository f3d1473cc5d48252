package posts

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// view is a post as it is stored, without the parts that depend on the viewer or on other rows.
type view struct {
	post   social.Post
	slot   store.Slot
	thread string             // of a reply, if its row records it
	former []string           // the IDs of its other attempts
	totals *schema.PostTotals // of a remote post, if its server has reported any
	// The forms in which the post was last shown, on its own and inside a quote. Most viewers see the same.
	last, lastQuoted atomic.Pointer[shownPost]
}

func (v *view) isReply() bool { return v.post.ReplyTo != "" || v.post.MissingParent }

// ids returns the IDs by which the post may be known.
func (v *view) ids() []string { return append([]string{v.post.ID}, v.former...) }

func (v *view) hasID(id string) bool { return id == v.post.ID || slices.Contains(v.former, id) }

// Estimated memory of a view with its last form, besides its texts, in bytes.
const (
	viewBytes   = 1280
	entityBytes = 160
)

func (v *view) size() int {
	if v == nil {
		return 0
	}
	size := viewBytes + (len(v.post.Entities)+len(v.post.Media))*entityBytes + textBytes(&v.post)
	if v.post.Origin != nil {
		size += (3 + len(v.post.Origin.Emoji)) * entityBytes
	}
	if v.post.Card != nil {
		size += viewBytes
	}
	if v.post.RepostOf != "" || v.post.Quote != "" {
		size += 2 * viewBytes // its last form keeps the other post in memory
	}
	return size
}

// load returns the views of posts, nil for one that does not exist. Posts that are not
// cached are fetched in one read.
func (s *Service) load(ctx context.Context, ids []string) ([]*view, error) {
	return s.views.GetMany(ctx, ids)
}

func (s *Service) readViews(ctx context.Context, ids []string) ([]*view, error) {
	var keys []store.Key
	var places []int
	for i, id := range ids {
		if _, ok := social.SlotOf(id); ok {
			keys, places = append(keys, schema.Post(id)), append(places, i)
		}
	}
	views := make([]*view, len(ids))
	if len(keys) == 0 {
		return views, nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d posts: %w", len(keys), err)
	}
	for i, row := range rows {
		if !row.Exists() {
			continue
		}
		p, err := schema.DecodePost(keys[i].Sort, row)
		if err != nil {
			return nil, err
		}
		views[places[i]] = &view{post: p, slot: keys[i].Slot, thread: schema.TextOf(row, schema.FieldThread)}
		views[places[i]].former = schema.FormerIDs(row)
		if p.Origin != nil && schema.IsSet(row, schema.FieldTotals) {
			views[places[i]].totals = new(schema.TotalsOf[schema.PostTotals](row))
		}
	}
	return views, nil
}
