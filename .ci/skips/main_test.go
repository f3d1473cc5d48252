package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFailuresAndUnexpectedSkipsAreReportedAndOtherOutputIsNot(t *testing.T) {
	const events = `{"Action":"build-output","Output":"syntax error\n"}
{"Action":"output","Package":"a","Test":"Passes","Output":"noise\n"}
{"Action":"pass","Package":"a","Test":"Passes"}
{"Action":"output","Package":"a","Test":"Long","Output":"a long test; set LONG_TESTS=1 to run it\n"}
{"Action":"skip","Package":"a","Test":"Long"}
{"Action":"output","Package":"a","Test":"Dig/udp","Output":"dig is not installed\n"}
{"Action":"skip","Package":"a","Test":"Dig/udp"}
{"Action":"output","Package":"b","Test":"Fails","Output":"=== RUN   Fails\n"}
{"Action":"output","Package":"b","Test":"Fails","Output":"got 1\n"}
{"Action":"fail","Package":"b","Test":"Fails"}
{"Action":"output","Package":"a","Output":"PASS\n"}
{"Action":"output","Package":"a","Output":"ok a\n"}
{"Action":"pass","Package":"a"}
{"Action":"output","Package":"b","Test":"Hangs","Output":"timed out\n"}
{"Action":"output","Package":"b","Output":"FAIL b\n"}
{"Action":"fail","Package":"b"}
{"Action":"output","Package":"c","Output":"? c\n"}
{"Action":"skip","Package":"c"}
not JSON`
	var out strings.Builder
	r, err := read(strings.NewReader(events), &out)
	if want := "syntax error\nok a\ntimed out\ngot 1\nFAIL b\n? c\nnot JSON\n"; err != nil || out.String() != want {
		t.Errorf("printed %q, %v; want %q", &out, err, want)
	}
	out.Reset()
	t.Setenv("ALLOW_SKIPS", "")
	if err := r.judge(&out); err == nil || out.String() != "skipped in a:\ndig is not installed\n" {
		t.Errorf("printed %q, %v; want a failure for dig alone", &out, err)
	}
}

// inSample runs a test in a module that has the real package testenv, and no data beside it. The
// function that it returns tells which of the module's tests have got past their skips since its last call.
func inSample(t *testing.T, tests string) (ran func() string) {
	dir := filepath.Join(t.TempDir(), "clone")
	const header = `package sample
		import ("os"; "sample/testenv"; "strings"; "testing")
		func ran(t *testing.T) { os.WriteFile(strings.ReplaceAll(t.Name(), "/", ":")+".ran", nil, 0o600) }
	`
	err := errors.Join(
		os.CopyFS(filepath.Join(dir, "testenv"), os.DirFS("../../testnet/testenv")),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module sample\ngo 1.27\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "sample_test.go"), []byte(header+tests), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("FULL_TESTS", "")
	t.Setenv("ALLOW_SKIPS", "")
	return func() string {
		files, _ := filepath.Glob("*.ran") // the pattern is valid
		for _, file := range files {
			os.Remove(file)
		}
		return strings.ReplaceAll(strings.Join(files, " "), ".ran", "")
	}
}

func TestTheSecondRunHasExactlyTheTestsThatTheFirstDeferred(t *testing.T) {
	ran := inSample(t, `
		func TestPlain(t *testing.T) { ran(t) }
		func TestData(t *testing.T) { testenv.Data(t, "set"); ran(t) }
		func TestMixed(t *testing.T) {
			t.Run("plain", ran)
			t.Run("a (b)", func(t *testing.T) { testenv.Program(t, "go"); ran(t) })
		}`)
	if err, got := run("list", []string{"."}), ran(); err != nil || got != "TestMixed:plain TestPlain" {
		t.Errorf("the first run had %q, %v", got, err)
	}
	if err, got := resume("list", nil), ran(); err != nil || got != "TestMixed:a_(b)" {
		t.Errorf("the second run had %q, %v", got, err)
	}
	if err := os.MkdirAll("../shared/data", 0o700); err != nil {
		t.Fatal(err)
	}
	if resume("list", []string{"-count=1"}) == nil {
		t.Error("a data set that is missing among the others is no failure")
	}
}

func TestADeferredTestThatNeverRunsIsAFailure(t *testing.T) {
	inSample(t, `func TestName(t *testing.T) {
		t.Run("a"+os.Getenv("FULL_TESTS"), func(t *testing.T) { testenv.RequireFull(t) })
	}`)
	if run("", []string{"."}) == nil {
		t.Error("a run that defers nothing may skip it")
	}
	if err := run("list", []string{"."}); err != nil {
		t.Fatal(err)
	}
	if err := resume("list", nil); err == nil || !strings.Contains(err.Error(), "TestName/a did not run") {
		t.Errorf("got %v", err)
	}
}

func TestATestCanDeferItsWholePackage(t *testing.T) {
	r := report{
		passed:  []test{{"a", "Other"}, {"a", "Other/sub"}, {"b", "Elsewhere"}},
		skipped: []skip{{test{"a", "Schema"}, packageNeedsFull + " if you " + needsFull}},
	}
	if got, want := r.takeDeferred(), []test{{"a", "Schema"}, {"a", "Other"}}; !slices.Equal(got, want) {
		t.Errorf("deferred %v, want %v", got, want)
	}
}
