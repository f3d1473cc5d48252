package users

import (
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// flag is a setting of an account that is on or off.
type flag struct {
	field uint8  // of the user row
	reach string // the aspect of the account's reach that it changes, if any
	// recent is set for a protection that the previous release would ignore.
	recent bool
	is     *bool // in the user
	wanted *bool // in the patch
}

// patchedFlags returns the flags of a user that a patch sets.
func patchedFlags(u *social.User, patch social.UserPatch) []flag {
	return slices.DeleteFunc([]flag{
		{schema.FieldLocked, schema.ReachLock, false, &u.Locked, patch.Locked},
		{schema.FieldUnsearchable, schema.ReachSearch, false, &u.Unsearchable, patch.Unsearchable},
		{schema.FieldUndiscoverable, schema.ReachSearch, true, &u.Undiscoverable, patch.Undiscoverable},
		{schema.FieldUnindexed, schema.ReachSearch, true, &u.Unindexed, patch.Unindexed},
		{schema.FieldPrivateFollows, schema.ReachFollows, true, &u.PrivateFollows, patch.PrivateFollows},
		{schema.FieldBot, "", false, &u.Bot, patch.Bot},
	}, func(f flag) bool { return f.wanted == nil })
}

// reachChanges returns the mutations to write along with the flags of a patch. It fails with
// social.ErrUpgrading if a node would not respect one of them.
func (s *Service) reachChanges(u social.User, patch social.UserPatch) (ms []store.Mutation, _ error) {
	for _, f := range patchedFlags(&u, patch) {
		if f.recent && *f.wanted && !*f.is && s.hasOlderNode() {
			return nil, social.ErrUpgrading
		}
		if f.reach == schema.ReachFollows && !*f.wanted && !*f.is {
			continue // apps send this with every edit of a profile, and it makes the public change feed start over
		}
		m := schema.ReachChanged(u.ID, f.reach)
		if f.reach != "" && !slices.ContainsFunc(ms, func(other store.Mutation) bool { return other.Key == m.Key }) {
			ms = append(ms, m)
		}
	}
	return ms, nil
}
