package mastodon

import (
	"reflect"
	"testing"

	"grapevine/services/social"
)

func TestMergedPageEndsWhereAnyListStoppedScanning(t *testing.T) {
	t.Parallel()
	type page = social.Page[string]
	for _, c := range []struct {
		name, cursor string
		pages        []page
		want         page
	}{
		{"older", "", []page{{Items: []string{"8"}, Next: "5"}, {Items: []string{"7", "3"}}}, page{Items: []string{"8", "7"}, Next: "7"}},
		{"older, none found yet", "", []page{{Next: "5"}, {Items: []string{"3"}}}, page{Next: "5"}},
		{"older, both ended", "", []page{{Items: []string{"8"}}, {Items: []string{"3"}}}, page{Items: []string{"8", "3"}}},
		{"newer", "~1", []page{{Prev: "~5"}, {Items: []string{"7", "3"}, Next: "3", Prev: "~7"}}, page{Items: []string{"3"}, Next: "3"}},
		{"newer, none found yet", "~1", []page{{Prev: "~5"}, {Items: []string{"7"}, Next: "7", Prev: "~7"}}, page{Prev: "~5"}},
		{"newer, both ended", "~1", []page{{Prev: "~1"}, {Items: []string{"7"}, Next: "7", Prev: "~7"}}, page{Items: []string{"7"}, Next: "7"}},
	} {
		got := mergePages(c.pages, func(id string) string { return id }, social.PageRequest{Cursor: c.cursor, Limit: 4})
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
