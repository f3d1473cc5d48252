package trends

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/platform/scatter"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxTags is the maximum number of tags in one answer.
	maxTags = 500
	// maxWanted is the maximum number of tags requested from a node by name. It is enough for the
	// answers of several nodes.
	maxWanted = 5000
	// maxNamed is the maximum number of names in one request. With the longest tags, the answer
	// still fits into a message between nodes.
	maxNamed = 2000
)

// kind says what a request asks for.
type kind uint8

const (
	tagCounts  kind = iota // the tags that are named, or else those that trend
	linkCounts             // likewise, for links
	topPosts               // the posts that trend
	linkPosts              // a page of the posts with the named link
)

// request asks a node about some partitions.
type request struct {
	Partitions []store.Partition `cbor:"1,keyasint"`
	Tags       []string          `cbor:"2,keyasint,omitempty"` // the names of tags or links
	Kind       kind              `cbor:"3,keyasint,omitempty"`
	// The page of linkPosts, as in paging.Timeline.
	After string `cbor:"4,keyasint,omitempty"`
	Older bool   `cbor:"5,keyasint,omitempty"`
	Limit int    `cbor:"6,keyasint,omitempty"`
}

// answer holds a node's counts. Unanswered lists the requested partitions that it does not serve,
// or has not read yet. More is set if tags were omitted or, for linkPosts, if any post has the link.
type answer struct {
	Unanswered []store.Partition `cbor:"1,keyasint,omitempty"`
	Tags       []tagCount        `cbor:"2,keyasint,omitempty"`
	More       bool              `cbor:"3,keyasint,omitempty"`
	Kind       kind              `cbor:"4,keyasint,omitempty"` // of the request
	Posts      []postCount       `cbor:"5,keyasint,omitempty"`
}

// tagCount is the use of a tag or link.
type tagCount struct {
	Tag     string   `cbor:"1,keyasint"`
	Posts   int      `cbor:"2,keyasint"`
	Authors int      `cbor:"3,keyasint"`
	Usual   float64  `cbor:"4,keyasint"`           // authors per day of the baseline
	Days    *history `cbor:"5,keyasint,omitempty"` // of links and named tags only
	Newest  string   `cbor:"6,keyasint,omitempty"` // of a link: the id of its newest post
}

func encode(a answer) ([]byte, error) { return cbor.Marshal(a) }

func timeOf(id string) time.Time { return social.TimeOf(id) }

// bounded decodes messages from other nodes.
var bounded = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 1 << 16, MaxMapPairs: 16, MaxNestedLevels: 6, UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(fmt.Sprint("trends: ", err)) // the options are constants
	}
	return mode
}()

// choose returns the counts of the named tags or, if there are none, of the top trending tags. more
// is set if others were omitted.
func choose(named []string, sum map[string]count, days int64) (chosen []tagCount, more bool) {
	tag := func(name string) tagCount {
		n := sum[name]
		t := tagCount{Tag: name, Posts: n.posts, Authors: n.authors, Newest: n.newest}
		if len(named) > 0 || n.newest != "" {
			t.Days = new(n.days)
		}
		if days > 0 {
			t.Usual = float64(n.usual) / float64(days)
		}
		return t
	}
	if len(named) > 0 {
		for _, name := range named {
			if sum[name] != (count{}) {
				chosen = append(chosen, tag(name))
			}
		}
		return chosen, false
	}
	for name := range sum {
		chosen = append(chosen, tag(name))
	}
	if len(chosen) <= maxTags {
		return chosen, false
	}
	slices.SortFunc(chosen, func(a, b tagCount) int { return compare(a.trending(), b.trending()) })
	return chosen[:maxTags], true
}

func (t tagCount) plus(u tagCount) tagCount {
	days := cmp.Or(t.Days, u.Days)
	if t.Days != nil && u.Days != nil {
		days = new(t.Days.plus(*u.Days))
	}
	return tagCount{u.Tag, t.Posts + u.Posts, t.Authors + u.Authors, t.Usual + u.Usual, days, max(t.Newest, u.Newest)}
}

func (t tagCount) history() (h social.TagHistory) {
	for day, n := range cmp.Or(t.Days, &history{}) {
		h[day].Posts, h[day].Authors = int(n[0]), int(n[1])
	}
	return h
}

// trending computes a tag's score; see the package comment.
func (t tagCount) trending() social.TrendingTag {
	k, mean := float64(t.Authors), (baselineDays*t.Usual+1)/(baselineDays+1)
	out := social.TrendingTag{Tag: t.Tag, Posts: t.Posts, Authors: t.Authors, Usual: t.Usual}
	if k > mean {
		out.Score = k*math.Log(k/mean) - (k - mean)
	}
	return out
}

// compare orders tags by score, highest first.
func compare(a, b social.TrendingTag) int {
	return cmp.Or(cmp.Compare(b.Score, a.Score), b.Authors-a.Authors, b.Posts-a.Posts, strings.Compare(a.Tag, b.Tag))
}

// verify rejects an answer that does not match the request.
func (a *answer) verify(r request) error {
	if len(a.Tags) > max(maxTags, len(r.Tags)) || len(a.Posts) > max(maxTrending, r.Limit) {
		return errors.New("the response exceeds the requested limits")
	}
	for _, t := range a.Tags {
		if r.Kind == tagCounts && social.FoldTag(t.Tag) != t.Tag || t.Posts < 0 || t.Authors < 0 || !(t.Usual >= 0) || math.IsInf(t.Usual, 0) {
			return fmt.Errorf("the answer has a malformed tag %.40q", t.Tag)
		}
	}
	return nil
}

