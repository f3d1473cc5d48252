package accountarchive

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// writer writes lines and counts them.
type writer struct {
	*bufio.Writer
	lines   int
	omitted []string // for the last line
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

// Export writes the authenticated user's account to w. If ref does not name that account, or a
// partition does not answer, it fails before it writes anything.
func (s *Service) Export(ctx context.Context, w io.Writer, who social.Identity, ref string) error {
	u, err := s.own(ctx, who, ref)
	if err != nil {
		return err
	}
	words, err := s.Users.MutedWords(ctx, who, u.ID)
	if err != nil {
		return err
	}
	reports, err := s.findReports(ctx, u.ID)
	if err != nil {
		return err
	}
	out := &writer{Writer: bufio.NewWriterSize(w, 32<<10), omitted: []string{}}
	if err := out.line(header{typeHeader, version, s.Now().UTC(), personOf(u), s.domain(ctx)}); err != nil {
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
	for _, export := range []func(context.Context, *writer, social.Identity) error{
		s.exportEmail, s.exportPosts, s.exportScheduled, s.exportMarks, s.exportVotes, s.exportPreferences, s.exportFeaturedTags,
		s.exportRelations, s.exportDomains, s.exportLists, s.exportFilters, s.exportNotifications,
		s.exportChannels, s.exportMessages, s.exportReactions, s.findOmitted,
	} {
		if err := export(ctx, out, who); err != nil {
			return err
		}
	}
	if err := s.exportReports(ctx, out, u.ID, reports); err != nil {
		return err
	}
	if err := out.line(endLine{typeEnd, out.lines, out.omitted}); err != nil {
		return err
	}
	return out.Flush()
}

func (s *Service) exportPosts(ctx context.Context, out *writer, who social.Identity) error {
	for after := ""; ; {
		posts, last, err := s.Posts.Archive(ctx, who.User, after, batch)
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
			if p.EditedAt == nil {
				continue
			}
			if err := s.Posts.ArchiveEdits(ctx, p, func(e social.ArchivedEdit) error { return out.line(editLine{typeEdit, e}) }); err != nil {
				return err
			}
		}
		if after = last; after == "" {
			return nil
		}
	}
}

func (s *Service) exportMarks(ctx context.Context, out *writer, who social.Identity) error {
	for _, mark := range marks {
		var uris map[string]string // of the current page
		err := exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (page social.Page[string], err error) {
			page.Items, page.Next, err = s.Posts.ArchiveMarks(ctx, mark, who.User, pageReq.Cursor, pageReq.Limit)
			if err == nil && mark != social.MarkPin { // only the copy of one's own post can be pinned
				uris, err = s.uris(ctx, page.Items)
			}
			return page, err
		}, func(post string) any { return markLine{mark, post, uris[post]} })
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) exportVotes(ctx context.Context, out *writer, who social.Identity) error {
	var uris map[string]string // of the current page
	return exportPages(ctx, out, func(ctx context.Context, pageReq social.PageRequest) (page social.Page[social.ArchivedVote], err error) {
		page.Items, page.Next, err = s.Posts.ArchiveVotes(ctx, who.User, pageReq.Cursor, pageReq.Limit)
		if err != nil {
			return page, err
		}
		posts := make([]string, len(page.Items))
		for i, v := range page.Items {
			posts[i] = v.Post
		}
		uris, err = s.uris(ctx, posts)
		return page, err
	}, func(v social.ArchivedVote) any { return voteLine{typeVote, v, uris[v.Post]} })
}

func (s *Service) exportReactions(ctx context.Context, out *writer, who social.Identity) error {
	return s.eachRow(ctx, schema.Of(schema.FamilyReacted, who.User, "", false, batch), func(e store.Entry) error {
		reaction, _, _ := schema.Pair(e.Key)
		return out.line(reactionLine{typeReaction, schema.First(reaction), schema.ReactionEmoji(reaction)})
	})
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
		{typeFollowing, private(s.Graph.Following)}, {typeFollower, private(s.Graph.Followers)},
		{typeRequest, private(s.Graph.SentFollowRequests)}, {typeApplicant, private(s.Graph.FollowRequests)},
		{typeAsked, func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
			return s.Graph.Requests(ctx, who, who.User, social.Incoming, pageReq)
		}},
		{typeFriend, private(s.Graph.Agreed)}, {typeBlock, private(s.Graph.Blocks)}, {typeMute, private(s.Graph.Mutes)},
		{typeFeatured, private(s.Graph.Featured)}, {typeNote, private(s.Graph.Noted)}, {typeDismissed, private(s.Graph.DismissedSuggestions)},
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
	if kind != typeFollowing && kind != typeRequest && kind != typeMute && kind != typeNote {
		return lines, nil
	}
	relations, err := s.Graph.RelationsTo(ctx, who, ids)
	for i, r := range relations {
		switch kind {
		case typeFollowing, typeRequest:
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
			return s.Lists.Members(ctx, who, l.ID, pageReq)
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
		page, err := s.Lists.List(ctx, who, pageReq)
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

// eachRow visits all rows of a range, whose limit is the number to read at once.
func (s *Service) eachRow(ctx context.Context, r store.Range, visit func(store.Entry) error) error {
	for {
		entries, err := s.Rows.Scan(ctx, r)
		if err != nil {
			return fmt.Errorf("list rows of the kind %q: %w", schema.KindOf(r.Family).Name, err)
		}
		for _, e := range entries {
			if err := visit(e); err != nil {
				return err
			}
			r.After = e.Key.Sort
		}
		if len(entries) < r.Limit {
			return nil
		}
	}
}
