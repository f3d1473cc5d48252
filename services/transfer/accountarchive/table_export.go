package accountarchive

import (
	"context"
	"strconv"
	"strings"

	"grapevine/services/platform/sheet"
	"grapevine/services/social"
)

// ExportTable returns one of the CSV files that Mastodon and GoToSocial import, for the authenticated user, whom
// ref must name. kind is as for Import.
func (s *Service) ExportTable(ctx context.Context, who social.Identity, ref, kind string) ([]byte, error) {
	if err := s.Check(ctx, who, ref, kind); err != nil {
		return nil, err
	}
	t := &tableWriter{Service: s, who: who, hosts: s.hosts(ctx), federates: s.isFederating(ctx)}
	var err error
	switch kindOf[kind] {
	case typeFollowing:
		t.add("Account address", "Show boosts", "Notify on new posts", "Languages")
		err = t.people(ctx, s.Graph.Following, followCells)
	case typeMute:
		t.add("Account address", "Hide notifications")
		err = t.people(ctx, s.Graph.Mutes, func(r social.Relation) []string { return []string{strconv.FormatBool(!r.Mute.KeepNotifications)} })
	case typeBlock:
		err = t.people(ctx, s.Graph.Blocks, func(social.Relation) []string { return nil })
	case typeMember:
		err = t.members(ctx)
	case typeBookmark:
		err = t.bookmarks(ctx)
	default:
		var domains []string
		domains, err = s.Graph.BlockedDomains(ctx, who, who.User)
		for _, domain := range domains {
			t.add(domain)
		}
	}
	return sheet.Encode(t.rows), err
}

func followCells(r social.Relation) []string {
	var languages []string
	if r.Languages != nil {
		languages = *r.Languages
	}
	return []string{strconv.FormatBool(!r.HideReposts), strconv.FormatBool(r.Notify), strings.Join(languages, ", ")}
}

// tableWriter gathers the rows of a CSV file.
type tableWriter struct {
	*Service
	who       social.Identity
	hosts     []string // the community's
	federates bool
	rows      [][]string
}

func (t *tableWriter) add(cells ...string) { t.rows = append(t.rows, cells) }

// address returns a member's name with a host, without which another community would take it for one of its own.
func (t *tableWriter) address(u social.User) string {
	if u.Origin != nil || len(t.hosts) == 0 {
		return u.Username
	}
	return u.Username + "@" + t.hosts[0]
}

type userList func(context.Context, social.Identity, string, social.PageRequest) (social.Page[social.User], error)

// each visits the pages of the list that an id names.
func (t *tableWriter) each(ctx context.Context, list userList, id string, visit func([]social.User) error) error {
	return eachPage(ctx, func(ctx context.Context, pageReq social.PageRequest) (social.Page[social.User], error) {
		return list(ctx, t.who, id, pageReq)
	}, visit)
}

func (t *tableWriter) people(ctx context.Context, list userList, cells func(social.Relation) []string) error {
	return t.each(ctx, list, t.who.User, func(users []social.User) error {
		ids := make([]string, len(users))
		for i, u := range users {
			ids[i] = u.ID
		}
		relations, err := t.Graph.RelationsTo(ctx, t.who, ids)
		for i, r := range relations {
			t.add(append([]string{t.address(users[i])}, cells(r)...)...)
		}
		return err
	})
}

func (t *tableWriter) members(ctx context.Context) error {
	lists, err := t.ownLists(ctx, t.who)
	for i := 0; err == nil && i < len(lists); i++ {
		err = t.each(ctx, t.Lists.Members, lists[i].ID, func(users []social.User) error {
			for _, u := range users {
				t.add(lists[i].Title, t.address(u))
			}
			return nil
		})
	}
	return err
}

func (t *tableWriter) bookmarks(ctx context.Context) error {
	return eachPage(ctx, func(ctx context.Context, pageReq social.PageRequest) (social.Page[*social.Post], error) {
		return t.Posts.Bookmarks(ctx, t.who, pageReq)
	}, func(page []*social.Post) error {
		for _, p := range page {
			if p.Origin != nil {
				t.add(p.Origin.URI)
			} else if t.federates && !p.LocalOnly {
				t.add(t.Federation.PostURI(p.ID))
			}
		}
		return nil
	})
}
