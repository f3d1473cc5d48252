package frommastodon

import (
	"slices"
)

// Report is the outcome of a run.
type Report struct {
	Mastodon string  `json:"mastodon"` // its release
	DryRun   bool    `json:"dry_run"`
	CopyOnly bool    `json:"copy_only"`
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
}

const maxExamples = 10

// addNotes merges notes into a list, by their texts.
func addNotes(all []Note, more ...Note) []Note {
	for _, n := range more {
		i := slices.IndexFunc(all, func(known Note) bool { return known.Text == n.Text })
		if i < 0 {
			i, all = len(all), append(all, Note{Text: n.Text})
		}
		all[i].Count += n.Count
		all[i].Examples = append(all[i].Examples, n.Examples[:min(len(n.Examples), maxExamples-len(all[i].Examples))]...)
	}
	return all
}

func (m *Migration) note(more ...Note) { m.report.Notes = addNotes(m.report.Notes, more...) }

func (r *record) noteAccount(a accountRef, text string) {
	r.notes = append(r.notes, noteOn("@"+a.address(), text))
}

func noteOn(example, text string) Note {
	return Note{Text: text, Count: 1, Examples: []string{example}}
}
