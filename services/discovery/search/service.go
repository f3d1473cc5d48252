package search

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/scatter"
	"grapevine/services/social"
	"grapevine/store"
)

// Posts renders posts for a viewer.
type Posts interface {
	// Select returns posts as JSON in the order of ids. An entry is nil if the post does
	// not exist, if the viewer may not see it, or if it does not match f.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
}

// Users finds accounts.
type Users interface {
	// Resolve returns the id of the user that ref names, an id or @name, or NotFound.
	Resolve(ctx context.Context, ref string) (string, error)
	// Find returns the user that ref names, or NotFound.
	Find(ctx context.Context, ref string) (social.User, error)
	// GetMany returns the users of the ids that exist, in their order.
	GetMany(ctx context.Context, ids []string) ([]social.User, error)
}

// Relations looks up the relations that affect a reader's results. An empty reader sees all users
// and follows none.
type Relations interface {
	// Blocked returns the users hidden from the reader by a block in either direction.
	Blocked(ctx context.Context, reader string, users []string) (map[string]bool, error)
	// Hidden lists these users and, if muted is set, those whom the reader mutes. It may
	// return none if there are very many.
	Hidden(ctx context.Context, reader string, muted bool) ([]string, error)
	// Follows returns the users whom the reader follows.
	Follows(ctx context.Context, reader string, users []string) (map[string]bool, error)
	// Followed lists up to limit users whom the reader follows.
	Followed(ctx context.Context, reader string, limit int) ([]string, error)
}

