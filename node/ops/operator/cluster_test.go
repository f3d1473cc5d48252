package operator

import (
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/store/ring"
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

func TestANameThatMembersShareIsRefusedWithTheNamesToUse(t *testing.T) {
	t.Parallel()
	members := []client.Member{{Name: "vm", Short: "1"}, {Name: "vm", Short: "2"}, {Name: "vm-old", Short: "3"}}
	disambiguateNames(members)
	_, err := resolve(&ring.View{}, members, "node", "vm")
	if social.KindOf(err) != social.Invalid || !strings.HasSuffix(err.Error(), "use one of vm-1, vm-2") {
		t.Errorf("got %v", err)
	}
}
