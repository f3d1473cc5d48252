package httpapi

import (
	"slices"
	"strings"
	"testing"
)

func TestIDsMayBeRepeatedOrCommaSeparated(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/v1/users", "/v1/users/relations"} {
		for query, want := range map[string][]string{
			"?ids=a&ids=b": {"a", "b"}, "?ids=a,b": {"a", "b"}, "?ids=a,&ids=b,c": {"a", "b", "c"}, "?ids=": nil, "?ids=,&ids=": nil,
		} {
			a, w := newAPI(t, nil)
			rec := send(a, "GET", path+query, "", asAlice...)
			if rec.Code != 200 || !slices.Equal(w.refs, want) || (want == nil) != strings.Contains(rec.Body.String(), `"items":[]`) {
				t.Errorf("%s%s: %d, asked for %q: %s", path, query, rec.Code, w.refs, rec.Body)
			}
		}
		a, _ := newAPI(t, nil)
		if rec := send(a, "GET", path+"?ids="+strings.Repeat("a,", 101), "", asAlice...); rec.Code != 422 || problemOf(t, rec).Field != "ids" {
			t.Errorf("%s: 101 ids are answered with %d", path, rec.Code)
		}
	}
}
