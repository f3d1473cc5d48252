// Package insights counts a community's activity by day, week or month. Each node counts the
// partitions that it serves (Counter), and a request sums the figures of all partitions (Service).
//
// All of an account's data is in one slot. So an account is active in only one partition, and
// numbers of accounts can be summed without a sketch. Each partition reports only the hashtags that
// are used by the most accounts.
//
// Counting reads all account activity, pauses regularly, and may take longer than a request. A node
// continues counting after the request ends, and caches a partition's figures until its rows
// change, but at least for ten times as long as counting took.
package insights

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/platform/scatter"
	"grapevine/services/social"
	"grapevine/store"
)

// maxWait is how long a request waits for a node that is counting.
const maxWait = 4 * time.Second

// request asks a node for the figures of some partitions.
type request struct {
	Partitions []store.Partition `cbor:"1,keyasint"`
	By         string            `cbor:"2,keyasint"`
	Now        int64             `cbor:"3,keyasint"` // the requesting node's time, in Unix milliseconds
}

// answer holds the figures of the requested partitions except those that the node does not serve,
// and those that it is still counting.
type answer struct {
	Unanswered []store.Partition `cbor:"1,keyasint,omitempty"`
	Counting   int               `cbor:"2,keyasint,omitempty"`
	Figures    *figures          `cbor:"3,keyasint"`
}

// bounded decodes messages from other nodes.
var bounded = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 1 << 16, MaxMapPairs: 1 << 17, MaxNestedLevels: 6, UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(fmt.Sprint("insights: ", err)) // the options are constants
	}
	return mode
}()

// Nodes represents the nodes of the cluster.
type Nodes interface {
	scatter.Nodes
	// Ask sends a request to the Counter of a node, this one included.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Service adds up the figures of the whole cluster. It is safe for concurrent use.
type Service struct {
	nodes Nodes
	now   func() time.Time
}

// New returns the service. Now is the wall clock.
func New(nodes Nodes, now func() time.Time) *Service { return &Service{nodes, now} }

// Insights returns the figures by day, week or month, and how many partitions they cover. Missing
// partitions are still being counted or have no reachable owner.
func (s *Service) Insights(ctx context.Context, by string) (social.Insights, store.Coverage, error) {
	now := s.now()
	over := spanOf(by, now)
	if over.by == "" {
		return social.Insights{}, store.Coverage{}, social.InvalidField("by", "must be day, week or month")
	}
	sum, coverage, err := s.gather(ctx, over, now)
	if err != nil {
		return social.Insights{}, coverage, err
	}
	return sum.render(over), coverage, nil
}

// gather adds up the figures of all partitions.
func (s *Service) gather(ctx context.Context, over span, now time.Time) (*figures, store.Coverage, error) {
	sum, counting := newFigures(over), 0
	ask := func(ctx context.Context, node string, partitions []store.Partition) (answer, []store.Partition, error) {
		a, err := s.ask(ctx, node, request{Partitions: partitions, By: over.by, Now: now.UnixMilli()}, over)
		return a, a.Unanswered, err
	}
	coverage, err := scatter.GatherWithin(ctx, maxWait+scatter.QueryTimeout, s.nodes, ask, func(a answer) {
		sum.add(a.Figures)
		counting += a.Counting
	})
	coverage.Answered -= counting
	if err != nil {
		return nil, coverage, fmt.Errorf("insights: %w", err)
	}
	return sum, coverage, nil
}

func (s *Service) ask(ctx context.Context, node string, r request, over span) (a answer, err error) {
	encoded, err := cbor.Marshal(r)
	if err != nil {
		return a, err
	}
	reply, err := s.nodes.Ask(ctx, node, encoded)
	if err == nil {
		err = bounded.Unmarshal(reply, &a)
	}
	if err == nil && (a.Figures == nil || !a.Figures.fits(over) || a.Counting < 0 || a.Counting > len(r.Partitions)) {
		err = errors.New("the response does not match the request")
	}
	if err != nil {
		return a, fmt.Errorf("insights of %s: %w", node, err)
	}
	return a, nil
}
