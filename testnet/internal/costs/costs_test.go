// Package costs_test counts exactly what each kind of request costs, and compares that with
// testdata/costs.txt. DESIGN.md explains the table, and how noise is kept out of it.
package costs_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"grapevine/testnet/fediverse"
	"grapevine/testnet/testenv"
)

var (
	update  = flag.Bool("update", false, "rewrite "+tableFile)
	explain = flag.Bool("explain", false, "with -v, log every call, read and commit that is counted")
)

const (
	tableFile = "testdata/costs.txt"
	lineWidth = 120
	header    = `# What each kind of request costs, summed over all nodes. ../DESIGN.md explains the columns.
# To update: go test ./testnet/internal/costs -update

kind                 nodes  msgs trips commits read written derived gossip  messages by protocol
`
)

func TestRequestsCostWhatTheTableSays(t *testing.T) {
	testenv.TakesLong(t)
	testenv.RelaxGC()
	fediverse.Key() // outside the bubbles, which share it
	stored := string(testenv.Must(os.ReadFile(tableFile)))
	communities := []community{found(t, 1), found(t, 6)}
	var blocks []string
	for _, k := range kinds() {
		t.Run(k.name, func(t *testing.T) {
			var rows string
			for _, c := range communities {
				for t, cost := range c.measure(t, k) {
					rows += formatCost(k.name, len(c.disks), turn(t), cost)
				}
			}
			rows += formatLeast(k)
			blocks = append(blocks, rows)
			if want := rowsOf(stored, k.name); rows != want && !*update {
				t.Errorf("the cost has changed; if that is intended, run this test with -update\n%s", diff(want, rows))
			}
		})
	}
	table := header + "\n" + strings.Join(blocks, "\n")
	switch isComplete := len(blocks) == len(kinds()) && !t.Failed(); {
	case *update && !isComplete:
		t.Error("-update needs every kind to be measured")
	case *update:
		if err := os.WriteFile(tableFile, []byte(table), 0o644); err != nil {
			t.Fatal(err)
		}
	case isComplete && table != stored:
		t.Errorf("%s has other kinds or another order; run this test with -update", tableFile)
	}
}

// label returns the first column.
func label(kind string) string { return fmt.Sprintf("%-20s ", kind) }

func formatCost(kind string, nodes int, t turn, c cost) string {
	total, protocols := 0, ""
	for _, name := range slices.Sorted(maps.Keys(c.messages)) {
		total += c.messages[name]
		protocols += fmt.Sprintf(" %s:%d", name, c.messages[name])
	}
	row := fmt.Sprintf("%s%d %s %4d %5d %7d", label(kind), nodes, t, total, c.trips, c.commits)
	row += fmt.Sprintf(" %4d %7d %7d %6d ", c.read, c.written, c.derived, c.listeners)
	if len(row+protocols) > lineWidth {
		row = fmt.Sprintf("%s\n%s%d %s ", strings.TrimSpace(row), label(kind), nodes, t)
	}
	return strings.TrimSpace(row+protocols) + "\n"
}

func formatLeast(k kind) (rows string) {
	for t, l := range least()[k.name] {
		rows += fmt.Sprintf("%s6 %s %4d %5d %7d", label(k.name), turn(t), l.messages, l.trips, l.commits)
		rows += " LEAST: " + l.why + "\n"
	}
	return rows
}

// rowsOf returns the rows of a kind in a table.
func rowsOf(table, kind string) (rows string) {
	for line := range strings.Lines(table) {
		if strings.HasPrefix(line, label(kind)) {
			rows += line
		}
	}
	return rows
}

// diff returns the names of the columns, and the rows that are only before or only after.
func diff(before, after string) string {
	lines := "  " + rowsOf(header, "kind")
	for line := range strings.Lines(before) {
		if !strings.Contains(after, line) {
			lines += "- " + line
		}
	}
	for line := range strings.Lines(after) {
		if !strings.Contains(before, line) {
			lines += "+ " + line
		}
	}
	return lines
}
