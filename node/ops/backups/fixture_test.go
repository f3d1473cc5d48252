package backups_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// files stands for the data of a cluster: files of one block each, in two partitions.
type files struct {
	cluster string // "" means ours

	mu      sync.Mutex
	current []string
	blocks  map[store.BlockID][]byte // deleted files included, as in a cluster
	read    int                      // blocks that were requested
}

// set replaces the files with those of the given contents.
func (f *files) set(contents ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.blocks == nil {
		f.blocks = map[store.BlockID][]byte{}
	}
	f.current = contents
	for _, text := range contents {
		f.blocks[store.BlockIDOf([]byte(text))] = []byte(text)
	}
}

func (f *files) block(_ context.Context, id store.BlockID) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.read++
	if data, ok := f.blocks[id]; ok {
		return data, nil
	}
	return nil, store.ErrNotFound
}

func (f *files) take(_ context.Context, file archive.File, s *archive.Sharer) (archive.Summary, error) {
	f.mu.Lock()
	current, cluster := f.current, f.cluster
	f.mu.Unlock()
	if cluster == "" {
		cluster = "ours"
	}
	w, err := archive.NewSharingWriter(file, archive.Header{Cluster: cluster, PartitionBits: 1, Taken: time.Now()}, s)
	if err != nil {
		return archive.Summary{}, err
	}
	for p, contents := range [][]string{current[:len(current)/2], current[len(current)/2:]} {
		stream, err := partition(store.Partition(p), contents)
		if err == nil {
			_, err = w.Add(stream, store.Partition(p))
		}
		if err != nil {
			return archive.Summary{}, err
		}
	}
	return w.Close()
}

func partition(p store.Partition, contents []string) (io.Reader, error) {
	var stream bytes.Buffer
	slot := store.Slot(p) << 15
	w, err := archive.NewPartitionWriter(&stream, archive.Partition{ID: p, First: slot, Last: slot, Vector: causal.NewVector()})
	if err != nil {
		return nil, err
	}
	for _, text := range contents {
		key := schema.Piece("01ARZ3NDEKTSV4RRFFQ69G5FAV", 0, store.BlockIDOf([]byte(text)).String())
		key.Slot = slot
		err = errors.Join(err, w.Add(store.Entry{Key: key, Row: crdt.Row{Births: []crdt.Birth{{Dot: causal.Dot{Replica: 1, Seq: 1}}}}}))
	}
	return &stream, errors.Join(err, w.Close())
}

// restore reads a backup as a restore does, and returns the sorted contents of its files. It fails
// unless there is a block for every row.
func restore(dir, name string, identities archive.Identities) ([]string, error) {
	storage, err := backupstore.Open(archive.Location{Dir: dir})
	if err != nil {
		return nil, err
	}
	f, err := archive.Open(context.Background(), storage, name, identities)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	in, err := archive.NewReader(f)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	contents := map[string]string{} // by block
	var needed []store.Entry
	for {
		block, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if data, is, _ := archive.Content(block.Frame); is {
			contents[store.BlockIDOf(data).String()] = string(data)
			continue
		}
		rows, err := archive.Rows(block.Frame)
		if err != nil {
			return nil, err
		}
		needed = append(needed, rows...)
	}
	for _, row := range needed {
		if _, _, block, _ := schema.SplitPiece(row.Key); contents[block] == "" {
			return nil, fmt.Errorf("%s lacks block %s", name, block)
		}
	}
	return slices.Sorted(maps.Values(contents)), nil
}

// counting returns the backups of a cluster that have a file, a claim and a receipt, the newest last.
func counting(dir, cluster string) (names []string) {
	for _, receipt := range glob(dir, "catalog-"+cluster+"/*.verified") {
		id := strings.TrimSuffix(filepath.Base(receipt), ".verified")
		name := "grapevine-" + cluster + "-" + id + ".gvb"
		_, file := os.Stat(filepath.Join(dir, name))
		_, claim := os.Stat(filepath.Join(filepath.Dir(receipt), id+".started"))
		if file == nil && claim == nil {
			names = append(names, name)
		}
	}
	return names
}

func glob(dir, pattern string) []string {
	found, _ := filepath.Glob(filepath.Join(dir, pattern))
	return found
}

// keyPair is fixed, because the names of blocks depend on it, and a simulation on those.
func keyPair(t *testing.T) (archive.Recipients, archive.Identities) {
	t.Helper()
	recipients, err := archive.ParseRecipients([]string{"age17rscaf60kr2t20j48fs6glq6xmtn5xff6uwunf44xan88p2fzfdq653rea"})
	if err != nil {
		t.Fatal(err)
	}
	identities, err := archive.ParseIdentities(strings.NewReader("AGE-SECRET-KEY-1E907RP9S2YS38RHQENSQYV3D2XWQCCUWGWR0RQXPAZQPA2FLLPASDLF3NQ"))
	if err != nil {
		t.Fatal(err)
	}
	return recipients, identities
}

// intercepted is storage whose operations go through a function, which may delay them or make them fail.
type intercepted struct {
	archive.Storage
	through func(ctx context.Context, op, name string, do func() error) error
}

func (s intercepted) Open(ctx context.Context, name string) (f io.ReadCloser, err error) {
	err = s.through(ctx, "open", name, func() (err error) {
		f, err = s.Storage.Open(ctx, name)
		return err
	})
	if err != nil && f != nil {
		f.Close()
	}
	return f, err
}

// Write produces the content first, so that through decides when the file appears.
func (s intercepted) Write(ctx context.Context, name string, write func(io.Writer) error) error {
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	return s.through(ctx, "write", name, func() error {
		return s.Storage.Write(context.WithoutCancel(ctx), name, func(w io.Writer) error {
			_, err := content.WriteTo(w)
			return err
		})
	})
}

func (s intercepted) List(ctx context.Context, prefix string) (names []archive.FileInfo, err error) {
	err = s.through(ctx, "list", prefix, func() (err error) {
		names, err = s.Storage.List(ctx, prefix)
		return err
	})
	return names, err
}

func (s intercepted) Walk(ctx context.Context, folder string, found func(archive.FileInfo)) error {
	return s.through(ctx, "walk", folder, func() error { return s.Storage.Walk(ctx, folder, found) })
}

func (s intercepted) Remove(ctx context.Context, name string) error {
	return s.through(ctx, "remove", name, func() error { return s.Storage.Remove(context.WithoutCancel(ctx), name) })
}
