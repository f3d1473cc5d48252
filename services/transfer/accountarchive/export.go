package accountarchive

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"grapevine/services/social"
)

// writer writes lines and counts them.
type writer struct {
	*bufio.Writer
	lines int
}

func (w *writer) line(v any) error {
	b, err := social.JSON(v)
	if err != nil {
		return fmt.Errorf("encode line of an export: %w", err)
	}
	w.lines++
	_, err = w.Write(append(b, '\n'))
	return err
}

// Export writes the authenticated user's account to w. If ref does not name that account, it fails
// before it writes anything.
func (s *Service) Export(ctx context.Context, w io.Writer, who social.Identity, ref string) error {
	u, err := s.own(ctx, who, ref)
	if err != nil {
		return err
	}
	words, err := s.users.MutedWords(ctx, who, u.ID)
	if err != nil {
		return err
	}
	out := &writer{Writer: bufio.NewWriterSize(w, 32<<10)}
	if err := out.line(header{typeHeader, version, s.now().UTC(), personOf(u)}); err != nil {
		return err
	}
	for _, url := range []string{u.Avatar, u.Header} {
		if id := social.MediaOf(url); id != "" {
			if err := s.exportFile(ctx, out, social.Media{ID: id}); err != nil {
				return err
			}
		}
	}
	if err := out.line(profileLine{typeProfile, u, words}); err != nil {
		return err
	}
	if err := s.exportPosts(ctx, out, who); err != nil {
		return err
	}
	for _, mark := range marks {
		if err := s.exportMarks(ctx, out, mark, who); err != nil {
			return err
		}
	}
	if err := s.exportVotes(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportPreferences(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportFeaturedTags(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportRelations(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportDomains(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportLists(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportFilters(ctx, out, who); err != nil {
		return err
	}
	if err := s.exportPolicy(ctx, out, who); err != nil {
		return err
	}
	if err := out.line(endLine{typeEnd, out.lines}); err != nil {
		return err
	}
	return out.Flush()
}

func (s *Service) exportPosts(ctx context.Context, out *writer, who social.Identity) error {
	for after := ""; ; {
		posts, last, err := s.posts.Archive(ctx, who.User, after, batch)
		if err != nil {
			return err
		}
		for _, p := range posts {
			for _, m := range p.Media {
				if err := s.exportFile(ctx, out, m); err != nil {
					return err
				}
			}
			if err := out.line(postLine{typePost, p}); err != nil {
				return err
			}
			if err := s.exportEdits(ctx, out, who, p); err != nil {
				return err
			}
		}
		if after = last; after == "" {
			return nil
		}
	}
}

// exportEdits writes the texts of a post except the first, which is in the post's line.
func (s *Service) exportEdits(ctx context.Context, out *writer, who social.Identity, p social.ArchivedPost) error {
	for pageReq := (social.PageRequest{Limit: batch}); p.EditedAt != nil; {
		page, err := s.posts.History(ctx, who, p.ID, pageReq)
		if social.KindOf(err) == social.NotFound {
			return nil // deleted meanwhile
		}
		if err != nil {
			return err
		}
		if page.Next == "" && len(page.Items) > 0 {
			page.Items = page.Items[:len(page.Items)-1]
		}
		for _, v := range page.Items {
			if err := out.line(editLine{typeEdit, social.ArchivedEdit{Post: p.ID, At: v.At, Text: v.Text}}); err != nil {
				return err
			}
		}
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			return nil
		}
	}
	return nil
}

func (s *Service) exportMarks(ctx context.Context, out *writer, mark social.MarkKind, who social.Identity) error {
	return exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (page social.Page[string], err error) {
		page.Items, page.Next, err = s.posts.ArchiveMarks(ctx, mark, who.User, pageReq.Cursor, pageReq.Limit)
		return page, err
	}, func(post string) any { return markLine{mark, post} })
}

func (s *Service) exportVotes(ctx context.Context, out *writer, who social.Identity) error {
	return exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (page social.Page[social.ArchivedVote], err error) {
		page.Items, page.Next, err = s.posts.ArchiveVotes(ctx, who.User, pageReq.Cursor, pageReq.Limit)
		return page, err
	}, func(v social.ArchivedVote) any { return voteLine{typeVote, v} })
}

// exportRelations writes the account's relations to others.
func (s *Service) exportRelations(ctx context.Context, out *writer, who social.Identity) error {
	type list func(context.Context, social.PageRequest) (social.Page[social.User], error)
	private := func(of func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)) list {
		return func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
			return of(ctx, who, who.User, pageReq)
		}
	}
	for _, relation := range []struct {
		kind string
		list list
	}{
		{typeFollowing, private(s.graph.Following)}, {typeFollower, private(s.graph.Followers)},
		{typeFriend, private(s.graph.Agreed)}, {typeBlock, private(s.graph.Blocks)}, {typeMute, private(s.graph.Mutes)},
		{typeFeatured, private(s.graph.Featured)}, {typeNote, private(s.graph.Noted)}, {typeDismissed, private(s.graph.DismissedSuggestions)},
	} {
		err := exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (social.Page[personLine], error) {
			page, err := relation.list(ctx, pageReq)
			if err != nil {
				return social.Page[personLine]{}, err
			}
			lines, err := s.personLines(ctx, who, relation.kind, page.Items)
			return social.Page[personLine]{Items: lines, Next: page.Next}, err
		}, func(l personLine) any { return l })
		if err != nil {
			return err
		}
	}
	return nil
}

