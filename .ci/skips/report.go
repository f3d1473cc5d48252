package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// noData is a part of the message with which tests are skipped in most clones.
const noData = "there is no ../shared/data"

// expected are the reasons for which a test may be skipped.
var expected = []string{
	"a long test; set LONG_TESTS=1",        // .ci/release-checks runs it
	": no job\n",                           // the entry point of a child process, which is not a test
	"the byte is of no block that is read", // other cases of the test damage bytes that are
	"the address was taken meanwhile",      // by a test that runs at the same time
	"pandas and pyarrow are not installed", // Debian has no pyarrow; DuckDB reads the same files

	// No script can install what the kernel denies.
	"needs IPv6",
	"this machine forbids namespaces",
	"only root may mount a small disk",
}

// test names a test or a subtest.
type test struct{ Package, Test string }

// event is a line of `go test -json`.
type event struct {
	test
	Action, Output string
	Elapsed        float64 // seconds
}

type skip struct {
	test
	output string
}

// report has the tests of a run that did not fail.
type report struct {
	passed  []event
	skipped []skip
}

// printSlowest prints up to ten tests that took longest, of those that took ten seconds or more.
func (r *report) printSlowest(out io.Writer) {
	slow := slices.DeleteFunc(slices.Clone(r.passed), func(e event) bool { return e.Elapsed < 10 })
	slices.SortFunc(slow, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
	for _, e := range slow[:min(10, len(slow))] {
		fmt.Fprintf(out, "slow\t%s\t%.0fs\t%s\n", e.Package, e.Elapsed, e.Test)
	}
}

// judge prints the skips that are not expected. It fails if one has another reason than noData.
func (r *report) judge(out io.Writer) (err error) {
	for _, s := range r.skipped {
		if isExpected(s.output) {
			continue
		}
		fmt.Fprintf(out, "skipped in %s:\n%s", s.Package, s.output)
		if !strings.Contains(s.output, noData) && os.Getenv("ALLOW_SKIPS") == "" {
			err = errors.New("tests were skipped: provide what they need, or set ALLOW_SKIPS=1")
		}
	}
	return err
}

// read reads the events of a run. It prints the output of builds, of packages, and of tests that failed
// or never ended.
func read(in io.Reader, out io.Writer) (r report, err error) {
	running := map[string]map[string][]byte{} // output, by package and test
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(out, lines.Text())
			continue
		}
		if running[e.Package] == nil {
			running[e.Package] = map[string][]byte{}
		}
		tests := running[e.Package]
		switch {
		case e.Action == "build-output":
			fmt.Fprint(out, e.Output)
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			tests[e.Test] = append(tests[e.Test], e.Output...)
		case e.Action == "fail" && e.Test == "":
			for _, name := range slices.Backward(slices.Sorted(maps.Keys(tests))) { // the package's own comes last
				fmt.Fprintf(out, "%s", tests[name])
			}
		case e.Action == "pass" || e.Action == "skip":
			if text := string(tests[e.Test]); e.Test == "" {
				fmt.Fprint(out, lastLine(text))
			} else if e.Action == "skip" {
				r.skipped = append(r.skipped, skip{e.test, text})
			} else {
				r.passed = append(r.passed, e)
			}
			delete(tests, e.Test)
		}
	}
	return r, lines.Err()
}

func lastLine(text string) string {
	return text[strings.LastIndex(strings.TrimSuffix(text, "\n"), "\n")+1:]
}

func isExpected(output string) bool {
	return slices.ContainsFunc(expected, func(reason string) bool { return strings.Contains(output, reason) })
}
