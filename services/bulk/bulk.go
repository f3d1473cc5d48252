// Package bulk takes accounts, follows, posts and likes by many authors from a file of another
// system, with one JSON object a line: see social.BulkUser and those beside it.
//
// Lines are taken in batches. What a batch makes is written partition by partition, many lines
// in one write and several partitions at once. A row for each id of the source (schema.Imported)
// says what became of it here. So a file can be sent again, also on another node or after a
// failure half-way: what is here stays as it is, and what was deleted here does not come back.
// A follow or a like that was taken back since is made again.
//
// Nobody is notified of anything in a file.
package bulk

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"grapevine/services/platform/text"
	"grapevine/services/posts"
	"grapevine/services/social"
	"grapevine/services/users"
	"grapevine/store"
)

// Limits of a file. Their product with atOnce bounds the memory.
const (
	// MaxLine bounds the bytes of a line. It has room for a post of four-byte characters, each of
	// them escaped.
	MaxLine = 256 << 10
	// atOnce is how many files a node takes at once.
	atOnce = 4

	// The more lines a batch has, the more of them share a write to their partition.
	batchLines = 10_000
	batchBytes = 4 << 20
	// remembered bounds the ids of the source that a file need not look up again.
	remembered = 50_000
)

// Config is what the service needs. All fields are required.
type Config struct {
	Rows        store.Rows
	Users       *users.Service
	Posts       *posts.Service
	PartitionOf func(store.Slot) store.Partition
	Now         func() time.Time
}

// Service takes files. It is safe for concurrent use.
type Service struct {
	Config
	files chan struct{}
}

// New returns the service.
func New(cfg Config) *Service { return &Service{cfg, make(chan struct{}, atOnce)} }

// Take takes a file to its end. Source names where the ids in it are from: the same id of another
// source is another thing. Zone, which may be nil, is that of times which name none. Tell is called after each batch with what is to be said of its lines:
// those that were refused and, with ids, also what the others are here.
//
// After an error, what was taken stays, and done says how much that is.
func (s *Service) Take(ctx context.Context, file io.Reader, source string, zone *time.Location, ids bool, tell func([]social.BulkLine) error) (done social.BulkDone, err error) {
	select {
	case s.files <- struct{}{}:
		defer func() { <-s.files }()
	default:
		return done, social.Errorf(social.Overloaded, "this node is already importing %d files; try another node, or try again later", atOnce)
	}
	t := &taking{Service: s, source: source, users: map[string]place{}, posts: map[string]place{}}
	in := &reader{Reader: bufio.NewReaderSize(text.Saved(file), 64<<10), zone: zone}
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
		if err := t.take(ctx, batch); err != nil {
			done.Complete = false
			return done, err
		}
		if err := tell(report(batch, ids, &done)); err != nil {
			done.Complete = false
			return done, err
		}
	}
	return done, nil
}

// report adds a batch to the counts, and returns what is to be said of its lines.
func report(batch []*line, ids bool, done *social.BulkDone) (told []social.BulkLine) {
	for _, l := range batch {
		done.Lines++
		switch {
		case l.refused != nil:
			done.Refused++
			said := social.BulkLine{Line: l.number, Detail: l.refused.Error()}
			var wrong *social.Error
			if errors.As(l.refused, &wrong) {
				said.Field, said.Detail = wrong.Field, wrong.Detail
			}
			told = append(told, said)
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
			told = append(told, social.BulkLine{Line: l.number, ID: l.id})
		}
	}
	return told
}
