// Command skips reads the output of `go test -json`, prints what `go test` would have printed, and
// fails if a test was skipped for a reason that is not expected. With ALLOW_SKIPS=1 it only lists
// those tests, for machines that lack a program or a data set.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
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

// event is a line of `go test -json`.
type event struct{ Action, Package, Test, Output string }

func main() {
	skipped, err := filter(os.Stdin, os.Stdout)
	if err != nil {
		fmt.Fprintln(os.Stderr, "reading the output of go test:", err)
		os.Exit(1)
	}
	if len(skipped) == 0 {
		return
	}
	fmt.Printf("unexpected skips:\n%s", strings.Join(skipped, ""))
	if os.Getenv("ALLOW_SKIPS") == "" {
		fmt.Println("Provide what these tests need, or set ALLOW_SKIPS=1.")
		os.Exit(1)
	}
}

// filter prints the output of builds, of packages, and of tests that failed or never ended. It
// returns the output of the tests that were skipped unexpectedly.
func filter(in io.Reader, out io.Writer) (skipped []string, err error) {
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
			} else if e.Action == "skip" && !isExpected(text) {
				skipped = append(skipped, e.Package+"\n"+text)
			}
			delete(tests, e.Test)
		}
	}
	return skipped, lines.Err()
}

func lastLine(text string) string {
	return text[strings.LastIndex(strings.TrimSuffix(text, "\n"), "\n")+1:]
}

func isExpected(output string) bool {
	return slices.ContainsFunc(expected, func(reason string) bool { return strings.Contains(output, reason) })
}
