package main

import (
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
	skipped, err := filter(strings.NewReader(events), &out)
	if want := "syntax error\nok a\ntimed out\ngot 1\nFAIL b\n? c\nnot JSON\n"; err != nil || out.String() != want {
		t.Errorf("printed %q, %v; want %q", &out, err, want)
	}
	if want := []string{"a\ndig is not installed\n"}; !slices.Equal(skipped, want) {
		t.Errorf("skipped %q, want %q", skipped, want)
	}
}
