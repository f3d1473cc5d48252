package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"grapevine/store"
)

// Progress is called with the state of a backup or a restore, never concurrently.
type Progress func(done, total int, rows int64)

// Source is a node that can supply partitions.
type Source struct {
	Name string // for errors
	// Has reports whether the node may have a partition.
	Has func(store.Partition) bool
	// Near means that the node is tried before the others.
	Near bool
	// Open streams a partition, in the format that Writer.Add accepts.
	Open func(context.Context, store.Partition) (io.ReadCloser, error)
}

// rounds is how many times all sources of a missing partition are tried before a backup fails.
// Rounds are roundPause apart, because a source may still be catching up.
const (
	rounds     = 5
	roundPause = 2 * time.Second
)

// Gatherer fills an archive with partitions from several nodes.
type Gatherer struct {
	Sources []Source
	// Refused reports whether an error from a source is permanent. It may be nil.
	Refused  func(error) bool
	Progress Progress // may be nil

	out     *Writer
	missing map[store.Partition]struct{}
	total   int
	rows    int64
	last    error // the last error of a source
}

// Fill adds the wanted partitions to an archive. It takes each from a source that has it,
// and tries another one if that fails.
func (g *Gatherer) Fill(ctx context.Context, out *Writer, wanted []store.Partition) error {
	g.out, g.total, g.rows, g.last = out, len(wanted), 0, errors.New("no owner is alive")
	g.missing = make(map[store.Partition]struct{}, len(wanted))
	for _, p := range wanted {
		g.missing[p] = struct{}{}
	}
	for round := 1; len(g.missing) > 0; round++ {
		if err := g.round(ctx); err != nil {
			return err
		}
		if len(g.missing) == 0 {
			break
		}
		if round == rounds || g.Refused != nil && g.Refused(g.last) {
			return g.missingError()
		}
		select {
		case <-time.After(roundPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// round requests every missing partition from the sources that may have it, one after another,
// until one delivers it.
func (g *Gatherer) round(ctx context.Context) error {
	for attempt := range g.Sources {
		for i := range g.Sources {
			if err := g.take(ctx, g.Sources[i], g.wanted(i, attempt)); err != nil {
				return err
			}
		}
	}
	return nil
}

// wanted returns the missing partitions to request from a source in an attempt. Each attempt
// spreads the partitions over all sources that may have them, except that a near source is tried
// first.
func (g *Gatherer) wanted(source, attempt int) (ids []store.Partition) {
	for id := range g.missing {
		var candidates []int
		first := int(id)
		for i, s := range g.Sources {
			if s.Has(id) {
				if s.Near {
					first = len(candidates)
				}
				candidates = append(candidates, i)
			}
		}
		if len(candidates) > 0 && candidates[(first+attempt)%len(candidates)] == source {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// take adds partitions from a source until it fails. It returns an error only if writing the
// archive fails or ctx ends.
func (g *Gatherer) take(ctx context.Context, from Source, wanted []store.Partition) error {
	for _, id := range wanted {
		rows, err := g.add(ctx, from, id)
		if errors.Is(err, ErrWriting) {
			return err
		}
		if err != nil {
			g.last = fmt.Errorf("partition %d from %s: %w", id, from.Name, err)
			return ctx.Err()
		}
		delete(g.missing, id)
		g.rows += rows
		if g.Progress != nil {
			g.Progress(g.total-len(g.missing), g.total, g.rows)
		}
	}
	return nil
}

func (g *Gatherer) add(ctx context.Context, from Source, id store.Partition) (rows int64, err error) {
	in, err := from.Open(ctx, id)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	return g.out.Add(in, id)
}

// missingError gives no number of partitions, because a source that fails on one is not asked for its others.
func (g *Gatherer) missingError() error {
	first := slices.Min(slices.Collect(maps.Keys(g.missing)))
	return fmt.Errorf("no up-to-date owner returned partition %d, and others may be missing too: %w", first, g.last)
}
