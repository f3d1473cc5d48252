package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// Parts of the messages with which tests are skipped.
const (
	needsFull        = "set FULL_TESTS=1"
	packageNeedsFull = "every test of this package checks more"
	noData           = "there is no ../shared/data" // most clones have none
)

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
}

type skip struct {
	test
	output string
}

// report has the tests of a run that did not fail.
type report struct {
	passed  []test
	skipped []skip
}

// takeDeferred returns the tests that must run again with FULL_TESTS=1, and no longer counts them as skipped.
func (r *report) takeDeferred() (deferred []test) {
	var others []skip
	whole := map[string]bool{} // by package
	for _, s := range r.skipped {
		if !strings.Contains(s.output, needsFull) {
			others = append(others, s)
			continue
		}
		deferred = append(deferred, s.test)
		if strings.Contains(s.output, packageNeedsFull) {
			whole[s.Package] = true
		}
	}
	for _, t := range r.passed {
		if isSubtest := strings.Contains(t.Test, "/"); whole[t.Package] && !isSubtest {
			deferred = append(deferred, t)
		}
	}
	r.skipped = others
	return deferred
}

// checkRan fails unless the run had all of some tests. go test is silent about a pattern that matches none.
func (r *report) checkRan(tests []test) (err error) {
	for _, t := range tests {
		wasSkipped := slices.ContainsFunc(r.skipped, func(s skip) bool { return s.test == t })
		if !wasSkipped && !slices.Contains(r.passed, t) {
			err = errors.Join(err, fmt.Errorf("%s: %s did not run; give it a constant name", t.Package, t.Test))
		}
	}
	return err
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
				r.passed = append(r.passed, e.test)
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
