package trends

import "time"

// use is the contribution of one post.
type use struct {
	author string
	tags   []string
	hour   int64
}

// count holds the usage of a tag.
type count struct {
	posts   int // in the window
	authors int // in the window
	usual   int // sum of the daily author counts over the baseline
	days    history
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
	return count{n.posts + m.posts, n.authors + m.authors, n.usual + m.usual, n.days.plus(m.days)}
}

// maxCountAge is the maximum age of counts while posts change.
const maxCountAge = time.Second

// part holds the posts of one partition.
type part struct {
	uses  map[string]use // by the post's id
	first int64          // lower bound on the hours of the uses

	// counts is computed from uses at some time; changed is set if uses has changed since.
	counts  map[string]count
	at      time.Time
	changed bool
}

func newPart() *part { return &part{uses: map[string]use{}} }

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

// count returns the count of each tag, at most maxCountAge old. Callers must not modify it.
func (p *part) count(now time.Time) map[string]count {
	if p.counts != nil && hour(p.at) == hour(now) && (!p.changed || now.Sub(p.at) < maxCountAge) {
		return p.counts
	}
	type writer struct {
		tag, author string
		day         int64
	}
	seen, counts := map[writer]bool{}, map[string]count{}
	for _, u := range p.uses {
		day := max(0, hour(now)-u.hour) / 24 // 0 is the window; max allows for clock skew
		for _, tag := range u.tags {
			n := counts[tag]
			daily := &n.days[min(day, baselineDays)]
			daily[0]++
			if day == 0 {
				n.posts++
			}
			if w := (writer{tag, u.author, day}); !seen[w] {
				seen[w] = true
				daily[1]++
				if day == 0 {
					n.authors++
				} else {
					n.usual++
				}
			}
			counts[tag] = n
		}
	}
	p.counts, p.at, p.changed = counts, now, false
	return counts
}
