// Package bulkimport imports the accounts, follows, posts and likes of many users from a file exported by
// another system. The file has one JSON object per line: see social.BulkUser and the related types.
//
// Lines are imported in batches. A batch is written by partition, with many lines per write and
// several partitions in parallel. A row for each source id (schema.Imported) records the result. So
// a file can be sent again, even to another node or after a partial failure: existing data is
// unchanged, and deleted data is not restored. A follow or like that has since been undone is
// created again.
//
// An import sends no notifications. While the cluster is in use, it reads and writes in small, paced steps.
package bulkimport

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/platform/text"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits per file. Multiplied by atOnce, they bound the memory use.
const (
	// MaxLine is the maximum size of a line in bytes. It fits a post of four-byte characters, all
	// of them escaped.
	MaxLine = 256 << 10
	// atOnce is the maximum number of concurrent imports on a node.
	atOnce = 4

	// Larger batches let more lines share one write to their partition.
	batchLines = 10_000
	batchBytes = 4 << 20
	// maxCachedIDs limits the source ids that an import caches to avoid repeated lookups.
	maxCachedIDs = 50_000
)

// Config is what the service needs. All fields but Backlog are required.
type Config struct {
	Rows        store.Rows
	Users       *users.Service
	Posts       *posts.Service
	PartitionOf func(store.Slot) store.Partition
	// Backlog returns the number of writes whose consequences fan-out has yet to derive.
	Backlog func() float64
	Pacer   store.Pacer
	Now     func() time.Time
}

// Service imports files. It is safe for concurrent use.
type Service struct {
	Config
	files   chan struct{}
	writing *semaphore.Weighted // rows
	// lastWrite is how long the latest write took, in nanoseconds.
	lastWrite atomic.Int64
}

// New returns the service.
func New(cfg Config) *Service {
	return &Service{Config: cfg, files: make(chan struct{}, atOnce), writing: semaphore.NewWeighted(maxWriting)}
}

// Import imports a whole file. Source is the namespace of the file's ids: equal ids from different
// sources are unrelated. Zone, which may be nil, is the time zone for times without one. After each
// batch, onBatch is called with the results of the rejected lines and, if ids is set, the local ids
// of the others.
//
// After an error, the data imported so far is kept, and done reports how much that is.
func (s *Service) Import(ctx context.Context, file io.Reader, source string, zone *time.Location, ids bool, onBatch func([]social.BulkLine) error) (done social.BulkDone, err error) {
	select {
	case s.files <- struct{}{}:
		defer func() { <-s.files }()
	default:
		return done, social.Errorf(social.Overloaded, "this node is already importing %d files; try another node, or try again later", atOnce)
	}
	t := &importer{Service: s, source: source, users: map[string]entity{}, posts: map[string]entity{}}
	in := &reader{Reader: bufio.NewReaderSize(text.ToUTF8(file), 64<<10), zone: zone}
	defer func() {
		if r := store.RequestOf(ctx); r != nil {
			done.Copies, _ = r.Copies()
		}
	}()
	for !done.Complete {
		batch, err := in.batch()
		if err != nil && !errors.Is(err, io.EOF) {
			return done, fmt.Errorf("read bulk file: %w", err)
		}
		done.Complete = err != nil
		if err := t.importBatch(ctx, batch); err != nil {
			done.Complete = false
			return done, err
		}
		if err := onBatch(report(batch, ids, &done)); err != nil {
			done.Complete = false
			return done, err
		}
	}
	return done, nil
}

// report adds a batch to the counts and returns the line results to report.
func report(batch []*line, ids bool, done *social.BulkDone) (results []social.BulkLine) {
	for _, l := range batch {
		done.Lines++
		switch {
		case l.refused != nil:
			done.Refused++
			result := social.BulkLine{Line: l.number, Detail: l.refused.Error(), Code: social.CodeOf(l.refused)}
			var wrong *social.Error
			if errors.As(l.refused, &wrong) {
				result.Field, result.Detail = wrong.Field, wrong.Detail
			}
			results = append(results, result)
			continue
		case !l.made:
			done.Unchanged++
		case l.user != nil:
			done.Users++
		case l.post != nil:
			done.Posts++
		case l.follow != nil:
			done.Follows++
		default:
			done.Likes++
		}
		if ids && l.id != "" {
			results = append(results, social.BulkLine{Line: l.number, ID: l.id})
		}
	}
	return results
}
