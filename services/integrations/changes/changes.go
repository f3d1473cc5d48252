// Package changes implements the change feed. It streams every object that users create, change or
// delete, from any node and starting at any earlier position. DESIGN.md describes the guarantees
// and the implementation.
package changes

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

// ErrDraining is returned once the node is being stopped.
var ErrDraining = errors.New("changes: the node is shutting down")

// MaxReaders is the maximum number of readers per node. Each may hold a few megabytes.
const MaxReaders = 32

// Nodes gives access to the nodes of the cluster. Node names are opaque, and "" is this node.
type Nodes interface {
	// Cluster returns the name of the cluster. A restored cluster has a different name.
	Cluster() string
	// Partitions returns the number of partitions, 0 while it is unknown.
	Partitions() int
	// Slots returns the first and the last slot of a partition.
	Slots(p store.Partition) (first, last store.Slot)
	// Hosts returns the available owners of a partition, best first. It returns only this node if
	// it owns the partition and has caught up.
	Hosts(p store.Partition) []string
	// IsMember reports whether a replica belongs to a current member of the cluster.
	IsMember(r causal.Replica) bool
	// Ask sends a request to another node, where Service.Answer handles it.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Store is the part of the replicated store that the feed reads.
type Store interface {
	store.Copies
	// Last and Appended are as in store.ChangeLog.
	Last() uint64
	Appended(...store.Family) (appended <-chan struct{}, stop func())
}

// Rows is the part of store.Rows used to store the positions of groups and to look up the parents
// of replies.
type Rows interface {
	GetMany(ctx context.Context, ks []store.Key) ([]crdt.Row, error)
	Scan(ctx context.Context, r store.Range) ([]store.Entry, error)
	Write(ctx context.Context, w store.Write) (store.Receipt, error)
}

// Config holds the dependencies of a Service. All fields up to Announce are required.
type Config struct {
	Store Store
	Nodes Nodes
	Rows  Rows
	// Announce sends a message to all other nodes, where Service.HandleAnnouncement handles it. It
	// must not block.
	Announce func(message []byte)
	Now      func() time.Time      // the wall clock; nil means time.Now
	Logger   *slog.Logger          // nil means none
	Metrics  prometheus.Registerer // nil means none
}

// Service serves this node's readers, and other nodes' readers that follow this node's partitions.
// It is safe for concurrent use.
type Service struct {
	cfg     Config
	boot    []byte // identifies this process
	drained chan struct{}
	metrics *metrics

	mu       sync.Mutex
	readers  int
	draining bool

	groups *groups
}

// New returns a Service. It starts no goroutines until there is a reader.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return &Service{cfg: cfg, boot: []byte(rand.Text()), drained: make(chan struct{}), groups: newGroups(), metrics: newMetrics(cfg.Metrics)}
}

// Drain ends all readers with ErrDraining and refuses new ones.
func (s *Service) Drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.draining {
		s.draining = true
		close(s.drained)
	}
}

// Beginning is the cursor before all data.
const Beginning = "beginning"

// Open returns a reader that starts after a cursor. An empty cursor means from now on. The reader
// must be closed. Errors are ErrCursor, ErrDraining, store.ErrUnavailable and social.Errors.
//
// If group is set, the group's readers on all nodes share the partitions. Each partition starts at
// the group's acknowledged position or, if it has none, after the cursor.
func (s *Service) Open(cursor string, f Filter, group string) (*Reader, error) {
	if group != "" {
		if err := checkGroup("group", group); err != nil {
			return nil, err
		}
	}
	types := Types(f.Public)
	for _, t := range f.Types {
		if !slices.Contains(types, t) {
			return nil, social.InvalidField("types", "contains %q; allowed values are %s", t, strings.Join(types, ", "))
		}
	}
	from, err := s.positionOf(cursor)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.draining:
		return nil, ErrDraining
	case s.readers >= MaxReaders:
		return nil, social.Errorf(social.Overloaded, "this node already has %d change feed consumers; try another node", MaxReaders)
	}
	s.readers++
	s.metrics.readers.Inc()
	return s.newReader(from, f, group), nil
}

// positionOf returns the position of a cursor in this cluster.
func (s *Service) positionOf(cursor string) (position, error) {
	n := s.cfg.Nodes.Partitions()
	if n == 0 {
		return nil, store.ErrUnavailable
	}
	ps := make(position, n)
	switch cursor {
	case Beginning:
		return ps, nil
	case "":
		for i := range ps {
			ps[i].now = true
		}
		return ps, nil
	}
	cluster, had, err := parseCursor(cursor)
	if err != nil {
		return nil, err
	}
	if cluster != clusterOf(s.cfg.Nodes.Cluster()) || len(had) != n {
		for i := range ps {
			ps[i].resync = true
		}
		return ps, nil
	}
	return had, nil
}

func (s *Service) closed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readers--
	s.metrics.readers.Dec()
}
