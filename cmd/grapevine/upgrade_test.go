package main

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
)

func TestANodeOfThePreviousReleaseDoesNotSpeakForAnUpgradeUnderWay(t *testing.T) {
	t.Parallel()
	upgradeTo := func(target int) string {
		const form = `{"version":%d,"target":%d,"finalized":%t}`
		return fmt.Sprintf(form, schema.PreviousVersion, target, target == schema.PreviousVersion)
	}
	for newest, want := range map[int]string{
		schema.PreviousVersion: "is finalized",
		schema.Version:         "this node still runs an earlier release",
	} {
		answers := map[string]string{
			"/v1/cluster/health":           `{"upgrade":` + upgradeTo(schema.PreviousVersion) + `}`,
			"/v1/cluster/status":           `{"upgrade":` + upgradeTo(newest) + `}`,
			"/v1/cluster/upgrade/finalize": upgradeTo(schema.PreviousVersion),
		}
		previous := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, answers[r.URL.Path])
		}))
		t.Cleanup(previous.Close)
		for _, verb := range []string{"show", "finalize"} {
			var out bytes.Buffer
			code := run([]string{"upgrade", verb, "--token", "any", "--node", previous.URL}, &out, &out)
			if failed := code != 0; failed != (newest == schema.Version) || !strings.Contains(out.String(), want) {
				t.Errorf("%s, beside a node of version %d: exit status %d\n%s", verb, newest, code, &out)
			}
		}
	}
}
