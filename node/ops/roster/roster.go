// Package roster remembers the nodes that have been members, so that an operator can name them later.
// The ring has no names and no edge nodes, and the failure detector forgets its members at a restart.
package roster

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/atomicfile"
	"grapevine/p2p"
)

const (
	// protoRoster asks a node for its entries. The request is empty, and the reply is like the file.
	protoRoster = "node/roster"
	callTimeout = 2 * time.Second
	maxCalls    = 16 // at once
	// maxEntries is the number of nodes that are remembered. The oldest entries make room.
	maxEntries = 4000
)

// Config configures a Roster. All fields but File are required.
type Config struct {
	Transport p2p.Transport
	Members   p2p.Members
	// Strangers returns the nodes that seemed to be members, but are in another cluster.
	Strangers func() []p2p.Member
	// File stores the entries; "" means in memory.
	File string
	Log  *slog.Logger
}

type entry struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"` // when the node was first seen with that name
}

// Roster is safe for concurrent use.
type Roster struct {
	cfg     Config
	mu      sync.Mutex
	entries map[p2p.NodeID]entry
}

// Open reads the file, and starts answering other nodes.
func Open(cfg Config) *Roster {
	r := &Roster{cfg: cfg, entries: map[p2p.NodeID]entry{}}
	saved, err := os.ReadFile(cfg.File)
	if err == nil {
		err = r.merge(saved)
	}
	if err != nil && cfg.File != "" && !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Warn("could not read the list of former members; the other nodes have it too", "error", err)
	}
	cfg.Transport.Handle(protoRoster, func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return r.encode(), nil })
	return r
}

// Run keeps the file up to date until ctx ends. Call it once the node has a cluster.
func (r *Roster) Run(ctx context.Context) {
	updates, stop := r.cfg.Members.Updates()
	defer stop()
	r.Gather(ctx) // so that the entries outlive the nodes that made them
	for saved := []byte(nil); ; {
		if now := r.encode(); !slices.Equal(now, saved) {
			if err := atomicfile.Write(r.cfg.File, now); err != nil {
				r.cfg.Log.Warn("could not save the list of members", "error", err)
			} else {
				saved = now
			}
		}
		select {
		case <-updates:
		case <-ctx.Done():
			return
		}
	}
}

// Gather adds what the reachable members remember, and returns the names of all nodes by ID.
func (r *Roster) Gather(ctx context.Context) map[p2p.NodeID]string {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls errgroup.Group
	calls.SetLimit(maxCalls)
	for _, m := range r.cfg.Members.Members() {
		if m.Alive && m.ID != r.cfg.Transport.Self() {
			calls.Go(func() error {
				reply, err := r.cfg.Transport.Call(ctx, m.ID, protoRoster, nil)
				if err != nil {
					return err
				}
				return r.merge(reply)
			})
		}
	}
	_ = calls.Wait() // most members remember the same
	names := map[p2p.NodeID]string{}
	for id, e := range r.refresh() {
		names[id] = e.Name
	}
	return names
}

// Name returns the last known name of a node, or "".
func (r *Roster) Name(id p2p.NodeID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.entries[id].Name
}

func (r *Roster) merge(encoded []byte) error {
	var theirs map[p2p.NodeID]entry
	if err := json.Unmarshal(encoded, &theirs); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, e := range theirs {
		if e.Since.After(r.entries[id].Since) && p2p.VerifyName(e.Name) == nil {
			r.entries[id] = e
		}
	}
	return nil
}

func (r *Roster) encode() []byte {
	encoded, _ := json.Marshal(r.refresh()) // every field can be encoded
	return encoded
}

// refresh records the present members, and returns a copy of the entries.
func (r *Roster) refresh() map[p2p.NodeID]entry {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.cfg.Members.Members() {
		if e, known := r.entries[m.ID]; !known || m.Alive && e.Name != m.Name {
			r.entries[m.ID] = entry{m.Name, time.Now().UTC()}
		}
	}
	for _, m := range r.cfg.Strangers() {
		delete(r.entries, m.ID)
	}
	if extra := len(r.entries) - maxEntries; extra > 0 {
		byAge := slices.SortedFunc(maps.Keys(r.entries), func(a, b p2p.NodeID) int { return r.entries[a].Since.Compare(r.entries[b].Since) })
		for _, id := range byAge[:extra] {
			delete(r.entries, id)
		}
	}
	return maps.Clone(r.entries)
}
