package schema

import (
	"fmt"
	"strconv"

	"grapevine/store"
)

// InDoubt returns the key that lists a row as in doubt. It is in the row's slot.
func InDoubt(row store.Key) store.Key {
	return store.Key{Slot: row.Slot, Family: FamilyInDoubt, Sort: fmt.Sprint(uint8(row.Family), separator, row.Sort)}
}

// Doubted is the inverse of InDoubt.
func Doubted(k store.Key) (store.Key, error) {
	number, sort, _ := Split(k)
	family, err := strconv.ParseUint(number, 10, 8)
	if err != nil {
		return store.Key{}, fmt.Errorf("%w: %s names no row", ErrMalformed, k)
	}
	return store.Key{Slot: k.Slot, Family: store.Family(family), Sort: sort}, nil
}
