package trends

import "time"

// use is the contribution of one post.
type use struct {
	author string
	tags   []string
	link   string // see linkOf
	hour   int64
}

// count holds the usage of a tag or link.
type count struct {
	posts   int // in the window
	authors int // in the window
	usual   int // sum of the daily author counts over the baseline
	days    history
	newest  string // of a link: the id of its newest post
}

// history has the posts and authors of the window, and then of each day of the baseline.
type history [1 + baselineDays][2]int32

func (h history) plus(g history) history {
	for day := range h {
		h[day][0], h[day][1] = h[day][0]+g[day][0], h[day][1]+g[day][1]
	}
	return h
}

func (n count) plus(m count) count {
	return count{n.posts + m.posts, n.authors + m.authors, n.usual + m.usual, n.days.plus(m.days), max(n.newest, m.newest)}
}

// maxCountAge is the maximum age of counts while posts change.
const maxCountAge = time.Second

// part holds the posts of one partition.
type part struct {
	uses  map[string]use // by the post's id
	first int64          // lower bound on the hours of the uses

	candidates map[string]*candidate // by id

	// counts is computed from uses at some time; changed is set if uses has changed since.
	counts  map[kind]map[string]count
	at      time.Time
	changed bool
}

func newPart() *part { return &part{uses: map[string]use{}, candidates: map[string]*candidate{}} }

// put stores a post, and returns by how many posts the part grew.
func (p *part) put(id string, u use) int {
	before := len(p.uses)
	if before == 0 || u.hour < p.first {
		p.first = u.hour
	}
	p.uses[id], p.changed = u, true
	return len(p.uses) - before
}

// remove removes a post, and returns by how many posts the part shrank.
func (p *part) remove(id string) int {
	if _, ok := p.uses[id]; !ok {
		return 0
	}
	delete(p.uses, id)
	p.changed = true
	return 1
}

// removeBefore removes the posts from before an hour, and returns how many there were.
func (p *part) removeBefore(from int64) int {
	if len(p.uses) == 0 || p.first >= from {
		return 0
	}
	before := len(p.uses)
	p.first = from
	for id, u := range p.uses {
		if u.hour < from {
			delete(p.uses, id)
		}
	}
	p.changed = true
	return before - len(p.uses)
}

// count returns the count of each tag and link, at most maxCountAge old. Callers must not modify it.
func (p *part) count(now time.Time) map[kind]map[string]count {
	if p.counts != nil && hour(p.at) == hour(now) && (!p.changed || now.Sub(p.at) < maxCountAge) {
		return p.counts
	}
	type writer struct {
		name, author string
		day          int64
	}
	seen, tags, links := map[writer]bool{}, map[string]count{}, map[string]count{}
	add := func(counts map[string]count, name string, u use, id string) {
		day := max(0, hour(now)-u.hour) / 24 // 0 is the window; max allows for clock skew
		n := counts[name]
		daily := &n.days[min(day, baselineDays)]
		daily[0]++
		if day == 0 {
			n.posts++
		}
		if w := (writer{name, u.author, day}); !seen[w] {
			seen[w] = true
			daily[1]++
			if day == 0 {
				n.authors++
			} else {
				n.usual++
			}
		}
		n.newest = max(n.newest, id)
		counts[name] = n
	}
	for id, u := range p.uses {
		for _, tag := range u.tags {
			add(tags, tag, u, "")
		}
		if u.link != "" {
			add(links, u.link, u, id)
		}
	}
	p.counts, p.at, p.changed = map[kind]map[string]count{tagCounts: tags, linkCounts: links}, now, false
	return p.counts
}
