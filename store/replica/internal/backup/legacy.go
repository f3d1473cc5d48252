package backup

import (
	"grapevine/crdt"
	"grapevine/crdt/causal"
)

// sumCells moves the counters of an old birth to a new one. Only backups of older releases have
// counters. Each counter's cells are summed into one, since a dot can belong to only one cell.
func sumCells(cells []crdt.Cell, old, birth causal.Dot) (sums []crdt.Cell) {
	for _, c := range cells {
		last := len(sums) - 1
		switch {
		case c.Birth != old:
		case last >= 0 && sums[last].ID == c.ID:
			sums[last].Value += c.Value
		default:
			sums = append(sums, crdt.Cell{ID: c.ID, Birth: birth, Replica: birth.Replica, Seq: birth.Seq, Value: c.Value})
		}
	}
	return sums
}