// Nodes gives access to the nodes of the cluster.
type Nodes interface {
	scatter.Nodes
	// Ask sends a request to the Indexer of a node, this one included.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// ServiceConfig holds the dependencies of a Service. All but Metrics are required.
type ServiceConfig struct {
	Posts     Posts
	Users     Users
	Relations Relations
	Nodes     Nodes
	Self      string                // this node's name among Nodes
	Metrics   prometheus.Registerer // nil means none
}

// Service answers searches. It is safe for concurrent use.
type Service struct {
	cfg     ServiceConfig
	metrics *queryMetrics
	common  commonWords
}

// New returns a Service.
func New(cfg ServiceConfig) *Service {
	return &Service{cfg: cfg, metrics: newQueryMetrics(cfg.Metrics)}
}

// Finding is a post that was found. Highlight is a part of its text as HTML: matches are in
// <mark>, and everything else is escaped.
type Finding struct {
	Post      *social.Post
	Highlight string
}

// Posts finds posts that the viewer may see. Posts of muted authors are omitted, unless the search
// specifies that author. The index is queried only for posts that the viewer may see. Since it can
// be stale, each post is also read and checked as for a timeline.
func (s *Service) Posts(ctx context.Context, viewer social.Identity, in social.Search, pageReq social.PageRequest) (social.Page[Finding], store.Coverage, error) {
	in.Type = social.SearchPosts
	author := in.Author
	w, err := parseParams(in)
	if err == nil {
		w.Query, err = text.Canonical(in.Query)
	}
	if err == nil && author != "" {
		w.Author, err = s.author(ctx, author)
	}
	if err != nil {
		return social.Page[Finding]{}, store.Coverage{}, err
	}
	aud, err := s.audienceOf(ctx, viewer, w.Author)
	if err != nil {
		return social.Page[Finding]{}, store.Coverage{}, err
	}
	var q *text.Query
	return find(ctx, s, w, aud, pageReq, func(parsed *text.Query) { q = parsed }, func(ctx context.Context, ids []string) ([]*Finding, error) {
		shown, err := s.cfg.Posts.Select(ctx, viewer, ids, social.PostFilter{Unmuted: author == "", Searchable: true})
		if err != nil {
			return nil, err
		}
		return findings(q, shown), nil
	})
}

// findings adds highlights of the matches to posts.
func findings(q *text.Query, posts []*social.Post) []*Finding {
	out := make([]*Finding, len(posts))
	for i, p := range posts {
		if p != nil {
			out[i] = &Finding{Post: p, Highlight: q.Highlight(p.Text, p.OtherTexts()...)}
		}
	}
	return out
}

// author returns the id of the author to search for. If there is no such user, the error
// names that parameter.
func (s *Service) author(ctx context.Context, ref string) (string, error) {
	id, err := s.cfg.Users.Resolve(ctx, ref)
	if social.KindOf(err) == social.NotFound {
		return "", social.InvalidField("author", "%v", err)
	}
	return id, err
}

// Users finds users by name prefix. It omits users with a block between them and the viewer, unless
// the viewer's blocks cannot be read.
func (s *Service) Users(ctx context.Context, viewer social.Identity, in social.Search, pageReq social.PageRequest) (social.Page[social.User], store.Coverage, error) {
	in.Type = social.SearchUsers
	w, err := parseParams(in)
	if err != nil {
		return social.Page[social.User]{}, store.Coverage{}, err
	}
	return find(ctx, s, w, audience{}, pageReq, func(*text.Query) {}, func(ctx context.Context, ids []string) ([]*social.User, error) {
		out := make([]*social.User, len(ids))
		users, err := s.cfg.Users.GetMany(ctx, ids)
		if err != nil {
			return nil, err
		}
		var blocked map[string]bool
		if !viewer.Anonymous() {
			if blocked, err = s.cfg.Relations.Blocked(ctx, viewer.User, ids); errors.Is(err, store.ErrUnavailable) {
				err = nil
			}
		}
		for i := range users {
			if !blocked[users[i].ID] && searchable(users[i]) {
				out[slices.Index(ids, users[i].ID)] = &users[i]
			}
		}
		return out, err
	})
}

// Tags finds hashtags by prefix, most posts first.
func (s *Service) Tags(ctx context.Context, in social.Search, pageReq social.PageRequest) (social.Page[social.TagFinding], store.Coverage, error) {
	defer s.metrics.time(social.SearchTags)()
	in.Type = social.SearchTags
	page := social.Page[social.TagFinding]{Items: []social.TagFinding{}}
	w, err := parseParams(in)
	if err == nil {
		w.Query, err = text.ParseTag(in.Query)
	}
	limit, cursor, err2 := verify(pageReq)
	after, err3 := parseCursor(cursor, w.Type, 0)
	for _, err := range []error{err, err2, err3} {
		if err != nil {
			return page, store.Coverage{}, err
		}
	}
	if w.Query == "" { // no tag can have this prefix
		return page, s.fullCoverage(), nil
	}
	posts := map[string]int{}
	coverage, err := s.gather(ctx, "", &request{Step: stepFind, Params: w}, func(a answer) {
		for _, t := range a.Tags {
			if name := social.FoldTag(t.Name); name != "" { // the index keeps stored tags that no longer fold to a hashtag
				posts[name] += t.Posts
			}
		}
	})
	if err != nil {
		return page, coverage, err
	}
	var all []text.Tag
	for name, n := range posts {
		t := text.Tag{Name: name, Posts: n}
		if after == nil || compareTags(t, text.Tag{Name: after.ID, Posts: int(after.Score)}) > 0 {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, compareTags)
	for _, t := range all[:min(len(all), limit)] {
		page.Items = append(page.Items, social.TagFinding{Tag: t.Name, Posts: t.Posts})
	}
	if len(all) > limit {
		last := all[limit-1]
		page.Next = pageCursor{Score: float64(last.Posts), ID: last.Name}.String()
	}
	return page, coverage, nil
}

// fullCoverage returns the coverage of a search that is known to be empty without querying any
// node.
func (s *Service) fullCoverage() store.Coverage {
	n := s.cfg.Nodes.Partitions()
	return store.Coverage{Asked: n, Answered: n}
}

// compareTags orders tags by number of posts, and equal ones by name.
func compareTags(a, b text.Tag) int {
	if a.Posts != b.Posts {
		return b.Posts - a.Posts
	}
	return strings.Compare(a.Name, b.Name)
}
