// Package routetable compares what an API's routes declare with a committed table. Only a reader can tell that a
// declaration is wrong, so each change must show there.
package routetable

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"grapevine/node/front/gateway"
)

const file = "testdata/routes.txt"

var wildcard = regexp.MustCompile(`\{[^}]+\}`)

// Table has the lines of a front's routes.
type Table struct {
	Front gateway.Front
	lines []string
}

// Add adds a route with its access and scope, the traits that are true, and the front's policy for it.
func (t *Table) Add(pattern, access, scope string, traits map[string]bool) {
	method, path, _ := strings.Cut(pattern, " ")
	p := t.Front.Policy(httptest.NewRequest(method, wildcard.ReplaceAllString(path, "x"), strings.NewReader("{}")))
	all := map[string]bool{
		"exempt": p.Exempt, "stream": p.Stream, "long-poll": p.LongPoll > 0, "slow": p.Slow, "local": p.Local,
		"progress":     p.Progress,
		"prefers-home": p.PreferHome, "idempotent": p.Idempotent, "no-cors": p.CORS == nil,
		"uncompressed":                 !p.Compress && method == http.MethodGet,
		fmt.Sprint("body=", p.MaxBody): p.MaxBody > 0 && method != http.MethodGet,
		"scope=" + scope:               scope != "",
	}
	maps.Copy(all, traits)
	maps.DeleteFunc(all, func(_ string, holds bool) bool { return !holds })
	words := append([]string{pattern, access}, slices.Sorted(maps.Keys(all))...)
	t.lines = append(t.lines, strings.Join(words, " ")+"\n")
}

// Check compares the table with the committed one, which it first replaces if update is set.
func (t *Table) Check(tb testing.TB, update bool) {
	tb.Helper()
	slices.Sort(t.lines)
	if update {
		if err := os.WriteFile(file, []byte(strings.Join(t.lines, "")), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	committed := slices.Collect(strings.Lines(string(text)))
	for _, line := range slices.Concat(committed, t.lines) {
		if isDeclared := slices.Contains(t.lines, line); isDeclared != slices.Contains(committed, line) {
			tb.Errorf("%s: declared %t, but %s differs; if the route is right, run go generate ./node/...",
				strings.TrimSpace(line), isDeclared, file)
		}
	}
}
