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
)

const (
	// helloEvery is the interval at which the readers of a group tell others of themselves, and
	// goneAfter how long one that tells nothing is thought to be there.
	helloEvery = 2 * time.Second
	goneAfter  = 3 * helloEvery
	// groupTime bounds the reading and the writing of places.
	groupTime = 5 * time.Second
	// maxAcked bounds the places in one write.
	maxAcked = 256
)

var groupName = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)

func checkGroup(field, name string) error {
	if !groupName.MatchString(name) {
		return social.InvalidField(field, "must have 1 to 64 letters, digits, _ . or -")
	}
	return nil
}

// hello tells other nodes that a reader is in a group, or that it has left.
type hello struct {
	Group  string `cbor:"1,keyasint"`
	Reader string `cbor:"2,keyasint"`
	Left   bool   `cbor:"3,keyasint,omitempty"`
	New    bool   `cbor:"4,keyasint,omitempty"` // asks others to tell of themselves
}

// groups knows the readers of all groups, here and on other nodes.
type groups struct {
	mu      sync.Mutex
	readers map[string]map[string]time.Time // by group and reader: when it was last heard of
	own     map[string]string               // the groups of this node's readers
}

func newGroups() *groups {
	return &groups{readers: map[string]map[string]time.Time{}, own: map[string]string{}}
}

// hear notes what a reader says, and returns what this node's readers of the group answer.
func (g *groups) hear(h hello, now time.Time) (answers []hello) {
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

// shares returns which partitions are a reader's: of all readers of its group, the one with the
// highest hash has a partition. So few move when a reader comes or goes.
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

// Hear handles what another node tells of its readers.
func (s *Service) Hear(encoded []byte) {
	var h hello
	if err := bounded.Unmarshal(encoded, &h); err != nil || !groupName.MatchString(h.Group) || len(h.Reader) > 64 {
		return
	}
	for _, answer := range s.groups.hear(h, s.cfg.Now()) {
		s.tell(answer)
	}
}

// tell tells all nodes, this one among them, of a reader.
func (s *Service) tell(h hello) {
	s.groups.mu.Lock()
	if s.groups.own[h.Reader] = h.Group; h.Left {
		delete(s.groups.own, h.Reader)
	}
	s.groups.mu.Unlock()
	s.groups.hear(h, s.cfg.Now())
	encoded, err := cbor.Marshal(h)
	if err != nil {
		panic(err) // texts
	}
	s.cfg.Announce(encoded)
}

// placesOf returns the acknowledged places of a group, none for partitions without one.
func (s *Service) placesOf(ctx context.Context, group string, n int) (position, error) {
	ctx = store.WithRequest(ctx, &store.Request{Consistency: store.Quorum})
	rows, err := s.cfg.Rows.Scan(ctx, schema.ChangePlaces(group))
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
			places[p] = placeIn(e.Row)
		}
	}
	return places, nil
}

// placeIn returns the place in a row. If two nodes that could not reach each other wrote one, the
// later counts, and some changes come again.
func placeIn(row crdt.Row) mark {
	last, _ := row.Last()
	if ps, err := parsePosition(last.Value); err == nil && len(ps) == 1 {
		return ps[0]
	}
	return mark{none: true}
}

// Acknowledge notes that a group has all changes up to a cursor that one of its readers got. It
// never goes back, but with Beginning, from where the group then begins anew.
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
		return social.InvalidField("cursor", "is not a valid change feed cursor")
	}
	if err != nil {
		return err
	}
	had, err := s.placesOf(ctx, group, len(to))
	if err != nil {
		return err
	}
	var ms []store.Mutation
	for p, m := range to {
		if m.none || m.now || cursor != Beginning && had[p].isPast(m) {
			continue
		}
		ms = append(ms, store.Mutation{Key: schema.ChangePlace(group, store.Partition(p)), Op: store.Put, Value: position{m}.append(nil)})
	}
	for some := range slices.Chunk(ms, maxAcked) {
		if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: some}); err != nil {
			return err
		}
	}
	return nil
}

// isPast reports whether a place is at or behind another one.
func (m mark) isPast(o mark) bool {
	if m.none || m.copying() || o.copying() || m.past != nil || o.past != nil {
		return false
	}
	return m.told.Covers(o.told)
}

// membership is the place of a reader in its group.
type membership struct {
	group  string
	name   string
	from   position  // where to begin without an acknowledged place
	greets time.Time // when it last told others of itself
	looked time.Time // when it last found out which partitions are its own
}

// greet tells others of the reader, if it is time.
func (r *Reader) greet() {
	m, now := r.group, r.s.cfg.Now()
	if now.Sub(m.greets) < helloEvery {
		return
	}
	r.s.tell(hello{Group: m.group, Reader: m.name, New: m.greets.IsZero()})
	if m.greets.IsZero() {
		m.looked = now // first hear of the others
	}
	m.greets = now
}

// share finds out which partitions are the reader's, and returns a batch that gives it the new
// ones, and takes away those that others have now. It is nil if nothing has changed.
func (r *Reader) share(ctx context.Context) *batch {
	m, now := r.group, r.s.cfg.Now()
	if r.greet(); now.Sub(m.looked) < beat/2 {
		return nil
	}
	m.looked = now
	mine := r.s.groups.shares(m.group, m.name, len(r.asked), now)
	changed := false
	for i, is := range mine {
		changed = changed || r.asked[i].off == is
	}
	if !changed {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, groupTime)
	defer cancel()
	places, err := r.s.placesOf(ctx, m.group, len(mine))
	if err != nil {
		r.s.cfg.Logger.Debug("could not read a consumer group's position; will retry", "group", m.group, "error", err)
		return nil
	}
	b := &batch{}
	for i, is := range mine {
		a := &r.asked[i]
		if a.off != is {
			continue // as before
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
	b.behind = r.left()
	return b
}
