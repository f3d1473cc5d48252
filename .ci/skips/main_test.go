package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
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

func TestTheSlowestTestsAreNamed(t *testing.T) {
	const events = `{"Action":"pass","Package":"a","Test":"Quick","Elapsed":0.5}
{"Action":"pass","Package":"a","Test":"Slow","Elapsed":12}
{"Action":"pass","Package":"b","Test":"Slower","Elapsed":30.2}
{"Action":"pass","Package":"b","Elapsed":31}`
	r, err := read(strings.NewReader(events), io.Discard)
	var out strings.Builder
	r.printSlowest(&out)
	if want := "slow\tb\t30s\tSlower\nslow\ta\t12s\tSlow\n"; err != nil || out.String() != want {
		t.Errorf("printed %q, %v; want %q", &out, err, want)
	}
}

// TestSkipsAreJudgedByWhatIsMissing runs tests in a module that has the real package testenv.
func TestSkipsAreJudgedByWhatIsMissing(t *testing.T) {
	const tests = `package sample
		import ("sample/testnet/testenv"; "testing")
		func TestProgram(t *testing.T) { testenv.Program(t, "go") }
		func TestData(t *testing.T) { testenv.Data(t, "set") }`
	dir := filepath.Join(t.TempDir(), "clone")
	err := errors.Join(
		os.CopyFS(filepath.Join(dir, "testnet", "testenv"), os.DirFS("../../testnet/testenv")),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module sample\ngo 1.27\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "sample_test.go"), []byte(tests), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("ALLOW_SKIPS", "")
	if run([]string{"-count=1", "."}) == nil {
		t.Error("a run without the tag full may skip tests")
	}
	full := []string{"-count=1", "-tags", "full", "."}
	if err := run(full); err != nil {
		t.Errorf("in a clone without data beside it: %v", err)
	}
	if err := os.MkdirAll("../shared/data", 0o700); err != nil {
		t.Fatal(err)
	}
	if run(full) == nil {
		t.Error("a data set that is missing among the others is no failure")
	}
}
