package frommastodon

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Report is the outcome of a run.
type Report struct {
	Mastodon string  `json:"mastodon"` // its release
	DryRun   bool    `json:"dry_run"`
	CopyOnly bool    `json:"copy_only"`
	Opened   bool    `json:"opened"` // to sign-ups and other servers
	Seconds  float64 `json:"seconds"`

	Tables []Count `json:"tables"`
	// Files and FileBytes count what this run has copied, or would copy. DataBytes estimates the disk for one copy of its rows.
	Files     int   `json:"files"`
	FileBytes int64 `json:"file_bytes"`
	DataBytes int64 `json:"data_bytes"`

	// Notes announce what does not come, or comes changed. Differences are what was found wrong besides.
	Notes       []Note `json:"notes"`
	Differences []Note `json:"differences"`
}

// Count compares the records of one kind.
type Count struct {
	Name    string `json:"name"`
	Source  int    `json:"source"`
	LeftOut int    `json:"left_out"`
	Cluster int    `json:"cluster"` // 0 in a dry run
	Written int    `json:"written"` // by this run
	Removed int    `json:"removed"`
}

// Note is a statement about some records.
type Note struct {
	Text     string   `json:"text"`
	Count    int      `json:"count,omitempty"`
	Examples []string `json:"examples,omitempty"`
	// IsList means that the operator should read all of its examples.
	IsList bool `json:"-"`
}

// The number of names that a note has in the report, and in the row of a chunk. Config.Named gets all.
const maxExamples, chunkExamples = 100_000, 10

// addNotes merges notes into a list, by their texts.
func addNotes(all []Note, examples int, more ...Note) []Note {
	for _, n := range more {
		i := slices.IndexFunc(all, func(known Note) bool { return known.Text == n.Text })
		if i < 0 {
			i, all = len(all), append(all, Note{Text: n.Text, IsList: n.IsList})
		}
		all[i].Count += n.Count
		all[i].Examples = append(all[i].Examples, n.Examples[:min(len(n.Examples), examples-len(all[i].Examples))]...)
	}
	return all
}

// note adds to the report. It is safe for concurrent use.
func (m *Migration) note(more ...Note) { m.addTo(&m.report.Notes, more) }

func (m *Migration) differ(number int64, text string) {
	m.addTo(&m.report.Differences, []Note{noteOnRows(text, number)})
}

func (m *Migration) addTo(list *[]Note, more []Note) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if *list = addNotes(*list, maxExamples, more...); m.cfg.Named == nil {
		return
	}
	for _, n := range more {
		for _, name := range n.Examples {
			m.cfg.Named(n.Text, name)
		}
	}
}

// leaveOut reports rows of a table that do not become records.
func (m *Migration) leaveOut(t *table, why string, numbers ...int64) {
	if why != "" && len(numbers) > 0 {
		m.note(noteOnRows("left out: "+t.name+" "+why, numbers...))
		m.tally(func(*Report) {
			t.count.Source, t.count.LeftOut = t.count.Source+len(numbers), t.count.LeftOut+len(numbers)
		})
	}
}

// sortNotes gives notes that were made concurrently an order. Numbers sort by their value.
func sortNotes(all []Note) {
	slices.SortFunc(all, func(a, b Note) int { return strings.Compare(a.Text, b.Text) })
	for _, n := range all {
		slices.SortFunc(n.Examples, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	}
}

func noteOnRows(text string, numbers ...int64) Note {
	n := Note{Text: text, Count: len(numbers), Examples: make([]string, len(numbers))}
	for i, number := range numbers {
		n.Examples[i] = strconv.FormatInt(number, 10)
	}
	return n
}

func (r *record) note(text string) { r.notes = append(r.notes, noteOnRows(text, r.number)) }

func (r *record) noteAccount(a accountRef, text string) {
	r.notes = append(r.notes, noteOn("@"+a.address(), text))
}

func noteOn(example, text string) Note {
	if example = fmt.Sprintf("%.300s", example); strings.ContainsFunc(example, unicode.IsControl) {
		example = strconv.Quote(example)
	}
	return Note{Text: text, Count: 1, Examples: []string{example}}
}
