package posts

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// History lists all versions that a post has had, newest first; the last is the original.
// The viewer must be able to see the post. Versions are ordered by the store's clocks,
// which also decide the current text.
func (s *Service) History(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.PostVersion], error) {
	if _, err := paging.Verify(pageReq); err != nil {
		return social.Page[social.PostVersion]{}, err
	}
	v, err := s.confirmed(ctx, s.reviewer(ctx, viewer), id)
	if err != nil {
		return social.Page[social.PostVersion]{}, err
	}
	h := history{Service: s, post: v.subject().post}
	if err := h.read(ctx); err != nil {
		return social.Page[social.PostVersion]{}, err
	}
	return paging.List[social.PostVersion]{
		Scan:   h.scan,
		Load:   h.load,
		Hidden: func(v social.PostVersion) bool { return v.At.IsZero() },
	}.Page(ctx, pageReq)
}

// history holds the versions of a post, with its edits newest first.
type history struct {
	*Service
	post  social.Post
	edits []edition
}

// edition is an edit: its id, and the birth that determines its order.
type edition struct {
	id    string
	birth crdt.Birth
	// replaced is nil if an import or an earlier release made the edit.
	replaced *schema.Details
}

// compare orders editions newest first. Edits from one import are ordered by the times in
// their ids.
func (e edition) compare(o edition) int {
	return cmp.Or(cmp.Compare(o.birth.Time, e.birth.Time), o.birth.Dot.Compare(e.birth.Dot), cmp.Compare(o.id, e.id))
}

// historyChunk is the maximum number of edits read at once.
const historyChunk = 100

func (h *history) read(ctx context.Context) error {
	for after := ""; ; {
		rows, err := h.rows.Scan(ctx, schema.Of(schema.FamilyEdit, h.post.ID, after, false, historyChunk))
		if err != nil {
			return fmt.Errorf("read edits of post %s: %w", h.post.ID, err)
		}
		for _, r := range rows {
			after = schema.Other(r.Key)
			e := h.edition(after, r.Row)
			if e.replaced, err = schema.Replaced(r.Row); err != nil {
				return fmt.Errorf("edit %s of post %s: %w", after, h.post.ID, err)
			}
			h.edits = append(h.edits, e)
		}
		if len(rows) < historyChunk {
			break
		}
	}
	slices.SortFunc(h.edits, edition.compare)
	return nil
}

// edition returns the edit of a row. An imported edit is ordered by its time in the
// archive, not by when it was imported.
func (h *history) edition(id string, row crdt.Row) edition {
	birth, _ := row.Last()
	at := social.TimeOf(id)
	if slot, _ := social.SlotOf(id); id == importedEdit(slot, at, h.post.ID) {
		birth.Time = hlc.At(at)
	}
	return edition{id: id, birth: crdt.Birth{Time: birth.Time, Dot: birth.Dot}}
}

// scan returns the ids of versions. The post's own id stands for its original text.
func (h *history) scan(_ context.Context, after string, limit int) ([]string, error) {
	ids := make([]string, 0, len(h.edits)+1)
	for _, e := range h.edits {
		ids = append(ids, e.id)
	}
	ids = append(ids, h.post.ID)
	if after != "" {
		i := slices.Index(ids, after)
		if i < 0 {
			return nil, paging.InvalidCursor("list")
		}
		ids = ids[i+1:]
	}
	return ids[:min(limit, len(ids))], nil
}

// load returns versions. Those that were deleted meanwhile have no time.
func (h *history) load(ctx context.Context, ids []string) ([]social.PostVersion, error) {
	keys := make([]store.Key, len(ids))
	for i, id := range ids {
		if keys[i] = schema.Edit(h.post.ID, id); id == h.post.ID {
			keys[i] = schema.Post(id)
		}
	}
	rows, err := h.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d texts of post %s: %w", len(ids), h.post.ID, err)
	}
	versions := make([]social.PostVersion, len(ids))
	for i, row := range rows {
		switch {
		case !row.Exists():
		case ids[i] == h.post.ID:
			versions[i].At = h.post.CreatedAt
			versions[i].Text, err = schema.OriginalText(row)
		default:
			var r schema.Revision
			r, err = schema.DecodeEdit(row)
			versions[i] = r.PostVersion
		}
		if err != nil {
			return nil, err
		}
		h.addDetails(&versions[i], ids[i])
	}
	return versions, nil
}

func detailsOf(p social.Post) *schema.Details {
	return &schema.Details{
		ContentWarning: p.ContentWarning, Sensitive: p.Sensitive, Poll: withoutVotes(p.Poll), Media: mediaIDs(social.ArchivedPost{Post: p}), HTML: p.HTML,
		Data: p.Data,
	}
}

// addDetails gives the version with an id what the next edit replaced or, for the latest, what the post has.
func (h *history) addDetails(v *social.PostVersion, id string) {
	d := detailsOf(h.post)
	for _, e := range h.edits {
		if e.id == id {
			break
		}
		d = cmp.Or(e.replaced, d)
	}
	v.ContentWarning, v.Sensitive, v.Poll, v.HTML, v.Data = d.ContentWarning, d.Sensitive, d.Poll, d.HTML, d.Data
	media := slices.DeleteFunc(slices.Clone(h.post.Media), func(m social.Media) bool { return !slices.Contains(d.Media, m.ID) })
	if len(media) > 0 {
		// A moderator may have marked them since.
		v.Media, v.Sensitive = &media, v.Sensitive || h.post.Sensitive
	}
}
