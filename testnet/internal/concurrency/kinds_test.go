package concurrency_test

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// check is an entry of the specification. Its kinds are patch, merge, repeat, exactly, rivals and limit.
type check interface {
	// raced returns the requests that it sends at once.
	raced() []string
	run(c *cluster)
}

// each lists requests, usually the same action in each API. They are tested separately. A method
// such as PUT|PATCH stands for one request with each.
type each []string

func (e each) all() (all []string) {
	for _, request := range e {
		_, methods, _, _ := parse(request)
		for method := range strings.SplitSeq(methods, "|") {
			all = append(all, strings.Replace(request, methods, method, 1))
		}
	}
	return all
}

// changes maps each change to what a read shows of it, as JSON.
type changes map[string]string

// merge sends different requests at once. The read then shows every change that was accepted.
type merge struct {
	given   each
	changes changes // by request
	read    string
}

func (m merge) raced() []string { return slices.Sorted(maps.Keys(m.changes)) }

func (m merge) run(c *cluster) { c.play("merge: "+strings.Join(m.raced(), " + "), m.play) }

func (m merge) play(s *scene) {
	s.given(m.given...)
	requests, before := m.raced(), s.read(m.read)
	for _, request := range requests {
		if s.shows(before, m.changes[request]) {
			s.fail("%s would change nothing in %s", request, before)
		}
	}
	var want []string
	for i, r := range s.race("", requests...) {
		if r.accepted() {
			want = append(want, m.changes[requests[i]])
		} else if r.status != http.StatusConflict {
			s.fail("%s: %s", requests[i], r)
		}
	}
	if len(want) < 2 {
		s.fail("only %s was accepted", want)
	}
	s.eventually(func() string {
		after := s.read(m.read)
		if lost := slices.DeleteFunc(slices.Clone(want), func(change string) bool { return s.shows(after, change) }); len(lost) > 0 {
			return fmt.Sprintf("lost %s in %s", lost, after)
		}
		return ""
	})
}

// patch is a merge of one request for each field of a body. The fields of a /v1 route come from the
// OpenAPI document, and are listed only if the generated value does not suit.
type patch struct {
	given  each
	send   each              // without a body
	fields changes           // by body; "" means that the read shows the body itself
	except map[string]string // the fields that are not sent, with the reason
	read   string            // by default, GET of the same path
}

func (p patch) raced() []string { return p.send.all() }

func (p patch) run(c *cluster) {
	for _, request := range p.raced() {
		c.play("patch: "+request, func(s *scene) {
			s.given(p.given...)
			sender, _, path, _ := parse(request)
			m := merge{changes: changes{}, read: cmp.Or(p.read, sender+": GET "+path)}
			for body, shown := range p.bodies(s, request, s.read(m.read)) {
				m.changes[request+" "+body] = cmp.Or(shown, body)
			}
			m.play(s)
		})
	}
}

// bodies returns p.fields, and a body that changes each other field of the route.
func (p patch) bodies(s *scene, request string, now reply) changes {
	bodies := changes{}
	maps.Copy(bodies, p.fields)
	for name, field := range routes().of(request).fields {
		member := `{"` + name + `":`
		isListed := slices.ContainsFunc(slices.Collect(maps.Keys(p.fields)), func(body string) bool { return strings.HasPrefix(body, member) })
		if isListed || p.except[name] != "" {
			continue
		}
		value := field.otherThan(now.at(name))
		if value == "" {
			s.fail("cannot generate a value for %s; add it to the fields of this case", name)
		}
		bodies[member+value+"}"] = ""
	}
	return bodies
}

// repeat sends one request through every node at once, with one Idempotency-Key. It takes effect once:
// the replies agree, and the read shows the result. The request that undoes it is then tested likewise.
type repeat struct {
	given       each
	send, undo  each   // undo is optional: one for all of send, or one for each
	read, shows string // optional, if only the replies show the result
}

func (r repeat) raced() []string { return slices.Concat(r.send.all(), r.undo.all()) }

func (r repeat) run(c *cluster) {
	for i, request := range r.send.all() {
		c.play("repeat: "+request, func(s *scene) {
			s.given(r.given...)
			r.play(s, request, true)
			if r.undo != nil {
				undo := r.undo[i%len(r.undo)]
				s.name = "repeat: " + undo
				r.play(s, undo, false)
			}
		})
	}
}

func (r repeat) play(s *scene, request string, shown bool) {
	s.prepare(request) // its variables may affect the read
	r.expect(s, "before", !shown)
	replies, results := s.race(s.expand("key-$n"), slices.Repeat(each{request}, clusterSize)...), map[string]bool{}
	for _, a := range replies {
		if a.accepted() {
			results[cmp.Or(a.at("id"), a.at("secret"), a.at("code"), a.at("name"), a.at("items.0.id"))+" "+a.at("secret")] = true
		}
	}
	if len(results) != 1 {
		s.fail("%d different results: %.200s", len(results), replies)
	}
	r.expect(s, "afterwards", shown)
}

func (r repeat) expect(s *scene, when string, shown bool) {
	if r.read == "" {
		return
	}
	s.eventually(func() string {
		if now := s.read(r.read); s.shows(now, r.shows) != shown {
			return fmt.Sprintf("%s, %s should be %t of %s", when, r.shows, shown, now)
		}
		return ""
	})
}

