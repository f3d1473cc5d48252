package schema

import (
	"strconv"
	"strings"

	"grapevine/store"
)

// A follow, like, repost, vote or reply has a row under its target, and counts are the numbers of
// these rows. While moderators hide the acting account, the row is kept and gets a marker in the
// same slot. So a count skips the rows with a marker, and needs no account lookups.

// Withheld is the key that records that a row under another account or a post is not counted,
// because its actor is hidden. It is in the actor's slot; its reverse index row is Discounted.
func Withheld(actor string, counted store.Key) store.Key {
	target, other, _ := Split(counted)
	return pair(FamilyWithheld, actor, strconv.Itoa(int(counted.Family))+separator+other+separator+target)
}

// Discounted is the key of the marker of a counted row, in the slot of that row.
func Discounted(actor string, counted store.Key) store.Key {
	target, other, _ := Split(counted)
	return store.Key{Slot: counted.Slot, Family: FamilyDiscounted, Sort: join(target, actor, strconv.Itoa(int(counted.Family)), other)}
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
