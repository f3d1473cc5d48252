package main

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestDefaultsMatchContract(t *testing.T) {
	t.Parallel()
	_, o, err := parse([]string{"bench", "-n", "6", "-only", "rates,crowd"}, io.Discard)
	if err != nil || o.comparing() || strings.Join(o.only, " ") != "posts reads crowd" {
		t.Errorf("bench with flags: %+v, %v", o, err)
	}
	_, o, err = parse([]string{"bench"}, io.Discard)
	if err != nil || o.duration != 5*time.Second || o.clients != 64 {
		t.Errorf("bench: %+v, %v", o, err)
	}
}

func TestABuildMayFollowVariablesForItsNodes(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"main": "|main", "A=1 B=/x my build": "A=1,B=/x|my build", "A=1": "A=1|", "./a=b": "|./a=b",
	} {
		if env, build := cutVariables(given); strings.Join(env, ",")+"|"+build != want {
			t.Errorf("%q: variables %q, build %q", given, env, build)
		}
	}
}

func TestMistakesAreUsageErrors(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"harvest", "bench 3", "bench -duration 1ms", "bench -o xml", "bench -n 3,0", "bench -only harvest",
		"bench -n 3,6 -only crowd", "bench -against HEAD -files", "bench -federation -files",
		"bench -federation -servers 1", "bench -control -only visits", "bench -control -n 1,6",
		"bench -control -n 3,6 -only visits", "bench -accounts 400 -readers 401",
	} {
		if _, _, err := parse(strings.Fields(line), io.Discard); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}