// personLines returns the lines of one kind of relation to some users, with their settings.
func (s *Service) personLines(ctx context.Context, who social.Identity, kind string, users []social.User) ([]personLine, error) {
	lines, ids := make([]personLine, len(users)), make([]string, len(users))
	for i, u := range users {
		lines[i], ids[i] = personLine{Type: kind, person: personOf(u)}, u.ID
	}
	if kind != typeFollowing && kind != typeMute && kind != typeNote {
		return lines, nil
	}
	relations, err := s.graph.RelationsTo(ctx, who, ids)
	for i, r := range relations {
		switch kind {
		case typeFollowing:
			lines[i].FollowPatch = social.FollowPatch{Notify: enableOnly(r.Notify), HideReposts: enableOnly(r.HideReposts), Languages: r.Languages}
		case typeMute:
			lines[i].MuteOptions = r.Mute
		case typeNote:
			lines[i].Note = r.Note
		}
	}
	return lines, err
}

// exportLists writes lists, each before its members.
func (s *Service) exportLists(ctx context.Context, out *writer, who social.Identity) error {
	lists, err := s.ownLists(ctx, who)
	if err != nil {
		return err
	}
	for _, l := range lists {
		if err := out.line(listLine{typeList, l}); err != nil {
			return err
		}
		members := func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
			return s.lists.Members(ctx, who, l.ID, pageReq)
		}
		err := exportPages(ctx, out, members, func(u social.User) any { return memberLine{typeMember, l.ID, personOf(u)} })
		if err != nil && social.KindOf(err) != social.NotFound { // deleted meanwhile
			return err
		}
	}
	return nil
}

func (s *Service) ownLists(ctx context.Context, who social.Identity) (lists []social.List, err error) {
	for pageReq := (social.PageRequest{Limit: batch}); ; {
		page, err := s.lists.List(ctx, who, pageReq)
		if err != nil {
			return nil, err
		}
		lists = append(lists, page.Items...)
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			return lists, nil
		}
	}
}

// exportPages writes a line for each item of a list.
func exportPages[T any](ctx context.Context, out *writer, list func(context.Context, social.PageRequest) (social.Page[T], error), line func(T) any) error {
	return eachPage(ctx, list, func(items []T) error {
		for _, item := range items {
			if err := out.line(line(item)); err != nil {
				return err
			}
		}
		return nil
	})
}

// eachPage visits all pages of a list.
func eachPage[T any](ctx context.Context, list func(context.Context, social.PageRequest) (social.Page[T], error), visit func([]T) error) error {
	for pageReq := (social.PageRequest{Limit: batch}); ; {
		page, err := list(ctx, pageReq)
		if err == nil {
			err = visit(page.Items)
		}
		if pageReq.Cursor = page.Next; err != nil || pageReq.Cursor == "" {
			return err
		}
	}
}
