package changes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

const (
	// helloEvery is the interval at which a group's readers announce themselves, and goneAfter is
	// how long a silent reader still counts as a member.
	helloEvery = 2 * time.Second
	goneAfter  = 3 * helloEvery
	// groupTime is the timeout for reading and writing a group's positions.
	groupTime = 5 * time.Second
	// maxAcked is the maximum number of positions in one write.
	maxAcked = 256
)

var groupName = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)

func checkGroup(field, name string) error {
	if !groupName.MatchString(name) {
		return social.InvalidField(field, "must have 1 to 64 letters, digits, _ . or -")
	}
	return nil
}

// hello announces to other nodes that a reader is in a group, or has left it.
type hello struct {
	Group  string `cbor:"1,keyasint"`
	Reader string `cbor:"2,keyasint"`
	Left   bool   `cbor:"3,keyasint,omitempty"`
	New    bool   `cbor:"4,keyasint,omitempty"` // asks the other readers to announce themselves
}

// groups tracks the readers of all groups, on all nodes.
type groups struct {
	mu      sync.Mutex
	readers map[string]map[string]time.Time // time of the last hello, by group and reader
	own     map[string]string               // the groups of this node's readers
}

func newGroups() *groups {
	return &groups{readers: map[string]map[string]time.Time{}, own: map[string]string{}}
}

// receive records a hello and returns the replies of this node's readers in that group.
func (g *groups) receive(h hello, now time.Time) (answers []hello) {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.readers[h.Group]
	if all == nil {
		all = map[string]time.Time{}
		g.readers[h.Group] = all
	}
	if all[h.Reader] = now; h.Left {
		delete(all, h.Reader)
	}
	for group, readers := range g.readers {
		maps.DeleteFunc(readers, func(_ string, at time.Time) bool { return now.Sub(at) > goneAfter })
		if len(readers) == 0 {
			delete(g.readers, group)
		}
	}
	for reader, group := range g.own {
		if h.New && group == h.Group && reader != h.Reader {
			answers = append(answers, hello{Group: group, Reader: reader})
		}
	}
	return answers
}

// shares returns which partitions are assigned to a reader. Each goes to the group's reader with
// the highest hash, so few partitions move when a reader joins or leaves.
func (g *groups) shares(group, reader string, partitions int, now time.Time) []bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	mine := make([]bool, partitions)
	for p := range mine {
		best, most := reader, rank(reader, p)
		for other, at := range g.readers[group] {
			if r := rank(other, p); now.Sub(at) <= goneAfter && (r > most || r == most && other > best) {
				best, most = other, r
			}
		}
		mine[p] = best == reader
	}
	return mine
}

func rank(reader string, p int) uint64 { return xxh3.HashString(fmt.Sprint(reader, "/", p)) }

// HandleAnnouncement handles another node's announcement about one of its readers.
func (s *Service) HandleAnnouncement(encoded []byte) {
	var h hello
	if err := bounded.Unmarshal(encoded, &h); err != nil || !groupName.MatchString(h.Group) || len(h.Reader) > 64 {
		return
	}
	for _, answer := range s.groups.receive(h, s.cfg.Now()) {
		s.announce(answer)
	}
}

// announce sends a hello to all nodes, including this one.
func (s *Service) announce(h hello) {
	s.groups.mu.Lock()
	if s.groups.own[h.Reader] = h.Group; h.Left {
		delete(s.groups.own, h.Reader)
	}
	s.groups.mu.Unlock()
	s.groups.receive(h, s.cfg.Now())
	encoded, err := cbor.Marshal(h)
	if err != nil {
		panic(err) // encoding strings cannot fail
	}
	s.cfg.Announce(encoded)
}

// ackedPosition returns a group's acknowledged position. Partitions without one are marked as none.
func (s *Service) ackedPosition(ctx context.Context, group string, n int) (position, error) {
	ctx = store.WithRequest(ctx, &store.Request{Consistency: store.Quorum})
	rows, err := s.cfg.Rows.Scan(ctx, schema.ChangePositions(group))
	if err != nil {
		return nil, err
	}
	places := make(position, n)
	for i := range places {
		places[i].none = true
	}
	for _, e := range rows {
		var p int
		if _, err := fmt.Sscanf(schema.Other(e.Key), "%d", &p); err == nil && p < n {
			places[p] = decodeAcked(e.Row)
		}
	}
	return places, nil
}