// Nodes represents the nodes of the cluster.
type Nodes interface {
	scatter.Nodes
	// Ask sends a request to the Counter of a node, this one included.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Service ranks the trends of the whole cluster. It is safe for concurrent use.
type Service struct {
	nodes       Nodes
	posts       Posts
	rows        store.Rows   // nil if moderators' removals do not apply
	lastRemoved atomic.Value // see removed
}

// New returns a service for hashtags alone, which moderators cannot remove.
func New(nodes Nodes) *Service { return &Service{nodes: nodes} }

// With returns a service that also lists posts and links, and omits what moderators have removed.
func (s *Service) With(posts Posts, rows store.Rows) *Service {
	return &Service{nodes: s.nodes, posts: posts, rows: rows}
}

// Tags returns up to limit top trending tags, and how many partitions were counted. A limit of 0
// means social.DefaultTrends; one above social.MaxPage is Invalid.
func (s *Service) Tags(ctx context.Context, limit int) ([]social.TrendingTag, store.Coverage, error) {
	if limit == 0 {
		limit = social.DefaultTrends
	}
	if limit < 0 || limit > social.MaxPage {
		return nil, store.Coverage{}, social.InvalidField("limit", "must be 1 to %d", social.MaxPage)
	}
	top, coverage, err := s.top(ctx, tagCounts)
	if err != nil {
		return nil, coverage, fmt.Errorf("trends: %w", err)
	}
	out := make([]social.TrendingTag, min(len(top), limit))
	for i := range out {
		out[i] = top[i].trending()
	}
	return out, coverage, nil
}

// top returns the trending tags or links that are not removed, strongest first, up to social.MaxPage.
func (s *Service) top(ctx context.Context, of kind) ([]tagCount, store.Coverage, error) {
	tags, more, coverage, err := s.gather(ctx, of, nil)
	if err == nil && more {
		// A node may have left out tags that others returned: ask all nodes for all of
		// these.
		named := slices.Sorted(maps.Keys(tags))
		var second store.Coverage
		if tags, _, second, err = s.gather(ctx, of, named[:min(len(named), maxWanted)]); second.Answered < coverage.Answered {
			coverage = second
		}
	}
	if err != nil || len(tags) == 0 {
		return nil, coverage, err
	}
	removed := s.removed(ctx)
	var top []tagCount
	for _, t := range slices.SortedFunc(maps.Values(tags), func(a, b tagCount) int { return compare(a.trending(), b.trending()) }) {
		if len(top) == social.MaxPage || t.trending().Score <= 0 {
			break
		}
		id := t.Tag
		if of == tagCounts {
			id = social.TrendID(social.TrendTag, t.Tag)
		}
		if !removed[id] {
			top = append(top, t)
		}
	}
	return top, coverage, nil
}

// Histories returns the recent usage of folded hashtags, in the given order. Partitions that do not
// answer are not counted.
func (s *Service) Histories(ctx context.Context, names []string) ([]social.TagHistory, error) {
	all := make([]social.TagHistory, len(names))
	if len(names) == 0 {
		return all, nil
	}
	tags, _, _, err := s.gather(ctx, tagCounts, names)
	if err != nil {
		return all, fmt.Errorf("history of hashtags: %w", err)
	}
	for i, name := range names {
		all[i] = tags[name].history()
	}
	return all, nil
}

// gather sums the counts of all partitions.
func (s *Service) gather(ctx context.Context, of kind, named []string) (tags map[string]tagCount, more bool, _ store.Coverage, _ error) {
	tags = map[string]tagCount{}
	coverage, err := s.query(ctx, request{Kind: of, Tags: named}, func(a answer) {
		more = more || a.More
		for _, t := range a.Tags {
			tags[t.Tag] = tags[t.Tag].plus(t)
		}
	})
	return tags, more, coverage, err
}

// query sends a request to an owner of each partition, and passes the answers to take one at a time.
func (s *Service) query(ctx context.Context, r request, take func(answer)) (store.Coverage, error) {
	return scatter.Gather(ctx, s.nodes, func(ctx context.Context, node string, partitions []store.Partition) (answer, []store.Partition, error) {
		share := r
		share.Partitions = partitions
		a, err := s.askInParts(ctx, node, share)
		return a, a.Unanswered, err
	}, take)
}

// askInParts is like ask, for any number of named tags.
func (s *Service) askInParts(ctx context.Context, node string, r request) (answer, error) {
	if len(r.Tags) <= maxNamed {
		return s.ask(ctx, node, r)
	}
	var parts []answer
	for some := range slices.Chunk(r.Tags, maxNamed) {
		a, err := s.ask(ctx, node, request{Partitions: r.Partitions, Kind: r.Kind, Tags: some})
		if err != nil {
			return answer{}, err
		}
		if parts = append(parts, a); !slices.Equal(a.Unanswered, parts[0].Unanswered) {
			return answer{}, fmt.Errorf("trends of %s: its partitions changed between two answers", node)
		}
	}
	all := answer{Unanswered: parts[0].Unanswered}
	for _, a := range parts {
		all.Tags = append(all.Tags, a.Tags...)
	}
	return all, nil
}

func (s *Service) ask(ctx context.Context, node string, r request) (a answer, err error) {
	encoded, err := cbor.Marshal(r)
	if err != nil {
		return a, err
	}
	reply, err := s.nodes.Ask(ctx, node, encoded)
	if err == nil {
		err = bounded.Unmarshal(reply, &a)
	}
	if a.Kind != r.Kind {
		a = answer{Unanswered: a.Unanswered}
	}
	if err == nil {
		err = a.verify(r)
	}
	if err != nil {
		return a, fmt.Errorf("trends of %s: %w", node, err)
	}
	return a, nil
}
