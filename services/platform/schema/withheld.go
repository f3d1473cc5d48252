package schema

import (
	"fmt"
	"strconv"
	"strings"

	"grapevine/services/social"
	"grapevine/store"
)

// A follow, like, repost, vote or reply has a row under its target, and counts are the numbers of
// these rows. While moderators hide the acting account, the row is kept and gets a marker in the
// same slot. So a count subtracts the markers, and needs no account lookups.

// Withheld is the key that records that a row under another account or a post is not counted,
// because its actor is hidden. It is in the actor's slot; its reverse index row is Discounted.
func Withheld(actor string, counted store.Key) store.Key {
	target, other, _ := Split(counted)
	return pair(FamilyWithheld, actor, strconv.Itoa(int(counted.Family))+separator+other+separator+target)
}

// Discounted is the key of the marker of a counted row, in the slot of that row.
func Discounted(actor string, counted store.Key) store.Key {
	_, reverse, _ := Pair(Withheld(actor, counted))
	return reverse
}

// SplitWithheld returns the arguments of Withheld or Discounted.
func SplitWithheld(k store.Key) (actor string, counted store.Key) {
	source, _, _ := Pair(k)
	parts := strings.Split(source.Sort, separator)
	if len(parts) != 4 {
		return "", counted
	}
	family, _ := strconv.ParseUint(parts[1], 10, 8)
	return parts[0], pair(store.Family(family), parts[3], parts[2])
}

// markersAtOnce is the maximum number of markers per scan.
const markersAtOnce = 1000

// Marked returns the keys of the rows under an account or post that have a marker, up to
// social.MaxCount. A marker may briefly outlive its row.
func Marked(target string, scan func(store.Range) ([]store.Entry, error)) (map[store.Key]bool, error) {
	keys := map[store.Key]bool{}
	for after := ""; ; {
		markers, err := scan(Of(FamilyDiscounted, target, after, false, markersAtOnce))
		if err != nil {
			return nil, fmt.Errorf("read uncounted rows of %s: %w", target, err)
		}
		for _, e := range markers {
			_, counted := SplitWithheld(e.Key)
			keys[counted], after = true, Other(e.Key)
		}
		if len(markers) < markersAtOnce || len(keys) >= social.MaxCount {
			return keys, nil
		}
	}
}
