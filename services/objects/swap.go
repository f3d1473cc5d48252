package objects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// attempts is the maximum number of times that swap tries when other writes change a row.
const attempts = 100

var errContended = fmt.Errorf("%w: the object keeps changing", store.ErrOverloaded)

// swap is a compare-and-swap on rows of objects or parts. It reads them and writes the mutations
// that decide returns, and retries if an affected row was replaced or deleted in the meantime. The
// comparison is the removal of the row's file: one node coordinates all these writes, so only one
// of them can remove it.
func (s *Service) swap(ctx context.Context, keys []store.Key, decide func([]crdt.Row) ([]store.Mutation, error)) error {
	var former []store.Mutation // the removals of files in the last attempt
	for attempt := range attempts {
		read := slices.Clone(keys)
		for _, m := range former {
			read = append(read, m.Key)
		}
		rows, err := s.rows.GetMany(ctx, read)
		if err != nil {
			return fmt.Errorf("read %s: %w", keys[0], err)
		}
		ms, err := decide(rows[:len(keys)])
		if err != nil || len(ms) == 0 {
			return err
		}
		if former, err = formerFiles(keys, rows, ms); err != nil {
			return err
		}
		// A read sees a consistent state. If it lacks a file that a row refers to, the file was
		// lost and cannot be compared. If only the coordinator lacks it, the row has been replaced
		// there.
		for i, m := range former {
			if at := slices.Index(read, m.Key); at < 0 || rows[at].Exists() {
				former[i].If = store.IfExists
			}
		}
		_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: append(ms, former...)})
		if err == nil {
			return nil
		}
		if !errors.Is(err, store.ErrExists) && !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("write %s: %w", keys[0], err)
		}
		select { // wait for the winning write to reach the other owners
		case <-time.After(time.Duration(attempt) * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return errContended
}

// formerFiles returns the removals of the files of the rows that ms changes. A row has several
// files if both sides of a network split wrote it.
func formerFiles(keys []store.Key, rows []crdt.Row, ms []store.Mutation) (removals []store.Mutation, _ error) {
	for i, k := range keys {
		if !changes(ms, k) || faulty(leaveFormerContent) {
			continue
		}
		for _, birth := range rows[i].Births {
			id, err := schema.FileIn(k.Family, birth)
			if err != nil {
				return nil, err
			}
			if m := files.Remove(id); !changes(removals, m.Key) {
				removals = append(removals, m)
			}
		}
	}
	return removals, nil
}

func changes(ms []store.Mutation, k store.Key) bool {
	return slices.ContainsFunc(ms, func(m store.Mutation) bool { return m.Key == k })
}

func births(row crdt.Row) []causal.Dot {
	dots := make([]causal.Dot, len(row.Births))
	for i, b := range row.Births {
		dots[i] = b.Dot
	}
	return dots
}
