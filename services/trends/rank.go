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

// request asks a node for the tags of some partitions: those that are named, or those
// that trend there.
type request struct {
	Partitions []store.Partition `cbor:"1,keyasint"`
	Tags       []string          `cbor:"2,keyasint,omitempty"`
}

// answer holds a node's counts. Unanswered lists the requested partitions that it does not serve,
// or has not read yet. More is set if tags were omitted.
type answer struct {
	Unanswered []store.Partition `cbor:"1,keyasint,omitempty"`
	Tags       []tagCount        `cbor:"2,keyasint,omitempty"`
	More       bool              `cbor:"3,keyasint,omitempty"`
}

type tagCount struct {
	Tag     string   `cbor:"1,keyasint"`
	Posts   int      `cbor:"2,keyasint"`
	Authors int      `cbor:"3,keyasint"`
	Usual   float64  `cbor:"4,keyasint"`           // authors per day of the baseline
	Days    *history `cbor:"5,keyasint,omitempty"` // of named tags only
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
		t := tagCount{Tag: name, Posts: n.posts, Authors: n.authors}
		if days > 0 {
			t.Usual = float64(n.usual) / float64(days)
		}
		return t
	}
	if len(named) > 0 {
		for _, name := range named {
			if n := sum[name]; n != (count{}) {
				t := tag(name)
				t.Days = &n.days
				chosen = append(chosen, t)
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
	return tagCount{u.Tag, t.Posts + u.Posts, t.Authors + u.Authors, t.Usual + u.Usual, days}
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
	if len(a.Tags) > max(maxTags, len(r.Tags)) {
		return errors.New("the response exceeds the requested limits")
	}
	for _, t := range a.Tags {
		if social.FoldTag(t.Tag) != t.Tag || t.Posts < 0 || t.Authors < 0 || !(t.Usual >= 0) || math.IsInf(t.Usual, 0) {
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

// Service ranks the tags of the whole cluster. It is safe for concurrent use.
type Service struct{ nodes Nodes }

// New returns the service.
func New(nodes Nodes) *Service { return &Service{nodes} }

// Tags returns up to limit top trending tags, and how many partitions were counted. A limit of 0
// means social.DefaultTrends; one above social.MaxPage is Invalid.
func (s *Service) Tags(ctx context.Context, limit int) ([]social.TrendingTag, store.Coverage, error) {
	if limit == 0 {
		limit = social.DefaultTrends
	}
	if limit < 0 || limit > social.MaxPage {
		return nil, store.Coverage{}, social.InvalidField("limit", "must be 1 to %d", social.MaxPage)
	}
	tags, more, coverage, err := s.gather(ctx, nil)
	if err == nil && more {
		// A node may have left out tags that others returned: ask all nodes for all of
		// these.
		named := slices.Sorted(maps.Keys(tags))
		var second store.Coverage
		if tags, _, second, err = s.gather(ctx, named[:min(len(named), maxWanted)]); second.Answered < coverage.Answered {
			coverage = second
		}
	}
	if err != nil {
		return nil, coverage, fmt.Errorf("trends: %w", err)
	}
	out := []social.TrendingTag{}
	for _, t := range tags {
		if trending := t.trending(); trending.Score > 0 {
			out = append(out, trending)
		}
	}
	slices.SortFunc(out, compare)
	return out[:min(len(out), limit)], coverage, nil
}

// Histories returns the recent usage of folded hashtags, in the given order. Partitions that do not
// answer are not counted.
func (s *Service) Histories(ctx context.Context, names []string) ([]social.TagHistory, error) {
	all := make([]social.TagHistory, len(names))
	if len(names) == 0 {
		return all, nil
	}
	tags, _, _, err := s.gather(ctx, names)
	if err != nil {
		return all, fmt.Errorf("history of hashtags: %w", err)
	}
	for i, name := range names {
		for day, n := range cmp.Or(tags[name].Days, &history{}) {
			all[i][day].Posts, all[i][day].Authors = int(n[0]), int(n[1])
		}
	}
	return all, nil
}

// gather sums the counts of all partitions.
func (s *Service) gather(ctx context.Context, named []string) (tags map[string]tagCount, more bool, _ store.Coverage, _ error) {
	tags = map[string]tagCount{}
	ask := func(ctx context.Context, node string, partitions []store.Partition) (answer, []store.Partition, error) {
		a, err := s.askInParts(ctx, node, request{Partitions: partitions, Tags: named})
		return a, a.Unanswered, err
	}
	coverage, err := scatter.Gather(ctx, s.nodes, ask, func(a answer) {
		more = more || a.More
		for _, t := range a.Tags {
			tags[t.Tag] = tags[t.Tag].plus(t)
		}
	})
	return tags, more, coverage, err
}

// askInParts is like ask, for any number of named tags.
func (s *Service) askInParts(ctx context.Context, node string, r request) (answer, error) {
	if len(r.Tags) <= maxNamed {
		return s.ask(ctx, node, r)
	}
	var parts []answer
	for some := range slices.Chunk(r.Tags, maxNamed) {
		a, err := s.ask(ctx, node, request{Partitions: r.Partitions, Tags: some})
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
	if err == nil {
		err = a.verify(r)
	}
	if err != nil {
		return a, fmt.Errorf("trends of %s: %w", node, err)
	}
	return a, nil
}
