package operator

import (
	"slices"
	"testing"

	"grapevine/node/client"
)

func TestDuplicateNodeNamesAreDisambiguated(t *testing.T) {
	t.Parallel()
	members := []client.Member{
		{Name: "vm", Short: "1"}, {Name: "vm", Short: "2"}, {Name: "web", Short: "3"}, {Short: "4"}, {Short: "5"},
		{Name: "web", Short: "6", RingState: "gone"}, {Name: "old", Short: "7", RingState: "gone"},
	}
	disambiguateNames(members)
	var names []string
	for _, m := range members {
		names = append(names, m.Name)
	}
	if want := []string{"vm-1", "vm-2", "web", "", "", "web-6", "old"}; !slices.Equal(names, want) {
		t.Errorf("got %q, want %q", names, want)
	}
}
