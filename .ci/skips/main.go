// Command skips runs `go test`, and makes sure that no test is skipped unnoticed:
//
//	skips [-defer FILE] [--] ARGUMENT…   list the tests that need FULL_TESTS=1 in FILE
//	skips -resume FILE                   run those tests, with FULL_TESTS=1
//
// It fails if a test is skipped for a reason that is not expected. With ALLOW_SKIPS=1 it only lists
// those tests, for machines that lack a program.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

func main() {
	deferTo := flag.String("defer", "", "list the tests that need FULL_TESTS=1 in this `FILE`")
	resumeFrom := flag.String("resume", "", "run the tests that -defer has listed in this `FILE`")
	flag.Parse()
	var err error
	if *resumeFrom != "" {
		err = resume(*resumeFrom, flag.Args())
	} else {
		err = run(*deferTo, flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(deferTo string, args []string) error {
	r, err := goTest(args)
	if err != nil || deferTo == "" {
		return errors.Join(err, r.judge(os.Stdout))
	}
	list, err := json.Marshal(r.takeDeferred())
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(deferTo, list, 0o600), r.judge(os.Stdout))
}

func resume(file string, args []string) error {
	list, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var tests []test
	if err := json.Unmarshal(list, &tests); err != nil || len(tests) == 0 {
		return err
	}
	r, err := goTest(append(args, selection(tests)...), "FULL_TESTS=1")
	if err == nil {
		err = r.checkRan(tests)
	}
	return errors.Join(err, r.judge(os.Stdout))
}

// selection returns the arguments with which go test runs some tests.
func selection(tests []test) []string {
	var patterns, packages []string
	for _, t := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(t.Test), "/", "$/^")+"$")
		packages = append(packages, t.Package)
	}
	slices.Sort(patterns)
	slices.Sort(packages)
	return append([]string{"-run", strings.Join(patterns, "|")}, slices.Compact(packages)...)
}

// goTest runs go test, with further variables in its environment.
func goTest(args []string, env ...string) (report, error) {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return report{}, err
	}
	if err := cmd.Start(); err != nil {
		return report{}, err
	}
	r, err := read(events, os.Stdout)
	events.Close() // or go test would wait forever for a reader that has failed
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return report{}, fmt.Errorf("go test: %w", err)
	}
	return r, nil
}