// decodeAcked returns the mark stored in a row. If both sides of a network split wrote one, the
// later wins, and some changes are delivered again.
func decodeAcked(row crdt.Row) mark {
	last, _ := row.Last()
	if ps, err := parsePosition(last.Value); err == nil && len(ps) == 1 {
		return ps[0]
	}
	return mark{none: true}
}

// Acknowledge records that a group has processed all changes up to a cursor that one of its readers
// received. The position never moves back, except with Beginning, which restarts the group.
func (s *Service) Acknowledge(ctx context.Context, group, cursor string) error {
	if err := checkGroup("name", group); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, groupTime)
	defer cancel()
	if cursor == "" {
		return social.InvalidField("cursor", "is required; send the last cursor that you have processed")
	}
	to, err := s.positionOf(cursor)
	if errors.Is(err, ErrCursor) {
		return social.InvalidField("cursor", "is not a valid change feed cursor; send the last one that you have processed")
	}
	if err != nil {
		return err
	}
	return transact.RunSerial(ctx, schema.ChangePositions(group).Slot, func(tx context.Context) error {
		had, err := s.ackedPosition(tx, group, len(to))
		if err != nil {
			return err
		}
		var ms []store.Mutation
		for p, m := range to {
			if m.none || m.now || cursor != Beginning && had[p].isPast(m) {
				continue
			}
			ms = append(ms, store.Mutation{Key: schema.ChangePosition(group, store.Partition(p)), Op: store.Put, Value: position{m}.append(nil)})
		}
		for some := range slices.Chunk(ms, maxAcked) {
			if _, err := s.cfg.Rows.Write(tx, store.Write{Mutations: some}); err != nil {
				return err
			}
		}
		return nil
	})
}

// isPast reports whether m is at or after o.
func (m mark) isPast(o mark) bool {
	if m.none || m.copying() || o.copying() || m.past != nil || o.past != nil {
		return false
	}
	return m.delivered.Covers(o.delivered)
}

// membership is a reader's state in its group.
type membership struct {
	group         string
	name          string
	from          position  // where to start if there is no acknowledged position
	lastHello     time.Time // when it last announced itself
	lastRebalance time.Time // when it last computed its partitions
}

// sendHello announces the reader, if a hello is due.
func (r *Reader) sendHello() {
	m, now := r.group, r.s.cfg.Now()
	if now.Sub(m.lastHello) < helloEvery {
		return
	}
	r.s.announce(hello{Group: m.group, Reader: m.name, New: m.lastHello.IsZero()})
	if m.lastHello.IsZero() {
		m.lastRebalance = now // wait for the others' replies first
	}
	m.lastHello = now
}

// rebalance computes the reader's partitions. It returns a batch that adds the newly assigned ones
// and removes those now assigned to other readers, or nil if nothing has changed.
func (r *Reader) rebalance(ctx context.Context) *batch {
	m, now := r.group, r.s.cfg.Now()
	if r.sendHello(); now.Sub(m.lastRebalance) < tickInterval/2 {
		return nil
	}
	m.lastRebalance = now
	mine := r.s.groups.shares(m.group, m.name, len(r.states), now)
	changed := false
	for i, is := range mine {
		changed = changed || r.states[i].off == is
	}
	if !changed {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, groupTime)
	defer cancel()
	places, err := r.s.ackedPosition(ctx, m.group, len(mine))
	if err != nil {
		r.s.cfg.Logger.Debug("could not read a consumer group's position; will retry", "group", m.group, "error", err)
		return nil
	}
	b := &batch{}
	for i, is := range mine {
		a := &r.states[i]
		if a.off != is {
			continue // unchanged
		}
		given := places[i]
		switch {
		case !is:
			given = mark{none: true}
		case given.none:
			given = m.from[i]
		}
		a.off, a.mark, a.behind = !is, given, is
		b.partitions, b.marks = append(b.partitions, store.Partition(i)), append(b.marks, given)
	}
	b.remaining = r.remaining()
	return b
}
