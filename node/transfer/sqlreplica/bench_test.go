package sqlreplica

import (
	"fmt"
	"path/filepath"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
)

// BenchmarkCatchUp measures how many rows a second a replica writes to SQLite while it is behind.
func BenchmarkCatchUp(b *testing.B) {
	m, err := Open(b.Context(), "sqlite:"+filepath.Join(b.TempDir(), "bench.db"), false)
	if err != nil {
		b.Fatal(err)
	}
	defer m.Close()
	s := &script{lines: []client.Change{mark("start", 9)}}
	var people []string
	for i := range 1000 {
		id := social.NewID(social.RandomSlot(), at)
		people = append(people, id)
		s.lines = append(s.lines, user("", id, fmt.Sprint("person", i)))
	}
	for i := range 20_000 {
		who, other := people[i*7%len(people)], people[i*11%len(people)]
		slot, _ := social.SlotOf(who)
		if i%2 == 0 {
			s.lines = append(s.lines, post("", social.NewID(slot, at), who, "grape", fmt.Sprint("tag", i%50)))
		} else {
			s.lines = append(s.lines, put("", social.TypeFollow, who+"/"+other, social.Tie{User: who, Other: other, CreatedAt: at}))
		}
		if i%500 == 499 {
			s.lines[len(s.lines)-1].Cursor = fmt.Sprint(i)
		}
	}
	s.lines = append(s.lines, mark("end", 0))
	for b.Loop() {
		if err := m.Follow(b.Context(), s.changes, true); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(m.progress.Rows)/b.Elapsed().Seconds(), "rows/s")
}
