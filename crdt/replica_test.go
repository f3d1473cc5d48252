package crdt_test

import (
	"bytes"
	"fmt"
	"slices"

	"pgregory.net/rapid"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
)

// keys are the rows of the model world. Most writes go to the first, to provoke
// conflicts.
var keys = []string{"a", "b"}

// change is a write as sent to other replicas.
type change struct {
	op
	row crdt.Row
}

// replica applies changes and other replicas' states as the replicated store does.
type replica struct {
	id   causal.Replica
	seq  uint64
	ctx  *causal.Vector
	rows map[string]crdt.Row
	seen history               // the model's equivalent of ctx
	log  map[causal.Dot]change // the change of each dot, without values
}

// page is one message of a catch-up: some dots that another replica had, the rows that
// they changed, as they were when the page was created, and the births that the dots had
// ended.
type page struct {
	to      *replica
	ctx     *causal.Vector // of the source, when the catch-up began
	rows    map[string]crdt.Row
	changes []change
}

// world is a set of replicas and all changes ever sent. Any change may arrive at any
// time, repeatedly or never.
type world struct {
	replicas []*replica
	changes  []change
}

func newWorld(n int) *world {
	w := &world{}
	for i := range n {
		w.replicas = append(w.replicas, &replica{
			id: causal.Replica(i + 1), ctx: causal.NewVector(), rows: map[string]crdt.Row{},
			seen: history{}, log: map[causal.Dot]change{},
		})
	}
	return w
}

func (w *world) some(t *rapid.T) *replica { return rapid.SampledFrom(w.replicas).Draw(t, "replica") }

// write performs a put, update or remove on some replica. Timestamps may
// contradict causality: merging must not rely on them.
func (w *world) write(t *rapid.T) {
	r := w.some(t)
	key := rapid.SampledFrom([]string{"a", "a", "a", "b"}).Draw(t, "key")
	row := r.rows[key]
	c := change{op: op{
		dot:  causal.Dot{Replica: r.id, Seq: r.seq + 1},
		key:  key,
		time: hlc.Timestamp(rapid.IntRange(1, 4).Draw(t, "time")),
	}}
	c.value = []byte(c.dot.String())
	switch what := rapid.SampledFrom([]string{"put", "update", "remove", "timed"}).Draw(t, "what"); {
	case what == "put":
		c.put, c.saw = true, shown(row)
		c.row = row.Put(c.dot, c.time, c.value)
		c.time = max(c.time, row.RemovedAt+1) // a put is later than the removal that its writer sees
	case what == "timed":
		c.timed, c.saw = true, shown(row)
		c.row = row.RemoveAt(c.time)
	case !row.Exists():
		return
	case what == "update":
		c.update(t, row)
	case what == "remove":
		c.saw = shown(row)
		c.row = row.Remove()
	}
	r.seq++
	w.changes = append(w.changes, c)
	r.apply(c)
}

func (c *change) update(t *rapid.T, row crdt.Row) {
	last, _ := row.Last()
	c.field, c.birth = uint8(rapid.IntRange(1, 2).Draw(t, "field")), last.Dot
	c.row = row.Update(c.dot, c.time, c.field, c.value)
	for _, f := range row.Fields { // an update is later than what its writer sees
		if f.ID == c.field && f.Birth == c.birth {
			c.time = max(c.time, f.Time+1)
		}
	}
}

func shown(r crdt.Row) []causal.Dot {
	var dots []causal.Dot
	for _, b := range r.Births {
		dots = append(dots, b.Dot)
	}
	return dots
}

// deliver applies some change, old or new, to some replica.
func (w *world) deliver(t *rapid.T) {
	if len(w.changes) > 0 {
		w.some(t).apply(rapid.SampledFrom(w.changes).Draw(t, "change"))
	}
}

// apply merges a change.
func (r *replica) apply(c change) {
	if r.ctx.Contains(c.dot) {
		return
	}
	row := crdt.Merge(r.rows[c.key], r.ctx, c.row, causal.Nothing{})
	r.ctx.Add(c.dot)
	r.rows[c.key] = row.Settle(r.ctx)
	r.note(c)
}

func (r *replica) note(c change) {
	r.seen[c.dot], r.log[c.dot] = c.op, change{c.op, crdt.Row{Removed: c.row.Removed}}
}

// page returns a page with those of the given dots that r has. ctx is a context that r
// had earlier.
func (r *replica) page(to *replica, ctx *causal.Vector, dots []causal.Dot) page {
	p := page{to: to, ctx: ctx, rows: map[string]crdt.Row{}}
	for _, dot := range dots {
		if c, ok := r.log[dot]; ok && ctx.Contains(dot) {
			p.rows[c.key] = r.rows[c.key]
			p.changes = append(p.changes, c)
		}
	}
	return p
}

// apply merges a page: first the births that its dots ended, which the rows may no longer show,
// then the rows.
func (p page) apply() {
	r := p.to
	for _, c := range p.changes {
		r.rows[c.key] = crdt.Merge(r.rows[c.key], r.ctx, c.row, causal.Nothing{})
	}
	for key, row := range p.rows {
		r.rows[key] = crdt.Merge(r.rows[key], r.ctx, row, p.ctx)
	}
	for _, c := range p.changes {
		r.ctx.Add(c.dot)
		r.note(c)
	}
	for key := range p.rows {
		r.rows[key] = r.rows[key].Settle(r.ctx)
	}
}

// missing returns the dots that from has and r lacks, ascending.
func (r *replica) missing(from *replica) []causal.Dot {
	var dots []causal.Dot
	for dot := range from.seen {
		if !r.ctx.Contains(dot) {
			dots = append(dots, dot)
		}
	}
	slices.SortFunc(dots, causal.Dot.Compare)
	return dots
}

// catchUp fetches all that is missing in one page.
func (r *replica) catchUp(from *replica) {
	from.page(r, from.ctx.Clone(), r.missing(from)).apply()
}

// check compares a replica's rows with those of the model for a history, byte by byte.
func (r *replica) check(t *rapid.T, h history) {
	for _, key := range keys {
		got, want := r.rows[key], h.row(key)
		if !bytes.Equal(got.Append(nil), want.Append(nil)) {
			t.Fatalf("replica %d, row %s:\ngot  %s\nwant %s", r.id, key, show(got), show(want))
		}
	}
}

func show(r crdt.Row) string {
	s := "births"
	for _, b := range r.Births {
		s += fmt.Sprintf(" %d:%d", b.Dot.Replica, b.Dot.Seq)
	}
	s += ", fields"
	for _, f := range r.Fields {
		s += fmt.Sprintf(" %d@%d:%d=%d:%d", f.ID, f.Birth.Replica, f.Birth.Seq, f.Dot.Replica, f.Dot.Seq)
	}
	s += ", removed"
	for _, d := range r.Removed {
		s += fmt.Sprintf(" %d:%d", d.Replica, d.Seq)
	}
	return s + fmt.Sprint(", removed at ", r.RemovedAt)
}