// exactly sends more requests at once than may succeed, without an Idempotency-Key.
type exactly struct {
	times   int // that it succeeds
	given   each
	send    each
	success string // what such a reply shows; by default, any accepted one counts
}

func (e exactly) raced() []string { return e.send.all() }

func (e exactly) run(c *cluster) {
	for _, request := range e.raced() {
		c.play("exactly: "+request, func(s *scene) { e.play(s, slices.Repeat(each{request}, e.times+clusterSize-1)) })
	}
}

func (e exactly) play(s *scene, requests []string) {
	s.given(e.given...)
	replies, n := s.race("", requests...), 0
	for _, r := range replies {
		if e.success == "" && r.accepted() || e.success != "" && s.shows(r, e.success) {
			n++
		}
	}
	if n != e.times {
		s.fail("%d succeed, want %d: %.150s", n, e.times, replies)
	}
}

// rivals are different requests, of which exactly one succeeds.
type rivals each

func (r rivals) raced() []string { return r }

func (r rivals) run(c *cluster) {
	c.play("rivals: "+strings.Join(r, " + "), func(s *scene) { exactly{times: 1}.play(s, r) })
}

// limit fills a collection until it has room for two more items, and adds one through every node at
// once. The collection is then full, and has each item that was accepted. It counts rows, since a list
// in the API may end at the limit.
type limit struct {
	most   int
	family store.Family
	rows   string               // a pattern for their keys
	except func(store.Key) bool // optional
	given  each
	send   each // each use adds another item
}

const (
	room = 2
	// mostRequests is the largest limit that is filled by requests. Others are filled with copies of a row.
	mostRequests = 25
	// firstNumber keeps $n apart from the numbers of those copies.
	firstNumber = 50_000
	// rulesAge is how long a node that does not own the community's rules may apply the old ones.
	rulesAge = time.Second
)

func (l limit) raced() []string { return l.send.all() }

func (l limit) run(c *cluster) {
	things := map[string]thing{} // shared, so that the collection is filled once
	for i, request := range l.raced() {
		c.play("limit: "+request, func(s *scene) {
			if s.things = things; i == 0 {
				l.fill(s, request)
			}
			l.play(s, request)
		})
	}
}

func (l limit) fill(s *scene, request string) {
	if len(l.given) > 0 {
		s.given(l.given...)
		time.Sleep(rulesAge)
	}
	items := l.items(s)
	for range l.most {
		before := len(items)
		s.given(request)
		if items = l.items(s); len(items) <= before {
			s.fail("it adds no row like %s", l.rows)
		}
		if l.most > mostRequests || len(items) >= l.most-room {
			break
		}
	}
	var copies []store.Mutation
	for n := len(items); n < l.most-room; n++ {
		copies = append(copies, copyOf(items[0], n))
	}
	s.write(copies)
}

// copyOf returns the mutation that copies a row, with n in the name or id that ends its key.
func copyOf(e store.Entry, n int) store.Mutation {
	name := path.Base(e.Key.Sort)
	rename := strings.NewReplacer(name, fmt.Sprintf("%s%05d", name[:len(name)-5], n)).Replace
	birth, _ := e.Row.Last()
	m := store.Mutation{Key: e.Key, Op: store.Put, Value: []byte(rename(string(birth.Value)))}
	owner := strings.Index(e.Key.Sort, "/") + 1 // the owner of a channel is also its member
	m.Key.Sort = e.Key.Sort[:owner] + rename(e.Key.Sort[owner:])
	for _, f := range e.Row.Fields {
		m.Fields = append(m.Fields, store.FieldValue{ID: f.ID, Value: []byte(rename(string(f.Value)))})
	}
	return m
}

func (l limit) play(s *scene, request string) {
	items := l.items(s)
	var surplus []store.Mutation // from the previous request's race
	for _, e := range items[min(len(items), l.most-room):] {
		surplus = append(surplus, store.Mutation{Key: e.Key, Op: store.Remove})
	}
	s.write(surplus)
	before := map[store.Key]bool{}
	for _, e := range items[:len(items)-len(surplus)] {
		before[e.Key] = true
	}
	replies := s.race("", slices.Repeat(each{request}, clusterSize)...)
	accepted := slices.DeleteFunc(slices.Clone(replies), func(r reply) bool { return !r.accepted() })
	after := l.items(s)
	total, added := len(after), slices.DeleteFunc(after, func(e store.Entry) bool { return before[e.Key] })
	if total != l.most || len(added) != len(accepted) {
		s.fail("%d items with a limit of %d; %d were accepted and %d added: %.150s", total, l.most, len(accepted), len(added), replies)
	}
}

func (l limit) items(s *scene) []store.Entry {
	pattern := s.expand(l.rows)
	owner, _, isOwned := strings.Cut(pattern, "/")
	rows := schema.Of(l.family, owner, "", false, 0)
	if !isOwned {
		rows = store.Range{Slot: schema.User(social.Operators).Slot, Family: l.family}
	}
	return slices.DeleteFunc(s.scan(rows), func(e store.Entry) bool {
		matches, _ := path.Match(pattern, e.Key.Sort)
		return !matches || l.except != nil && l.except(e.Key)
	})
}
