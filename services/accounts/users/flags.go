package users

import (
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// flag is a setting of an account that is on or off.
type flag struct {
	field  uint8  // of the user row
	reach  string // the aspect of the account's reach that it changes, if any
	is     *bool  // in the user
	wanted *bool  // in the patch
}

// patchedFlags returns the flags of a user that a patch sets.
func patchedFlags(u *social.User, patch social.UserPatch) []flag {
	return slices.DeleteFunc([]flag{
		{schema.FieldLocked, schema.ReachLock, &u.Locked, patch.Locked},
		{schema.FieldUnsearchable, schema.ReachSearch, &u.Unsearchable, patch.Unsearchable},
		{schema.FieldUndiscoverable, schema.ReachSearch, &u.Undiscoverable, patch.Undiscoverable},
		{schema.FieldUnindexed, schema.ReachSearch, &u.Unindexed, patch.Unindexed},
		{schema.FieldPrivateFollows, schema.ReachFollows, &u.PrivateFollows, patch.PrivateFollows},
		{schema.FieldBot, "", &u.Bot, patch.Bot},
	}, func(f flag) bool { return f.wanted == nil })
}

// reachChanges returns the mutations to write along with the flags of a patch.
func reachChanges(u social.User, patch social.UserPatch) (ms []store.Mutation) {
	for _, f := range patchedFlags(&u, patch) {
		if f.reach == schema.ReachFollows && !*f.wanted && !*f.is {
			continue // apps send this with every edit of a profile, and it makes the public change feed start over
		}
		m := schema.ReachChanged(u.ID, f.reach)
		if f.reach != "" && !slices.ContainsFunc(ms, func(other store.Mutation) bool { return other.Key == m.Key }) {
			ms = append(ms, m)
		}
	}
	return ms
}
