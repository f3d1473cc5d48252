package schema_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

var update = flag.Bool("update", false, "rewrite testdata/families.txt")

// Numbers and keys are stored, and nodes of two releases must agree on most traits. So a change must show in a review.
func TestDeclarationsMatchTheGoldenList(t *testing.T) {
	t.Parallel()
	const path = "testdata/families.txt"
	var list strings.Builder
	for f, k := range schema.Kinds() {
		fmt.Fprintf(&list, "%d %s: %v; %s\n", f, k.Name, k.Key, strings.Join(traits(f), ", "))
		var fields []string
		for id := range 256 {
			if name := k.Field(uint8(id)).Name; name != "" {
				fields = append(fields, fmt.Sprint(id, " ", name))
			}
		}
		for line := range slices.Chunk(fields, 8) {
			fmt.Fprintf(&list, "\t%s\n", strings.Join(line, ", "))
		}
	}
	if *update {
		os.WriteFile(path, []byte(list.String()), 0o644)
	}
	want, err := os.ReadFile(path)
	if err != nil || string(want) != list.String() {
		t.Errorf("%s differs (%v); run go test ./services/platform/schema -update, and review the diff", path, err)
	}
}

// traits describes how the rows of a family are treated.
func traits(f store.Family) (all []string) {
	add := func(applies bool, trait ...any) {
		if applies {
			all = append(all, fmt.Sprint(trait...))
		}
	}
	k, key := schema.KindOf(f), store.Key{Family: f, Sort: "a/b/c/d"}
	source, reverse, isPaired := schema.Pair(key)
	parent, hasParent := schema.Parent(key)
	_, publication := schema.Publication(key)
	notification := schema.NotificationOf(key, schema.Cause{})
	add(k.IsSource(), "source")
	add(isPaired, "pair ", source, " and ", reverse)
	add(k.NamesActor(), "names its actor")
	add(true, "lifetime ", k.Lifetime)
	add(schema.Account(key) != "", "under an account")
	add(hasParent, "under ", parent)
	add(k.HasConsequences(), "has consequences")
	add(k.ForEveryOwner(), "for every owner")
	add(notification.Kind != "", "notifies of ", notification.Kind)
	add(schema.Indexed(f), "indexed")
	add(k.Private, "private")
	add(schema.Cached(f), "cached")
	add(k.Sync.Put, "sync puts")
	add(k.Sync.Update, "sync updates")
	add(k.Sync.Update && k.Sync.Except != nil, "except of ", slices.Sorted(slices.Values(k.Sync.Except)))
	add(k.Sync.Remove, "sync removals")
	add(k.Reads == store.ConfirmMiss, "misses confirmed")
	add(k.Reads == store.PreferMajority, "read from a majority")
	add(publication == store.Published, "published")
	add(publication == store.Announced, "announced")
	add(slices.Contains(schema.ReaderRows(social.Operators), store.RangeRead(schema.Of(f, social.Operators, "", true, 512))), "prefetched")
	add(slices.Contains(slices.Concat(schema.TiesUnder(schema.FamilyUser), schema.TiesUnder(schema.FamilyPost)), f), "tie")
	add(k.InLastState(schema.Grants), "grant in the last state")
	add(k.InLastState(schema.Restricts), "restriction in the last state")
	add(k.Access == schema.Grants, "grants access")
	add(k.Access == schema.Restricts, "restricts access")
	add(k.Feed.Type != "", "fed as ", k.Feed.Type)
	add(k.Feed.Public, "in the public feed")
	add(k.Export.Exported && !k.Export.Imported, "exported")
	add(k.Export.Imported, "imported")
	add(k.Restore.Phase != 0, "restored {", k.Restore.Phase, k.Restore.OnlyDeleted, k.Restore.Received, "} with ", schema.References(key))
	return all
}
