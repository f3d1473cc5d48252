package main

import (
	"os/exec"
	"regexp"
	"testing"

	"grapevine/testnet/testenv"
)

func TestTheFederationBenchmarkMeasuresANode(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	c := build(t)
	bench := exec.CommandContext(t.Context(), c.self, "bench", "-federation", "-servers", "10", "-n", "1",
		"-rounds", "1", "-duration", "100ms", "-bin", "GRAPEVINE_PARTITION_BITS=3 "+c.program)
	bench.Env = c.env()
	report, err := bench.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, report)
	}
	for _, line := range []string{"activities processed", "deliveries per second of CPU time", "while others are slow or dead"} {
		if !regexp.MustCompile(line + ` +[0-9.]*[1-9]`).Match(report) {
			t.Errorf("the report has no figure for %q", line)
		}
	}
}
